"""What the gate makes of the scheduler's reaction to a repair. The scheduler is scripted."""

from hadoctor.repair.gate.gate import NOTHING_MOVES, Gate
from hadoctor.repair.on_node.fallback import START_UNIT
from hadoctor.repair.plan.cib_aside import aside_repair
from hadoctor.repair.plan.planners.quorum_device import RESTART_DEVICE
from hadoctor.repair.work.actions import Reload
from hadoctor.repair.work.cleanups import forced_cleanup
from hadoctor.repair.work.step import EDITS_CIB, ClusterEvent, Repair, Run
from tests.repair.changes import (
    create,
    edit,
    execute,
    patch,
    repair,
    start,
    tasks,
)
from tests.repair.fake_cluster import (
    APP,
    DATABASE,
    POWER,
    QDEVICE,
    TWO_NODE,
    Cluster,
    Resource,
    conf,
)
from tests.repair.tables import table

from .answers import assert_answer
from .scripted_scheduler import (
    at_once,
    cleared,
    containing,
    found,
    having,
    joined,
    react,
    script,
    with_quorum,
)

WEB = Resource("web", "1", "ocf:heartbeat:nginx")
ADDRESS_OF_N2 = Resource("ip", "", "ocf:heartbeat:IPaddr2", parameters={"ip": "10.0.0.2"})
STOPPED = APP._replace(on="")
REPLICAS = DATABASE._replace(on="", promoted="")
STALE = {"db-data-status": "DISCONNECT"}
UNEXAMINED = "unchecked: not checked: whether n2 can take over"
EDIT = repair(patch(create("constraints", '<rsc_order id="edited" first="a" then="b"/>')))
EDITED = containing("edited")


def pair(*resources):
    return Cluster("12", quorum=TWO_NODE).running(*resources)


def failed(cluster, resource, *nodes):
    return cluster.having(failures=tuple((resource, "start", node) for node in nodes))


@table("cluster, reaction, expected", {
    "nothing happens": (pair(APP), react(EDITED), ["no refused", "no loss", "no unchecked", "no reaction"]),
    "a move": (
        pair(APP), react(EDITED, APP._replace(on="2")),
        ["effect: app moves to n2", "loss: MOVE app", "reaction: move app", "affected: app", UNEXAMINED,
         "no other effect", "no effect: afterwards"],
    ),
    "a restart in place": (pair(APP), react(EDITED, "restart app n1"), ["loss: INTERRUPTION app"]),
    "a fencing": (pair(APP), react(EDITED, "fence n2"), ["refused: the scheduler would fence 'n2'"]),
    "it never ends": (pair(APP), react(EDITED, settles=False), ["refused: the cluster would not settle"]),
    "a current replica is promoted":
        (pair(DATABASE), react(EDITED, DATABASE._replace(promoted="2")), ["no refused"]),
    "a stale replica is promoted": (
        pair(DATABASE).on("2", attributes=STALE), react(EDITED, DATABASE._replace(promoted="2")),
        ["refused: the replica of 'db' on n2 cannot take over"],
    ),
    "a replica starts without a primary": (
        failed(pair(REPLICAS), "db", "n1"), react(EDITED, REPLICAS._replace(on="2")),
        ["unchecked: db may be promoted on n2"],
    ),
    "a start beside a copy": (
        pair(ADDRESS_OF_N2), react(EDITED, ADDRESS_OF_N2._replace(on="1")),
        ["refused: n2 is running ip outside"],
    ),
    "a start that takes the copy over":
        (pair(ADDRESS_OF_N2), react(EDITED, ADDRESS_OF_N2._replace(on="2")), ["no refused"]),
})  # fmt: skip
def test_an_edit_of_the_cib(cluster, reaction, expected, monkeypatch):
    script(monkeypatch, cluster, reaction)
    assert_answer(cluster.gate.repair("n1", EDIT), expected)


UNMANAGED = WEB._replace(flags={"managed": "false"})
UNSEEN = "unchecked: hadoctor has not seen web run"


@table("cluster, expected", {
    "its process is there": (pair(UNMANAGED).on("1", also="nginx"), [f"no {UNSEEN}"]),
    "it may have stopped": (pair(UNMANAGED), [UNSEEN]),
    "so may a primary": (pair(UNMANAGED._replace(on="12", promoted="1")), [UNSEEN]),
    "a clone has other instances": (pair(UNMANAGED._replace(on="12", clone=True)), [f"no {UNSEEN}"]),
})  # fmt: skip
def test_a_monitor_resumes(cluster, expected, monkeypatch):
    script(monkeypatch, cluster)
    step = EDIT.steps[0]._replace(events=(*EDITS_CIB, ClusterEvent.END_OF_MAINTENANCE))
    assert_answer(cluster.gate.repair("n1", EDIT._replace(steps=(step,))), expected)


def cleanup(resource, node=None):
    """Without a node, this is the plain command."""
    command = forced_cleanup(resource, node or "n1")
    steps = (Run(command if node else command[:-1], EDITS_CIB),)
    return Repair("a cleanup", (), steps, cleared_nodes=() if node else ("n1", "n2"))


STARTS_ONCE_BOTH_ARE_CLEARED = react(cleared("app", "n1", "n2"), APP._replace(on="2"))


@table("cluster, work, reactions, expected", {
    "one node is cleared, and starts it": (
        failed(pair(STOPPED), "app", "n1", "n2"), cleanup("app", "n1"), [react(cleared("app", "n1"), APP)],
        ["reaction: start app on n1", "no refused"],
    ),
    "the other node keeps its failure": (
        failed(pair(STOPPED), "app", "n1", "n2"), cleanup("app", "n1"), [STARTS_ONCE_BOTH_ARE_CLEARED],
        ["no reaction"],
    ),
    "without --node, each failed node is cleared": (
        failed(pair(STOPPED), "app", "n1", "n2"), cleanup("app"), [STARTS_ONCE_BOTH_ARE_CLEARED],
        ["reaction: start app on n2", "no refused"],
    ),
    "a failed start could go on to a node beside a copy": (
        failed(pair(STOPPED, ADDRESS_OF_N2), "app", "n1"), cleanup("app", "n1"), [],
        ["refused: n2 is running ip outside"],
    ),
    "a probe while the service runs elsewhere":
        (failed(pair(APP), "app", "n2"), cleanup("app", "n2"), [], ["unchecked: this will probe app on n2"]),
})  # fmt: skip
def test_a_cleanup(cluster, work, reactions, expected, monkeypatch):
    script(monkeypatch, cluster, *reactions)
    assert_answer(cluster.gate.repair("n1", work), expected)


@table("failed_on, expected", {
    "where it runs": ("n1", ["loss: INTERRUPTION web", "reaction: restart web on n1"]),
    "on another node": ("n2", ["no loss", "no reaction"]),
})  # fmt: skip
def test_a_dependant_that_does_not_wait_for_the_probe(failed_on, expected, monkeypatch):
    cluster = failed(pair(APP, WEB), "app", failed_on)
    script(monkeypatch, cluster, before_probes="stop web n1")
    assert_answer(cluster.gate.repair("n1", cleanup("app", failed_on)), expected)


def without_vote(*resources):
    cluster = Cluster("1|2", quorum=QDEVICE).running(*resources)
    return cluster.on("1", device="A,NV,NMW")


@table("cluster, reaction, expected", {
    "a replica to promote": (
        failed(without_vote(REPLICAS), "db", "n1"),
        react(with_quorum, REPLICAS._replace(on="1", promoted="1")),
        ["unchecked: db may be promoted on n1", "no refused"],
    ),
    "a node to fence": (
        without_vote(STOPPED, POWER._replace(on="")).on("2", flags="unclean"),
        react(with_quorum, "fence n2", APP),
        ["loss: FENCED n2", "risk of FENCING: if n2 stays cut off", "no risk of FENCING: the scheduler",
         "no refused"],
    ),
    "neither": (
        without_vote(STOPPED), react(with_quorum, APP),
        ["reaction: start app on n1", "no risk", "no loss", "no refused"],
    ),
    "the cluster would not settle": (
        without_vote(STOPPED), react(with_quorum, settles=False),
        ["risk of OUTAGE: the cluster would not settle", "no refused"],
    ),
})  # fmt: skip
def test_the_vote_of_the_quorum_device(cluster, reaction, expected, monkeypatch):
    script(monkeypatch, cluster, reaction)
    gate = Gate(cluster.access, ["n1"])
    assert_answer(gate.repair("n1", Repair("reconnect", (), (RESTART_DEVICE,))), expected)


@table("effects, expected", {
    "the other node was shut down":
        ([APP], ["effect: with quorum on n1, resources may start", "no refused"]),
    "it is lost": (["fence n2"], ["refused: the scheduler would fence 'n2'"]),
})  # fmt: skip
def test_a_reload_that_gives_quorum(effects, expected, monkeypatch):
    cluster = Cluster("1", down="2").running(STOPPED)
    script(monkeypatch, cluster, react(with_quorum, *effects))
    assert_answer(cluster.gate.tasks(tasks(edit("1", conf(2, TWO_NODE)), Reload("n1"))), expected)


def by_repair(work):
    return lambda gate: gate.repair("n3", work)


def by_rollout(*actions):
    return lambda gate: gate.tasks(tasks(*actions))


START = by_repair(repair(("systemctl", "start", "corosync"), ("systemctl", "start", "pacemaker")))
OPEN_FIREWALL = by_repair(repair(cures="FW001"))


def stopped_n3(*resources):
    return Cluster("12", down="3").running(*resources)


def cut_off_n3(*resources):
    return Cluster("12|3").running(*resources)


def waiting_n3(*resources):
    """Its Pacemaker starts by itself, as soon as corosync has joined."""
    answers = {f"systemctl is-active {START_UNIT}": "active"}
    return cut_off_n3(*resources).on("3", daemons="corosync", answers=answers)


@table("make_cluster, judge", {
    "a repair starts the daemons": (stopped_n3, START),
    "a rollout starts them": (stopped_n3, by_rollout(start("3"))),
    "a firewall is opened": (cut_off_n3, OPEN_FIREWALL),
    "it is opened for a waiting node": (waiting_n3, OPEN_FIREWALL),
    "a link comes up": (cut_off_n3, by_rollout(execute("3", "ip link set eth0 up"))),
    "a reload": (cut_off_n3, by_rollout(Reload("n1"))),
})  # fmt: skip
def test_each_way_to_join_is_simulated(make_cluster, judge, monkeypatch):
    cluster = make_cluster(APP)
    script(monkeypatch, cluster, react(joined("n3"), APP._replace(on="3")))
    expected = [
        "effect: once n3 has joined: app moves to n3",
        "unchecked: not checked: whether n3 can",
    ]
    assert_answer(judge(cluster.gate), expected)


def test_a_node_joins_only_once(monkeypatch):
    cluster = cut_off_n3(APP)
    script(monkeypatch, cluster, react(joined("n3")), react(joined("n3"), APP._replace(on="3")))
    assert_answer(by_rollout(Reload("n1"), Reload("n1"))(cluster.gate), ["no loss"])


@table("make_cluster, judge, expected", {
    "a repair starts the daemons": (stopped_n3, START, ["refused: the scheduler would fence 'n2'"]),
    "a rollout starts them":
        (stopped_n3, by_rollout(start("3")), ["refused: the scheduler would fence 'n2'"]),
    "a firewall is opened": (
        cut_off_n3, OPEN_FIREWALL,
        ["risk of FENCING: the scheduler would fence", "loss: FENCED n2", "no refused"],
    ),
})  # fmt: skip
def test_a_join_that_gets_a_node_fenced(make_cluster, judge, expected, monkeypatch):
    cluster = make_cluster(APP)
    script(monkeypatch, cluster, react(joined("n3"), "fence n2"))
    assert_answer(judge(cluster.gate), expected)


RESTARTS_BOTH = react(found("web", "n3"), "stop web n3", "restart web n1")


@table("cluster, reactions, expected", {
    "nothing moves": (stopped_n3(WEB), [RESTARTS_BOTH], [f"effect: {NOTHING_MOVES}", "no loss"]),
    "the probe finds a copy": (
        stopped_n3(WEB).on("3", also="nginx"), [RESTARTS_BOTH],
        ["loss: INTERRUPTION web", "effect: web may already run on n3"],
    ),
    "its agent sets a promotion score": (
        stopped_n3(DATABASE),
        [react(having("n3", "master-db", "100"), DATABASE._replace(on="123", promoted="3"))],
        ["risk of WRITES: db may be promoted on n3"],
    ),
    "the CIB cannot be read":
        (stopped_n3(WEB).on("12", hangs="cibadmin"), [], ["not predicted: cannot read the CIB"]),
})  # fmt: skip
def test_the_start_of_a_node(cluster, reactions, expected, monkeypatch):
    script(monkeypatch, cluster, *reactions)
    assert_answer(START(cluster.gate), expected)


def test_without_a_scheduler_a_copy_is_expected_to_stop():
    cluster = stopped_n3(WEB).on("3", also="nginx")
    assert_answer(START(cluster.gate), ["not predicted: cannot ask", "loss: INTERRUPTION web"])


def test_a_join_before_the_first_election_needs_a_person(monkeypatch):
    cluster = stopped_n3(APP).having(has_dc=False)
    script(monkeypatch, cluster, react(at_once, "fence n1"))
    assert_answer(START(cluster.gate), ["risk of OUTAGE: Pacemaker has not elected a coordinator"])


@table("cluster, expected", {
    "it runs a service": (cut_off_n3(APP._replace(on="3")), ["loss: INTERRUPTION app", "affected: app"]),
    "it runs none": (cut_off_n3(APP), ["no loss: INTERRUPTION", "loss: MEMBER n3"]),
})  # fmt: skip
def test_pacemaker_stops_for_its_cib_to_be_set_aside(cluster, expected):
    assert_answer(cluster.gate.repair("n3", aside_repair("n3", is_running=True)), expected)


@table(
    "others, subjects",
    {"the last one": ("corosync", {"n1", ""}), "another runs": ("corosync pacemaker", {"n1"})},
)
def test_the_stop_of_the_last_pacemaker_is_a_loss_of_its_own(others, subjects):
    gate = Cluster("1|2").on("2", daemons=others).gate
    prediction = gate.repair("n1", aside_repair("n1", is_running=True))
    assert {loss.subject for loss in prediction.lasting_losses} == subjects
