"""A rollout asks the gate before each step and obeys it. It ends as done, undone, stuck or unfinished."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from hadoctor.facts import Unknown
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.repair.apply import steps
from hadoctor.repair.apply.monitor import ATTRIBUTE_TIMEOUT, WAIT_TIMEOUT
from hadoctor.repair.apply.run import predict_undo, read_runs, resume, run_rollout, undo_run
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.preconditions import PRECONDITIONS
from hadoctor.repair.gate.prediction import NotPredicted, Prediction
from hadoctor.repair.gate.simulation import Simulation
from hadoctor.repair.observe.health import SYNC_TIME, Approval, LiveLoss, LossKind
from hadoctor.repair.observe.run_record import RunOutcome, RunState
from hadoctor.repair.on_node.fallback import ONLINE_UNIT, START_UNIT, UNDO_UNIT
from hadoctor.repair.on_node.signals import StoppedError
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
    SetProperty,
)
from hadoctor.repair.work.refusal import RefusedError, Unmet
from hadoctor.repair.work.step import FILE_ARG, ClusterEvent, Disruption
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
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import (
    APP,
    ENCRYPTED,
    KEY,
    OTHER_KEY,
    TWO_NODE,
    Cluster,
    conf,
    corosync_only,
    names,
    nvset,
)
from tests.repair.fake_sessions import FakeSessions
from tests.repair.tables import assert_objects, assert_reason, table

RUNNING, UNDOING, DONE, UNDONE, STUCK, REFUSED = RunState
NEW = conf(totem=f"{ENCRYPTED}, token: 5000")
INSTALL, RELOAD = edit("123", NEW), Reload("n1")
CHECKED = INSTALL._replace(check=("corosync", "-t", "-c", FILE_ARG))
TIMEOUT = SetProperty("stonith-timeout", "90s")
MASK = execute("1", "systemctl mask pacemaker", "systemctl unmask pacemaker")
LINK_UP = execute("1", "ip link set dev eth0 up", "ip link set dev eth0 down")
UNBLOCK = execute("1", "iptables -D INPUT -s 10.0.0.9 -p udp --dport 5405 -j DROP")
OBJECTION = Prediction(objections=("the gate objects",))
ALWAYS = 999
NOTHING = Approval()
BUSY = "S_TRANSITION_ENGINE"


@pytest.fixture(autouse=True)
def no_resource_is_simulated(monkeypatch):
    """The gate still counts votes. A test that needs another prediction gives it with `predicting`."""
    monkeypatch.setattr(Simulation, "_live_state", None)


@pytest.fixture
def predicting(monkeypatch) -> Callable[..., None]:
    """Replaces the gate's prediction for each step by the result of a function of its action."""

    def replace(predict) -> None:
        monkeypatch.setattr(Gate, "tasks", lambda _, tasks, undoing: predict(tasks[0].action))

    return replace


def run(sessions: FakeSessions, *actions, accepted=NOTHING, verify=lambda: "") -> RunOutcome:
    plan = rollout(*actions)._replace(nodes=tuple(sessions))
    outcome = run_rollout("a title", plan, sessions, accepted, [].append, verify)
    if outcome.state is not REFUSED and not sessions.unreachable:
        assert record(sessions, outcome.identity).state is outcome.state
    return outcome


def record(sessions: FakeSessions, identity: str = ""):
    (found,) = (stored for stored in read_runs(sessions) if identity in stored.identity)
    return found


def go_on(sessions: FakeSessions) -> RunOutcome:
    return resume(record(sessions), sessions, NOTHING, [].append)


def undo(sessions: FakeSessions) -> RunOutcome:
    return undo_run(record(sessions), sessions, NOTHING, [].append)


def assert_ends(outcome: RunOutcome, state: RunState, why: str = "") -> None:
    assert outcome.state is state, outcome
    assert_reason(outcome.why, why)


def picture(cluster: Cluster) -> object:
    """Returns all that a rollback must restore."""
    nodes = [
        (
            set(node.daemons.split()),
            node.files[CONF],
            node.files[AUTHKEY],
            node.loaded,
            {**node.attributes},
        )
        for node in cluster.nodes.values()
    ]
    return nodes, {**cluster.properties}


def on_all(call: str) -> list[str]:
    return [f"{name}: {call}" for name in names("123")]


def systemctl(node: str, *calls: str) -> list[str]:
    return [f"n{node}: systemctl {call}" for call in calls]


RESTART = ("stop pacemaker", "stop corosync", "start corosync", "start pacemaker")
SET = "n1: crm_attribute --type crm_config --name"
STANDBY = "n2: crm_attribute --node n1 --name standby --lifetime reboot"


@table("actions, changes", {
    "a file and a reload": ([INSTALL, RELOAD], [*on_all(f"put 0 {CONF} {0o644}"), "n1: corosync-cfgtool -R"]),
    "a key is only for root": ([new_key("123")], on_all(f"put 0 {AUTHKEY} {0o400}")),
    "restarts in turn": ([restart("1"), restart("2")], systemctl("1", *RESTART) + systemctl("2", *RESTART)),
    "a file while all are stopped":
        ([restart("123", INSTALL)],
         [*on_all("systemctl stop pacemaker"), *on_all("systemctl stop corosync"),
          *on_all(f"put 1 {CONF} {0o644}"), *on_all("systemctl start corosync"),
          *on_all("systemctl start pacemaker")]),
    "a property": ([TIMEOUT], [f"{SET} stonith-timeout --update=90s"]),
    "a deleted property": ([TIMEOUT._replace(value="")], [f"{SET} stonith-timeout --delete"]),
    "a command": ([MASK], systemctl("1", "mask pacemaker")),
    "a standby":
        ([standby("1", MASK)],
         [f"{STANDBY} --update on", *systemctl("1", "mask pacemaker"), f"{STANDBY} --delete"]),
    "maintenance mode":
        ([maintenance(MASK)],
         [f"{SET} maintenance-mode --update=true", *systemctl("1", "mask pacemaker"),
          f"{SET} maintenance-mode --delete"]),
})  # fmt: skip
def test_the_steps_and_their_order(actions, changes):
    sessions = FakeSessions(Cluster().running(APP))
    assert_ends(run(sessions, *actions), DONE)
    assert sessions.changes == changes
    assert record(sessions).held == ()


@table("cluster, action, path, content", {
    "a new key": (Cluster, new_key("12"), AUTHKEY, OTHER_KEY),
    "a peer's key": (lambda: Cluster().on("12", files={AUTHKEY: OTHER_KEY}), copy("12", "3"), AUTHKEY, KEY),
    "a peer's file": (lambda: Cluster().on("3", files={CONF: NEW}), copy("12", "3", CONF), CONF, NEW),
})  # fmt: skip
def test_all_targets_get_the_same_file(cluster, action, path, content):
    sessions = FakeSessions(cluster())
    assert_ends(run(sessions, action), DONE)
    assert {sessions.cluster.nodes[name].files[path] for name in names("12")} == {content}


GATED = {
    "a reload": (RELOAD, "corosync-cfgtool -R"),
    "a start": (start("4"), "systemctl start"),
    "a command": (MASK, "systemctl mask"),
    "a stop": (restart("1"), "systemctl stop"),
    "a standby": (standby("1"), "--update on"),
}  # fmt: skip


@table("action, call", GATED)
@table("is_refused", {"objection": True, "no objection": False})
@table("wrap", {"at the top": lambda action: action, "inside another": maintenance})
def test_the_gate_decides_on_each_step(action, call, is_refused, wrap, predicting):
    predicting(lambda asked: OBJECTION if is_refused and asked == action else Prediction())
    sessions = FakeSessions(Cluster("1235", down="4"))
    outcome = run(sessions, TIMEOUT, wrap(action))
    assert sessions.made(call) is not is_refused
    if is_refused:
        assert_ends(outcome, UNDONE, "the gate objects")
        assert sessions.cluster.properties == {}
    else:
        assert_ends(outcome, DONE)


def losing(kind: LossKind, subject: str = "app") -> Prediction:
    return Prediction(losses=frozenset({LiveLoss(kind, subject, f"{subject} suffers")}))


SHOWN = Approval(Disruption.FAILOVER, losing(LossKind.OUTAGE).losses)
UNPREDICTED = Prediction(not_predicted=(NotPredicted("the scheduler has failed"),))


@table("prediction, accepted, why", {
    "a move without consent":
        (losing(LossKind.MOVE), Approval(Disruption.RESTART), "the next step would cause: app suffers"),
    "a move with consent to a failover": (losing(LossKind.MOVE), Approval(Disruption.FAILOVER), ""),
    "an outage that was not shown": (losing(LossKind.OUTAGE, "db"), SHOWN, "db suffers"),
    "an outage that was shown": (losing(LossKind.OUTAGE), SHOWN, ""),
    "an objection despite consent": (losing(LossKind.OUTAGE)._replace(objections=("no",)), SHOWN, "no"),
    "a link": (losing(LossKind.LINK), NOTHING, ""),
    "an unknown effect without consent": (UNPREDICTED, Approval(Disruption.RESTART), "scheduler has failed"),
    "an unknown effect with consent to a failover": (UNPREDICTED, Approval(Disruption.FAILOVER), ""),
})  # fmt: skip
def test_a_step_does_no_more_harm_than_was_accepted(prediction, accepted, why, predicting):
    predicting(lambda _: prediction)
    sessions = FakeSessions(Cluster())
    assert_ends(run(sessions, restart("1"), accepted=accepted), UNDONE if why else DONE, why)
    assert bool(sessions.changes) is not bool(why)


@table("action, kind, seconds, state", {
    "a stop waits for an attribute": (restart("1"), LossKind.OUTAGE, ATTRIBUTE_TIMEOUT - 10, DONE),
    "but not for long": (restart("1"), LossKind.OUTAGE, ATTRIBUTE_TIMEOUT + 30, UNDONE),
    "a standby waits for a replica": (standby("1"), LossKind.PRIMARY, ATTRIBUTE_TIMEOUT + 30, DONE),
    "but not forever": (standby("1"), LossKind.PRIMARY, SYNC_TIME + 30, UNDONE),
    "a command does not wait": (MASK, LossKind.OUTAGE, 1, UNDONE),
})  # fmt: skip
def test_harm_that_passes(action, kind, seconds, state, predicting, clock):
    predicting(lambda _: losing(kind) if clock.elapsed < seconds else Prediction())
    assert run(FakeSessions(Cluster()), action).state is state


def test_a_standby_waits_for_a_replica_that_is_not_the_only_harm(predicting, clock):
    harm = Prediction(losses=losing(LossKind.PRIMARY).losses | losing(LossKind.OUTAGE).losses)
    predicting(lambda _: harm if clock.elapsed < ATTRIBUTE_TIMEOUT + 30 else Prediction())
    assert_ends(run(FakeSessions(Cluster()), standby("1")), DONE)


def test_a_patient_step_is_judged_in_the_latest_state(clock):
    cluster = Cluster("12", down="3")
    clock.after(20, lambda: cluster.on("3", daemons="corosync pacemaker"))
    assert_ends(run(FakeSessions(cluster), restart("1")), DONE)


def blind_survivor() -> Cluster:
    return Cluster("12", quorum=TWO_NODE).on("12", also="sbd", disks="/dev/a")


def with_properties(xml: str) -> Cluster:
    cib = f"<cib><configuration><crm_config>{xml}</crm_config></configuration></cib>"
    return Cluster().on("123", answers={"cibadmin --query": cib})


TIMEOUT_SET = nvset("cluster_property_set", "a", {"stonith-timeout": "60s"})
DUMP = Expect(("n1",), ("sbd", "-d", "/dev/a", "dump"))


@table("cluster, action, state, why", {
    "a node is unreachable":
        (lambda: Cluster().on("3", reachable=False), INSTALL, REFUSED, "n3 cannot be reached"),
    "a property is set twice":
        (lambda: with_properties(TIMEOUT_SET * 2), TIMEOUT, REFUSED, "set more than once"),
    "a property has an unusual value":
        (lambda: with_properties(TIMEOUT_SET.replace("60s", "1;2")), TIMEOUT, REFUSED, "unusual value"),
    "the CIB is damaged": (lambda: with_properties("<a>"), TIMEOUT, REFUSED, "cannot read the CIB"),
    "cibadmin hangs": (lambda: Cluster().on("123", hangs="cibadmin"), TIMEOUT, REFUSED, "cibadmin timed out"),
    "Pacemaker is down": (corosync_only, maintenance(TIMEOUT), REFUSED, "Pacemaker does not answer"),
    "maintenance mode cannot begin without Pacemaker":
        (corosync_only, maintenance(MASK), UNDONE, "Pacemaker does not answer"),
    "a requirement no longer holds":
        (Cluster, Require(Need.DOWN, ("n1",)), UNDONE, "corosync is running on n1"),
    "an expected command fails": (Cluster, DUMP, UNDONE, "sbd -d /dev/a dump: failed"),
    "the file has changed since the plan":
        (lambda: Cluster().on("3", files={CONF: conf(4)}), INSTALL, UNDONE, "has changed since the plan"),
    "it has changed, and a stop comes first":
        (lambda: Cluster().on("3", files={CONF: conf(4)}), restart("123", INSTALL), UNDONE,
         "has changed since the plan"),
    "no peer has another key": (Cluster, restart("1", copy("1", "23")), UNDONE, "has a different"),
    "the peer's key is too short":
        (lambda: Cluster().on("2", files={AUTHKEY: b"short"}), copy("1", "2"), UNDONE,
         "n2 has no usable key"),
    "the new key cannot be read":
        (lambda: Cluster().on("2", on_node=lambda *_: Unknown("no answer")), new_key("21"), UNDONE,
         "n2 has no usable key"),
    "a reload with differing files":
        (lambda: Cluster().on("3", files={CONF: NEW}), RELOAD, UNDONE, f"{CONF} is not the same"),
    "a start would fence a node": (lambda: Cluster("", down="123"), start("12"), UNDONE, "would fence n3"),
    "a restart of all would fence a node":
        (lambda: Cluster("12", down="3"), restart("12"), UNDONE, "would fence n3"),
    "a stop would cost quorum":
        (lambda: Cluster("12", down="3"), restart("1"), UNDONE, "n2 would lose quorum"),
    "a stop would leave a blocked resource":
        (lambda: Cluster().running(APP._replace(flags={"blocked": "true"})), restart("1"), UNDONE,
         "is blocked on n1"),
    "SBD would reset the survivor": (blind_survivor, restart("1"), UNDONE, "the watchdog would reset n2"),
    "a stop while another node is pending":
        (lambda: Cluster().on("2", flags="pending"), restart("1"), UNDONE,
         "gave up waiting: node 'n2' is pending"),
    "a standby while another node is pending":
        (lambda: Cluster().on("2", flags="pending"), standby("1"), UNDONE, "'n2' is pending"),
    "maintenance while a node is unclean":
        (lambda: Cluster().on("2", flags="unclean"), maintenance(), UNDONE, "'n2' is unclean"),
})  # fmt: skip
def test_nothing_is_changed(cluster, action, state, why):
    sessions = FakeSessions(cluster())
    assert_ends(run(sessions, action), state, why)
    assert sessions.changes == []


@table("call, action", {
    "a node cannot store the record": ("n3: save", MASK),
    "a node cannot stage the file": ("n3: stage", INSTALL),
    "a node rejects the file": ("n3: check", CHECKED),
    "a node rejects it before a stop": ("n3: check", restart("123", CHECKED)),
    "a node does not get the key": ("n3: stage_key", restart("123", new_key("123"))),
    "the fallback of a stop fails": ("arm_start", restart("1")),
    "the fallback of a standby fails": (f"n1: arm {ONLINE_UNIT}", standby("1")),
})  # fmt: skip
def test_a_failed_preparation_prevents_the_step(call, action):
    sessions = FakeSessions(Cluster()).failing(call)
    assert_ends(run(sessions, action), UNDONE, f"{call} has failed")
    assert not any(map(sessions.made, ("put 0", "put 1", "systemctl stop", " mask", "--update on")))


def test_a_peer_that_sends_no_text_is_not_copied():
    sessions = FakeSessions(Cluster().on("2", files={CONF: NEW})).ignoring("n2: text")
    assert_ends(run(sessions, copy("1", "2", CONF)), UNDONE, "n2 sent an invalid answer")


def test_only_the_first_file_is_checked_before_a_stop():
    sessions = FakeSessions(Cluster())
    second = edit("123", conf(totem=f"{ENCRYPTED}, token: 9000"), before=NEW)
    assert_ends(run(sessions, restart("123", INSTALL, second)), DONE)


def test_maintenance_mode_only_begins_if_the_cib_may_be_changed(monkeypatch):
    monkeypatch.setitem(PRECONDITIONS, ClusterEvent.CIB_CHANGE, lambda _: [Unmet("not now", ())])
    sessions = FakeSessions(Cluster())
    assert_ends(run(sessions, maintenance(MASK)), UNDONE, "not now")
    assert sessions.changes == []


@table("action, state", {"a command": (MASK, DONE), "a file": (edit("1", NEW), REFUSED)})
def test_only_commands_run_without_an_unreachable_node(action, state):
    assert run(FakeSessions(Cluster().on("3", reachable=False)), action).state is state


@table("cluster, action", {
    "the node that restarts is pending": (lambda: Cluster().on("1", flags="pending"), restart("1")),
    "the survivor reads its SBD disk":
        (lambda: blind_survivor().on("2", answers={"sbd -d /dev/a dump": ""}), restart("1")),
    "a failure is older than the run":
        (lambda: Cluster().having(failures=(("app", "start", "n2"),)), restart("1")),
    "an unmanaged resource stays on standby":
        (lambda: Cluster().running(APP._replace(flags={"managed": "false"})), standby("1")),
    "a requirement holds": (Cluster, Require(Need.MEMBERS, names("123"))),
    "the device restarts with the stack":
        (lambda: Cluster().on("123", also=DEVICE), restart("1", units=UNITS)),
    "all nodes start": (lambda: Cluster("", down="123"), start("123")),
})  # fmt: skip
def test_what_is_no_obstacle(cluster, action):
    sessions = FakeSessions(cluster()).failing("reset-failed", ALWAYS)
    sessions.after("stop pacemaker", lambda: sessions.cluster.on("1", flags=""))
    assert_ends(run(sessions, action), DONE)


def test_a_busy_cluster_is_waited_for_beyond_the_timeout(clock):
    sessions = FakeSessions(Cluster().having(controller=BUSY))
    clock.after(2 * WAIT_TIMEOUT, lambda: sessions.cluster.having(controller="S_IDLE"))
    assert_ends(run(sessions, restart("1")), DONE)
    assert clock.elapsed > 2 * WAIT_TIMEOUT


def test_a_database_may_take_long_to_stop_and_sbd_may_delay_a_start():
    sessions = FakeSessions(Cluster())
    sessions.seconds = {"systemctl stop pacemaker": 3600, "systemctl start corosync": 300}
    assert_ends(run(sessions, restart("1")), DONE)


def test_a_cluster_that_is_idle_only_for_a_moment_is_not_stopped(clock):
    sessions = FakeSessions(Cluster())
    clock.after(1, lambda: sessions.cluster.having(controller="S_ELECTION"))
    assert_ends(run(sessions, restart("1")), UNDONE, "the cluster is busy")
    assert sessions.changes == []


@table("call, change, action, why, never", {
    "a vote is lost while Pacemaker stops":
        ("n1: systemctl stop pacemaker", ("3", {"daemons": ""}), restart("1"), "n2 would lose quorum",
         "stop corosync"),
    "DLM appears while Pacemaker stops":
        ("n1: systemctl stop pacemaker", ("1", {"also": "dlm_controld"}), restart("1"), "dlm_controld still",
         "stop corosync"),
    "the device appears while Pacemaker stops":
        ("n1: systemctl stop pacemaker", ("1", {"also": DEVICE}), restart("1"), f"{DEVICE} is running on n1",
         "stop corosync"),
    "Pacemaker does not stop":
        ("n1: systemctl stop pacemaker", ("1", {"also": PACEMAKER}), restart("1"),
         "pacemaker still runs on n1", "stop corosync"),
    "corosync does not stop":
        ("n1: systemctl stop corosync", ("1", {"also": COROSYNC}), restart("1", MASK),
         "corosync still runs on n1", " mask"),
    "corosync dies at its start":
        ("n1: systemctl start corosync", ("1", {"daemons": ""}), restart("1"),
         "corosync is not running on n1", "n2: systemctl"),
    "the node does not join":
        ("n1: systemctl start corosync", ("1", {"side": 9}), restart("1"), "n1 did not join n2 and n3",
         "start pacemaker"),
    "a node drops out before the first Pacemaker starts":
        ("n3: systemctl start corosync", ("3", {"side": 9}), restart("123"), "did not form a cluster",
         "start pacemaker"),
    "Pacemaker does not come online":
        ("n1: systemctl start pacemaker", ("1", {"flags": "shutdown"}), restart("1"),
         "'n1' is not yet online", "n2: systemctl"),
    "the node leaves again when Pacemaker starts":
        ("n1: systemctl start pacemaker", ("1", {"side": 9}), restart("1"), "n1 did not join",
         "n2: systemctl"),
    "another node is unclean afterwards":
        ("n1: systemctl start pacemaker", ("3", {"flags": "unclean"}), restart("1"), "'n3' is unclean",
         "n2: systemctl"),
    "a node is offline after its standby":
        ("--delete", ("1", {"flags": "shutdown"}), standby("1"), "'n1' is not yet online", "n2: systemctl"),
    "a node is pending after maintenance":
        ("--delete", ("2", {"flags": "pending"}), maintenance(), "'n2' is pending", "n2: systemctl"),
    "a reload splits the cluster":
        ("corosync-cfgtool -R", ("3", {"side": 9}), RELOAD, "n1 sees only 2 of 3 members", "n2: systemctl"),
})  # fmt: skip
def test_a_run_stops_when_the_cluster_misbehaves(call, change, action, why, never):
    sessions = FakeSessions(Cluster())
    sessions.after(call, lambda: sessions.cluster.on(change[0], **change[1]))
    outcome = run(sessions, action, restart("2"))
    assert outcome.state is not DONE
    assert_reason(outcome.why, why)
    assert not sessions.made(never)


def test_dlm_that_pacemaker_leaves_running_keeps_corosync_up():
    dlm = APP._replace(agent="ocf:pacemaker:controld", flags={"failed": "true"})
    sessions = FakeSessions(Cluster().on("1", also="dlm_controld").running(dlm))
    assert_ends(run(sessions, restart("1")), UNDONE, "dlm_controld still runs on n1")
    assert not sessions.made("stop corosync")


def test_the_first_pacemaker_does_not_start_if_a_node_has_gone_meanwhile():
    sessions = FakeSessions(Cluster("3", down="12", daemons=COROSYNC))
    sessions.after("n2: systemctl start corosync", lambda: sessions.cluster.on("3", daemons=""))
    assert_ends(run(sessions, start("12")), UNDONE, "Pacemaker would fence n3")
    assert not sessions.made("start pacemaker")


def test_a_restart_of_corosync_alone_waits_for_the_join():
    sessions = FakeSessions(corosync_only())
    sessions.after("start corosync", lambda: sessions.cluster.on("1", side=9))
    assert_ends(run(sessions, restart_corosync("1")), UNDOING, "n1 did not join")


def test_a_member_that_leaves_shortly_after_a_reload_is_noticed(clock):
    sessions = FakeSessions(Cluster())
    sessions.after("cfgtool", lambda: clock.after(8, lambda: sessions.cluster.on("3", side=9)))
    assert_ends(run(sessions, RELOAD), UNDONE, "sees only 2 of 3 members")


def test_a_link_may_go_down_in_a_reload():
    sessions = FakeSessions(Cluster(links=2))
    sessions.after("cfgtool", lambda: sessions.cluster.on("1", dead_links=(1,)))
    assert_ends(run(sessions, RELOAD), DONE)


@table("partitions, down, reloaded", {
    "one partition": ("123", "", "1"),
    "a node is alone": ("12|3", "", "13"),
    "a node is down": ("12", "3", "1"),
})  # fmt: skip
def test_each_partition_with_a_new_file_is_reloaded_once(partitions, down, reloaded):
    sessions = FakeSessions(Cluster(partitions, down=down))
    assert_ends(run(sessions, INSTALL, RELOAD), DONE)
    assert [line[1] for line in sessions.changes if "cfgtool" in line] == list(reloaded)


def test_no_partition_is_reloaded_if_the_files_differ_in_another():
    sessions = FakeSessions(Cluster("123|45"))
    install = edit("1234", conf(5, totem=f"{ENCRYPTED}, token: 5000"), before=conf(5))
    assert_ends(run(sessions, install, RELOAD), UNDONE, f"{CONF} is not the same")
    assert not sessions.made("cfgtool")


@table("cluster, action, ignored, why", {
    "maintenance mode does not begin":
        (Cluster, maintenance(MASK), "--update=true", "not in maintenance mode"),
    "the resources do not leave":
        (lambda: Cluster().running(APP), standby("1", MASK), "--update on", "'app' still runs on n1"),
})  # fmt: skip
def test_inner_steps_wait_for_the_outer_one(cluster, action, ignored, why):
    sessions = FakeSessions(cluster()).ignoring(ignored)
    assert_ends(run(sessions, action), UNDONE, why)
    assert not sessions.made(" mask")


def test_a_standby_is_not_assumed_to_work_without_an_answer():
    sessions = FakeSessions(Cluster())
    sessions.after("--update on", lambda: sessions.cluster.on("123", hangs="crm_mon"))
    assert_reason(run(sessions, standby("1", MASK)).why, "Pacemaker does not answer on any node")
    assert not sessions.made(" mask")


def test_maintenance_mode_is_not_assumed_to_be_on_without_an_answer():
    sessions = FakeSessions(Cluster())
    sessions.after("--update=true", lambda: sessions.cluster.on("123", hangs="crm_mon"))
    assert_reason(run(sessions, maintenance(MASK)).why, "not in maintenance mode")
    assert not sessions.made(" mask")


def test_a_new_failure_of_a_resource_ends_the_run():
    sessions = FakeSessions(Cluster().having(failures=(("app", "start", "n3"),)))
    failures = (("app", "start", "n3"), ("app", "start", "n2"))
    sessions.after("stop pacemaker", lambda: sessions.cluster.having(failures=failures))
    before = picture(sessions.cluster)
    outcome = run(sessions, restart("1"), restart("2"))
    assert_ends(outcome, UNDONE, "the start of 'app' on 'n2' has failed")
    assert not sessions.made("stop corosync")
    assert picture(sessions.cluster) == before


def test_old_failures_that_show_after_the_election_are_not_new():
    sessions = FakeSessions(Cluster().having(has_dc=False))
    old = (("app", "start", "n2"),)
    sessions.after(" mask", lambda: sessions.cluster.having(has_dc=True, failures=old))
    assert_ends(run(sessions, MASK, RELOAD), DONE)


@table("value, state, why", {
    "another value": ("30s", UNDONE, "somebody else has changed stonith-timeout"),
    "the planned value": ("90s", DONE, ""),
})  # fmt: skip
def test_a_property_that_somebody_sets_meanwhile(value, state, why):
    sessions = FakeSessions(Cluster())
    sessions.after(" mask", lambda: sessions.cluster.having(properties={TIMEOUT.name: value}))
    assert_ends(run(sessions, MASK, TIMEOUT), state, why)
    assert sessions.cluster.properties == {TIMEOUT.name: value}


@table("before", {"on": "true", "off": "false"})
def test_maintenance_mode_ends_with_its_earlier_value(before):
    sessions = FakeSessions(Cluster().having(properties={"maintenance-mode": before}))
    assert_ends(run(sessions, maintenance(MASK)), DONE)
    assert sessions.cluster.properties == {"maintenance-mode": before}
    assert sessions.made("maintenance-mode") is (before == "false")


@table("seconds, state, why", {
    "the harm passes": (ATTRIBUTE_TIMEOUT - 10, DONE, ""),
    "the harm stays": (9999, UNDOING, "the cluster is still in maintenance mode"),
})  # fmt: skip
def test_maintenance_mode_only_ends_if_that_does_no_harm(seconds, state, why, monkeypatch, clock):
    monkeypatch.setattr(
        Gate, "end_of_maintenance", lambda _: OBJECTION if clock.elapsed < seconds else Prediction()
    )
    sessions = FakeSessions(Cluster())
    assert_ends(run(sessions, maintenance()), state, why)
    assert bool(sessions.cluster.properties) is bool(why)


@table("action, armed, change, unit", {
    "one node waits for all, or for a running Pacemaker":
        (restart("1"), "n1: arm_start corosync pacemaker 3", "n1: systemctl stop pacemaker", START_UNIT),
    "after a full stop, it waits for all":
        (restart("123"), "n1: arm_start corosync pacemaker 3", "n1: systemctl stop pacemaker", START_UNIT),
    "a standby":
        (standby("1"), f"n1: arm {ONLINE_UNIT} {STANDBY[4:]} --delete", f"{STANDBY} --update on",
         ONLINE_UNIT),
    "an ip command":
        (LINK_UP, f"n1: arm {UNDO_UNIT} ip link set dev eth0 down", "n1: ip link set dev eth0 up", UNDO_UNIT),
})  # fmt: skip
def test_a_fallback_service_covers_each_risky_step(action, armed, change, unit):
    sessions = FakeSessions(Cluster())
    assert_ends(run(sessions, action), DONE)
    position = sessions.log.index
    assert position(armed) < position(change) < position(f"n1: disarm {unit}")


@table(
    "action",
    {name: action for name, (action, _) in GATED.items()}
    | {"a file": new_key("1"), "a property": TIMEOUT, "maintenance mode": maintenance()},
)
def test_a_step_is_recorded_before_it_changes_anything(action):
    sessions, seen = FakeSessions(Cluster("1235", down="4")), []
    for call in ("put 0", "systemctl", "cfgtool", "crm_attribute --type", "--update on"):
        sessions.after(call, lambda: seen.append(record(sessions).forward))
    assert_ends(run(sessions, action), DONE)
    assert seen[0] == ((0,), ())
    assert record(sessions).forward == ((0,), (0,))


# Rollbacks.

WHOLE = (TIMEOUT, INSTALL, RELOAD, maintenance(restart("1"), restart("2")), standby("3", MASK))


@table("call", {
    "the property": "--update=90s",
    "the file on one node": "n2: put 1",
    "the reload": "corosync-cfgtool -R",
    "the begin of maintenance": "--update=true",
    "the stop of Pacemaker": "n1: systemctl stop pacemaker",
    "the stop of corosync": "n2: systemctl stop corosync",
    "the start of corosync": "n1: systemctl start corosync",
    "the start of Pacemaker": "n2: systemctl start pacemaker",
    "the end of maintenance": "maintenance-mode --delete",
    "the standby": "n1: crm_attribute --node n3",
    "the command": "systemctl mask",
    "the end of the standby": "n1: crm_attribute --node n3 --name standby --lifetime reboot --delete",
})  # fmt: skip
def test_a_failure_at_any_step_is_rolled_back(call):
    sessions = FakeSessions(Cluster().having(properties={TIMEOUT.name: "60s"})).failing(call)
    before = picture(sessions.cluster)
    assert_ends(run(sessions, *WHOLE), UNDONE, f"{call} has failed")
    assert picture(sessions.cluster) == before
    assert record(sessions).held == ()


@table("verdict, state", {"it has helped": ("", DONE), "it has not": ("still found", UNDONE)})
def test_the_verification_decides_whether_a_run_is_kept(verdict, state):
    sessions = FakeSessions(Cluster())
    before = picture(sessions.cluster)
    assert_ends(run(sessions, *WHOLE, verify=lambda: verdict), state, verdict)
    assert (picture(sessions.cluster) == before) is (state is UNDONE)
    assert sessions.made("systemctl unmask") is (state is UNDONE)


def test_a_signal_rolls_back():
    sessions = FakeSessions(Cluster()).failing("cfgtool", error=StoppedError)
    before = picture(sessions.cluster)
    assert run(sessions, INSTALL, RELOAD).state is UNDONE
    assert picture(sessions.cluster) == before


@table("action, left", {
    "a start": (start("3"), "what was started on n3 keeps running"),
    "a command without an undo":
        (execute("1", "corosync-quorumtool -e 3"), "this cannot be undone: corosync-quorumtool -e 3"),
})  # fmt: skip
@table("has_begun", {"begun": True, "not begun": False})
def test_a_rollback_says_what_it_leaves(action, left, has_begun):
    sessions = FakeSessions(Cluster("12", down="3")).failing("systemctl mask")
    outcome = run(sessions, *([action, MASK] if has_begun else [MASK, action]))
    assert outcome.why == "systemctl mask has failed" + (f"; {left}" if has_begun else "")


def unverified(sessions: FakeSessions, *actions) -> RunOutcome:
    return run(sessions, *actions, verify=lambda: "still found")


def test_a_rollback_that_fails_is_stuck_with_everything_started():
    sessions = FakeSessions(Cluster()).failing("n2: put_back")
    outcome = unverified(sessions, maintenance(restart("123", INSTALL)))
    assert (outcome.state, outcome.why) == (
        STUCK,
        "still found; cannot roll back: n2: put_back has failed",
    )
    assert sessions.cluster.status.running(PACEMAKER) == names("123")
    assert sessions.cluster.properties == {}


def test_a_file_that_somebody_has_edited_since_is_restored_nowhere():
    sessions = FakeSessions(Cluster())
    sessions.after("n3: put", lambda: sessions.cluster.on("3", files={CONF: conf(4)}))
    assert_ends(unverified(sessions, INSTALL), STUCK, "changed since the repair")
    assert not sessions.made("put_back")


def test_no_file_is_restored_while_the_state_of_a_node_is_not_known():
    sessions = FakeSessions(Cluster())
    sessions.after("n3: put", lambda: sessions.cluster.on("3", processes=lambda _: Unknown("?")))
    assert_ends(unverified(sessions, INSTALL), STUCK, "n3 cannot be reached")
    assert not sessions.made("put_back")


def test_a_rollback_obeys_the_gate_too():
    sessions = FakeSessions(Cluster())
    assert_ends(
        unverified(sessions, LINK_UP), STUCK, "cannot roll back: the cluster would be worse"
    )
    assert not sessions.made("n1: ip link set dev eth0 down")


def test_a_rollback_may_take_down_a_link_that_is_not_the_last():
    sessions = FakeSessions(Cluster(links=2))
    assert_ends(unverified(sessions, LINK_UP), UNDONE, "still found")
    assert sessions.changes[-1] == "n1: ip link set dev eth0 down"
    assert sum(": arm" in line for line in sessions.log) == 1


def test_a_rollback_may_do_the_harm_that_was_accepted(predicting):
    predicting(lambda _: losing(LossKind.OUTAGE))
    outcome = run(
        FakeSessions(Cluster()), INSTALL, restart("1"), accepted=SHOWN, verify=lambda: "no"
    )
    assert (outcome.state, outcome.why) == (UNDONE, "no")


def test_a_rollback_goes_on_if_a_record_cannot_be_stored():
    sessions = FakeSessions(Cluster())
    before = picture(sessions.cluster)
    sessions.after("n3: put", lambda: sessions.failing("n3: save", ALWAYS))
    assert_ends(run(sessions, INSTALL, RELOAD), UNDONE, "n3: save has failed")
    assert picture(sessions.cluster) == before


def test_a_run_is_done_even_if_its_last_record_cannot_be_stored():
    sessions = FakeSessions(Cluster())

    def verify() -> str:
        sessions.failing("n3: save")
        return ""

    assert_ends(run(sessions, MASK, verify=verify), DONE)


def test_pacemaker_stays_stopped_on_a_node_that_is_alone_after_a_rollback():
    cluster = Cluster("1|23").on("1", files={AUTHKEY: OTHER_KEY})
    sessions = FakeSessions(cluster)
    assert_ends(run(sessions, restart("1", copy("1", "2"))), UNDONE, "n1 did not join")
    assert cluster.nodes["n1"].files[AUTHKEY] == OTHER_KEY
    assert cluster.status.running(COROSYNC) == names("123")
    assert cluster.status.running(PACEMAKER) == names("23")
    assert not sessions.made("disarm")


@table("action", {"with Pacemaker": restart("1"), "corosync alone": restart_corosync("1")})
def test_a_node_that_is_predicted_to_stay_alone_starts_no_pacemaker(action, predicting, clock):
    predicting(lambda _: Prediction(isolated_nodes=frozenset({"n1"})))
    sessions = FakeSessions(Cluster("1|23").on("1", daemons=" ".join(action.units)))
    assert_ends(run(sessions, action), DONE)
    assert sessions.cluster.status.running(PACEMAKER) == names("23")
    assert clock.elapsed < WAIT_TIMEOUT


def test_a_rollback_does_not_wait_again_for_a_join_that_never_worked(predicting, clock):
    predicting(lambda _: Prediction())
    sessions = FakeSessions(Cluster("1|23"))
    assert_ends(run(sessions, restart("1")), UNDONE, "n1 did not join")
    assert clock.elapsed < 1.5 * WAIT_TIMEOUT
    assert sessions.cluster.status.running(COROSYNC) == names("123")


def test_a_rollback_starts_pacemaker_if_the_node_joins_after_all(predicting):
    predicting(lambda _: Prediction())
    cluster = Cluster("1|23")
    sessions = FakeSessions(cluster).after("start corosync", lambda: cluster.on("1", side=1))
    assert_ends(run(sessions.failing("start pacemaker"), restart("1")), UNDONE, "has failed")
    assert cluster.status.running(PACEMAKER) == names("123")


# Runs that stay unfinished.

START_COROSYNC = "systemctl start corosync"  # "start corosync" would match `arm_start` too


def test_a_unit_that_does_not_start_leaves_the_run_unfinished():
    sessions = FakeSessions(Cluster()).failing(START_COROSYNC, ALWAYS)
    outcome = run(sessions, maintenance(restart("1")))
    assert_ends(outcome, UNDOING, START_UNIT)
    assert outcome.why.count("start corosync has failed") == 1  # although the way back meets it too
    assert sessions.cluster.status.running(COROSYNC) == names("23")
    assert not outcome.holds_maintenance
    assert sessions.cluster.properties == {}


def test_maintenance_mode_stays_while_a_service_may_run_on_the_node_that_did_not_start():
    sessions = FakeSessions(Cluster().running(APP._replace(on=""))).failing(START_COROSYNC, ALWAYS)
    sessions._move_resources = lambda _: None
    outcome = run(sessions, maintenance(restart("1")))
    assert_ends(outcome, UNDOING, "the cluster is still in maintenance mode")
    assert sessions.cluster.properties == {"maintenance-mode": "true"}
    assert outcome.holds_maintenance


SERVING = APP._replace(on="2")
DOWN = APP._replace(id="db", on="")
SWITCHED_OFF = APP._replace(id="mail", on="", flags={"target_role": "Stopped"})


@table("resources, meanwhile, stays_on", {
    "each service runs on a member": ([SERVING], ("", {}), False),
    "another node is lost at that moment": ([SERVING], ("3", {"reachable": False}), True),
    "Pacemaker stops answering": ([SERVING], ("23", {"hangs": "crm_mon"}), True),
    "a service was stopped on purpose": ([SERVING, SWITCHED_OFF], ("", {}), False),
    "one was, but another may run on that node": ([SWITCHED_OFF, DOWN], ("", {}), True),
})  # fmt: skip
def test_maintenance_mode_after_corosync_has_not_started(resources, meanwhile, stays_on):
    cluster = Cluster().running(*resources)
    sessions = FakeSessions(cluster).failing(START_COROSYNC, ALWAYS)
    sessions.after("reset-failed corosync", lambda: cluster.on(meanwhile[0], **meanwhile[1]))
    outcome = run(sessions, maintenance(restart("1")))
    assert_reason(outcome.why, "start corosync has failed")
    assert (bool(cluster.properties), outcome.holds_maintenance) == (stays_on, stays_on)


def test_the_gate_may_keep_maintenance_mode_on_after_corosync_has_not_started(monkeypatch):
    monkeypatch.setattr(Gate, "end_of_maintenance", lambda _: OBJECTION)
    sessions = FakeSessions(Cluster()).failing(START_COROSYNC, ALWAYS)
    outcome = run(sessions, maintenance(restart("1")))
    assert sessions.cluster.properties == {"maintenance-mode": "true"}
    assert outcome.holds_maintenance


def test_a_node_stays_on_standby_while_its_corosync_does_not_start():
    sessions = FakeSessions(Cluster()).failing(START_COROSYNC, ALWAYS)
    assert run(sessions, maintenance(standby("1", restart("1")))).state is UNDOING
    assert sessions.cluster.properties == {}
    assert not sessions.made(f"disarm {ONLINE_UNIT}")


def test_an_interrupted_rollback_is_resumed_backwards():
    sessions = FakeSessions(Cluster()).failing("n2: put_back", error=StoppedError)
    before = picture(sessions.cluster)
    assert_ends(unverified(sessions, INSTALL, RELOAD), UNDOING, "cannot roll back")
    assert_ends(go_on(sessions), UNDONE, "still found")
    assert picture(sessions.cluster) == before


def losing_n3(call: str, *actions) -> FakeSessions:
    """Returns the sessions of a run in which the connection to n3 ended after this call."""
    sessions = FakeSessions(Cluster())
    sessions.after(call, lambda: sessions.cluster.on("3", reachable=False))
    assert_ends(run(sessions, *actions), RUNNING, "n3 cannot be reached")
    return sessions


def test_without_a_node_a_run_restarts_what_it_has_stopped_and_stays_open():
    sessions = losing_n3(
        "n1: systemctl stop pacemaker", INSTALL, maintenance(standby("1", restart("1")))
    )
    assert [line.split()[-1] for line in sessions.changes[-3:]] == [
        PACEMAKER,
        "--delete",
        "--delete",
    ]
    assert "maintenance-mode" in sessions.changes[-1]
    assert not sessions.made("put_back")
    assert record(sessions).held == ()


def test_no_first_pacemaker_starts_while_a_node_is_lost():
    sessions = losing_n3("n3: systemctl stop corosync", restart("123"))
    assert not sessions.made("start pacemaker")
    assert START_UNIT in record(sessions).why


def test_a_node_that_is_lost_before_the_first_step_leaves_nothing_open():
    sessions = FakeSessions(Cluster())
    sessions.after("n3: save", lambda: sessions.cluster.on("3", reachable=False))
    assert_ends(run(sessions, INSTALL), UNDONE, "n3 cannot be reached")


def test_a_node_that_is_lost_in_a_rollback_leaves_it_open():
    sessions = FakeSessions(Cluster())
    sessions.after("n2: put_back", lambda: sessions.cluster.on("3", reachable=False))
    assert_ends(unverified(sessions, INSTALL), UNDOING, "cannot roll back: n3 cannot be reached")


def test_a_run_is_resumed_once_all_nodes_are_back():
    sessions = losing_n3(
        "n1: systemctl start pacemaker", INSTALL, MASK, maintenance(restart("1"), restart("2"))
    )
    sessions.log.clear()
    assert_ends(go_on(sessions), REFUSED, "n3 cannot be reached")
    assert sessions.changes == []
    sessions.cluster.on("3", reachable=True)
    assert_ends(go_on(sessions), DONE)
    assert sessions.made("n2: systemctl start pacemaker")
    assert not any(map(sessions.made, ("put", " mask", "stage")))
    assert sessions.cluster.properties == {}


def test_a_node_is_not_stopped_again_for_steps_that_are_done():
    sessions = losing_n3("n1: systemctl mask", restart("1", MASK))
    sessions.cluster.on("3", reachable=True)
    sessions.log.clear()
    assert_ends(go_on(sessions), DONE)
    assert not sessions.made("systemctl stop")


def test_a_full_stop_in_maintenance_mode_is_resumed_without_pacemaker():
    sessions = losing_n3("n3: systemctl stop corosync", maintenance(restart("123", INSTALL)))
    assert_reason(go_on(sessions).why, "the cluster is still in maintenance mode")
    sessions.cluster.on("3", reachable=True)
    assert_ends(go_on(sessions), DONE)
    assert sessions.cluster.properties == {}
    assert {node.loaded for node in sessions.cluster.nodes.values()} == {NEW}


def test_maintenance_mode_that_has_ended_must_begin_again():
    sessions = losing_n3("n1: systemctl mask", maintenance(MASK, RELOAD))
    sessions.cluster.on("123", reachable=True, daemons=COROSYNC)
    assert_reason(go_on(sessions).why, "Pacemaker does not answer")
    assert not sessions.made("cfgtool")


def left_in_maintenance(*inner) -> FakeSessions:
    """Returns the sessions of an interrupted run, after its lost node has come back."""
    sessions = FakeSessions(Cluster()).failing("maintenance-mode --delete")
    sessions.after("--update=true", lambda: sessions.cluster.on("3", reachable=False))
    assert run(sessions, maintenance(*inner)).state is RUNNING
    sessions.cluster.on("3", reachable=True)
    return sessions


def test_a_resumed_run_does_not_take_its_own_maintenance_mode_for_the_earlier_value():
    sessions = left_in_maintenance(MASK)
    assert_ends(go_on(sessions), DONE)
    assert sessions.cluster.properties == {}


@table("is_begun", {"before its first step": False, "after its first step": True})
def test_a_resumed_run_turns_on_maintenance_mode_that_somebody_has_ended(is_begun):
    sessions, modes = FakeSessions(Cluster()).failing("maintenance-mode --delete"), []
    lost_after = " mask" if is_begun else "--update=true"
    sessions.after(lost_after, lambda: sessions.cluster.on("3", reachable=False))
    assert run(sessions, maintenance(MASK, restart("1"))).holds_maintenance
    sessions.cluster.on("3", reachable=True).properties.clear()
    sessions.after("systemctl stop", lambda: modes.append({**sessions.cluster.properties}))
    assert_ends(go_on(sessions), DONE)
    assert modes == [{"maintenance-mode": "true"}]


def test_maintenance_mode_that_may_never_have_begun_is_not_relied_on():
    sessions = left_in_maintenance(MASK)
    sessions.cluster.on("123", daemons=COROSYNC)
    assert_reason(go_on(sessions).why, "Pacemaker does not answer")
    assert not sessions.made(" mask")


def test_the_gate_judges_the_end_of_maintenance_by_what_the_probes_have_found(monkeypatch):
    def end_of_maintenance(gate):
        return OBJECTION if gate.status.pacemaker()[1].cluster.resources else Prediction()

    sessions = left_in_maintenance(MASK)
    monkeypatch.setattr(Gate, "end_of_maintenance", end_of_maintenance)
    monkeypatch.setattr(steps, "probe_again", lambda *_: sessions.cluster.running(APP))
    assert_ends(go_on(sessions), UNDOING, "the gate objects")
    assert sessions.cluster.properties == {"maintenance-mode": "true"}


@table("end, is_probed", {
    "the run is resumed": (lambda: go_on(left_in_maintenance(MASK)), True),
    "it is undone": (lambda: undo(left_in_maintenance(MASK)), True),
    "it was never interrupted": (lambda: run(FakeSessions(Cluster()), maintenance(MASK)), False),
    "it is rolled back at once": (lambda: unverified(FakeSessions(Cluster()), maintenance(MASK)), False),
})  # fmt: skip
def test_resources_are_probed_if_the_maintenance_may_have_lasted_long(end, is_probed, monkeypatch):
    modes = []
    monkeypatch.setattr(
        steps, "probe_again", lambda sessions, *_: modes.append({**sessions.cluster.properties})
    )
    assert end().state in (DONE, UNDONE)
    assert modes == [{"maintenance-mode": "true"}] * is_probed


def unfinished() -> FakeSessions:
    sessions = losing_n3("n3: put", INSTALL, RELOAD)
    sessions.cluster.on("3", reachable=True)
    return sessions


@table("carry_on, end", {"resumed": (resume, DONE), "undone": (undo_run, UNDONE)})
@table("accepted, is_allowed", {"with consent": (SHOWN, True), "without": (NOTHING, False)})
def test_the_rest_of_a_run_does_only_accepted_harm(carry_on, end, accepted, is_allowed, predicting):
    sessions = losing_n3("n1: systemctl mask", MASK, execute("2", "systemctl daemon-reload"))
    sessions.cluster.on("3", reachable=True)
    predicting(lambda _: losing(LossKind.OUTAGE))
    outcome = carry_on(record(sessions), sessions, accepted, [].append)
    assert outcome.state is (end if is_allowed else STUCK)


def test_the_record_of_a_node_that_was_away_is_outdated():
    sessions = FakeSessions(Cluster())
    sessions.after("stop pacemaker", lambda: sessions.cluster.on("1", reachable=False))
    assert run(sessions, restart("2")).state is RUNNING
    sessions.cluster.on("1", reachable=True)
    assert record(sessions).held == ()


def test_no_run_begins_while_another_is_unfinished():
    sessions = unfinished()
    assert_ends(run(sessions, MASK), REFUSED, "is not finished")
    assert_ends(go_on(sessions), DONE)
    assert_ends(run(sessions, MASK), DONE)


def test_a_finished_run_is_not_resumed():
    sessions = finished(MASK)
    assert_ends(go_on(sessions), REFUSED, "it is done")
    assert sessions.changes == []


@table("spoil, why", {
    "a node has no record":
        (lambda sessions: sessions.records["n2"].clear(), "n2 does not have the same record"),
    "a node cannot read its records":
        (lambda sessions: sessions.failing("n2: records", ALWAYS), "the records on n2 cannot be read"),
    "a node sends nonsense":
        (lambda sessions: sessions.ignoring("n2: records"), "the records on n2 cannot be read"),
})  # fmt: skip
def test_a_doubtful_record_is_neither_resumed_nor_undone(spoil, why):
    sessions = unfinished()
    spoil(sessions)
    assert_ends(go_on(sessions), REFUSED, why)
    with pytest.raises(RefusedError, match=why):
        predict_undo(record(sessions), sessions)


# The undo of a run.


def finished(*actions, cluster=Cluster) -> FakeSessions:
    sessions = FakeSessions(cluster())
    assert_ends(run(sessions, *actions), DONE)
    sessions.log.clear()
    return sessions


def undo_objections(sessions: FakeSessions, identity: str = "") -> tuple[str, ...]:
    try:
        return predict_undo(record(sessions, identity), sessions).objections
    except RefusedError as error:
        return (str(error),)


def minority() -> Cluster:
    return corosync_only("1", down="23")


@table("cluster, actions, since, expected", {
    "nothing has changed since": (Cluster, [INSTALL, RELOAD], ("", {}), ""),
    "a node is unreachable": (Cluster, [INSTALL], ("3", {"reachable": False}), "n3 cannot be reached"),
    "somebody has edited the file":
        (Cluster, [INSTALL], ("3", {"files": {CONF: conf(4)}}), "changed since the repair"),
    "it has only restarted a node":
        (Cluster, [restart("1")], ("", {}), "it has changed nothing that can be undone"),
    "it has left the address of another cluster":
        (Cluster, [UNBLOCK, INSTALL], ("", {}), "could freeze this one again"),
    "it would cut a node off": (Cluster, [LINK_UP], ("", {}), "n1 sees only 1 of 3 members"),
    "a restart would now cost quorum":
        (Cluster, [INSTALL, restart("1")], ("3", {"daemons": ""}), "n2 would lose quorum"),
    "Pacemaker has got quorum since":
        (minority, [MASK], ("12", {"daemons": "corosync pacemaker"}), "the cluster had no quorum before"),
    "SBD has got quorum since":
        (minority, [MASK], ("12", {"daemons": "corosync sbd"}), "the cluster had no quorum before"),
    "only corosync has got quorum since": (minority, [MASK], ("12", {"daemons": "corosync"}), ""),
    "only one node had no quorum before": (lambda: Cluster("12|3"), [MASK], ("", {}), ""),
    "there is still no quorum": (minority, [MASK], ("1", {"also": PACEMAKER}), ""),
})  # fmt: skip
def test_whether_a_run_may_be_undone(cluster, actions, since, expected):
    sessions = finished(*actions, cluster=cluster)
    sessions.cluster.on(since[0], **since[1])
    assert_objects(undo_objections(sessions), expected)
    assert sessions.changes == []


def test_no_run_is_undone_while_another_is_unfinished():
    sessions = finished(MASK)
    first = record(sessions).identity
    sessions.after("n3: put", lambda: sessions.cluster.on("3", reachable=False))
    second = run(sessions, INSTALL).identity
    sessions.cluster.on("3", reachable=True)
    assert_objects(undo_objections(sessions, first), f"run {second} is not finished")


def test_an_unfinished_run_may_be_undone_despite_losses():
    sessions = losing_n3("n1: ip link", LINK_UP, MASK)
    sessions.cluster.on("3", reachable=True)
    prediction = predict_undo(record(sessions), sessions)
    assert prediction.objections == ()
    assert {loss.kind for loss in prediction.lasting_losses} == {LossKind.MEMBER}


def test_an_undo_restores_the_cluster():
    sessions = finished(*WHOLE)
    assert_ends(undo(sessions), UNDONE)
    assert picture(sessions.cluster) == picture(Cluster())
    assert record(sessions).state is UNDONE


@table("sessions, state", {
    "a finished run": (lambda: finished(INSTALL), REFUSED),
    "an unfinished run": (unfinished, UNDONE),
})  # fmt: skip
def test_all_nodes_must_record_that_a_finished_run_is_reopened(sessions, state):
    sessions = sessions().failing("n2: save")
    assert_ends(undo(sessions), state, "n2: save has failed" if state is REFUSED else "")
    assert sessions.made("put_back") is (state is UNDONE)


def test_the_first_record_of_an_undo_reopens_the_run():
    sessions, states = finished(INSTALL), []
    sessions.after("n3: save", lambda: states.append(record(sessions).state))
    undo(sessions)
    assert states == [UNDOING]


def test_only_the_changed_node_logs_a_run_and_its_undo():
    sessions = FakeSessions(Cluster())
    run(sessions, MASK)
    undo(sessions)
    run(sessions, MASK, verify=lambda: "it has not helped")
    assert sessions.system_logs == {"n1": ["done", "undone", "rolled back"]}


@table("error, logged", {
    "it fails": (RefusedError, "could not be rolled back"),
    "it is interrupted": (StoppedError, "interrupted"),
})  # fmt: skip
def test_a_rollback_that_has_not_ended_well_is_not_logged_as_one(error, logged):
    sessions = FakeSessions(Cluster()).failing("systemctl unmask", error=error)
    unverified(sessions, MASK)
    assert sessions.system_logs == {"n1": [logged]}


def test_the_nodes_log_the_undo_of_a_file():
    sessions = finished(INSTALL)
    undo(sessions)
    assert sessions.system_logs == {name: ["done", "undone"] for name in names("123")}
