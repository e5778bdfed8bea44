"""More true output of the same cluster never removes or demotes a cause."""

import json
import re
from itertools import product
from pathlib import Path

import pytest

from tests.cli.conftest import cli
from tests.collect.pasted.test_stated_state import paste

__all__ = ["cli"]

APART = "cannot reach each other"


def status(own, members, offline):
    return (
        f"crm status\nCurrent DC: elm{members[0]} - partition {'WITHOUT' if offline else 'with'} quorum\n"
        f"Online: [ {' '.join(f'elm{n}' for n in members)} ]\n"
        + "".join(f"OFFLINE: [ elm{n} ]\n" for n in offline)
    )


def voters(own, members, offline):
    rows = (f"  {n}  1 elm{n}{' (local)' * (n == own)}\n" for n in members)
    return "corosync-quorumtool -l\nMembership information\n  Nodeid  Votes Name\n" + "".join(rows)


def quorum(own, members, offline):
    return (
        f"corosync-quorumtool -s\nQuorum information\nQuorum provider: corosync_votequorum\nNode ID: {own}\n"
        f"Quorate: {'No' if offline else 'Yes'}\nExpected votes: 2\nTotal votes: {len(members)}\nQuorum: 2\n"
        + voters(own, members, offline).partition("\n")[2]
    )


def cmap(own, members, offline):
    return "corosync-cmapctl runtime.members\n" + "".join(
        f"runtime.members.{n}.ip (str) = r(0) ip(192.0.2.{n})\n"
        f"runtime.members.{n}.status (str) = {'left' if n in offline else 'joined'}\n"
        for n in (1, 2)
    )


def links(own, members, offline):
    return (
        f"corosync-cfgtool -s\nLocal node ID {own}, transport knet\nLINK ID 0 udp\n\taddr\t= 192.0.2.{own}\n"
        f"\tstatus:\n\t\tnodeid: {3 - own}:\t{'dis' * bool(offline)}connected\n"
    )


TOOLS = (status, voters, quorum, cmap, links)


def alone(tool, own):
    return f"root@elm{own}:~# {tool(own, [own], [3 - own])}"


def together(tool, own):
    return f"root@elm{own}:~# {tool(own, [1, 2], [])}"


def outputs(name):
    return re.split(r"(?m)^(?=root@)", paste(name))[1:]


@pytest.fixture
def causes(cli):
    def run(*texts):
        Path("paste.txt").write_text("".join(texts))
        findings = json.loads(cli("diagnose --no-config --format json paste.txt").out)["findings"]
        return [one["message"] for one in findings if not one["follows_from"]] or [""]

    return run


SPLIT = [alone(tool, own) for tool in TOOLS for own in (1, 2)]
RING = [together(tool, own) for tool in TOOLS[1:] for own in (1, 2)]
OLD_STATUS, *BINDING = outputs("status-with-a-wrong-bindnetaddr")
RELEASE = "root@elm1:~# corosync -v\nCorosync Cluster Engine, version '2.4.2'\n"
LOG = "root@elm1:~# journalctl\nMar 10 07:02:11 elm1 corosync[6]: [TOTEM ] {}\n".format
WEB = " web\t(ocf::heartbeat:apache):\tStopped\n"
FAILED = "Failed Actions:\n* web_start_0 on elm1 'error' (1): call=3, exitreason='no such disk'\n"
EXCERPTS = [
    f"root@elm1:~# pcs resource\n{WEB}",
    "root@elm1:~# pcs status nodes\n Online: elm1 elm2\n",
]
CLUSTERS = {
    "failed start": ("no such disk", [together(status, 1), WEB, FAILED], EXCERPTS + RING),
    "split, by status": (APART, SPLIT[:2], SPLIT[2:]),
    "split, by votes": (APART, SPLIT[4:6], SPLIT[:4] + SPLIT[6:]),
    "second entry": ("two entries", outputs("status-second-entry-with-members")[1:], RING),
    "Pacemaker stopped": ("'elm2' is offline", [SPLIT[0].replace("WITHOUT", "with")], RING),
    "bindnetaddr": ("bindnetaddr", [RELEASE, *BINDING], [OLD_STATUS, *SPLIT[1:8]]),
    "interface down": ("not on any interface", [LOG("The network interface is down.")], SPLIT),
}
"""For each fault: the words of its cause, the outputs that show it, and more outputs of that cluster."""


@pytest.mark.sweep
@pytest.mark.parametrize(("words", "enough", "more"), CLUSTERS.values(), ids=CLUSTERS)
def test_the_cause_stays_first(causes, words, enough, more):
    texts = [enough, enough + more, more + enough]
    texts += (text for output in more for text in ([output, *enough], [*enough, output]))
    for text in texts:
        assert words in causes(*text)[0], "".join(text)


@pytest.mark.sweep
@pytest.mark.parametrize(("first", "second"), list(product(TOOLS, TOOLS)))
def test_any_two_lists_of_members_show_a_split(causes, first, second):
    found = causes(alone(first, 1), alone(second, 2))
    assert [cause for cause in found if APART in cause] == found[:1]
    assert APART not in str(causes(alone(first, 1), together(second, 2)))


@pytest.mark.parametrize("tool", TOOLS)
def test_the_lists_need_no_prompts(causes, tool):
    first, second = (alone(tool, own).partition("\n")[2] for own in (1, 2))
    assert APART in causes(first, second)[0]
    assert APART in causes(alone(tool, 1), second)[0]
    assert APART not in str(causes(first, first))


@pytest.mark.parametrize("tool", TOOLS)
def test_a_split_that_has_ended_is_not_reported(causes, tool):
    assert APART not in str(causes(alone(tool, 1), alone(tool, 2), together(tool, 1)))


def test_a_node_is_not_to_be_removed_without_its_id(cli):
    Path("paste.txt").write_text("Online: [ elm1 elm2 ]\nOFFLINE: [ elm1 ]\n")
    report = cli("diagnose paste.txt").out
    assert ("two entries" in report, "--remove" in report) == (True, False)


def test_why_names_both_nodes_of_an_address(cli):
    Path("paste.txt").write_text(paste("status-address-on-both-nodes"))
    assert "'vip' runs on elm1 and elm2 at once" in cli("why vip paste.txt").out


def test_a_stated_release_comes_before_a_guess(causes):
    assert "missing nodelist" in causes(RELEASE.replace("2.4.2", "3.1.2"), OLD_STATUS, *BINDING)


def test_one_interface_can_confirm_bindnetaddr(causes):
    text = paste("conf-with-one-interface").replace("198.51.100.0", "192.0.2.0")
    assert "not in any network" not in str(causes(text))
