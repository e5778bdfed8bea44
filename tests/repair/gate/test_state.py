"""The objections that need no simulation: requirements, watchdogs, DLM, files and members."""

from __future__ import annotations

import pytest

from hadoctor.command import plain_lines
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.repair.gate.objections import (
    stop_objections,
    why_not_idle,
    why_not_joined,
    why_offline,
)
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.gate.quorum_model import QuorumModel
from hadoctor.repair.gate.simulation import Simulation
from hadoctor.repair.observe.health import resource_health
from hadoctor.repair.observe.strays import name_on_joining
from hadoctor.repair.work.actions import (
    CONF,
    COROSYNC,
    DEVICE,
    PACEMAKER,
    UNITS,
    Expect,
    Need,
    Reload,
    Require,
    Rollout,
    SetProperty,
)
from hadoctor.repair.work.step import Disruption
from tests.repair.changes import (
    copy,
    edit,
    execute,
    maintenance,
    new_key,
    restart,
    restart_corosync,
    rollout,
    standby,
    start,
)
from tests.repair.fake_cluster import (
    APP,
    ENCRYPTED,
    KEY,
    OTHER_KEY,
    QDEVICE,
    SYSTEMD,
    TWO_NODE,
    Cluster,
    Resource,
    conf,
    corosync_only,
    names,
)
from tests.repair.tables import assert_objects, table

RELOAD, TIMEOUT = Reload("n1"), SetProperty("stonith-timeout", "90s")
DUMP = Expect(names("12"), ("sbd", "-d", "/dev/a", "dump"), "msgwait")
RELOAD_UNITS = execute("1", "systemctl daemon-reload")
DLM = Resource("dlm", agent="ocf:pacemaker:controld")
UNMANAGED, BLOCKED = {"managed": "false"}, {"blocked": "true"}
IN_MAINTENANCE = {"maintenance-mode": "true"}


@pytest.fixture(autouse=True)
def nothing_is_simulated(monkeypatch):
    monkeypatch.setattr(Simulation, "_live_state", None)
    monkeypatch.setattr(Simulation, "result", lambda _: Prediction())


def require(need: Need, nodes: str) -> Require:
    return Require(need, names(nodes))


def split() -> Cluster:
    return Cluster("12|3", down="4")


def dumping(nodes: str, text: str = "Timeout (msgwait) : 10") -> Cluster:
    return Cluster().on(nodes, answers={"sbd -d /dev/a dump": text})


@table("cluster, actions, expected", {
    "members of one partition": (split(), [require(Need.MEMBERS, "12")], ""),
    "members of two partitions": (split(), [require(Need.MEMBERS, "13")], "n1 and n3 are not members of one"),
    "a member that is down": (split(), [require(Need.MEMBERS, "4")], "not members of one"),
    "outside, but with another node": (split(), [require(Need.OUTSIDE, "2")], "n2 is in the cluster with n1"),
    "outside as a whole partition": (split(), [require(Need.OUTSIDE, "12")], ""),
    "outside and alone, or down": (split(), [require(Need.OUTSIDE, "34")], ""),
    "down": (split(), [require(Need.DOWN, "4")], ""),
    "down, but running": (split(), [require(Need.DOWN, "34")], "corosync is running on n3"),
    "the second requirement fails":
        (split(), [require(Need.DOWN, "4"), require(Need.DOWN, "3")], "is running on n3"),
    "a requirement after a change is checked then": (split(), [RELOAD_UNITS, require(Need.DOWN, "3")], ""),
    "each node prints the text": (dumping("12"), [DUMP], ""),
    "the command fails on one node": (dumping("1"), [DUMP], "n2: sbd -d /dev/a dump: failed"),
    "the command prints another text":
        (dumping("12", "no header"), [DUMP], "n1: sbd -d /dev/a dump does not show 'msgwait'"),
    "the file is as planned": (Cluster(), [edit("123", conf(4))], ""),
    "the file differs on one node":
        (Cluster().on("3", files={CONF: conf(5)}), [edit("123", conf(4))], f"{CONF} is different on n3"),
    "it differs on a node that keeps it":
        (Cluster().on("3", files={CONF: conf(5)}), [edit("12", conf(4))], ""),
    "it differs for an inner action":
        (Cluster().on("1", files={CONF: conf(5)}), [restart("1", edit("1", conf(4)))], "is different on n1"),
    "it differs for the second action":
        (Cluster().on("2", files={CONF: conf(5)}), [edit("1", conf(4)), edit("2", conf(4))],
         "is different on n2"),
    "a second edit builds on the first":
        (Cluster(), [edit("1", conf(4)), edit("1", conf(5), before=conf(4))], ""),
    "the file must be missing, and is":
        (Cluster().on("1", files={CONF: None}), [edit("1", conf(), before=None)], ""),
    "the file must be missing, but exists":
        (Cluster(), [edit("1", conf(), before=None)], "is different on n1"),
    "a source has another key": (Cluster().on("3", files={AUTHKEY: OTHER_KEY}), [copy("1", "23")], ""),
    "all sources have the same key": (Cluster(), [copy("1", "23")], f"has a different {AUTHKEY}"),
    "only one of the targets has the same key":
        (Cluster().on("1", files={AUTHKEY: OTHER_KEY}), [copy("12", "3")], ""),
    "the source runs no corosync":
        (Cluster("12", down="3").on("3", files={AUTHKEY: OTHER_KEY}), [copy("1", "23")], "has a different"),
    "the source has no key": (Cluster().on("2", files={AUTHKEY: None}), [copy("1", "2")], "has a different"),
    "the target has no key": (Cluster().on("1", files={AUTHKEY: None}), [copy("1", "2")], ""),
    "a new key needs no source": (Cluster(), [new_key("123")], ""),
    "a command that is not on the allowlist":
        (Cluster(), [execute("1", "true")], "hadoctor does not run 'true'"),
    "a node is unreachable":
        (Cluster().on("3", reachable=False), [edit("12", conf(4))], "n3 cannot be reached: no route"),
    "commands need only their own nodes":
        (Cluster().on("3", reachable=False), [require(Need.MEMBERS, "12"), RELOAD_UNITS], ""),
    "a command on the unreachable node":
        (Cluster().on("1", reachable=False), [RELOAD_UNITS], "n1 cannot be reached"),
    "a command and a file need all nodes":
        (Cluster().on("3", reachable=False), [RELOAD_UNITS, edit("1", conf(4))], "n3 cannot be reached"),
})  # fmt: skip
def test_whether_a_rollout_applies(cluster, actions, expected):
    prediction = cluster.gate.rollout(rollout(*actions)._replace(nodes=tuple(cluster.nodes)))
    assert_objects(prediction.objections, expected)
    assert prediction.applies is (not expected)


def test_a_node_of_the_rollout_was_not_asked():
    prediction = Cluster("12").gate.rollout(rollout(RELOAD))
    assert_objects(prediction.objections, "n3 cannot be reached")


def proxmox(status: str | None) -> Cluster:
    answers = {} if status is None else {"ha-manager status": status}
    return corosync_only().on("3", files={"/usr/bin/pmxcfs": b""}, answers=answers)


def pair_with_disks(disks: str, readable: str, quorum: str = TWO_NODE) -> Cluster:
    """Returns two nodes with SBD. n1 can read no disk, and n2 the `readable` ones."""
    cluster = Cluster("12", quorum=quorum)
    cluster.on("12", also="sbd", disks=" ".join(f"/dev/{disk}" for disk in disks))
    return cluster.on("2", answers={f"sbd -d /dev/{disk} dump": "" for disk in readable})


def with_sbd(*resources: Resource) -> Cluster:
    return Cluster().on("123", also="sbd").running(*resources)


def with_dlm(*resources: Resource) -> Cluster:
    return Cluster().on("123", also="dlm_controld").running(*resources)


def silent() -> Cluster:
    return Cluster().on("123", hangs="crm_mon")


HA_IN_USE = "the HA manager of Proxmox VE is in use"
NO_DISKS = "the watchdog would reset n2 once it is alone"
SBD_RESETS = "'app' would keep running without Pacemaker, so SBD might reset n1"
NEEDS_COROSYNC = "'dlm' needs corosync, but Pacemaker would not stop it on n1"
ONLY_PACEMAKER = restart("1", units=(PACEMAKER,))


@table("cluster, actions, expected", {
    "the survivor reads its only disk": (pair_with_disks("a", "a"), [restart("1")], ""),
    "the survivor cannot read its only disk": (pair_with_disks("a", ""), [restart("1")], NO_DISKS),
    "the survivor reads both disks": (pair_with_disks("ab", "ab"), [restart("1")], ""),
    "the survivor reads one of two disks": (pair_with_disks("ab", "a"), [restart("1")], NO_DISKS),
    "the survivor reads two of three disks": (pair_with_disks("abc", "ab"), [restart("1")], ""),
    "the survivor reads one of three disks": (pair_with_disks("abc", "a"), [restart("1")], NO_DISKS),
    "no disk is readable, but a device votes": (pair_with_disks("a", "", QDEVICE), [restart("1")], ""),
    "no disk is readable, but both nodes stop": (pair_with_disks("a", ""), [restart("12")], ""),
    "no disk is readable, but corosync stays": (pair_with_disks("a", ""), [ONLY_PACEMAKER], ""),
    "two nodes without SBD": (Cluster("12", quorum=TWO_NODE), [restart("1")], ""),
    "DLM outside Pacemaker": (with_dlm(APP), [restart("1")], "DLM runs on n1 outside Pacemaker"),
    "DLM without any Pacemaker":
        (corosync_only().on("1", also="dlm_controld"), [restart_corosync("1")], "DLM runs on n1 outside"),
    "DLM is a resource on another node only":
        (with_dlm(DLM._replace(on="2")), [restart("1")], "DLM runs on n1 outside"),
    "DLM is a resource": (with_dlm(APP, DLM), [restart("1")], ""),
    "DLM outside Pacemaker, but corosync stays": (with_dlm(), [ONLY_PACEMAKER], ""),
    "DLM is a unit that Pacemaker manages": (with_dlm(DLM._replace(agent="systemd:dlm")), [restart("1")], ""),
})  # fmt: skip
def test_what_sbd_and_dlm_do_at_a_stop(cluster, actions, expected):
    (action,) = actions
    model = QuorumModel(cluster.access, cluster.status)
    assert_objects(model.stop(action.nodes, action.units), expected)


@table("cluster, actions, expected", {
    "a property without Pacemaker": (corosync_only(), [TIMEOUT], "Pacemaker does not answer on any node"),
    "a standby without Pacemaker": (corosync_only(), [standby("1")], "Pacemaker does not answer on any node"),
    "maintenance without an answer": (silent(), [maintenance()], "Pacemaker does not answer on any node"),
    "a property while one node answers": (Cluster().on("12", hangs="crm_mon"), [TIMEOUT], ""),
    "a property after Pacemaker's start": (corosync_only(), [start("123", (PACEMAKER,)), TIMEOUT], ""),
    "a reload without Pacemaker": (corosync_only(), [RELOAD], ""),
    "a restart without systemd":
        (Cluster().on("1", files={SYSTEMD: None}), [restart("1")], "n1 does not run systemd"),
    "a start without systemd":
        (Cluster("12", down="3").on("3", files={SYSTEMD: None}), [start("3")], "n3 does not run systemd"),
    "another node has no systemd": (Cluster().on("2", files={SYSTEMD: None}), [restart("1")], ""),
    "a reload with an HA service of Proxmox": (proxmox("service vm:100 (n1, started)"), [RELOAD], HA_IN_USE),
    "a reload with an active HA manager": (proxmox("lrm n1 (active, now)"), [RELOAD], HA_IN_USE),
    "a reload with an idle HA manager": (proxmox("lrm n1 (idle, now)"), [RELOAD], ""),
    "a reload with a silent HA manager":
        (proxmox(None), [RELOAD], "cannot check the HA manager of Proxmox VE on n3"),
    "a restart with an active HA manager":
        (proxmox("lrm n1 (active, now)"), [restart_corosync("1")], HA_IN_USE),
    "a restart of a member of Proxmox without HA":
        (proxmox("lrm n1 (idle, now)"), [restart_corosync("1")], "stops corosync only without quorum"),
    "the device's restart with an active HA manager":
        (proxmox("lrm n1 (active, now)"), [restart("1", units=(DEVICE,))], ""),
    "a transient standby would end":
        (Cluster().on("1", attributes={"standby": "on"}), [restart("1")],
         "n1 has a transient attribute 'standby'"),
    "a transient maintenance would end":
        (Cluster().on("1", uname="a", attributes={"maintenance": "on"}), [restart("1")],
         "attribute 'maintenance'"),
    "a transient standby on another node":
        (Cluster().on("2", attributes={"standby": "on"}), [restart("1")], ""),
    "another transient attribute": (Cluster().on("1", attributes={"pingd": "1"}), [restart("1")], ""),
    "a transient standby while Pacemaker stays":
        (Cluster().on("1", attributes={"standby": "on"}), [restart("1", units=(DEVICE,))], ""),
    "corosync stops under Pacemaker":
        (Cluster(), [restart_corosync("1")], "pacemaker is running on n1, and would not be stopped"),
    "corosync stops under the device":
        (Cluster().on("1", also=DEVICE), [restart("1")], f"{DEVICE} is running on n1"),
    "the device stops first": (Cluster().on("1", also=DEVICE), [restart("1", units=UNITS)], ""),
    "the device runs on another node": (Cluster().on("2", also=DEVICE), [restart("1")], ""),
    "Pacemaker stops beside the device": (Cluster().on("1", also=DEVICE), [ONLY_PACEMAKER], ""),
    "DLM in maintenance mode": (with_dlm(DLM), [maintenance(restart("1"))], NEEDS_COROSYNC),
    "DLM is unmanaged": (with_dlm(DLM._replace(flags=UNMANAGED)), [restart("1")], NEEDS_COROSYNC),
    "DLM in maintenance mode, but corosync stays": (with_dlm(DLM), [maintenance(ONLY_PACEMAKER)], ""),
    "another resource in maintenance mode": (Cluster().running(APP), [maintenance(restart("1"))], ""),
    "the resources are unknown": (silent(), [restart("1")], "cannot check which resources run on n1"),
    "they are unknown, but Pacemaker stays": (silent(), [restart("1", units=(DEVICE,))], ""),
    "Pacemaker does not run there": (corosync_only(), [restart("1")], ""),
    "a blocked resource":
        (Cluster().running(APP._replace(flags=BLOCKED)), [restart("1")], "'app' is blocked on n1"),
    "a blocked resource on another node":
        (Cluster().running(APP._replace(flags=BLOCKED)), [restart("2")], ""),
    "a blocked resource on the second node":
        (Cluster().on("1", daemons=COROSYNC).running(APP._replace(on="2", flags=BLOCKED)), [restart("12")],
         "is blocked on n2"),
    "Pacemaker has another name for the node":
        (Cluster().on("1", uname="a").running(APP._replace(flags=BLOCKED)), [restart("1")],
         "is blocked on n1"),
    "SBD, and the resource moves": (with_sbd(APP), [restart("1")], ""),
    "SBD, and the rollout begins maintenance": (with_sbd(APP), [maintenance(restart("1"))], SBD_RESETS),
    "SBD, after the rollout's maintenance": (with_sbd(APP), [maintenance(), restart("1")], ""),
    "SBD, and the cluster is in maintenance":
        (with_sbd(APP).having(properties=IN_MAINTENANCE), [restart("1")], SBD_RESETS),
    "SBD, and the node is in maintenance":
        (with_sbd(APP).on("1", flags="maintenance"), [restart("1")], SBD_RESETS),
    "SBD, and another node is in maintenance":
        (with_sbd(APP).on("2", flags="maintenance"), [restart("1")], ""),
    "SBD, and the resource is unmanaged":
        (with_sbd(APP._replace(flags=UNMANAGED)), [restart("1")], SBD_RESETS),
    "SBD and maintenance, on an empty node": (with_sbd(APP), [maintenance(restart("2"))], ""),
    "the second of two stops": (with_sbd(APP), [maintenance(restart("2"), restart("1"))], SBD_RESETS),
    "all nodes start": (Cluster("", down="123"), [start("123")], ""),
    "two of three start": (Cluster("", down="123"), [start("12")], "Pacemaker would fence n3"),
    "two of three start only corosync": (Cluster("", down="123"), [start("12", (COROSYNC,))], ""),
    "Pacemaker starts without corosync":
        (corosync_only("12", down="3"), [start("123", (PACEMAKER,))], "would fence n3"),
    "Pacemaker starts where corosync runs on all": (corosync_only(), [start("1", (PACEMAKER,))], ""),
    "a node joins a Pacemaker with quorum": (Cluster("123", down="45"), [start("4")], ""),
    "a node joins a Pacemaker without quorum": (Cluster("1", down="23"), [start("2")], "would fence n3"),
    "every Pacemaker restarts while a node is down":
        (Cluster("12", down="3"), [restart("12")], "would fence n3"),
    "the missing node is started first": (Cluster("12", down="3"), [start("3"), restart("12")], ""),
    "a command comes first":
        (Cluster("12", down="3"), [RELOAD_UNITS, restart("12")], "would fence n3"),
})  # fmt: skip
def test_a_rollout_in_the_present_state(cluster, actions, expected):
    prediction = cluster.gate.rollout(rollout(*actions)._replace(nodes=tuple(cluster.nodes)))
    assert_objects(prediction.objections, expected)
    assert prediction.applies


def test_an_unreachable_node_would_be_fenced_by_the_first_pacemaker():
    gate = Cluster("", down="123").on("3", reachable=False).gate
    assert_objects(gate.preconditions(start("12")).objections, "would fence n3")


@table("maintenance, expected", {
    "as it is": ({}, ""),
    "frozen": ({"maintenance": True}, SBD_RESETS),
})  # fmt: skip
def test_a_stop_assumes_no_maintenance_mode(maintenance, expected):
    assert_objects(stop_objections(with_sbd(APP).status, restart("1"), **maintenance), expected)


KEYFILE = "/etc/corosync/new.key"


def with_keyfile() -> Cluster:
    return Cluster(totem=f"{ENCRYPTED}, keyfile: {KEYFILE}").on("123", files={KEYFILE: KEY})


@table("cluster, expected", {
    "equal files": (Cluster(), ""),
    "another corosync.conf":
        (Cluster().on("3", files={CONF: conf(4)}), f"{CONF} is not the same on n1, n2 and n3"),
    "another corosync.conf outside the partition": (Cluster("12|3").on("3", files={CONF: conf(4)}), ""),
    "no corosync.conf anywhere": (Cluster().on("123", files={CONF: None}), f"{CONF} cannot be read"),
    "another key": (Cluster().on("2", files={AUTHKEY: OTHER_KEY}), f"{AUTHKEY} is not the same"),
    "no key anywhere": (Cluster().on("123", files={AUTHKEY: None}), f"{AUTHKEY} cannot be read"),
    "another key that is not used": (Cluster(totem="").on("2", files={AUTHKEY: OTHER_KEY}), ""),
    "another key in totem.keyfile":
        (with_keyfile().on("2", files={KEYFILE: OTHER_KEY}), f"{KEYFILE} is not the same"),
    "another key that the new file begins to use":
        (Cluster(totem="").on("123", files={CONF: conf()}).on("2", files={AUTHKEY: OTHER_KEY}), AUTHKEY),
    "a missing key that only the new file names":
        (Cluster().on("123", files={CONF: conf(totem=f"{ENCRYPTED}, keyfile: {KEYFILE}")}), KEYFILE),
    "another authkey beside totem.keyfile": (with_keyfile().on("2", files={AUTHKEY: OTHER_KEY}), ""),
    "a member cannot be reached": (Cluster().on("3", reachable=False), "not all of them could be read"),
    "the members are unknown":
        (Cluster().on("1", hangs="corosync-quorumtool"), "cannot check the membership of n1"),
    "the running settings are unknown":
        (Cluster().on("1", hangs="corosync-cmapctl"), "n1: corosync-cmapctl timed out"),
    "the HA manager of Proxmox is active": (proxmox("lrm n1 (active, now)"), HA_IN_USE),
})  # fmt: skip
def test_a_reload(cluster, expected):
    assert_objects(cluster.gate.preconditions(Reload("n1")).objections, expected)


def busy(partitions: str = "123", **settings) -> Cluster:
    return Cluster(partitions, **settings).having(controller="S_TRANSITION_ENGINE")


@table("cluster, excused, expected", {
    "idle": (Cluster(), "", ""),
    "no Pacemaker": (corosync_only(), "", ""),
    "in a transition": (busy(), "", "the cluster is busy"),
    "a transition is not excused": (busy(), "123", "the cluster is busy"),
    "busy without quorum": (busy("1", down="23"), "", ""),
    "busy without quorum, which it ignores":
        (busy("1", down="23").having(properties={"no-quorum-policy": "ignore"}), "", "the cluster is busy"),
    "idle without quorum, which it ignores":
        (Cluster("1", down="23").having(properties={"no-quorum-policy": "ignore"}), "", ""),
    "the majority is busy behind a node without quorum": (busy("1|23"), "", "the cluster is busy"),
    "a node does not answer": (Cluster().on("2", hangs="crm_mon"), "1", "Pacemaker on n2 does not answer"),
    "an excused node does not answer": (Cluster().on("1", hangs="crm_mon"), "1", ""),
    "the others are busy behind it": (busy().on("1", hangs="crm_mon"), "1", "the cluster is busy"),
    "a node is pending": (Cluster().on("1", flags="pending"), "2", "node 'n1' is pending"),
    "an excused node is pending": (Cluster().on("1", uname="a", flags="pending"), "1", ""),
    "an excused node is unclean": (Cluster().on("1", flags="unclean"), "1", "node 'n1' is unclean"),
    "no controller is elected": (Cluster().having(has_dc=False), "12", "no designated controller"),
    "all nodes without a controller are excused": (Cluster().having(has_dc=False), "123", ""),
    "the first election is not excused":
        (Cluster().having(has_dc=False, uptime=3), "123", "no designated controller"),
    "the controller does not answer":
        (Cluster().having(controller=""), "1", "the controller on n1 does not answer"),
    "it does not answer an excused node": (Cluster().on("2", hangs="crmadmin"), "2", ""),
})  # fmt: skip
def test_whether_the_cluster_is_idle(cluster, excused, expected):
    assert_objects(why_not_idle(cluster.status, names(excused)), expected)


@table("cluster, nodes, expected", {
    "with all others": (Cluster(), "1", ""),
    "with all that run": (Cluster("1", down="23"), "1", ""),
    "with the majority": (Cluster("12|3"), "1", ""),
    "with a minority": (Cluster("12|345"), "1", "n1 did not join n3, n4 and n5"),
    "alone with its own quorum": (Cluster("1|2", quorum=TWO_NODE), "1", "n1 did not join n2"),
    "apart from each other": (Cluster("13|2"), "12", "n1 and n2 did not form a cluster"),
    "corosync hangs": (Cluster().on("1", hangs="corosync-quorumtool"), "1", "corosync does not answer"),
})  # fmt: skip
def test_whether_nodes_have_joined(cluster, nodes, expected):
    assert_objects(why_not_joined(cluster.status, names(nodes)), expected)


@table("cluster, expected", {
    "online": (Cluster().on("3", flags="pending"), ""),
    "online under another name": (Cluster().on("2", uname="b"), ""),
    "on standby": (Cluster().on("2", attributes={"standby": "on"}), ""),
    "pending": (Cluster().on("2", flags="pending"), "node 'n2' is pending"),
    "unclean": (Cluster().on("2", flags="unclean"), "node 'n2' is unclean"),
    "shutting down": (Cluster().on("2", flags="shutdown"), "node 'n2' is not yet online"),
    "no controller is elected": (Cluster().having(has_dc=False), "node 'n2' is not yet online"),
    "not listed before the election":
        (Cluster().on("2", uname="b").having(has_dc=False), "node 'n2' is not yet online"),
    "no answer": (Cluster().on("12", hangs="crm_mon"), "Pacemaker on n2 does not answer"),
})  # fmt: skip
def test_whether_nodes_are_online(cluster, expected):
    assert_objects(why_offline(cluster.status, names("12")), expected)


@table("uname, running_id, expected", {
    "Pacemaker has another name for its ID": ("beta", 2, "beta"),
    "it still runs with the ID of another node": ("n2", 1, "n2"),
})  # fmt: skip
def test_the_name_under_which_a_node_joins(uname, running_id, expected):
    cluster = Cluster("1|2").on("2", uname=uname, daemons=COROSYNC)
    status = cluster.status
    node = status.nodes["n2"]
    node = node._replace(quorum=node.quorum._replace(nodeid=running_id))
    state = resource_health(cluster.access, status)
    status = status._replace(nodes={**status.nodes, "n2": node})
    assert name_on_joining(status, "n2", state) == expected


@table("cluster, command", {
    "no Pacemaker answers": (silent(), "systemctl restart pacemaker"),
    "a blocked resource": (Cluster().running(APP._replace(flags=BLOCKED)), "hadoctor plan --stop n1"),
})  # fmt: skip
def test_the_way_to_a_restart_needs_no_broken_daemon(cluster, command):
    rollout = Rollout(tuple(cluster.nodes), (restart("1"),), Disruption.RESTART)
    assert plain_lines(cluster.gate.rollout(rollout).way_forward)[1].strip() == command
