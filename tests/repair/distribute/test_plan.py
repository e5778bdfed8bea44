"""Which version is chosen, who gets it, and what is left to do."""

import json

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hadoctor.facts.interfaces import read_interfaces
from hadoctor.facts.node.files import ClusterFiles, FileState
from hadoctor.repair.choose.copies import proposals, why_unverified
from hadoctor.repair.choose.transfer import key_transfer
from hadoctor.repair.choose.versions import ChosenVersion, FileVersion, NoChoice, choose_version
from hadoctor.repair.plan.cluster import manual_steps
from hadoctor.repair.work.step import Disruption
from hadoctor.source import Source
from tests import proxmox_facts

from .hosts import GOOD, OTHER_KEY, cluster, conf, host

SLOW = conf(token=9000)
REJECTED = conf(version=3)
PAIR, SLOW_PAIR = conf((1, 2)), conf((1, 2), token=9000)


def moves(hosts):
    every = (one for proposal in proposals(hosts) for one in proposal.without_guess().transfers)
    return " ".join(f"{one.order.origin.node}>{one.node}" for one in every)


@pytest.mark.parametrize(
    "text", [GOOD, b"# n3\n" + GOOD, conf((3, 1, 2)), GOOD + b"logging {\n debug: on\n}\n"]
)
def test_files_that_mean_the_same_stay(text):
    assert proposals(cluster(GOOD, GOOD, text, runs=GOOD)) == ()


CHOSEN = {
    "majority": ((SLOW, GOOD, GOOD), None, "n2>n1"),
    "majority despite comments": ((GOOD, b"# n2\n" + GOOD, SLOW), None, "n1>n3"),
    "missing": ((GOOD, None, None), None, "n1>n2 n1>n3"),
    "empty": ((GOOD, b"", GOOD), None, "n1>n2"),
    "truncated": ((GOOD, GOOD[:90], GOOD), None, "n1>n2"),
    "another cluster name": ((GOOD, GOOD, conf(cluster_name="x")), None, "n1>n3"),
    "older": ((*[conf(config_version=2)] * 2, conf(config_version=1)), None, "n1>n3"),
    "two nodes run with one of two": ((SLOW_PAIR, PAIR), PAIR, "n2>n1"),
    "rejected majority": ((REJECTED, REJECTED, GOOD), GOOD, "n3>n1 n3>n2"),
    "reinstalled": ((GOOD, GOOD, conf((9,))), None, "n1>n3"),
}
UNDECIDED = {
    "tie": ((PAIR, SLOW_PAIR), None, "no version has a majority"),
    "all differ": ((GOOD, SLOW, conf(token=8000)), None, "no version has a majority"),
    "newer minority": ((GOOD, GOOD, conf(config_version=1)), GOOD, "under way"),
    "newer with a mistake": ((GOOD, GOOD, conf(config_version=1, version=3)), GOOD, "under way"),
    "the minority runs": ((SLOW, SLOW, GOOD), GOOD, "running with the version from n3"),
    "all rejected": ((REJECTED, REJECTED, None), None, "no node has a usable"),
    "rejected majority, stopped": ((REJECTED, REJECTED, GOOD), None, "may be outdated"),
    "unseen node": ((GOOD, None), None, "not all nodes"),
}


@pytest.mark.parametrize(("texts", "runs", "expected"), CHOSEN.values(), ids=CHOSEN)
def test_chosen(texts, runs, expected):
    assert moves(cluster(*texts, runs=runs)) == expected


def with_address(number, text, address):
    listed = [{"ifname": "eth0", "flags": ["UP"], "addr_info": []}]
    listed[0]["addr_info"] += [{"family": "inet", "local": address, "prefixlen": 24}]
    return host(
        number, text, also=[read_interfaces(Source("ip-addr.json", json.dumps(listed).encode()))]
    )


@pytest.mark.parametrize(
    ("address", "expected"),
    [("192.0.2.2", ["n2"]), ("192.0.2.22", ["n1"]), ("192.0.2.9", []), ("198.51.100.2", [])],
)
def test_the_address_of_a_host_decides_a_tie(address, expected):
    other = PAIR.replace(b"192.0.2.2", b"192.0.2.22")
    hosts = [with_address(1, PAIR, "192.0.2.1"), with_address(2, other, address)]
    (proposal,) = proposals(hosts)
    assert [transfer.node for transfer in proposal.without_guess().transfers] == expected


@pytest.mark.parametrize(("texts", "runs", "why"), UNDECIDED.values(), ids=UNDECIDED)
def test_undecided(texts, runs, why):
    (proposal,) = proposals(cluster(*texts, runs=runs))
    assert all(copy.is_proposed for copy in proposal.transfers)
    proposal = proposal.without_guess()
    assert isinstance(proposal.choice, NoChoice)
    assert why in proposal.choice.why
    assert not proposal.transfers
    assert all(one.new != REJECTED for some in proposal.alternatives for one in some)


@settings(deadline=None)
@given(
    st.lists(st.tuples(st.integers(1, 3), st.booleans(), st.integers(0, 1), st.booleans())),
    st.integers(0, 2),
    st.booleans(),
)
def test_a_choice_is_safe_and_independent_of_the_order(drawn, unseen, proven):
    versions = [
        FileVersion((f"n{n}",) * count, ("n",) * running, number, "rejected" * bad)
        for n, (count, running, number, bad) in enumerate(drawn)
    ]
    choice = choose_version(versions, unseen, proven=proven)
    if isinstance(choice, ChosenVersion):
        assert choose_version(versions[::-1], unseen, proven=proven) == choice
        assert not choice.version.defect
        assert choice.version.number == max(one.number for one in versions)
        assert choice.version.running or all(one.defect for one in versions if one.running)


def test_quorum_only_allows_a_guess_between_two_keys():
    """The file of the running node may be the one that has changed."""
    (proposal,) = proposals([host(1, PAIR, runs=PAIR), host(2, PAIR, key=OTHER_KEY)])
    assert proposal.has_guess
    assert isinstance(proposal.without_guess().choice, NoChoice)
    assert len(proposal.without_guess().alternatives) == 2


@pytest.mark.parametrize(
    ("key", "text", "disruption"),
    [
        (None, None, Disruption.NONE),
        (b"short", REJECTED, Disruption.NONE),
        (OTHER_KEY, SLOW, Disruption.RESTART),
    ],
    ids=["missing", "rejected", "valid"],
)
def test_the_key_comes_first_and_a_valid_file_needs_consent(key, text, disruption):
    found = proposals([host(1), host(2), host(3, text, key=key)])
    assert [(one.is_key, one.disruption) for p in found for one in p.transfers] == [
        (True, disruption),
        (False, disruption),
    ]


def test_an_edit_that_never_ran_needs_consent():
    (proposal,) = proposals(cluster(SLOW, None, None, runs=GOOD))
    assert {one.disruption for one in proposal.transfers} == {Disruption.RESTART}


PROXMOX = [ClusterFiles((FileState("/etc/pve/corosync.conf", "file", 0o640, "root", "root"),))]


def test_on_proxmox_a_file_is_only_copied_after_a_question(tmp_path):
    outsider = proxmox_facts.key("0123456789abcdef")
    hosts = proxmox_facts.hosts_of(proxmox_facts.diagnosed(tmp_path, "old-version", n3=outsider))
    key, file = proposals(hosts)
    assert [copy.is_proposed for copy in (*key.transfers, *file.transfers)] == [True, True]
    assert (file.without_guess().manual, file.without_guess().alternatives) == ((), ())


@pytest.mark.parametrize("also", [[], PROXMOX])
def test_the_ha_manager_is_paused_before_a_node_uses_its_new_key(also):
    hosts = [host(number, runs=GOOD, also=also) for number in (1, 2)]
    hosts.append(host(3, key=OTHER_KEY, runs=conf(cluster_name="x"), also=also))
    (step,) = manual_steps([key_transfer(hosts[0], hosts[2])], hosts)
    assert "must be restarted" in step.text
    assert ("pve-ha-lrm" in step.text) is bool(also)
    assert bool(step.command) is not bool(also), "a program would run it without the pause"


@pytest.mark.parametrize(
    ("odd", "why"),
    [
        (host(4, None, key=None), "not in the nodelist"),
        (host(3, conf((3, 4)), key=OTHER_KEY, runs=conf((3, 4))), "in a cluster without n1"),
        (host(3, SLOW + b"system {\n sched_rr: no\n}\n"), "system.sched_rr"),
        (host(3, conf(keyfile="/srv/other"), key=None), "/srv/other"),
    ],
)
def test_nodes_that_must_not_get_the_file(odd, why):
    hosts = [*cluster(GOOD, GOOD, runs=GOOD), odd]
    assert moves(hosts) == ""
    assert why in proposals(hosts)[0].excluded[0].why


@pytest.mark.parametrize(
    ("hosts", "why"),
    [
        (cluster(*[conf(key="0f" * 80)] * 2, None), "secret"),
        (cluster(*[b"# password=****\n" + GOOD] * 2, None), "secret"),
    ],
)
def test_by_hand(hosts, why):
    proposal = proposals(hosts)[0]
    assert (proposal.transfers, why in proposal.manual[0].why) == ((), True)


def test_verification():
    before = cluster(GOOD, GOOD, SLOW)
    (transfer,) = proposals(before)[0].transfers
    assert "still differs" in why_unverified(transfer, before)
    assert why_unverified(transfer, before[:2]) == "n3 no longer answers"
    assert why_unverified(transfer, cluster(GOOD, GOOD, GOOD)) == ""


PORT = GOOD.replace(b"totem {", b"totem {\n interface {\n linknumber: 0\n mcastport: 5500\n }")
RELOAD = "corosync-cfgtool -R"
RESTART = "systemctl stop corosync && systemctl start corosync"


@pytest.mark.parametrize(
    ("odd", "command"),
    [
        (host(3, SLOW), "systemctl start corosync"),
        (host(3, SLOW, runs=GOOD), ""),
        (host(3, SLOW, runs=GOOD, members=(3,)), RESTART),
        (host(3, PORT, runs=PORT), RESTART),
        (host(3, SLOW, runs=SLOW), RELOAD),
        (host(3, SLOW, runs=SLOW, members=(3,)), RESTART),
        (host(3, SLOW, runs=conf(cluster_name="x")), RESTART),
        (host(3, key=OTHER_KEY, runs=GOOD), ""),
        (host(3, key=OTHER_KEY, runs=GOOD, members=(3,)), RESTART),
    ],
)
def test_what_remains(odd, command):
    hosts = [*cluster(GOOD, GOOD, runs=GOOD), odd]
    (step,) = manual_steps(proposals(hosts)[0].transfers, hosts)
    assert (step.node, step.command) == ("n3", command)


def test_a_port_that_only_the_daemon_still_has_needs_a_restart():
    old = GOOD.replace(b"}", b"interface {\nlinknumber: 0\nmcastport: 5500\n}\n}", 1)
    hosts = [*cluster(GOOD, GOOD, runs=GOOD), host(3, old, runs=old)]
    (step,) = manual_steps(proposals(hosts)[0].transfers, hosts)
    assert step.command == RESTART
