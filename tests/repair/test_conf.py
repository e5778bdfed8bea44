"""The plan for a node's corosync.conf: recorded output with another file."""

from __future__ import annotations

import json
from collections import Counter

import pytest

from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.actions import Expect, NewKey, Reload
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import (
    Disruption,
    Repair,
    Run,
)
from tests.collect.probe.worlds import ADDRESSES, world
from tests.collect.probe.worlds import CONF as CONF_TEXT

from .planned import planned as of_facts
from .planning import CONF, FOLDER, planned
from .test_stack import TEST

SOUND = {TEST: ""}
RUNNING = {
    "nodelist.local_node_pos": "0",
    **{f"nodelist.node.{n}.nodeid": str(n + 1) for n in (0, 1)},
    **{f"nodelist.node.{n}.name": name for n, name in enumerate(("alpha", "beta"))},
    **{f"nodelist.node.{n}.ring0_addr": f"10.0.0.{n + 1}" for n in (0, 1)},
    "totem.version": "2",
    **{f"runtime.members.{n}.status": "joined" for n in (1, 2)},
}


def repairs(made: Plan) -> list[Repair]:
    mine = ("COR", "TOT", "NET", "QUO", "SEC", "RUN061")
    return [one for one in made.repairs if one.cures[0].code.startswith(mine)]


def procedures(made: Plan) -> list[Procedure]:
    mine = ("COR", "TOT", "NET", "QUO", "SEC", "RUN061")
    return [one for one in made.procedures if one.cures[0].code.startswith(mine)]


def with_change(procedure: Procedure, text: str) -> Counter[str]:
    """The words of a text after applying the change in a procedure."""
    words = Counter(text.split())
    for line in (shown.strip() for shown in procedure.lines):
        if line.startswith("+") and CONF not in line:
            words.update(line[1:].split())
        elif line.startswith("-") and CONF not in line:
            words.subtract(line[1:].split())
    return +words


@pytest.mark.real
def test_nothing_for_a_sound_file() -> None:
    made = planned()
    assert (repairs(made), procedures(made)) == ([], [])


@pytest.mark.real
@pytest.mark.parametrize(
    ("right", "wrong", "code"),
    [
        ("token: 5000", "token: 5s", "COR006"),
        ("    crypto_hash: sha256\n", "", "SEC011"),
        ("    provider: corosync_votequorum\n", "", "QUO006"),
        ("token: 5000", "token: 5000;", "COR006"),
        ("cipher: aes256", "cipher: aes-256", "COR018"),
        ("nodeid: 2", "nodeid: 1", "COR023"),
        ("10.0.0.1", "10.0.0.11", "RUN061"),
        ("quorum {", "quorom {", "COR014"),
        ("corosync_votequorum\n}\n", "corosync_votequorum\n", "COR001"),
        ("to_syslog: no\n}\n", "to_syslog: no\n", "COR001"),
        ("to_syslog: no\n}\n", "to_syslog: no\n}\n}\n", "COR013"),
    ],
)
def test_what_runs_tells_what_the_file_should_say(right: str, wrong: str, code: str) -> None:
    original = spoiled = ""

    def spoil(text: str) -> str:
        nonlocal original, spoiled
        assert right in text
        original, spoiled = text, text.replace(right, wrong, 1)
        return spoiled

    made = planned(conf=spoil)
    assert repairs(made) == []
    procedure = procedures(made)[0]
    assert code in {cure.code for cure in procedure.cures}
    # The position of a new line in its section does not matter here.
    assert with_change(procedure, spoiled) == Counter(original.split())


@pytest.mark.real
def test_encryption_begins_with_a_key() -> None:
    """Without a key, no node would accept the new file."""
    plain = CONF_TEXT.replace(
        "version: 2", "version: 2\n    crypto_cipher: none\n    crypto_hash: none"
    )
    running = {**RUNNING, "totem.crypto_cipher": "none", "totem.crypto_hash": "none"}
    found = of_facts(
        world({CONF: plain}),
        RunningMap(running),
        Stack((Process("corosync", 7),), pacemaker_used=False),
        conf=plain,
    )
    (procedure,) = procedures(found)
    text = "\n".join(procedure.lines)
    assert text.count("corosync-keygen") == 1
    assert text.index("corosync-keygen") < text.index("authkey.new /") < text.index("corosync -t")
    assert text.index("corosync -t") < text.index("systemctl stop")


@pytest.mark.real
def test_encryption_keeps_a_key_that_all_nodes_have() -> None:
    plain = CONF_TEXT.replace(
        "version: 2", "version: 2\n    crypto_cipher: none\n    crypto_hash: none"
    )
    running = {**RUNNING, "totem.crypto_cipher": "none", "totem.crypto_hash": "none"}
    found = of_facts(
        world({CONF: plain, "/etc/corosync/authkey": bytes(range(256))}),
        RunningMap(running),
        Stack((Process("corosync", 7),), pacemaker_used=False),
        conf=plain,
    )
    (procedure,) = procedures(found)
    assert "corosync-keygen" not in "".join(procedure.lines)
    same_key, new_key = (rollout.actions[1] for rollout in procedure.rollouts)
    assert (type(same_key), same_key.nodes) == (Expect, ("alpha", "beta"))
    assert new_key.content == NewKey("alpha")


@pytest.mark.real
def test_what_is_broken_comes_alone() -> None:
    """Encryption and a newer transport can wait until all nodes are members."""
    old = CONF_TEXT.replace(
        "version: 2", "version: 2\n    transport: udpu\n    crypto_cipher: none"
    )
    running = {**RUNNING, "totem.transport": "udpu", "runtime.members.2.status": "left"}
    stack = Stack((Process("corosync", 7),), pacemaker_used=False)
    found = of_facts(world({CONF: old}), RunningMap(running), stack, conf=old)
    assert [{cure.code for cure in one.cures} for one in found.procedures] == [{"RUN029"}]


@pytest.mark.real
def test_what_does_not_run_is_not_written() -> None:
    """A fix with a value other than the running one would change the cluster at its next start."""
    made = planned(conf=lambda text: text.replace("token: 5000", "token: 7s"))
    assert repairs(made) == []
    (procedure,) = procedures(made)
    assert "COR006" in {cure.code for cure in procedure.cures}
    assert "  +    token: 7000" in procedure.lines


@pytest.mark.real
def test_a_comment_behind_a_value_goes_before_it() -> None:
    made = planned(conf=lambda text: text.replace("token: 5000", "token: 5000 # ms"))
    assert repairs(made) == []
    lines = procedures(made)[0].lines
    # A report withholds the text of a comment.
    assert lines.index("  +    # **") + 1 == lines.index("  +    token: 5000")


@pytest.mark.real
def test_where_corosync_does_not_run_it_cannot_tell() -> None:
    made = planned("killed", conf=lambda text: text.replace("token: 5000", "token: 5s"))
    assert [one for one in repairs(made) if any(c.code == "COR006" for c in one.cures)] == []
    (procedure,) = procedures(made)
    assert "COR006" in {cure.code for cure in procedure.cures}
    assert any(line.startswith("  -    token: 5s") for line in procedure.lines)


def test_a_missing_brace_is_shown_as_a_proposal() -> None:
    """The names of the nodes are only readable with it."""
    broken = CONF_TEXT.replace("    version: 2\n}\n", "    version: 2\n")
    found = of_facts(
        world({CONF: broken}),
        Stack((), pacemaker_used=False),
        Identity("alpha"),
        conf=broken,
        addresses=ADDRESSES,
    )
    (procedure,) = procedures(found)
    assert "  +}" in procedure.lines
    # A guess is never pasted unread.
    assert not [line for line in procedure.lines if line.startswith("$ ")]
    (guess,) = (step for step in procedure.steps if "sed -i" in step)
    assert (guess.steps[0].condition, guess.steps[0].node) == ("Only then", "alpha and beta")
    copy = f"  ssh root@beta 'pidof corosync' && scp -p root@beta:{CONF} {CONF}.new "
    assert any(line.startswith(copy) for line in procedure.lines)


@pytest.mark.real
def test_a_key_that_nobody_has_is_created_with_the_transport_that_needs_it() -> None:
    """udpu cannot encrypt, so the missing key is not the reason why corosync is down."""
    crypto = "version: 2\n    transport: udpu\n    crypto_cipher: aes256\n    crypto_hash: sha256"
    found = of_facts(
        world({CONF: CONF_TEXT.replace("version: 2", crypto)}),
        Stack((), pacemaker_used=False),
        Identity("alpha"),
        conf=CONF_TEXT.replace("version: 2", crypto),
        addresses=ADDRESSES,
    )
    (procedure,) = procedures(found)
    assert [cure.code for cure in procedure.cures] == ["TOT005"]
    text = "\n".join(procedure.lines)
    assert text.index("pidof corosync") < text.index("corosync-keygen")
    assert text.index("corosync-keygen") < text.rindex("transport: knet")


@pytest.mark.real
def test_without_a_proposal_the_file_is_corrected_here_and_copied() -> None:
    broken = CONF_TEXT.replace("version: 2", "version: 2\n    token: soon")
    found = of_facts(
        world({CONF: broken}),
        Stack((), pacemaker_used=False),
        Identity("alpha"),
        conf=broken,
        addresses=ADDRESSES,
    )
    (procedure,) = procedures(found)
    assert f"If corosync is not running on any node, correct {CONF} here:" in procedure.lines
    assert f"  scp -p {CONF} root@beta:{CONF}" in procedure.lines
    assert procedure.lines[-1] == "  systemctl start corosync"


@pytest.mark.real
def test_what_cannot_be_mended_comes_from_another_node() -> None:
    made = planned(conf=lambda text: text.replace("        name: n2\n", ""))
    assert repairs(made) == []
    (procedure,) = procedures(made)
    assert {cure.code for cure in procedure.cures} == {"COR024"}
    copy = procedure.lines[2].partition("    # ")[0]
    assert copy == f"  ssh root@n2 'pidof corosync' && scp -p root@n2:{CONF} {CONF}.new"


@pytest.mark.real
def test_timers_are_read_again() -> None:
    made = planned(conf=lambda text: text.replace("5000", "6000"), commands=SOUND)
    assert repairs(made) == []
    (procedure,) = procedures(made)
    (rollout,) = procedure.rollouts
    assert (rollout.actions[-1], rollout.disruption) == (Reload("n1"), Disruption.RELOAD)
    assert procedure.lines[-3].startswith(f"  sha256sum {CONF} /etc/corosync/authkey ")
    assert procedure.lines[-1] == "  corosync-cfgtool -R"


@pytest.mark.real
def test_a_mistake_is_not_brought_into_force() -> None:
    off = "to_logfile: no\n    to_stderr: no"
    made = planned(conf=lambda text: text.replace("to_logfile: yes", off), commands=SOUND)
    assert repairs(made) == []
    assert any("First see COR043." in one.lines for one in procedures(made))


@pytest.mark.real
@pytest.mark.parametrize("is_old", [True, False])
def test_only_a_new_mistake_keeps_the_file_from_being_activated(is_old: bool) -> None:
    _, keys, _ = json.loads((FOLDER / "cluster-sound.json").read_text())["run"]["corosync-cmapctl"]
    running = {"corosync-cmapctl": f"{keys}totem.tokn (str) = 5\n" if is_old else keys}
    made = planned(
        conf=lambda text: text.replace("5000", "6000\ntokn: 5"), commands=SOUND | running
    )
    is_doubted = any("First see COR005." in procedure.lines for procedure in procedures(made))
    assert is_doubted is not is_old


@pytest.mark.real
def test_old_manual_timers_keep_a_new_token_from_being_activated() -> None:
    _, keys, _ = json.loads((FOLDER / "cluster-sound.json").read_text())["run"]["corosync-cmapctl"]
    running = {"corosync-cmapctl": f"{keys}totem.hold (u32) = 2400\n"}
    made = planned(
        conf=lambda text: text.replace("5000", "3000\nhold: 2400"), commands=SOUND | running
    )
    assert any("First see TOT018." in procedure.lines for procedure in procedures(made))


@pytest.mark.real
def test_not_where_the_daemon_refuses_the_file() -> None:
    refuses = {TEST: (8, "", "error")}
    made = planned(conf=lambda text: text.replace("5000", "6000"), commands=refuses)
    assert repairs(made) == procedures(made) == []


@pytest.mark.real
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("crypto_cipher: aes256", "crypto_cipher: aes128"),
        ("corosync_votequorum", "corosync_votequorum\n    expected_votes: 3\n"),
    ],
)
def test_what_another_node_must_have_too_is_not_read_again(old: str, new: str) -> None:
    """With another cipher on one node, that node is disconnected; with another number of votes,
    there is no quorum."""
    made = planned(conf=lambda text: text.replace(old, new), commands=SOUND)
    assert [one for one in repairs(made) if any(isinstance(s, Run) for s in one.steps)] == []
    lines = [line for one in procedures(made) for line in one.lines]
    assert any("corosync-cfgtool -R" in line or line == f"change {CONF}:" for line in lines)


@pytest.mark.real
def test_a_reload_is_not_advised_for_a_new_address_as_corosync_rejects_it() -> None:
    made = planned(conf=lambda text: text.replace("10.0.1.3", "10.0.1.33"), commands=SOUND)
    assert [one for one in repairs(made) if any(isinstance(s, Run) for s in one.steps)] == []
    text = "\n".join(line for one in procedures(made) for line in one.lines)
    assert "on n3:\n  systemctl stop pacemaker corosync" in text
    assert "corosync-cfgtool -R" not in text


@pytest.mark.real
def test_what_needs_a_stop_of_all_is_told_in_order() -> None:
    made = planned(conf=lambda text: text.replace("nodeid: 3", "nodeid: 4"))
    assert repairs(made) == []
    lines = [line for one in procedures(made) for line in one.lines]
    text = "\n".join(lines)
    order = [
        text.index(words)
        for words in (
            "maintenance-mode --update true",
            "stop pacemaker",
            "stop corosync",
            "start corosync",
            "maintenance-mode --update false",
        )
    ]
    assert order == sorted(order)
