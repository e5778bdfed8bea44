"""What a change does to the resources, according to the real crm_simulate."""

from __future__ import annotations

import pytest

from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.observe.run_record import RolloutRun
from hadoctor.repair.work.actions import DEVICE, Reload
from tests.repair.changes import (
    RUN_ID,
    create,
    delete,
    edit,
    maintenance,
    patch,
    repair,
    restart,
    rollout,
    standby,
    start,
    tasks,
)
from tests.repair.drill.examined import DOCUMENTS, snapshots_of, with_findings
from tests.repair.fake_cluster import APP, DATABASE, POWER, TWO_NODE, Cluster, Resource, conf, nvset
from tests.repair.tables import assert_objects, table

pytestmark = pytest.mark.real

IN_MAINTENANCE = {"maintenance-mode": "true"}
SYNCHRONOUS = DATABASE._replace(parameters={"rep_mode": "sync"})
NEEDS_TICKET = '<rsc_ticket id="needs" rsc="app" ticket="site" loss-policy="stop"/>'
STALE = "the replica of 'db' on n2 cannot take over"
DOWN = "'app' would be down"
MARKER = Resource("marker", agent="ocf:pacemaker:attribute")


def ban(node: str, resource: str = "app") -> str:
    return f'<rsc_location id="ban-{node}" rsc="{resource}" node="{node}" score="-INFINITY"/>'


def pair(*resources: Resource) -> Cluster:
    return Cluster("12", quorum=TWO_NODE).running(*resources)


def app_needs(attribute: str, *others: Resource) -> Cluster:
    """Returns a pair whose application only runs with a transient attribute, which n1 has."""
    rule = f"""<rsc_location id="needs" rsc="app"><rule id="rule" score="-INFINITY">
        <expression id="unset" attribute="{attribute}" operation="not_defined"/></rule></rsc_location>"""
    return pair(APP, *others).having(constraints=rule).on("1", attributes={attribute: "1"})


def with_ticket() -> Cluster:
    return pair(APP).having(constraints=NEEDS_TICKET, tickets=("site",))


def stale(cluster: Cluster, nodes: str = "2") -> Cluster:
    return cluster.on(nodes, attributes={"db-data-status": "DISCONNECT"})


def locking() -> Cluster:
    return pair(APP).having(properties={"shutdown-lock": "true"})


def lacking(node: str) -> Cluster:
    return pair(APP).on(node, files={DOCUMENTS: None})


def kinds(losses) -> str:
    return " ".join(sorted({loss.kind.name for loss in losses}))


@table("cluster, actions, losses, expected", {
    "a restart moves the resource": (pair(APP), [restart("1")], "MOVE", ""),
    "a restart of the idle node": (pair(APP), [restart("2")], "", ""),
    "a restart under another name in Pacemaker": (pair(APP).on("1", uname="a"), [restart("1")], "MOVE", ""),
    "a restart of the device only": (pair(APP), [restart("1", units=(DEVICE,))], "", ""),
    "a standby moves the resource": (pair(APP), [standby("1")], "MOVE", ""),
    "a standby of one node inside that of the other":
        (pair(APP), [standby("1", standby("2"))], "MOVE OUTAGE", DOWN),
    "an outage that ends with the restart":
        (pair(APP).having(constraints=ban("n2")), [restart("1")], "OUTAGE", DOWN),
    "an outage that remains, as an attribute is lost":
        (app_needs("ready"), [restart("1")], "OUTAGE", "worse afterwards, with this result: OUTAGE of app"),
    "a standby keeps the attribute": (app_needs("ready"), [standby("1")], "OUTAGE", DOWN),
    "maintenance mode only postpones the outage":
        (app_needs("ready"), [maintenance(restart("1"))], "OUTAGE", "OUTAGE of app"),
    "the ping agent sets its attribute again":
        (app_needs("pingd", Resource("ping", "12", "ocf:pacemaker:ping", clone=True)),
         [maintenance(restart("1"))], "", ""),
    "the ping agent sets another attribute":
        (app_needs("pingd", Resource("ping", "12", "ocf:pacemaker:ping", clone=True,
          parameters={"name": "gateway"})), [maintenance(restart("1"))], "OUTAGE", "OUTAGE of app"),
    "ethmonitor sets that of its interface":
        (app_needs("ethmonitor-eth0", Resource("nic", "12", "ocf:heartbeat:ethmonitor", clone=True,
          parameters={"interface": "eth0"})), [maintenance(restart("1"))], "", ""),
    "nothing moves in maintenance mode": (pair(APP), [maintenance(restart("1"))], "", ""),
    "it moves after maintenance mode": (pair(APP), [maintenance(), restart("1")], "MOVE", ""),
    "the cluster is in maintenance mode already":
        (pair(APP).having(properties=IN_MAINTENANCE), [restart("1")], "", ""),
    "an attribute resource fails its probe":
        (pair(MARKER), [maintenance(restart("1"))], "", "marker would fail"),
    "an attribute resource on the other node": (pair(MARKER), [maintenance(restart("2"))], "", ""),
    "an attribute resource that moves": (pair(MARKER), [restart("1")], "MOVE", ""),
    "a full stop loses the ticket":
        (with_ticket(), [restart("12")], "OUTAGE TICKET", "the ticket site is lost"),
    "a restart of one node keeps the ticket": (with_ticket(), [restart("1")], "MOVE", ""),
    "a switchover to a current replica": (pair(DATABASE), [restart("1")], "INTERRUPTION MOVE", ""),
    "a switchover to a stale replica":
        (stale(pair(DATABASE)), [restart("1")], "INTERRUPTION MOVE", STALE),
    "a restart of the stale replica": (stale(pair(DATABASE)), [restart("2")], "", ""),
    "the agent forbids a promotion":
        (pair(DATABASE).on("2", attributes={"master-db": "-INFINITY"}), [standby("1")],
         "INTERRUPTION PRIMARY", f"{STALE}: its agent forbids"),
    "there is no replica":
        (pair(DATABASE._replace(on="1")).having(constraints=ban("n2", "db-clone")), [standby("1")], "OUTAGE",
         "no replica can take over"),
    "a full stop needs no replica": (pair(DATABASE), [restart("12")], "OUTAGE", ""),
    "the old primary does not come back":
        (pair(SYNCHRONOUS), [standby("1")], "MOVE REPLICA", "db cannot be promoted on n1"),
    "its replica comes back": (pair(SYNCHRONOUS), [standby("2")], "", ""),
    "a probe restores the promotion score": (pair(DATABASE), [maintenance(restart("1"))], "", ""),
    "an unknown agent may not restore its score":
        (pair(DATABASE._replace(agent="ocf:site:store")), [maintenance(restart("2"))], "REPLICA",
         "db cannot be promoted on n2"),
    "an unknown agent restores it at its start":
        (pair(DATABASE._replace(agent="ocf:site:store")), [restart("2")], "", ""),
    "a node outside has a newer CIB with the same content":
        (Cluster("12|3").running(APP).on("3", epoch=2), [restart("3")], "", ""),
    "a node outside has an equal CIB": (Cluster("12|3").running(APP), [restart("3")], "", ""),
    "its newer CIB replaces no resources": (Cluster("12|3").on("3", epoch=2), [restart("3")], "", ""),
    "a lost node is still to be fenced":
        (Cluster("1234", down="5").running(POWER._replace(parameters={})).on("5", flags="unclean"),
         [standby("1")], "", "the scheduler would fence 'n5'"),
    "a node has left cleanly":
        (Cluster("1234", down="5").running(POWER._replace(parameters={})), [standby("1")], "", ""),
})  # fmt: skip
def test_a_rollout(cluster, actions, losses, expected):
    prediction = cluster.gate.rollout(rollout(*actions)._replace(nodes=tuple(cluster.nodes)))
    assert_objects(prediction.objections, expected)
    assert kinds(prediction.losses) == losses


def set_property(name: str, value: str) -> str:
    return create("crm_config", nvset("cluster_property_set", "first", {name: value}))


def set_attribute(node: str, name: str, lifetime: str = "reboot") -> tuple[str, ...]:
    return (
        "crm_attribute",
        "--node",
        node,
        "--name",
        name,
        "--lifetime",
        lifetime,
        "--update",
        "on",
    )


def fenced() -> Cluster:
    return Cluster().running(APP, POWER)


HOST_LIST = "resources/primitive[@id='power']/instance_attributes"
ONLY_N1 = nvset("instance_attributes", "hosts", {"pcmk_host_list": "n1 n2"})


@table("cluster, commands, losses, expected", {
    "a harmless property": (fenced(), [patch(set_property("stonith-timeout", "90s"))], "", ""),
    "the fence device is deleted":
        (fenced(), [patch(delete("resources/primitive[@id='power']"))], "FENCING", "n1 cannot be fenced"),
    "the fence device loses a node":
        (fenced(), [patch(delete(HOST_LIST), create("resources/primitive[@id='power']", ONLY_N1))], "FENCING",
         "n3 cannot be fenced"),
    "a ban moves the resource": (pair(APP), [patch(create("constraints", ban("n1")))], "MOVE", ""),
    "an outage is left to the user":
        (pair(APP), [patch(create("constraints", ban("n1")), create("constraints", ban("n2")))], "OUTAGE",
         ""),
    "nothing moves while maintenance mode stays":
        (pair(APP).having(properties=IN_MAINTENANCE), [patch(create("constraints", ban("n1")))], "", ""),
    "a ban promotes a current replica":
        (pair(DATABASE), [patch(create("constraints", ban("n1", "db-clone")))], "INSTANCE MOVE", ""),
    "a ban promotes a stale replica":
        (stale(pair(DATABASE)), [patch(create("constraints", ban("n1", "db-clone")))], "INSTANCE MOVE",
         STALE),
    "a transient attribute": (pair(APP), [patch(), set_attribute("n1", "standby")], "MOVE PAUSE", ""),
    "the scheduler rejects the result":
        (pair(APP), [patch(create("constraints", "<nonsense/>"))], "", "cannot ask the scheduler"),
})  # fmt: skip
def test_a_repair(cluster, commands, losses, expected):
    prediction = cluster.gate.repair("n1", repair(*commands))
    assert_objects(prediction.objections, expected)
    assert kinds(prediction.lasting_losses) == losses


PREFERS_N3 = '<rsc_location id="prefers" rsc="app" node="n3" score="INFINITY"/>'


@table("cluster, losses", {
    "the resource prefers the blocked node":
        (Cluster("12|3").running(APP).having(constraints=PREFERS_N3), "MOVE"),
    "it has no preference": (Cluster("12|3").running(APP), ""),
    "in maintenance mode":
        (Cluster("12|3").running(APP).having(constraints=PREFERS_N3, properties=IN_MAINTENANCE), ""),
})  # fmt: skip
def test_what_moves_when_a_firewall_is_opened(cluster, losses):
    assert kinds(cluster.gate.repair("n3", repair(cures="FW001")).losses) == losses


def frozen(cluster: Cluster) -> Cluster:
    return cluster.having(properties=IN_MAINTENANCE)


@table("cluster, losses, expected", {
    "nothing has changed": (frozen(pair(APP)), "", ""),
    "a ban was added meanwhile": (frozen(pair(APP)).having(constraints=ban("n1")), "MOVE", ""),
    "an attribute is still missing":
        (frozen(pair(APP)).having(constraints=ban("n1") + ban("n2")), "OUTAGE", ""),
    "a node was lost meanwhile":
        (frozen(Cluster("12", down="3").running(POWER)).on("3", flags="unclean"), "", "would fence 'n3'"),
})  # fmt: skip
def test_the_end_of_maintenance(cluster, losses, expected):
    interrupted = RolloutRun(RUN_ID, "a run", rollout(), {})
    for prediction in (
        cluster.gate.end_of_maintenance(),
        cluster.gate.predict_remainder(interrupted),
    ):
        assert_objects(prediction.objections, expected)
        assert kinds(prediction.losses) == losses


@table("cluster, node, expected", {
    "the primary, with a current replica": (pair(DATABASE), "n1", ""),
    "the primary, with a stale replica": (stale(pair(DATABASE)), "n1", STALE),
    "the stale replica": (stale(pair(DATABASE)), "n2", ""),
    "a stale replica that is not chosen":
        (stale(Cluster().running(DATABASE._replace(on="123"))).on("3", attributes={"master-db": "90"}), "n1",
         ""),
})  # fmt: skip
def test_a_standby(cluster, node, expected):
    assert_objects(cluster.gate.tasks(tasks(standby(node[1]))).objections, expected)


@table("cluster, action, expected", {
    "shutdown-lock keeps it down": (locking(), restart("1"), "shutdown-lock will keep 'app' down"),
    "a standby avoids the lock": (locking(), standby("1", restart("1")), ""),
    "the other node lacks a file": (lacking("2"), restart("1"), "n2 cannot take over 'app'"),
    "nothing is handed over in maintenance mode": (lacking("2"), maintenance(restart("1")), ""),
    "that node runs nothing": (lacking("2"), restart("2"), ""),
    "all nodes stop": (lacking("2"), restart("12"), ""),
    "it runs without the file, also on its return": (lacking("1"), standby("1"), ""),
})  # fmt: skip
def test_a_handover(cluster, action, expected):
    diagnosis = with_findings(snapshots_of(cluster, "n1"))
    gate = Gate(cluster.access, cluster.nodes, diagnosis=diagnosis)
    assert_objects(gate.tasks(tasks(action, standby("2"))).objections, expected)


def test_an_outage_does_not_keep_a_run_from_being_undone():
    gate = pair(APP).having(constraints=ban("n2")).gate
    assert_objects(gate.tasks(tasks(restart("1")), RUN_ID).objections, "")


def test_the_plan_says_what_happens_and_when():
    cluster = Cluster("123", down="4").running(APP).having(constraints=ban("n2") + ban("n3"))
    lines = cluster.gate.tasks(tasks(standby("1"), start("4"))).lines
    assert lines == (
        "without n1: OUTAGE of app",
        "once n4 has joined, resources may start or move there",
    )


@table("flags, expected", {
    "the other node was shut down": ("", ""),
    "the other node is lost": ("unclean", "the scheduler would fence 'n2'"),
})  # fmt: skip
def test_a_reload_that_gives_quorum_lets_the_cluster_act(flags, expected):
    cluster = Cluster("1", down="2").running(APP._replace(on=""), POWER._replace(on=""))
    change = tasks(edit("1", conf(2, TWO_NODE)), Reload("n1"))
    prediction = cluster.on("2", flags=flags).gate.whole_run(change)
    assert_objects(prediction.objections, expected)
    assert "with quorum on n1, resources may start there" in prediction.lines
