"""What the simulation cannot show of a start or a probe, and who is told."""

import xml.etree.ElementTree as ET
from types import SimpleNamespace

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeText
from hadoctor.repair.gate import new_probes
from hadoctor.repair.gate.cib_effects import Cleanup
from hadoctor.repair.gate.handover import starts_without_primary
from hadoctor.repair.gate.prediction import Join, Prediction, Risk, Unchecked
from hadoctor.repair.gate.simulation import Simulation
from hadoctor.repair.observe.health import LiveLoss, LossKind, resource_health
from hadoctor.repair.observe.last_primary import DataAges, data_ages
from hadoctor.repair.permit.accepted_work import covers
from hadoctor.repair.work.step import Disruption, Harm
from hadoctor.report.change import question
from hadoctor.report.job_change import change_of
from hadoctor.scheduler.cib_xml import in_maintenance
from hadoctor.scheduler.transition import ClusterAction
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.decisions import fakes
from tests.repair.fake_cluster import APP, Cluster, Resource
from tests.repair.tables import table

REPLICAS = Resource("db", "", promoted="")
# Each entry of a history is an operation, its expected result, its result, and its time.
PRIMARY_UNTIL_20 = [("monitor", 8, 7, 20), ("stop", 0, 0, 21)]
PRIMARY_UNTIL_50 = [("monitor", 8, 8, 22), ("monitor", 8, 7, 50), ("stop", 0, 0, 51)]
REPLICA_UNTIL_30 = [("monitor", 0, 0, 5), ("stop", 0, 0, 30)]
FAILED_START_AT_60 = [("start", 0, 1, 60), ("stop", 0, 0, 61)]


def health(resource, histories=(), failed=True):
    failures = (("db", "start", "n1"),) * failed
    cluster = Cluster("12").running(resource).having(failures=failures)
    state = resource_health(cluster.access, cluster.status)
    cib = ET.fromstring(state.cib)
    for history, entries in zip(cib.iter("lrm_resource"), histories, strict=False):
        history[:] = []
        for task, expected, code, time in entries:
            result = {"rc-code": str(code), "last-rc-change": str(time)}
            result["transition-key"] = f"1:1:{expected}:x"
            ET.SubElement(history, "lrm_rsc_op", result, operation=task)
    return state._replace(cib=ET.tostring(cib))


@table("histories, newest, older", {
    "one primary after the other": ([PRIMARY_UNTIL_20, PRIMARY_UNTIL_50], {"n2"}, {"n1"}),
    "the other way round": ([PRIMARY_UNTIL_50, PRIMARY_UNTIL_20], {"n1"}, {"n2"}),
    "the replica had stopped earlier": ([PRIMARY_UNTIL_50, REPLICA_UNTIL_30], {"n1"}, {"n2"}),
    "the replica stopped later": ([PRIMARY_UNTIL_20, REPLICA_UNTIL_30], {"n1"}, set()),
    "a cleanup has erased the other history": ([PRIMARY_UNTIL_20, FAILED_START_AT_60], set(), set()),
    "the other node has none": ([PRIMARY_UNTIL_20, []], set(), set()),
    "none was promoted": ([FAILED_START_AT_60, FAILED_START_AT_60], set(), set()),
})  # fmt: skip
def test_which_replica_has_the_newest_data(histories, newest, older):
    assert data_ages(health(REPLICAS, histories), "db") == DataAges(newest, older)


@table("failed, started, names_writes", {
    "the follower starts alone": ("n2", "2", True),
    "the last primary starts too": ("n2", "12", False),
    "but it may fail again": ("n1", "12", True),
})  # fmt: skip
def test_a_follower_may_be_promoted_unless_the_last_primary_starts(failed, started, names_writes):
    cluster = Cluster("12").running(REPLICAS).having(failures=(("db", "start", failed),))
    cluster = cluster.on("1", attributes={"db-data-status": "LATEST"})
    cluster = cluster.on("2", attributes={"db-data-status": "STREAMING|ASYNC"})
    before = resource_health(cluster.access, cluster.status)
    prediction = starts_without_primary(before, health(REPLICAS._replace(on=started)), before)
    assert [gap.harm for gap in prediction.unchecked] == [Harm.WRITES] * names_writes


def with_one_instance(state):
    limit = b'<nvpair id="limit" name="clone-max" value="1"/></meta_attributes><primitive'
    cib = state.cib.replace(b"</meta_attributes><primitive", limit)
    return state._replace(pacemaker=pacemaker_of(NodeText("cib.xml", cib), DEFAULT_TARGETS))


BOTH_CRASHED = [PRIMARY_UNTIL_20, PRIMARY_UNTIL_50]
NEVER_RAN = [FAILED_START_AT_60, FAILED_START_AT_60]
WITH_PRIMARY = REPLICAS._replace(on="2", promoted="2")


@table("before, started, names_writes", {
    "the last primary": (health(REPLICAS, BOTH_CRASHED), "2", False),
    "an outdated replica": (health(REPLICAS, BOTH_CRASHED), "1", True),
    "both": (health(REPLICAS, BOTH_CRASHED), "12", True),
    "nothing is known": (health(REPLICAS, NEVER_RAN), "1", True),
    "a first start": (health(REPLICAS, failed=False), "12", False),
    "one replica starts without the other": (health(REPLICAS, failed=False), "1", True),
    "it was the last primary": (health(REPLICAS, BOTH_CRASHED, failed=False), "2", False),
    "all start after a failure": (health(REPLICAS, NEVER_RAN), "12", True),
    "the clone has only one instance": (with_one_instance(health(REPLICAS, failed=False)), "1", False),
    "there is a primary": (health(WITH_PRIMARY, BOTH_CRASHED), "12", False),
})  # fmt: skip
def test_any_start_may_become_a_promotion(before, started, names_writes):
    prediction = starts_without_primary(before, health(REPLICAS._replace(on=started)), before)
    job = fakes.repair(prediction=prediction)
    assert ("may lose writes" in question([change_of(job, 1, with_node=False)])) is names_writes
    assert bool(fakes.ALLOW_ALL.refusal(job)) is names_writes
    assert covers(job, job)


@table("resource, node, is_cause_gone, harms", {
    "it runs on the other node": (APP, "n2", False, [Harm.RESTART]),
    "the cause is gone": (APP, "n2", True, []),
    "a unit only stays untested": (APP._replace(agent="systemd:app"), "n2", False, [None]),
    "so does a clone": (APP._replace(clone=True), "n2", False, [None]),
    "it runs on that node": (APP, "n1", False, []),
    "it is down": (APP._replace(on=""), "n2", False, []),
})  # fmt: skip
def test_a_new_probe_can_fail(resource, node, is_cause_gone, harms, monkeypatch):
    monkeypatch.setattr(new_probes, "is_cause_gone", lambda *_: is_cause_gone)
    cluster = Cluster("12").running(resource).having(failures=(("app", "start", node),))
    state = cluster.status.nodes["n1"].cluster
    doubts = tuple(new_probes.effects_of_probes([Cleanup("app", node)], state, (), "snapshots"))
    assert [doubt.harm for doubt in doubts] == harms
    job = fakes.repair(prediction=Prediction(unchecked=doubts))
    may_restart = harms == [Harm.RESTART]
    assert covers(fakes.repair(), job) is not may_restart
    refusal = fakes.ALLOW_ALL._replace(allowed=Disruption.RESTART).refusal(job)
    assert refusal.startswith("not applied: needs --allow failover") is may_restart
    assert not fakes.ALLOW_ALL.refusal(job)


RESCUE = Prediction(
    losses=frozenset({LiveLoss(LossKind.FENCED, "n1", ""), LiveLoss(LossKind.MOVE, "web", "")}),
    reactions=(ClusterAction("fence", "", "n1"), ClusterAction("move", "web", "n2", "n1")),
)
MOVES_ANOTHER = RESCUE._replace(
    reactions=(*RESCUE.reactions, ClusterAction("move", "db", "n3", "n2"))
)
WAITING = Join(True, unsearched_services=("app",), unchecked_starts=("app",))


@table("prediction, ending", {
    "a probe": (
        Prediction(unchecked=(Unchecked("", harm=Harm.RESTART, subjects=("app",)),)),
        "This may restart app. A?",
    ),
    "a Pacemaker waits": (Prediction(joins=(WAITING,)), "This may run a service twice. A?"),
    "beside an unread node": (
        Prediction(joins=(WAITING._replace(unread_nodes=("n1",)),)),
        "This may run a service twice or replace the cluster's configuration. A?",
    ),
    "beside a fencing": (
        Prediction(joins=(WAITING,), risks=(Risk("", harm=Harm.FENCING),)),
        "This may get a node fenced or run a service twice. A?",
    ),
    "none waits": (Prediction(joins=(Join(True, (), ("app",)),)), "The nodes will rejoin. A?"),
    "a lost node's service": (RESCUE, "n1 will be fenced. web will start on n2. A?"),
    "another one moves too": (MOVES_ANOTHER, "n1 will be fenced. There will be an outage of web. A?"),
    "a fencing beside lost writes": (
        Prediction(risks=(Risk("", harm=Harm.WRITES), Risk("", harm=Harm.FENCING, subjects=("n3",)))),
        "This may get n3 fenced or lose writes. A?",
    ),
    "too many for two rows": (
        Prediction(risks=tuple(Risk("", harm=harm) for harm in Harm if harm is not Harm.SWITCHOVER)),
        "This may get a node fenced, run a service twice, replace the configuration, mount a disk twice"
        " or lose writes. A?",
    ),
})  # fmt: skip
def test_what_a_question_names(prediction, ending):
    job = fakes.repair(prediction=prediction)
    assert question([change_of(job, 1, with_node=False)]).endswith(ending)


@table("properties", {"before maintenance mode": {}, "during it": {"maintenance-mode": "true"}})
@table("has_dc", {"without a coordinator": False, "with one": True})
def test_nodes_that_no_coordinator_has_seen_yet_are_not_taken_for_lost(properties, has_dc):
    """Like the real scheduler, this one fences nobody in maintenance mode."""
    scheduler = SimpleNamespace(
        run=lambda cib: SimpleNamespace(fenced=() if in_maintenance(cib) else ("n1",))
    )
    cluster = Cluster("12").running(APP).having(has_dc=has_dc, properties=properties)
    simulation = Simulation(cluster.access, cluster.status, scheduler, "", None, print)
    assert (simulation._live_state is not None) is has_dc


def test_a_no_to_an_outdated_replica_leads_to_the_last_primary():
    before = health(REPLICAS, BOTH_CRASHED)
    (risk,) = starts_without_primary(before, health(REPLICAS._replace(on="1")), before).risks
    assert "on n2, which has the newest data" in risk.way_out


@table("is_retry, ending", {
    "a person's retry": (True, "This may cause an outage of ip. A?"),
    "another job": (False, "There will be an outage of ip. A?"),
})  # fmt: skip
def test_a_move_that_needs_a_second_failure_is_only_possible(is_retry, ending):
    job = fakes.repair(is_retry=is_retry)
    job = job._replace(work=job.work._replace(disruption=Disruption.FAILOVER, affected=("ip",)))
    assert question([change_of(job, 1, with_node=False)]).endswith(ending)
