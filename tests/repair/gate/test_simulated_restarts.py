"""What the gate makes of the scheduler's reaction to a standby, a restart, or the end of maintenance mode.
The scheduler is scripted."""

from hadoctor.collect.probe.pacemaker import CRM_MON
from hadoctor.repair.gate import simulation
from hadoctor.repair.gate.gate import Gate
from tests.repair.changes import maintenance, restart, standby, tasks
from tests.repair.fake_cluster import APP, DATABASE, TWO_NODE, Cluster, Resource, nvset
from tests.repair.tables import table

from .answers import assert_answer
from .scripted_scheduler import (
    after_maintenance,
    back,
    cleared,
    having,
    react,
    script,
    without,
)

ON_N2, STOPPED = APP._replace(on="2"), APP._replace(on="")
CLONE = Resource("ping", "12", "ocf:pacemaker:ping", clone=True)
SYNCHRONOUS = DATABASE._replace(parameters={"rep_mode": "sync"})
MARKER = Resource("marker", agent="ocf:pacemaker:attribute")
DOWN = "refused: 'app' would be down"


def pair(*resources):
    return Cluster("12", quorum=TWO_NODE).running(*resources)


def switchover(database):
    return react(without("n1"), database._replace(on="2", promoted="2"))


def back_with_its_score(cib):
    return back("n1")(cib) and having("n1", "master-db", "100")(cib)


@table("cluster, action, reactions, expected", {
    "a standby moves the service": (
        pair(APP), standby("1"), [react(without("n1"), ON_N2)],
        ["effect: without n1: app moves to n2", "no refused", "no loss: PAUSE"],
    ),
    "so does a restart": (pair(APP), restart("1"), [react(without("n1"), ON_N2)], ["loss: MOVE app"]),
    "no node takes it over":
        (pair(APP), standby("1"), [react(without("n1"), STOPPED), react(back("n1"), APP)], [DOWN]),
    "a standby inside another": (
        pair(APP), standby("1", standby("2")), [react(without("n1"), ON_N2), react(without("n2"), STOPPED)],
        [DOWN],
    ),
    "it moves back": (
        pair(APP), standby("1"), [react(without("n1"), ON_N2), react(back("n1"), APP)],
        ["effect: with n1 back: app moves to n1"],
    ),
    "a clone loses an instance for a while": (
        pair(CLONE), standby("1"), [react(without("n1"), CLONE._replace(on="2")), react(back("n1"), CLONE)],
        ["effect: without n1: ping stops on n1", "no loss"],
    ),
    "the old primary does not come back": (
        pair(SYNCHRONOUS), standby("1"), [switchover(SYNCHRONOUS)],
        ["effect: db does not come back on n1", "loss: REPLICA db",
         "effect: afterwards: db cannot be promoted on n1"],
    ),
    "a constraint promotes it without a score": (
        pair(DATABASE), standby("1"),
        [switchover(DATABASE), react(back("n1"), DATABASE)],
        ["risk of WRITES: db may be promoted on n1"],
    ),
    "only its old score would promote it": (
        pair(DATABASE), standby("1"),
        [switchover(DATABASE), react(back_with_its_score, DATABASE)],
        ["loss: MOVE db", "no risk"],
    ),
    "a failure was all that kept it from that node": (
        pair(APP).having(failures=(("app", "start", "n2"),)), restart("2"),
        [react(cleared("app", "n2"), ON_N2)],
        ["unchecked: not checked: whether n2 can take over"],
    ),
    "a node outside runs a service":
        (Cluster("12|3").running(APP, Resource("web", "3")), restart("3"), [], ["effect: web stops on n3"]),
    "an attribute resource fails its probe":
        (pair(MARKER), maintenance(restart("1")), [], ["refused: marker would fail"]),
    "it runs on the other node": (pair(MARKER), maintenance(restart("2")), [], ["no refused"]),
})  # fmt: skip
def test_a_standby_or_restart(cluster, action, reactions, expected, monkeypatch):
    script(monkeypatch, cluster, *reactions)
    assert_answer(cluster.gate.tasks(tasks(action)), expected)


def test_the_loss_of_the_old_primary_is_accepted_for_the_time_of_the_change(monkeypatch):
    cluster = pair(SYNCHRONOUS)
    script(monkeypatch, cluster, switchover(SYNCHRONOUS))
    losses = cluster.gate.tasks(tasks(standby("1"))).losses
    assert any("does not come back on n1" in loss.text for loss in losses)


NIC = Resource(
    "nic", "12", "ocf:heartbeat:ethmonitor", clone=True, parameters={"interface": "eth0"}
)
LOST = ["refused: the cluster would be worse afterwards, with this result: OUTAGE of app"]


@table("attribute, agent, expected", {
    "nothing sets it again": ("ready", CLONE, LOST),
    "the ping agent does": ("pingd", CLONE, ["no refused"]),
    "ethmonitor sets that of its interface": ("ethmonitor-eth0", NIC, ["no refused"]),
    "a probe sets the promotion score": ("master-db", DATABASE, ["no refused"]),
})  # fmt: skip
def test_a_service_needs_a_transient_attribute(attribute, agent, expected, monkeypatch):
    cluster = pair(APP, agent).on("1", attributes={attribute: "1"})
    script(monkeypatch, cluster, react(having("n1", attribute, None), STOPPED))
    assert_answer(cluster.gate.whole_run(tasks(maintenance(restart("1")))), expected)


@table("down, expected", {
    "it works": ((), LOST),
    "it is down": (["app"], ["risk of OUTAGE: app is already down, and may stay so", "no refused"]),
})  # fmt: skip
def test_a_service_would_run_nowhere_afterwards(down, expected, monkeypatch):
    cluster = pair(APP).on("1", attributes={"ready": "1"})
    script(monkeypatch, cluster, react(having("n1", "ready", None), STOPPED))
    gate = Gate(cluster.access, cluster.nodes, already_down=frozenset(down))
    assert_answer(gate.whole_run(tasks(maintenance(restart("1")))), expected)


UNIT = Resource("app", agent="systemd:app")


@table("stopping, expected", {
    "it needs corosync": (["app.service"], ["loss: UNIT app.service"]),
    "it does not": ([], ["no loss", "no refused"]),
})  # fmt: skip
def test_a_unit_in_maintenance_mode(stopping, expected, monkeypatch):
    script(monkeypatch, cluster := pair(UNIT))
    monkeypatch.setattr(simulation, "managed_dependents", lambda *_: stopping)
    assert_answer(cluster.gate.tasks(tasks(maintenance(restart("1")))), expected)


def test_a_restart_in_maintenance_mode_needs_the_answer_of_systemd(monkeypatch):
    script(monkeypatch, cluster := pair(UNIT).on("1", hangs="systemctl"))
    prediction = cluster.gate.tasks(tasks(maintenance(restart("1"))))
    assert_answer(prediction, ["refused: it is not known which resources stop"])


CONNECTION = Resource("r1", agent="ocf:pacemaker:remote")
MACHINE = Resource("vm", agent="ocf:heartbeat:VirtualDomain")


def with_remote_node(cluster, edit_cib=str, edit_status=str):
    """Adds the node r1, which has a transient attribute."""
    attributes = nvset("instance_attributes", "status-r1", {"ready": "1"})
    state = (
        '<node_state id="r1" uname="r1" crmd="online" remote_node="true">'
        f'<transient_attributes id="r1">{attributes}</transient_attributes></node_state>'
    )
    node = '<node name="r1" id="r1" online="true" type="remote"/>'
    cib = cluster.nodes["n1"].run("cibadmin", "--query").out.replace("<status>", f"<status>{state}")
    status = cluster.nodes["n1"].run(*CRM_MON).out.replace("</nodes>", f"{node}</nodes>")
    answers = {"cibadmin --query": edit_cib(cib), " ".join(CRM_MON): edit_status(status)}
    return cluster.on("12", answers=answers)


def as_guest(cib):
    meta = nvset("meta_attributes", "guest", {"remote-node": "r1"})
    return cib.replace("</primitive>", f"{meta}</primitive>")


def in_bundle(status):
    status = status.replace("<resources>", '<resources><bundle id="box"><replica id="0">')
    return status.replace("</resources>", "</replica></bundle></resources>")


LOSES_ATTRIBUTE = ["loss: ATTRIBUTE r1"]
IN_PLACE = maintenance(restart("1"))


@table("cluster, action, reactions, expected", {
    "a remote node": (with_remote_node(pair(CONNECTION)), IN_PLACE, [], LOSES_ATTRIBUTE),
    "a guest": (with_remote_node(pair(MACHINE), as_guest), IN_PLACE, [], ["loss: FENCED r1"]),
    "a bundle": (with_remote_node(pair(CONNECTION), str, in_bundle), IN_PLACE, [], ["loss: FENCED r1"]),
    "another node holds the connection":
        (with_remote_node(pair(CONNECTION)), maintenance(restart("2")), [], ["no loss"]),
    "it stops for a standby": (
        with_remote_node(pair(CONNECTION)), standby("1"), [react(without("n1"), "stop r1 n1")],
        LOSES_ATTRIBUTE,
    ),
    "it migrates":
        (with_remote_node(pair(CONNECTION)), standby("1"), [react(without("n1"), "migrate r1 n2")],
         ["no loss"]),
})  # fmt: skip
def test_the_connection_of_a_remote_node(cluster, action, reactions, expected, monkeypatch):
    script(monkeypatch, cluster, *reactions)
    assert_answer(cluster.gate.tasks(tasks(action)), expected)


MASKED = APP._replace(parameters={"password": "***"})


@table("resource, effect, expected", {
    "a move": (APP, ON_N2, ["effect: when maintenance mode ends: app moves to n2"]),
    "a restart": (APP, "restart app n1", ["loss: INTERRUPTION app", "affected: app"]),
    "a masked secret only looks changed": (MASKED, "restart app n1", ["no loss", "no affected"]),
    "it does not explain a move": (MASKED, MASKED._replace(on="2"), ["affected: app"]),
    "a fencing": (APP, "fence n2", ["refused: the scheduler would fence 'n2'"]),
})  # fmt: skip
def test_the_end_of_maintenance(resource, effect, expected, monkeypatch):
    cluster = pair(resource).having(properties={"maintenance-mode": "true"})
    script(monkeypatch, cluster, react(after_maintenance, effect))
    assert_answer(cluster.gate.end_of_maintenance(), expected)
