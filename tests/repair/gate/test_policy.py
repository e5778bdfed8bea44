"""Which predicted losses the gate refuses for which kind of change, and that it needs a prediction."""

from __future__ import annotations

import pytest

from hadoctor.repair.gate.gate import NOTHING_MOVES, Gate
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.gate.prediction import Prediction, not_predicted
from hadoctor.repair.gate.simulation import Simulation
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.observe.run_record import RolloutRun, RunProgress, RunState
from hadoctor.repair.permit.accepted_work import interrupted_by
from hadoctor.repair.work.step import Disruption, WriteFile
from hadoctor.scheduler.simulate import Scheduler
from tests.repair.changes import RUN_ID, execute, patch, repair, rollout, standby, tasks
from tests.repair.fake_cluster import APP, Cluster, corosync_only
from tests.repair.tables import assert_objects, table

STEP = execute("1", "systemctl daemon-reload")
RUN = RolloutRun(RUN_ID, "a run", rollout(STEP), {})
EVERY_KIND = set(LossKind)


def give_prediction(monkeypatch, prediction: Prediction) -> None:
    monkeypatch.setattr(Simulation, "result", lambda _: prediction)
    monkeypatch.setattr(Simulation, "_live_state", None)


POLICIES = {
    "a rollout": (lambda gate: gate.rollout(rollout(STEP)), EVERY_KIND - {LossKind.MOVE}),
    "a printed rollout": (lambda gate: gate.predict_printed(rollout(STEP)), EVERY_KIND - {LossKind.MOVE}),
    "the undo of a rollout":
        (lambda gate: gate.whole_run(tasks(STEP), RUN_ID), EVERY_KIND - {LossKind.MOVE, LossKind.LINK}),
    "one step": (lambda gate: gate.tasks(tasks(STEP)), {LossKind.MEMBER}),
    "one step of an undo": (lambda gate: gate.tasks(tasks(STEP), RUN_ID), {LossKind.MEMBER}),
    "a repair of the CIB":
        (lambda gate: gate.repair("n1", repair(("true",), patch())),
         {LossKind.MEMBER, LossKind.FENCING, LossKind.TICKET}),
    "the undo of a repair": (lambda gate: gate.undo("n1", (), ()), {LossKind.MEMBER}),
    "the opening of a firewall": (lambda gate: gate.repair("n1", repair(cures="FW001")),
         {LossKind.MEMBER, LossKind.FENCING, LossKind.TICKET}),
    "the rest of an interrupted run": (lambda gate: gate.predict_remainder(RUN), set()),
    "the end of maintenance": (lambda gate: gate.end_of_maintenance(), set()),
}  # fmt: skip


@table("judge, refused", POLICIES)
def test_the_losses_that_must_not_remain(judge, refused, monkeypatch):
    gate, found = Cluster().gate, set()
    for kind in LossKind:
        loss = LiveLoss(kind, "app", "app is worse")
        give_prediction(monkeypatch, Prediction(losses=frozenset({loss}), lasting_losses=(loss,)))
        prediction = judge(gate)
        assert prediction.losses == {loss}
        if prediction.objections:
            assert_objects(prediction.objections, "app")
            found.add(kind)
    assert found == refused


@table("judge", {name: judge for name, (judge, _) in POLICIES.items()})
def test_a_loss_that_ends_with_the_change_is_left_to_the_user(judge, monkeypatch):
    losses = frozenset(LiveLoss(kind, "app", "app is worse") for kind in LossKind)
    give_prediction(monkeypatch, Prediction(("app is worse",), losses))
    assert judge(Cluster().gate)._replace(checked_events=frozenset()) == Prediction(
        ("app is worse",), losses
    )


@table(
    "judge", {name: judge for name, (judge, _) in POLICIES.items() if name != "a printed rollout"}
)
def test_an_objection_of_the_simulation_is_passed_on_once(judge, monkeypatch):
    give_prediction(monkeypatch, Prediction(objections=("no",)))
    assert judge(Cluster().gate).objections == ("no",)


def test_an_uncertain_objection_leaves_a_printed_rollout_not_predicted(monkeypatch):
    give_prediction(monkeypatch, Prediction(objections=("no",)))
    prediction = Cluster().gate.predict_printed(rollout(STEP))
    assert (prediction.objections, prediction.unknown_effects) == ((), ("no",))


@table("change", {
    "another command": repair(("systemctl", "enable", "corosync")),
    "a query of the CIB": repair(("cibadmin", "--query")),
    "a file": repair()._replace(steps=(WriteFile("/etc/hosts", b"", b"new"),)),
})  # fmt: skip
def test_a_repair_that_leaves_the_cluster_alone_is_not_simulated(change, monkeypatch):
    give_prediction(monkeypatch, Prediction(objections=("no",)))
    assert Cluster().gate.repair("n1", change) == Prediction()


def test_a_printed_rollout_is_not_judged_without_all_its_nodes(monkeypatch):
    give_prediction(monkeypatch, Prediction(("app moves",)))
    prediction = Cluster().on("3", reachable=False).gate.predict_printed(rollout(STEP))
    assert prediction == not_predicted("n3 cannot be asked")


NEED_THE_SCHEDULER = {
    "a rollout": lambda gate: gate.rollout(rollout(standby("1"))),
    "one step": lambda gate: gate.tasks(tasks(standby("1"))),
    "a repair": lambda gate: gate.repair("n1", repair(patch())),
    "the undo of a repair": lambda gate: gate.undo("n1", (), [patch()]),
    "the rest of a run": lambda gate: gate.predict_remainder(RUN),
    "the end of maintenance": lambda gate: gate.end_of_maintenance(),
}  # fmt: skip


@table("judge", NEED_THE_SCHEDULER)
@table("cluster, expected", {
    "crm_simulate is missing": (Cluster().running(APP), "cannot ask the scheduler: crm_simulate"),
    "cibadmin hangs": (Cluster().on("123", hangs="cibadmin"), "cannot ask the scheduler: cibadmin timed out"),
    "the CIB is cut short":
        (Cluster().on("123", answers={"cibadmin --query": "<cib><configuration>"}),
         "cannot ask the scheduler"),
})  # fmt: skip
def test_no_change_without_a_prediction(judge, cluster, expected):
    assert_objects(judge(cluster.gate).objections, expected)


@table("change, expected", {
    "a change of the CIB": (repair(patch()), ("Pacemaker does not answer on any node",)),
    "the opening of a firewall": (repair(cures="FW001"), ()),
    "a repair that leaves the cluster alone": (repair(("true",)), ()),
})  # fmt: skip
def test_a_repair_while_pacemaker_runs_but_does_not_answer(change, expected):
    assert Cluster().on("123", hangs="crm_mon").gate.repair("n1", change).objections == expected


def test_the_scheduler_runs_on_a_node_of_the_partition_with_quorum(monkeypatch):
    routes = []
    monkeypatch.setattr(
        "hadoctor.repair.gate.gate.Scheduler",
        lambda limit, on: routes.append(on) or Scheduler(limit),
    )
    cluster = Cluster("1|23")
    access = cluster.access._replace(routes={name: f"ssh {name}" for name in cluster.nodes})
    Gate(access, cluster.nodes).end_of_maintenance()
    assert routes == ["ssh n2"]


def test_a_firewall_is_opened_even_without_a_prediction():
    assert Cluster("1|23").gate.repair("n1", repair(cures="FW001")).objections == ()


@table("cluster, lines", {"with": (Cluster(), (NOTHING_MOVES,)), "without": (corosync_only(), ())})
def test_resources_are_only_mentioned_with_pacemaker(cluster, lines):
    assert cluster.gate.rollout(rollout(STEP)).lines == lines


@table("state, forward, backward, loses_quorum", {
    "the harmful step is to come": (RunState.RUNNING, (0,), (), True),
    "the harmful step is done": (RunState.RUNNING, (0, 1), (), False),
    "the harmful undo is to come": (RunState.UNDOING, (0,), (), True),
    "the harmful undo is done": (RunState.UNDOING, (0, 1), (0,), False),
})  # fmt: skip
def test_only_the_rest_of_a_run_is_predicted(state, forward, backward, loses_quorum):
    harmless, harmful = "corosync-quorumtool -e 3", "corosync-quorumtool -e 6"
    run = RUN._replace(
        rollout=rollout(execute("1", harmless, harmful), execute("1", harmful, harmless)),
        state=state,
        forward=RunProgress(forward, forward),
        backward=RunProgress(backward, backward),
    )
    assert bool(corosync_only().gate.predict_remainder(run).lasting_losses) is loses_quorum


@pytest.mark.parametrize("kind", LossKind)
def test_a_loss_that_clients_notice_needs_consent_to_a_failover(kind):
    unnoticed = kind in (LossKind.LINK, LossKind.FENCING)
    prediction = Prediction(losses=frozenset({LiveLoss(kind, "", "")}))
    assert prediction.disruption is (Disruption.NONE if unnoticed else Disruption.FAILOVER)


@pytest.mark.parametrize("kind", LossKind)
def test_the_losses_that_need_a_question_about_an_outage(kind):
    job = Job(
        "a job", rollout(STEP), prediction=Prediction(losses=frozenset({LiveLoss(kind, "db", "")}))
    )
    is_outage = kind.name in "OUTAGE PRIMARY MOVE INTERRUPTION FENCED".split()
    assert interrupted_by(job) == ({"db"} if is_outage else set())
