"""Nothing is refused for the sake of a service that no client can use."""

import pytest

from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.simulation import Simulation
from hadoctor.repair.observe.down_services import down_services
from hadoctor.repair.work.step import Disruption
from hadoctor.scheduler.objection import Objection, Risk
from tests.repair.changes import rollout, standby, tasks
from tests.repair.fake_cluster import APP, Cluster
from tests.repair.tables import assert_objects, table

from .test_join_effects import ADDRESS_OF_N2, WEB, diagnosis_of

ADDRESS = ADDRESS_OF_N2._replace(on="2")


@table("resources, expected", {
    "all run": ([ADDRESS, APP], set()),
    "only an address": ([ADDRESS], set()),
    "the address has no service left": ([ADDRESS, WEB], {"web", "ip", "group"}),
    "it has failed": ([APP._replace(flags={"failed": "true"})], {"app", "group"}),
    "another service uses the address": ([ADDRESS, APP, WEB], {"web"}),
})  # fmt: skip
def test_which_services_of_a_group_are_down(resources, expected):
    cluster = Cluster().running(*resources)
    state = cluster.status.nodes["n1"].cluster
    grouped = tuple(item._replace(parents=("group",)) for item in state.resources)
    assert (
        down_services(diagnosis_of(cluster.nodes["n1"], state._replace(resources=grouped)))
        == expected
    )


def test_a_partition_without_quorum_does_not_know_what_is_down():
    cluster = Cluster("1|23").running(WEB)
    assert not down_services(diagnosis_of(cluster.nodes["n1"], cluster.status.nodes["n1"].cluster))


@table("risk, subject, is_refused", {
    "it cannot move": (Risk.TAKEOVER, "web", False),
    "it would stop": (Risk.OUTAGE, "web", False),
    "it would lose data": (Risk.REPLICA, "web", True),
    "another service would stop": (Risk.OUTAGE, "app", True),
})  # fmt: skip
def test_harm_to_a_service_that_is_down_is_left_to_a_person(risk, subject, is_refused, monkeypatch):
    harm = Objection(risk, subject, "harm")
    monkeypatch.setattr(Simulation, "tasks", lambda self, _: self.handover_harm.append(harm))
    cluster = Cluster().running(WEB, APP)
    diagnosis = diagnosis_of(cluster.nodes["n1"], cluster.status.nodes["n1"].cluster)
    prediction = Gate(cluster.access, cluster.nodes, None, diagnosis).rollout(rollout(standby("1")))
    assert (bool(prediction.objections), prediction.needs_person) == (is_refused, not is_refused)
    accepted = prediction.approval(Disruption.FAILOVER)
    during_run = Gate(cluster.access, cluster.nodes, already_down=accepted.already_down)
    assert during_run.tasks(tasks(standby("1"))).objections == prediction.objections


@pytest.mark.real
@table("down, objection", {"it works": ((), "'app' would be down"), "it is down": (["app"], "")})
def test_the_standby_of_the_only_node_for_a_service(down, objection):
    ban = '<rsc_location id="ban" rsc="app" node="n2" score="-INFINITY"/>'
    cluster = Cluster("12").running(APP).having(constraints=ban)
    gate = Gate(cluster.access, cluster.nodes, already_down=frozenset(down))
    assert_objects(gate.rollout(rollout(standby("1"), nodes="12")).objections, objection)
