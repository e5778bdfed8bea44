"""Every stop, restart and fencing in the real scheduler's answer counts, wherever the resource ends up."""

from __future__ import annotations

import pytest

from hadoctor.repair.gate import simulated_resources
from hadoctor.repair.gate.gate import NOTHING_MOVES, Gate
from hadoctor.repair.observe import dependent_units
from hadoctor.repair.observe.health import LossKind
from hadoctor.repair.plan.activation import with_standby
from hadoctor.repair.work.step import Disruption
from hadoctor.scheduler.cib_xml import with_attribute
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler
from tests.repair.changes import execute, maintenance, repair, restart, rollout, standby, start
from tests.repair.drill.test_preview import cluster as unstarted
from tests.repair.fake_cluster import APP, POWER, TWO_NODE, Cluster, Resource
from tests.repair.tables import assert_objects, table
from tests.scheduler.test_transitions import SCSI
from tests.scheduler.verdict.clusters import FENCED

pytestmark = pytest.mark.real

WEB = Resource("web", agent="ocf:heartbeat:nginx")
ADDRESS_OF_N3 = Resource("ip", agent="ocf:heartbeat:IPaddr2", parameters={"ip": "10.0.0.3"})
OPEN_FIREWALL = repair(cures="FW001")
ROLLING = rollout(maintenance(restart("1"), restart("2")), nodes="12")
GUEST = """
primitive vm ocf:pacemaker:Dummy meta remote-node=g1
primitive inside ocf:pacemaker:Dummy
location only inside rule -inf: #uname ne g1
"""
REMOTE = "primitive r1 ocf:pacemaker:remote params server=10.0.0.9\n"
BUNDLE = b"""<bundle id="box"><docker image="app"/><network control-port="3122"/>
<primitive id="inside" class="ocf" provider="pacemaker" type="Dummy"/></bundle>"""


def pair(text: str, edit=lambda cib: cib, resources=b"") -> Cluster:
    """Returns two nodes whose CIB is that of this configuration at rest."""
    cib = unstarted(f"node 1: n1\nnode 2: n2\n{text}")[1]
    with Scheduler(120.0) as scheduler:
        cib = settle(scheduler, cib.replace(b"</resources>", resources + b"</resources>")).cib
    return Cluster("12", quorum=TWO_NODE).on("12", answers={"cibadmin --query": edit(cib).decode()})


def new_node(*resources: Resource) -> Cluster:
    """Returns a cluster that keeps n3 out. The Pacemaker there has no resources."""
    cluster = Cluster("12|3").running(*resources)
    return cluster.on("3", answers={"crm_mon -1 -r --output-as=xml": _status_without_resources()})


def _status_without_resources() -> str:
    return Cluster("12|3").nodes["n3"].run("crm_mon", "-1").out


def stopped(prediction) -> set[str]:
    return {loss.subject for loss in prediction.losses if loss.kind is LossKind.INTERRUPTION}


@table("cluster, expected", {
    "its service runs": (new_node(WEB, APP).on("3", also="nginx"), {"web"}),
    "its service does not run": (new_node(WEB, APP), set()),
    "it has the address": (new_node(ADDRESS_OF_N3), {"ip"}),
    "its own partition runs the resource": (Cluster("12|3").running(APP._replace(on="13")), {"app"}),
    "its partition runs an instance of a clone":
        (Cluster("12|3").running(APP._replace(on="123", clone=True)), set()),
})  # fmt: skip
def test_a_firewall_lets_a_node_join(cluster, expected):
    prediction = cluster.gate.repair("n2", OPEN_FIREWALL)
    assert (stopped(prediction), prediction.objections) == (expected, ())
    assert prediction.disruption is (Disruption.FAILOVER if expected else Disruption.NONE)


def test_the_plan_names_the_restart_and_how_to_avoid_it():
    lines = new_node(WEB).on("3", also="nginx").gate.repair("n2", OPEN_FIREWALL).lines
    assert "once n3 has joined: web is restarted on n1" in lines
    assert "web may already run on n3; to avoid this, first stop it there" in lines


@table("cluster, expected", {
    "it runs nginx": (Cluster("1", down="23").on("1", also="nginx"), {"nginx"}),
    "it runs no known service": (Cluster("1", down="23"), set()),
    "it has a CIB": (Cluster("1", down="23").running(APP._replace(on="")).on("1", also="nginx"), set()),
    "it has quorum": (Cluster("12", down="3").on("12", also="nginx"), set()),
})  # fmt: skip
def test_a_new_node_that_cannot_ask_the_cluster(cluster, expected):
    assert stopped(cluster.gate.repair("n1", OPEN_FIREWALL)) == expected


@table("asked, also, expected", {
    "it runs nginx": (["n3"], "nginx", {"nginx"}),
    "it runs no known service": (["n3"], "", set()),
    "the other nodes show that the cluster has no such resource": (["n1", "n3"], "nginx", set()),
})  # fmt: skip
def test_a_start_on_a_node_that_cannot_ask_the_cluster(asked, also, expected):
    gate = Gate(Cluster("12", down="3").on("3", also=also).access, asked)
    assert stopped(gate.repair("n3", repair(("systemctl", "start", "pacemaker")))) == expected


def test_maintenance_mode_is_not_trusted_if_systemd_does_not_answer():
    cluster = Cluster("12", quorum=TWO_NODE).running(Resource("shop", "2", "systemd:shop"))
    prediction = cluster.on("2", hangs="systemctl").gate.predict_printed(ROLLING)
    assert_objects(prediction.objections, "not known which resources stop with the cluster on n2")


def test_every_way_of_joining_is_predicted():
    down = Cluster("12", down="3").running(WEB).on("3", also="nginx").gate
    stuck = Cluster().running(WEB).on("3", also="nginx", flags="pending", hangs="crm_mon").gate
    apart = new_node(WEB).on("3", also="nginx").gate
    for prediction in (
        down.repair("n3", repair(("systemctl", "start", "pacemaker"))),
        down.rollout(rollout(start("3"))),
        stuck.rollout(rollout(restart("3"))),
        apart.rollout(rollout(restart("3"))),
        apart.rollout(rollout(execute("3", "ip link set dev eth0 up"))),
    ):
        assert (stopped(prediction), prediction.objections) == ({"web"}, ())


@table("flags, expected", {"it was lost": ("unclean", {"app"}), "it has left cleanly": ("", set())})
def test_a_node_that_cannot_be_asked_may_run_the_same_resources(flags, expected):
    cluster = Cluster("1|2", quorum=TWO_NODE).running(APP).on("2", reachable=False, flags=flags)
    assert stopped(cluster.gate.repair("n1", OPEN_FIREWALL)) == expected


def test_only_a_repair_of_the_network_may_bring_on_the_fencing_of_a_lost_node():
    def without_quorum(*arguments, **settings) -> Cluster:
        return (
            Cluster(*arguments, **settings).running(POWER._replace(on="")).on("3", flags="unclean")
        )

    sound = without_quorum("1|2", down="3").gate.repair("n2", OPEN_FIREWALL)
    assert_objects(sound.objections, "would fence n3")
    opening = (
        without_quorum("1|2", down="3").on("3", reachable=False).gate.repair("n2", OPEN_FIREWALL)
    )
    assert (opening.objections, opening.disruption) == ((), Disruption.FAILOVER)
    assert "once n2 has joined: the cluster fences n3" in opening.lines
    starting = repair(("systemctl", "start", "pacemaker"))
    objections = without_quorum("1", down="23").gate.repair("n2", starting).objections
    assert_objects(objections, "would fence 'n3'")


def test_a_restart_in_place_is_a_loss():
    order = '<rsc_order id="order" first="app" then="client"/>'
    cluster = Cluster("12", quorum=TWO_NODE).running(
        APP, Resource("client", "2"), Resource("other", "2")
    )
    prediction = cluster.having(constraints=order).gate.rollout(rollout(standby("1"), nodes="12"))
    assert "without n1: client is restarted on n2" in prediction.lines
    assert prediction.affected == {"app", "client"}


@table("text, xml, name", {"a guest": (GUEST, b"", "g1"), "a bundle": ("", BUNDLE, "box-0")})
def test_maintenance_mode_does_not_keep_a_guest(text, xml, name):
    gate = pair(text + FENCED, resources=xml).gate
    for prediction in (gate.rollout(ROLLING), gate.predict_printed(ROLLING)):
        assert_objects(prediction.objections, f"the guest node {name} is fenced")
    moved = gate.rollout(with_standby(ROLLING))
    assert (moved.objections, moved.disruption) == ((), Disruption.FAILOVER)
    assert "inside" in moved.affected


def test_a_remote_node_keeps_its_standby_only_if_its_connection_migrates():
    gate = pair(REMOTE + FENCED, lambda cib: with_attribute(cib, "r1", "standby", "on")).gate
    assert_objects(gate.rollout(ROLLING).objections, "r1 loses its transient attribute 'standby'")
    assert gate.rollout(with_standby(ROLLING)).objections == ()


@table("text", {
    "a remote node without attributes": REMOTE + FENCED,
    "unfencing": "primitive app ocf:pacemaker:Dummy" + SCSI,
})  # fmt: skip
def test_a_harmless_restart_in_maintenance_mode(text):
    prediction = pair(text).gate.rollout(ROLLING)
    assert (prediction.objections, prediction.losses) == ((), frozenset())


def test_a_cluster_that_does_not_settle(monkeypatch):
    def restless(scheduler, cib):
        return settle(scheduler, cib)._replace(finished=False)

    monkeypatch.setattr(simulated_resources, "settle", restless)
    gate = Cluster().running(APP).gate
    assert_objects(gate.rollout(rollout(standby("1"))).objections, "would not settle")


@table("requires, objection", {
    "it needs corosync": ("corosync.service", "shop.service stops with the cluster on n2"),
    "it does not": ("network.target", ""),
})  # fmt: skip
def test_maintenance_mode_does_not_keep_a_unit_that_needs_corosync(
    monkeypatch, requires, objection
):
    def show(_, names):
        return {name: {"Requires": requires} if name == "shop.service" else {} for name in names}

    monkeypatch.setattr(dependent_units, "_show", show)
    cluster = Cluster("12", quorum=TWO_NODE).running(Resource("shop", "2", "systemd:shop"))
    assert_objects(cluster.gate.predict_printed(ROLLING).objections, objection)


@table("asked, lines", {
    "the scheduler is asked": (["n1", "n3"], (NOTHING_MOVES,)),
    "no Pacemaker answers": (["n3"], ()),
})  # fmt: skip
def test_a_harmless_start_is_only_called_so_after_a_simulation(asked, lines):
    gate = Gate(Cluster("12", down="3").running(APP).access, asked)
    assert gate.repair("n3", repair(("systemctl", "start", "pacemaker"))).lines == lines
