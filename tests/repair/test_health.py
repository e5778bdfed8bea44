"""What counts as worse, what the user has accepted, and how long a cluster may take to recover."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from itertools import chain, repeat

import pytest

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeText
from hadoctor.collect.probe.tasks.redis import RedisReplication
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests
from hadoctor.repair.observe.health import (
    SYNC_TIME,
    Approval,
    LiveLoss,
    LossKind,
    describe_losses,
    losses,
    read_health,
    resource_losses,
)
from hadoctor.repair.verify import client_requests
from hadoctor.repair.verify.verification import RECOVERY_TIMEOUT, Baseline
from hadoctor.repair.work.step import Disruption
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import APP, DATABASE, POWER, QDEVICE, Cluster, corosync_only
from tests.repair.tables import table

CLONE = APP._replace(on="12", clone=True)
DRBD = DATABASE._replace(agent="ocf:linbit:drbd")
WITHOUT_REPLICA = DATABASE._replace(on="1")
FAILED = ("app", "monitor", "n1")
UDPU = "transport: udpu"
STALE = {"db-data-status": "DISCONNECT"}


def lost(before: Cluster, after: Cluster) -> list[LiveLoss]:
    return list(losses(*(read_health(state.access, state.status) for state in (before, after))))


def summary(found) -> str:
    return ", ".join(sorted({f"{loss.kind.name} {loss.subject}".strip() for loss in found}))


def running(*resources) -> Cluster:
    return Cluster().running(*resources)


def score(value: str) -> Cluster:
    return running(DATABASE).on("2", attributes={"master-db": value})


def without_score(permanent: str = "") -> Cluster:
    """Returns a database whose replica has no transient score, but perhaps a permanent one."""
    cluster = running(DATABASE)
    del cluster.nodes["n2"].attributes["master-db"]
    return cluster.on("2", permanent={"master-db": permanent} if permanent else {})


def fencing(hosts: str) -> Cluster:
    return running(POWER._replace(parameters={"pcmk_host_list": hosts}))


def alone(**changes) -> Cluster:
    return corosync_only("1", down="2", quorum=QDEVICE).on("1", **changes)


ALL_MEMBERS = "MEMBER n1, MEMBER n2, MEMBER n3"
ALL_FENCING = "FENCING n1, FENCING n2, FENCING n3"
WORSE = {
    "a node does not answer": (corosync_only(), corosync_only().on("3", reachable=False), "MEMBER n3"),
    "a daemon is gone": (Cluster().on("2", also="sbd"), Cluster(), "MEMBER n2"),
    "a split": (corosync_only(), corosync_only("12|3"), ALL_MEMBERS),
    "quorum is lost with the same members": (alone(), alone(device="NR"), "MEMBER n1"),
    "a link goes down": (Cluster(links=2), Cluster(links=2).on("1", dead_links=(1,)), "LINK 1"),
    "a link goes down beside a dead one":
        (Cluster(links=3).on("1", dead_links=(0,)), Cluster(links=3).on("1", dead_links=(0, 2)), "LINK 2"),
    "the links cannot be read": (Cluster(), Cluster().on("2", hangs="corosync-cmapctl"), "LINK n2"),
    "Pacemaker no longer answers": (Cluster(), Cluster().on("123", hangs="crm_mon"), "MEMBER"),
    "a resource stops": (running(APP), running(APP._replace(on="")), "OUTAGE app"),
    "a clone stops everywhere": (running(CLONE), running(CLONE._replace(on="")), "OUTAGE app"),
    "a clone loses an instance": (running(CLONE), running(CLONE._replace(on="1")), "INSTANCE app"),
    "nothing is promoted": (running(DATABASE), running(DATABASE._replace(promoted="")), "PRIMARY db"),
    "a replica becomes stale": (running(DATABASE), running(DATABASE).on("2", attributes=STALE), "REPLICA db"),
    "it is stale under another name in Pacemaker":
        (running(DATABASE).on("2", uname="b"), running(DATABASE).on("2", uname="b", attributes=STALE),
         "REPLICA db"),
    "DRBD's score says that the disk is not up to date":
        (running(DRBD), running(DRBD).on("2", attributes={"master-db": "10"}), "REPLICA db"),
    "the agent forbids a promotion": (running(DATABASE), score("-INFINITY"), "REPLICA db"),
    "the score is just below zero": (score("0"), score("-1"), "REPLICA db"),
    "the score is gone": (running(DATABASE), without_score(), "REPLICA db"),
    "a permanent score is gone": (without_score("5"), without_score(), "REPLICA db"),
    "a permanent score becomes negative": (without_score("5"), without_score("-5"), "REPLICA db"),
    "the last score is gone":
        (without_score(), without_score().on("1", attributes={"master-db": "-1"}), "REPLICA db"),
    "a ticket is lost": (Cluster().having(tickets=("a", "b")), Cluster().having(tickets=("b",)), "TICKET a"),
    "the fence device is gone":
        (running(POWER), Cluster().having(properties={"stonith-enabled": "true"}), ALL_FENCING),
    "fencing is turned off":
        (running(POWER), running(POWER).having(properties={"stonith-enabled": "false"}), ALL_FENCING),
    "the fence device loses a node": (running(POWER), fencing("n1 n2"), "FENCING n3"),
    "an action fails": (Cluster(), Cluster().having(failures=(FAILED,)), "FAILURE app"),
    "it also fails on another node":
        (Cluster().having(failures=(FAILED,)), Cluster().having(failures=(FAILED, ("app", "monitor", "n2"))),
         "FAILURE app"),
    "a standby begins": (Cluster(), Cluster().on("2", attributes={"standby": "on"}), "PAUSE n2"),
    "maintenance mode begins":
        (Cluster(), Cluster().having(properties={"maintenance-mode": "true"}), "PAUSE"),
}  # fmt: skip


@table("before, after, expected", WORSE)
def test_each_way_to_be_worse(before, after, expected):
    found = lost(before, after)
    assert summary(found) == expected
    assert all(loss.text and loss.subject in loss.text for loss in found)


@table("before, after", {name: row[:2] for name, row in WORSE.items()})
def test_neither_an_old_fault_nor_a_recovery_is_a_loss(before, after):
    assert lost(after, after) == []
    assert lost(after, before) == []


@table("before, after, expected", {
    "a resource moves": (running(APP), running(APP._replace(on="2")), "MOVE app"),
    "another instance is promoted": (running(DATABASE), running(DATABASE._replace(promoted="2")), "MOVE db"),
    "an instance of a clone moves": (running(CLONE), running(CLONE._replace(on="13")), "MOVE app"),
    "a replica moves": (running(DATABASE), running(DATABASE._replace(on="13")), "MOVE db"),
    "a fence device moves": (running(POWER), running(POWER._replace(on="3")), ""),
    "a resource that ran twice runs once": (running(APP._replace(on="12")), running(APP), ""),
    "the agent withdraws the score of a replica that was stopped already":
        (running(WITHOUT_REPLICA).on("2", permanent={"master-db": "1000"}),
         running(WITHOUT_REPLICA).on("2", permanent={"master-db": "-1000"}), ""),
    "it withdraws the score of a replica that has stopped since":
        (without_score("1000"), running(WITHOUT_REPLICA).on("2", permanent={"master-db": "-1000"}),
         "INSTANCE db, REPLICA db"),
    "a score gets lower": (running(DATABASE), score("0"), ""),
    "a transient score counts before a permanent one":
        (running(DATABASE), running(DATABASE).on("2", permanent={"master-db": "-5"}), ""),
    "a clone that is not promotable needs no score":
        (running(CLONE).on("2", attributes={"master-app": "5"}), running(CLONE), ""),
    "a transport without links": (Cluster(), Cluster(totem=UDPU), ""),
    "a link is removed": (Cluster(links=2), Cluster(), ""),
    "a new link is not up yet": (Cluster(), Cluster(links=2).on("1", dead_links=(1,)), ""),
    "a node that was down is removed":
        (Cluster("12", down="3").running(POWER), Cluster("12").running(POWER), "MEMBER n3"),
    "the CIB can no longer be read": (Cluster(), Cluster().on("123", hangs="cibadmin"), "MEMBER"),
    "the CIB could not be read before": (Cluster().on("123", hangs="cibadmin"), Cluster(), "UNCHECKED"),
    "the CIB was damaged before":
        (Cluster().on("123", answers={"cibadmin --query": "<cib"}), Cluster(), "UNCHECKED"),
})  # fmt: skip
def test_other_changes(before, after, expected):
    found = lost(before, after)
    assert summary(found) == expected
    assert all(loss.text for loss in found)


@table("is_linked, expected", {"it follows": (True, ""), "its link is down": (False, "REPLICA db")})
def test_a_replica_is_asked_if_its_agent_always_offers_it(is_linked, expected):
    primary = RedisReplication(True, "a history", 100, False, False, 0, {})

    def redis(*, linked: bool) -> Cluster:
        cluster = running(DATABASE._replace(agent="ocf:heartbeat:redis")).on("2", uname="b")
        cluster.nodes["n1"].on_node = lambda *_: primary
        cluster.nodes["n2"].on_node = lambda *_: primary._replace(is_primary=False, linked=linked)
        return cluster

    assert summary(lost(redis(linked=True), redis(linked=is_linked))) == expected


MOVE, OUTAGE = LiveLoss(LossKind.MOVE, "app", "moves"), LiveLoss(LossKind.OUTAGE, "app", "is down")
NOTHING, RESTART, FAILOVER = Approval(), Approval(Disruption.RESTART), Approval(Disruption.FAILOVER)
SHOWN = Approval(losses=frozenset({OUTAGE}))


def stop_on(*nodes):
    return LiveLoss(LossKind.INSTANCE, "db", "stops", nodes=frozenset(nodes))


ONE_STOP = Approval(losses=frozenset({stop_on("n3")}))


@table("approval, loss, is_covered", {
    "a restart covers no move": (RESTART, MOVE, False),
    "a failover covers any move": (FAILOVER, MOVE, True),
    "a failover covers no outage": (FAILOVER, OUTAGE, False),
    "the outage that was shown": (SHOWN, OUTAGE, True),
    "the same outage in other words": (SHOWN, OUTAGE._replace(text="stops"), True),
    "the outage of another resource": (SHOWN, OUTAGE._replace(subject="db"), False),
    "another loss of the same resource": (SHOWN, MOVE, False),
    "another instance instead": (ONE_STOP, stop_on("n2"), True),
    "a second instance too": (ONE_STOP, stop_on("n2", "n3"), False),
    "each of two was shown":
        (Approval(losses=frozenset({stop_on("n2"), stop_on("n3")})), stop_on("n2", "n3"), True),
})  # fmt: skip
def test_what_an_approval_covers(approval, loss, is_covered):
    assert approval.covers(loss) is is_covered


@pytest.mark.parametrize("kind", [kind for kind in LossKind if kind is not LossKind.MOVE])
def test_no_disruption_covers_a_loss_that_was_not_shown(kind):
    assert not Approval(max(Disruption)).covers(LiveLoss(kind, "app", ""))


def test_outages_are_described_first_and_all_by_name():
    down = [LiveLoss(LossKind.OUTAGE, name, f"OUTAGE of {name}") for name in "abcdefgh"]
    assert describe_losses([MOVE, *down, MOVE]) == ["OUTAGE of a, b, c, d, e, f, g and h", "moves"]
    assert describe_losses([MOVE]) == ["moves"]


def stop_app(cluster: Cluster) -> Cluster:
    return cluster.running(APP._replace(on=""), DATABASE)


def move_app(cluster: Cluster) -> Cluster:
    return cluster.running(APP._replace(on="2"), DATABASE)


def make_stale(cluster: Cluster) -> Cluster:
    return cluster.on("2", attributes=STALE)


def make_busy(cluster: Cluster) -> Cluster:
    return cluster.having(controller="S_TRANSITION_ENGINE")


def make_pending(cluster: Cluster) -> Cluster:
    return cluster.on("3", flags="pending")


def recover(cluster: Cluster) -> None:
    cluster.running(APP, DATABASE).having(controller="S_IDLE")
    cluster.on("2", attributes={"db-data-status": "STREAMING|ASYNC"})


SOON, LATE, NEVER = RECOVERY_TIMEOUT - 5, RECOVERY_TIMEOUT + 15, SYNC_TIME + 60


@table("changes, recovery, accepted, expected", {
    "nothing changes": ([], NEVER, NOTHING, ""),
    "a short outage": ([stop_app], SOON, NOTHING, ""),
    "an outage in an idle cluster": ([stop_app], LATE, FAILOVER, "OUTAGE app"),
    "an outage that was accepted": ([stop_app], NEVER, SHOWN, ""),
    "an outage while the cluster works on it": ([stop_app, make_busy], LATE, NOTHING, ""),
    "an outage that the cluster never ends": ([stop_app, make_busy], NEVER, NOTHING, "OUTAGE app"),
    "a replica catches up": ([make_stale], LATE, NOTHING, ""),
    "a replica catches up after a move": ([make_stale, move_app], LATE, NOTHING, ""),
    "a replica never catches up": ([make_stale], NEVER, NOTHING, "REPLICA db"),
    "an outage does not wait for a replica":
        ([make_stale, stop_app], LATE, NOTHING, "OUTAGE app, REPLICA db"),
    "a move is not waited out": ([move_app], SOON, NOTHING, "MOVE app"),
    "a move that was accepted": ([move_app], NEVER, FAILOVER, ""),
    "a node is lost": ([lambda cluster: cluster.on("3", reachable=False)], NEVER, FAILOVER, "MEMBER n3"),
})  # fmt: skip
def test_the_losses_since_a_baseline(changes, recovery, accepted, expected, clock):
    cluster = running(APP, DATABASE)
    baseline = Baseline(cluster.access, [].append)
    for change in changes:
        change(cluster)
    clock.after(recovery, lambda: recover(cluster))
    assert summary(baseline.losses(accepted)) == expected


def test_a_service_that_keeps_failing_does_not_prolong_the_wait(clock):
    cluster = running(APP, DATABASE)
    baseline = Baseline(cluster.access, [].append)
    baseline.has_failing_service = True
    stop_app(cluster)
    make_busy(cluster)
    assert summary(baseline.losses(NOTHING)) == "OUTAGE app"
    assert clock.elapsed < 2 * RECOVERY_TIMEOUT


@table("accepted, expected", {
    "after a restart": (RESTART, "OUTAGE app"),
    "after a harmless change": (NOTHING, ""),
})  # fmt: skip
def test_the_end_of_a_transition_is_awaited_after_a_disruptive_change(accepted, expected, clock):
    cluster = running(APP, DATABASE)
    baseline = Baseline(make_busy(cluster).access, [].append)
    clock.after(SOON, lambda: stop_app(cluster).having(controller="S_IDLE"))
    assert summary(baseline.losses(accepted)) == expected


@table("reaction, seconds, expected", {
    "the cluster works on the join": (make_busy, 4 * RECOVERY_TIMEOUT, "OUTAGE app"),
    "Pacemaker has yet to admit the node": (make_pending, 25, "OUTAGE app"),
    "the cluster is idle for a moment": (lambda cluster: cluster, 5, "OUTAGE app"),
    "it stays idle": (lambda cluster: cluster, 25, ""),
})  # fmt: skip
@table("before", {"a node joins": "", "a member starts Pacemaker": "corosync"})
def test_the_harm_of_a_join_may_come_late(before, reaction, seconds, expected, clock):
    cluster = Cluster().on("3", daemons=before).running(APP, DATABASE)
    baseline = Baseline(cluster.access, [].append)
    reaction(cluster.on("3", daemons="corosync pacemaker"))
    clock.after(seconds, lambda: stop_app(cluster).having(controller="S_IDLE").on("3", flags=""))
    assert summary(baseline.losses(NOTHING)) == expected


ANSWER = RequestResult("app", Outcome.ANSWERED, node="n1", is_site_request=True)
REFUSAL, UNTRIED = (ANSWER._replace(outcome=kind) for kind in (Outcome.REFUSED, Outcome.NOT_TRIED))
PAGE = ANSWER._replace(is_site_request=False, port=80, status=200)


@table("before, after, expected", {
    "it still answers": (ANSWER, [ANSWER], ""),
    "it is refused": (ANSWER, [REFUSAL], "REQUEST app"),
    "it is refused on another node": (ANSWER, [REFUSAL._replace(node="n2")], "REQUEST_AFTER_MOVE app"),
    "it needs a moment": (ANSWER, [REFUSAL, REFUSAL, ANSWER], ""),
    "it cannot be tried again": (ANSWER, [UNTRIED], "UNCHECKED app"),
    "it was refused before": (REFUSAL, [REFUSAL], ""),
    "it did not run before": (UNTRIED, [REFUSAL], ""),
    "the page is gone": (PAGE, [PAGE._replace(status=404)], "REQUEST app"),
})  # fmt: skip
def test_the_requests_before_and_after(before, after, expected, monkeypatch):
    answers = chain([before], after, repeat(after[-1]))
    monkeypatch.setattr(client_requests, "send_requests", lambda *_: Requests((next(answers),)))
    assert summary(Baseline(running(APP).access, [].append).losses(FAILOVER)) == expected


@table(
    "answer, further", {"a web page": (PAGE, []), "a health check": (ANSWER, [LossKind.UNCHECKED])}
)
def test_maintenance_mode_only_holds_back_the_request_for_a_page(answer, further, monkeypatch):
    answers = iter([answer, answer._replace(outcome=Outcome.NOT_TRIED)])
    monkeypatch.setattr(client_requests, "send_requests", lambda *_: Requests((next(answers),)))
    cluster = running(APP)
    baseline = Baseline(cluster.access, [].append)
    cluster.having(properties={"maintenance-mode": "true"})
    assert [loss.kind for loss in baseline.losses(NOTHING)] == [LossKind.PAUSE, *further]


def test_an_accepted_outage_needs_no_answer(monkeypatch):
    answers = iter([ANSWER, UNTRIED])
    monkeypatch.setattr(client_requests, "send_requests", lambda *_: Requests((next(answers),)))
    cluster = running(APP, DATABASE)
    baseline = Baseline(cluster.access, [].append)
    stop_app(cluster)
    assert baseline.losses(SHOWN) == []


def test_a_busy_cluster_without_losses_is_not_awaited_for_long(clock):
    assert Baseline(make_busy(Cluster()).access, [].append).losses(RESTART) == []
    assert clock.elapsed < LATE


def test_a_replica_in_a_bundle_has_its_score_on_the_host():
    def in_a_bundle(cluster):
        state = read_health(cluster.access, cluster.status).resources
        cib = ET.fromstring(state.cib)
        bundle = cib.find("configuration/resources/clone")
        bundle.tag = "bundle"
        ET.SubElement(bundle, "podman", {"image": "db", "replicas": "2", "promoted-max": "1"})
        guests = [
            instance._replace(nodes=tuple(f"guest-{node}" for node in instance.nodes))
            for instance in state.cluster.resources
        ]
        return state._replace(
            pacemaker=pacemaker_of(NodeText("cib.xml", ET.tostring(cib)), DEFAULT_TARGETS),
            cluster=state.cluster._replace(resources=tuple(guests)),
        )

    found = resource_losses(in_a_bundle(score("10")), in_a_bundle(score("-1000")))
    assert summary(found) == "REPLICA db"
