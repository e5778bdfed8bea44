"""What Pacemaker forgets at a restart, and what becomes of a restart to which the gate objects.

`test_resources` has the effects on the resources, according to the real scheduler."""

from __future__ import annotations

import pytest

from hadoctor.repair.gate.jobs import repair_plan
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.gate.simulation import Simulation
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import Disruption
from hadoctor.scheduler import cib_xml
from tests.repair.changes import maintenance, repair, restart, rollout, standby
from tests.repair.fake_cluster import APP, Cluster
from tests.repair.tables import assert_objects, table


@pytest.fixture
def scheduled(monkeypatch) -> list[bytes]:
    """Replaces the scheduler by one that moves nothing, and returns the CIBs that it gets."""
    cibs = []

    def settle(_simulation, state):
        cibs.append(state.cib)
        return state, ()

    monkeypatch.setattr(Simulation, "_settle", settle)
    return cibs


@table("nodes, objection", {"all nodes": ("123", "the ticket site is lost"), "one node": ("1", "")})
def test_a_ticket_is_lost_if_all_nodes_stop(nodes, objection, scheduled):
    gate = Cluster().running(APP).having(tickets=("site",)).gate
    assert_objects(gate.rollout(rollout(maintenance(restart(nodes)))).objections, objection)


def test_the_scheduler_sees_a_restarted_node_without_its_transient_attributes(scheduled):
    gate = Cluster().running(APP).on("12", attributes={"ready": "1"}).gate
    gate.rollout(rollout(maintenance(restart("1"))))
    assert "ready" not in cib_xml.attributes(scheduled[-1], "n1")
    assert "ready" in cib_xml.attributes(scheduled[-1], "n2")


def test_a_restart_that_is_refused_in_maintenance_mode_becomes_a_failover():
    in_place = rollout(maintenance(restart("1")))

    def predict(work):
        return Prediction(objections=("app would be down",) if work == in_place else ())

    procedure = Procedure("restart", (), "", (), rollouts=(in_place,))
    (job,) = repair_plan((), [procedure], {}, {}, Cluster().gate, predict).jobs
    assert job.work.actions == (standby("1", restart("1")),)
    assert job.disruption is Disruption.FAILOVER


def test_a_restart_behind_a_firewall_is_judged_after_the_opening(scheduled):
    opening, rejoin = repair(cures="FW001"), rollout(restart("2"))
    procedure = Procedure("restart", (), "", (), rollouts=(rejoin,))
    refusal = Prediction(objections=("n2 would not join",))
    plans = {"n2": Plan((opening,), ())}
    first, second = repair_plan((), [procedure], plans, {}, Cluster().gate, lambda _: refusal).jobs
    assert (first.work.steps, first.is_prerequisite) == (opening.steps, True)
    assert [item.is_postponed for item in second.prediction.not_predicted] == [True]
