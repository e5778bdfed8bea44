"""The rollouts that follow a copy of files, or that need the facts of all nodes."""

import pytest

from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Reported, Severity
from hadoctor.repair.choose.copies import proposals
from hadoctor.repair.plan.cluster import cluster_procedures
from hadoctor.repair.work.actions import Need, Reload, Require, Start, WhileStopped
from hadoctor.repair.work.allowlist import violations

from .hosts import GOOD, OTHER_KEY, cluster, conf, host

ALL, UNITS = ("n1", "n2", "n3"), ("corosync",)
BOTH = (*UNITS, "pacemaker")
SLOW = conf(token=9000)


def follow_ups(transfers, hosts):
    return cluster_procedures(transfers, hosts, (), ())


def procedures(findings, hosts):
    return cluster_procedures((), hosts, findings, {finding.code for finding in findings})


def actions(found):
    assert [why for one in found for why in violations(one.rollouts[0])] == []
    return [one.rollouts[0].actions for one in found]


def finding(code, *on):
    return Reported(code, "", Severity.ERROR, Finding("", evidence("")), on=on)


@pytest.mark.parametrize(
    ("odd", "wanted"),
    [
        (host(3, SLOW), [(Require(Need.DOWN, ("n3",)), Start(("n3",), UNITS))]),
        (host(3, SLOW, runs=GOOD), []),
        (host(3, SLOW, runs=SLOW), [(Require(Need.MEMBERS, ALL), Reload("n1"))]),
        (
            host(3, key=OTHER_KEY, runs=GOOD, members=(3,)),
            [(Require(Need.OUTSIDE, ("n3",)), WhileStopped(("n3",), UNITS))],
        ),
    ],
)
def test_after_a_copy(odd, wanted):
    hosts = [*cluster(GOOD, GOOD, runs=GOOD), odd]
    assert actions(follow_ups(proposals(hosts)[0].transfers, hosts)) == wanted


def test_all_nodes_start_together_if_nothing_else_is_wrong():
    down, hosts = finding("RUN017", *ALL), cluster(GOOD, GOOD, GOOD)
    assert actions(procedures([down], hosts)) == [(Require(Need.DOWN, ALL), Start(ALL, BOTH))]
    assert procedures([down, finding("FW001", "n2")], hosts) == []
    assert procedures([down], cluster(GOOD, GOOD, SLOW)) == []


def test_a_node_with_an_old_key_restarts_only_if_its_file_is_right():
    others, rejected = cluster(GOOD, GOOD, runs=GOOD, members=(1, 2)), [finding("CLU029", "n3")]
    alone = Identity("n3"), running_as(3)
    (restart,) = actions(
        procedures(rejected, [*others, host(3, runs=GOOD, members=(3,), also=alone)])
    )
    assert restart == (Require(Need.OUTSIDE, ("n3",)), WhileStopped(("n3",), UNITS))
    wrong = host(3, key=OTHER_KEY, runs=GOOD, members=(3,), also=alone)
    assert procedures(rejected, [*others, wrong]) == []


def running_as(number):
    known = host(number, runs=GOOD, members=(number,)).facts.get(RunningMap)
    return RunningMap({**known.keys, "nodelist.local_node_pos": str(number - 1)})


@pytest.mark.parametrize(("release", "count"), [("2.1.6", 1), ("2.1.5", 0)])
def test_outdated_daemons_restart_once_all_nodes_are_upgraded(release, count):
    votes = QuorumState(True, total=3, quorum=2)
    hosts = [
        host(n, runs=GOOD, also=(Identity(f"n{n}", pacemaker=installed), votes))
        for n, installed in enumerate(("2.1.6", "2.1.6", release), 1)
    ]
    assert len(actions(procedures([finding("RUN034")], hosts))) == count


def test_of_two_keys_that_of_the_node_with_quorum_stays():
    pair, differ = conf((1, 2)), [finding("CLU002")]
    known = host(1, pair, runs=pair, members=(1,)).facts.get(RunningMap)
    own = RunningMap({**known.keys, "nodelist.local_node_pos": "0"})
    first = host(1, pair, runs=pair, members=(1,), also=(own, QuorumState(True)))
    second = host(2, pair, key=OTHER_KEY, runs=pair, members=(2,))
    ((_, restart),) = actions(procedures(differ, [second, first]))
    assert (restart.nodes, restart.actions[0].content.sources) == (("n2",), ("n1",))
    both = host(2, pair, key=OTHER_KEY, runs=pair, members=(2,), also=(QuorumState(True),))
    assert procedures(differ, [first, both]) == []


def test_a_copied_key_is_only_for_root():
    (copy,) = proposals([*cluster(GOOD, GOOD, runs=GOOD), host(3, key=None)])[0].transfers
    assert (copy.is_key, copy.order.mode) == (True, 0o400)


@pytest.mark.parametrize("quorate", [False, True])
def test_only_a_person_may_restart_a_node_that_has_quorum_of_its_own(quorate):
    others = cluster(GOOD, GOOD, runs=GOOD, members=(1, 2))
    alone = host(3, runs=GOOD, members=(3,), also=(running_as(3), QuorumState(quorate)))
    (restart,) = procedures([finding("CLU029", "n3")], [*others, alone])
    assert restart.is_proposed is quorate
