"""Whether quorum holds after a stop. The expected answers follow votequorum(5) and corosync-qdevice(8)."""

from __future__ import annotations

import pytest

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState, NodeState
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.scheduler.plan.stop import corosync_members, with_stopped_offline
from hadoctor.scheduler.remaining_quorum import quorum_after_stop
from tests.scheduler.plan.votes import cluster, conf, device, running, table

HOLDS, LOST, UNKNOWN = "holds", "is lost", "cannot tell"
TWO_NODE, TIE_BREAKER, WAIT = "two_node: 1", "auto_tie_breaker: 1", "wait_for_all: 1"
LAST_MAN = "last_man_standing: 1"


def remaining(state, stop, *known, in_corosync=()):
    facts = Facts({type(fact): fact for fact in known})
    return quorum_after_stop(facts, state, stop.split(), in_corosync)


def answer(*arguments, **options):
    quorum = remaining(*arguments, **options)
    if isinstance(quorum, Unknown):
        assert quorum.why
        return UNKNOWN
    assert quorum.votes
    return {True: HOLDS, False: LOST}[quorum.quorate]


@table(
    {
        "the only node": (LOST, cluster(1), "n1"),
        "one of two, two_node unknown": (UNKNOWN, cluster(2), "n1"),
        "both of two": (LOST, cluster(2), "n1 n2"),
        "the last of two": (LOST, cluster(2, "n2"), "n1"),
        "the offline one of two": (HOLDS, cluster(2, "n2"), "n2"),
        "the offline one of two, no quorum now": (LOST, cluster(2, "n2", quorate=False), "n2"),
        "one of three": (HOLDS, cluster(3), "n2"),
        "two of three": (LOST, cluster(3), "n2 n3"),
        "one of three, another offline": (LOST, cluster(3, "n3"), "n2"),
        "the offline one of three": (HOLDS, cluster(3, "n3"), "n3"),
        "one of four": (HOLDS, cluster(4), "n1"),
        "half of four": (LOST, cluster(4), "n3 n4"),
        "one of four, another offline": (LOST, cluster(4, "n4"), "n3"),
        "three of four": (LOST, cluster(4), "n2 n3 n4"),
        "two of five": (HOLDS, cluster(5), "n1 n2"),
        "three of five": (LOST, cluster(5), "n1 n2 n3"),
        "an offline node counts once": (HOLDS, cluster(5, "n1"), "n1 n2"),
        "quorum with two of five shows other votes": (UNKNOWN, cluster(5, "n3 n4 n5"), "n2"),
        "quorum with two of four shows other votes": (UNKNOWN, cluster(4, "n3 n4"), "n2"),
        "remote nodes give no vote": (LOST, cluster(3, remote=4), "n2 n3"),
        "remote nodes need no vote": (HOLDS, cluster(3, remote=4), "n3"),
        "a remote node is no third vote": (UNKNOWN, cluster(2, remote=1), "n2"),
    }
)
def test_without_corosync_conf(row):
    assert answer(*row[1:]) == row[0]


HIGHEST = (TIE_BREAKER, "auto_tie_breaker_node: highest")
LISTED = (TIE_BREAKER, "auto_tie_breaker_node: 3 1")


@table(
    {
        "two nodes": (LOST, 2, "n1", conf(2)),
        "two_node": (HOLDS, 2, "n1", conf(2, TWO_NODE)),
        "two_node, both stop": (LOST, 2, "n1 n2", conf(2, TWO_NODE)),
        "two_node off": (LOST, 2, "n1", conf(2, "two_node: 0")),
        "two_node has no effect on three members": (LOST, 7, "n1 n2 n3 n4", conf(7, TWO_NODE)),
        "one of three": (HOLDS, 3, "n1", conf(3)),
        "two of three": (LOST, 3, "n1 n2", conf(3)),
        "one of four": (HOLDS, 4, "n1", conf(4)),
        "half of four": (LOST, 4, "n3 n4", conf(4)),
        "wait_for_all only matters at the start": (HOLDS, 3, "n1", conf(3, WAIT)),
        "wait_for_all gives no vote": (LOST, 2, "n1", conf(2, WAIT)),
        "last_man_standing, one at a time": (HOLDS, 4, "n4", conf(4, LAST_MAN)),
        "last_man_standing, half at once": (LOST, 4, "n3 n4", conf(4, LAST_MAN)),
        "the lowest id stays": (HOLDS, 4, "n3 n4", conf(4, TIE_BREAKER)),
        "the lowest id stops": (LOST, 4, "n1 n4", conf(4, TIE_BREAKER)),
        "the lowest id stays with less than half": (LOST, 4, "n2 n3 n4", conf(4, TIE_BREAKER)),
        "the lowest id stops, a majority stays": (HOLDS, 4, "n1", conf(4, TIE_BREAKER)),
        "the highest id stays": (HOLDS, 2, "n1", conf(2, *HIGHEST)),
        "the highest id stops": (LOST, 2, "n2", conf(2, *HIGHEST)),
        "the first listed id stays": (HOLDS, 4, "n1 n2", conf(4, *LISTED)),
        "the first listed id stops": (LOST, 4, "n3 n4", conf(4, *LISTED)),
        "the tie breaker disables two_node": (LOST, 2, "n1", conf(2, TWO_NODE, TIE_BREAKER)),
        "a third is no tie": (LOST, 3, "n2 n3", conf(3, TIE_BREAKER, WAIT)),
        "a tie without node ids": (UNKNOWN, 2, "n2", conf(2, TIE_BREAKER, without="nodeid")),
        "a tie without node names": (UNKNOWN, 2, "n1", conf(2, TIE_BREAKER, without="name")),
        "the heavy node stops": (LOST, 3, "n1", conf([3, 1, 1])),
        "the heavy node stays alone": (HOLDS, 3, "n2 n3", conf([3, 1, 1])),
        "the heavy node has only half": (LOST, 3, "n2 n3", conf([2, 1, 1])),
        "a node without a vote stops": (HOLDS, 2, "n2", conf([1, 0])),
        "a node without a vote stays": (LOST, 2, "n1", conf([1, 0])),
        "unnamed nodes with different votes": (UNKNOWN, 3, "n1", conf([3, 1, 1], without="name")),
        "unnamed nodes with equal votes": (HOLDS, 3, "n1", conf([2, 2, 2], without="name")),
        "too few unnamed nodes": (LOST, 3, "n1 n2", conf([2, 2, 2], without="name")),
        "expected_votes leaves a majority": (HOLDS, 4, "n1", conf(4, "expected_votes: 5")),
        "expected_votes leaves half": (LOST, 4, "n1", conf(4, "expected_votes: 6")),
        "no nodelist, a majority": (HOLDS, 3, "n1", conf(0, "expected_votes: 3")),
        "no nodelist, half": (LOST, 3, "n1", conf(0, "expected_votes: 4")),
        "no nodelist, two votes each": (HOLDS, 3, "n1", conf(0, "expected_votes: 6", "votes: 2")),
        "no nodelist and no expected_votes": (UNKNOWN, 3, "n1", conf(0)),
        "a node that Pacemaker has never seen": (LOST, 2, "n1", conf(3)),
        "a node that corosync.conf lacks": (UNKNOWN, 3, "n1", conf(2)),
        "the file of a single node": (UNKNOWN, 2, "n1", conf(1)),
        "another provider": (UNKNOWN, 3, "n1", conf(3, provider="corosync_ykd")),
        "expected_votes rises to the votes present": (LOST, 2, "n1", conf(2, "expected_votes: 1")),
        "two_node on four nodes": (HOLDS, 4, "n1 n2", conf(4, TWO_NODE)),
        "two_node on six nodes": (UNKNOWN, 6, "n1 n2 n3 n4", conf(6, TWO_NODE)),
        "a stop shifts the tie": (UNKNOWN, 4, "n3 n4", conf(4, TIE_BREAKER, "allow_downscale: 1")),
        "ffsplit does not run with weights": (LOST, 2, "n1", conf([2, 2], device("ffsplit"))),
        "ffsplit is needed": (UNKNOWN, 2, "n1", conf(2, device("ffsplit"))),
        "ffsplit is not needed": (HOLDS, 4, "n1", conf(4, device("ffsplit"))),
        "ffsplit is not enough": (LOST, 4, "n1 n2 n3", conf(4, device("ffsplit"))),
        "lms is needed by one of three": (UNKNOWN, 3, "n1 n2", conf(3, device("lms"))),
        "lms is needed even by two of three": (UNKNOWN, 3, "n1", conf(3, device("lms"))),
        "the device's server stops": (LOST, 2, "n1", conf(2, device("ffsplit", "n1"))),
        "the device's server stays": (UNKNOWN, 2, "n1", conf(2, device("ffsplit", "n2"))),
    }
)
def test_by_corosync_conf(row):
    expected, size, stop, corosync = row
    assert answer(cluster(size), stop, corosync) == expected


@table(
    {
        "one of three": (LOST, cluster(3, "n3"), "n2", conf(3)),
        "one of five": (HOLDS, cluster(5, "n5"), "n2", conf(5)),
        "the heavy node": (LOST, cluster(4, "n1"), "n2", conf([2, 1, 1, 1])),
        "a light node": (HOLDS, cluster(4, "n4"), "n2", conf([2, 1, 1, 1])),
        "the tie breaker": (LOST, cluster(6, "n1"), "n2 n3", conf(6, TIE_BREAKER)),
        "the next id breaks the tie": (HOLDS, cluster(4, "n1"), "n4", conf(4, TIE_BREAKER)),
        "the next id stops": (LOST, cluster(4, "n1"), "n2", conf(4, TIE_BREAKER)),
        "the next listed id": (HOLDS, cluster(4, "n3"), "n4", conf(4, *LISTED)),
        "a tie among three": (HOLDS, cluster(3, "n3"), "n2", conf(3, TIE_BREAKER, WAIT)),
        "last_man_standing may help": (UNKNOWN, cluster(4, "n4"), "n3", conf(4, LAST_MAN)),
        "it cannot help": (LOST, cluster(4, "n4"), "n2 n3", conf(4, LAST_MAN)),
        "nor with weights": (LOST, cluster(4, "n4"), "n1", conf([2, 1, 1, 1], LAST_MAN)),
        "its vote may be expected": (UNKNOWN, cluster(4, "n4"), "n3", conf(4, "expected_votes: 3")),
        "the device's server": (LOST, cluster(3, "n3"), "n2", conf(3, device("lms", "n3"))),
        "it stops, and serves the device": (
            LOST,
            cluster(2, "n2"),
            "n2",
            conf(2, device("ffsplit", "n2")),
        ),
        "two_node still waits for it": (
            LOST,
            cluster(2, "n2", quorate=False),
            "n2",
            conf(2, TWO_NODE),
        ),
    }
)
def test_by_corosync_conf_with_an_offline_node(row):
    assert answer(*row[1:]) == row[0]


TIED = running([1, 1, 1, 1], 4, 3, "AutoTieBreaker")
FFSPLIT = running([1, 1], 3, 2, device_votes=1)
LMS = running([1, 1, 1], 5, 3, device_votes=2)
VOTES, SILENT = "A,V,NMW", "A,NV,NMW"


def started(tie_breaker_type):
    return RunningMap({"runtime.votequorum.atb_type": tie_breaker_type})


def ffsplit(*sees):
    return running([1, 1], 3, 2, device_votes=1, sees=sees)


@table(
    {
        "exactly the votes needed": (HOLDS, 3, "n1", running([1, 1, 1], 3, 2)),
        "one vote too few": (LOST, 3, "n1 n2", running([1, 1, 1], 3, 2)),
        "one vote to spare": (HOLDS, 5, "n1", running([1] * 5, 5, 3)),
        "a member is missing": (LOST, 3, "n1", running([1, 1], 3, 2)),
        "half": (LOST, 4, "n3 n4", running([1] * 4, 4, 3)),
        "two nodes": (LOST, 2, "n1", running([1, 1], 2, 2)),
        "two_node": (HOLDS, 2, "n1", running([1, 1], 2, 1, "2Node", "WaitForAll")),
        "two_node, both stop": (LOST, 2, "n1 n2", running([1, 1], 2, 1, "2Node")),
        "two_node is only in the file": (LOST, 2, "n1", running([1, 1], 2, 2), conf(2, TWO_NODE)),
        "two_node is no longer in the file": (HOLDS, 2, "n1", running([1, 1], 2, 1), conf(2)),
        "last_man_standing has lowered quorum": (HOLDS, 5, "n1", running([1, 1, 1], 3, 2), conf(5)),
        "last_man_standing has not yet": (LOST, 5, "n1", running([1, 1, 1], 5, 3), conf(5)),
        "the heavy node stops": (LOST, 3, "n1", running([3, 1, 1], 5, 3)),
        "the heavy node stays alone": (HOLDS, 3, "n2 n3", running([3, 1, 1], 5, 3)),
        "the tie breaker stays": (HOLDS, 4, "n3 n4", TIED, conf(4, TIE_BREAKER)),
        "the tie breaker stops": (LOST, 4, "n1 n4", TIED, conf(4, TIE_BREAKER)),
        "the tie breaker stays alone": (LOST, 4, "n2 n3 n4", TIED, conf(4, TIE_BREAKER)),
        "a majority needs no tie breaker": (HOLDS, 4, "n1", TIED),
        "a tie without corosync.conf": (UNKNOWN, 4, "n3 n4", TIED),
        "a tie that the file does not break": (UNKNOWN, 4, "n3 n4", TIED, conf(4, TWO_NODE)),
        "the tie breaker is only in the file": (
            LOST,
            4,
            "n3 n4",
            TIED._replace(flags=()),
            conf(4, TIE_BREAKER),
        ),
        "ffsplit votes": (HOLDS, 2, "n1", FFSPLIT),
        "ffsplit votes for nobody": (LOST, 2, "n1 n2", FFSPLIT),
        "ffsplit votes only for the leaving node": (LOST, 2, "n1", ffsplit(VOTES, SILENT)),
        "ffsplit votes only for the staying node": (HOLDS, 2, "n1", ffsplit(SILENT, VOTES)),
        "the device's daemon is dead": (LOST, 2, "n1", ffsplit(VOTES, "NA,V,NMW")),
        "the device's daemon is missing": (LOST, 2, "n1", ffsplit(VOTES, "NR")),
        "the device's server stops": (LOST, 2, "n1", FFSPLIT, conf(2, device("ffsplit", "n1"))),
        "the device's server stays": (HOLDS, 2, "n1", FFSPLIT, conf(2, device("ffsplit", "n2"))),
        "ffsplit refuses a minority": (LOST, 4, "n1", FFSPLIT, conf(4, device("ffsplit"))),
        "corosync started with another tie breaker": (
            LOST,
            4,
            "n3 n4",
            TIED,
            conf(4, TIE_BREAKER),
            started("2"),
        ),
        "it started with the lowest id": (HOLDS, 4, "n3 n4", TIED, conf(4, *HIGHEST), started("1")),
        "it started with a list": (HOLDS, 4, "n1 n2", TIED, conf(4, *LISTED), started("3")),
        "the list is gone": (UNKNOWN, 4, "n3 n4", TIED, conf(4, TIE_BREAKER), started("3")),
        "lms votes for the last node": (HOLDS, 3, "n1 n2", LMS),
        "lms votes for only one of the rest": (
            LOST,
            3,
            "n1",
            running([1, 1, 1], 5, 3, device_votes=2, sees=(VOTES, VOTES, SILENT)),
        ),
        "the leaving node's id is not listed": (UNKNOWN, 3, "n3", running([1, 1], 3, 2)),
        "output without members": (LOST, 3, "n1 n2", running([], 3, 2)),
        "output without members, a majority": (HOLDS, 3, "n1", running([], 3, 2)),
        "output without the votes needed": (LOST, 3, "n1 n2", running([1, 1, 1], 0, 0)),
    }
)
def test_by_the_running_corosync(row):
    expected, size, *rest = row
    assert answer(cluster(size), *rest) == expected


@pytest.mark.parametrize(("quorate", "expected"), [(True, HOLDS), (False, LOST)])
def test_a_stop_does_not_end_the_wait_for_all_nodes(quorate, expected):
    state = running([1], 2, 1, "2Node", "WaitForAll", quorate=quorate)
    assert answer(cluster(2, "n2"), "n2", state) == expected


@table(
    {
        "it stays": (HOLDS, cluster(3, "n3"), "n2"),
        "it stops as well": (LOST, cluster(3, "n3"), "n2 n3"),
        "it is one of two, and stops": (UNKNOWN, cluster(2, "n2"), "n2"),
        "it stays, by corosync.conf": (HOLDS, cluster(3, "n3"), "n2", conf(3)),
        "it stops, by corosync.conf": (LOST, cluster(2, "n2"), "n2", conf(2)),
        "it stays, by corosync": (HOLDS, cluster(3, "n3"), "n2", running([1, 1, 1], 3, 2)),
        "it stops, by corosync": (LOST, cluster(2, "n2"), "n2", running([1, 1], 2, 2)),
    }
)
def test_a_node_without_pacemaker_still_votes(row):
    assert answer(*row[1:], in_corosync={"n1", "n2", "n3"}) == row[0]


@table(
    {
        "by the number of nodes": ("1 of 3 votes", cluster(3), "n1 n2"),
        "by corosync.conf": ("4 of 5 votes", cluster(3), "n2", conf([3, 1, 1])),
        "with the device": ("2 of 5 votes", cluster(4), "n1 n2 n3", conf(4, device("ffsplit"))),
        "by corosync": ("3 of 5 votes, 3 needed", cluster(3), "n1 n2", LMS),
    }
)
def test_the_votes_are_shown(row):
    assert remaining(*row[1:]).votes == row[0]


def cib(**attributes):
    pairs = " ".join(f'{name}="{value}"' for name, value in attributes.items())
    return f'<cib><status><node_state uname="n1" {pairs}/></status></cib>'.encode()


@pytest.mark.parametrize(
    ("in_ccm", "members"),
    [("true", {"n1"}), ("1798538379", {"n1"}), ("false", set()), ("0", set())],
)
def test_members_of_corosync(in_ccm, members):
    assert corosync_members(cib(in_ccm=in_ccm)) == members


def test_a_node_without_a_state_is_not_a_member_of_corosync():
    assert not corosync_members(cib())


@pytest.mark.parametrize(
    ("crmd", "runs"), [("online", True), ("1798538379", True), ("offline", False), ("0", False)]
)
def test_a_pending_node_is_offline_if_its_pacemaker_is_stopped(crmd, runs):
    nodes = (NodeState("n1", True, pending=True), NodeState("n2", True))
    first, second = with_stopped_offline(ClusterState("n2", nodes=nodes), cib(crmd=crmd)).nodes
    assert (first, second) == (NodeState("n1", runs, pending=runs), nodes[1])
