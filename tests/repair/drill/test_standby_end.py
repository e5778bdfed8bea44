"""Whatever rolls a drill's standby back leaves it in place while a service could run twice or lose writes."""

from types import SimpleNamespace

import pytest

from hadoctor.collect.probe.world import CommandResult
from hadoctor.facts import Unknown
from hadoctor.repair.drill import drill_rollback
from hadoctor.repair.drill.drill_rollback import MAX_RETRIES
from hadoctor.repair.on_node import apply, crm_mon, executor, rollback_timer
from hadoctor.repair.on_node.agent import RepairRunner
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.on_node.journal import EntryState, Journal
from hadoctor.repair.on_node.rollback import recover
from hadoctor.repair.on_node.rollback_timer import roll_back_when_safe
from hadoctor.repair.on_node.standby_end import PATIENCE, why_standby_stays
from hadoctor.repair.work.standby import standby_repair
from hadoctor.repair.work.step import EDITS_CIB, Run
from hadoctor.report.drill import drill_ending, outcome_object
from hadoctor.scheduler.moves import ActiveNodes
from tests.repair.fake_clock import fake_clock
from tests.repair.fake_cluster import APP
from tests.repair.tables import assert_reason, table

from .test_standby_guard import END, FENCED, MISSING, ONLINE, STANDBY, UNCLEAN, Node, copy, status
from .test_verdict import STUCK, Drill, no_rules, stop

__all__ = ["fake_clock", "no_rules"]
WITH_DB = STANDBY._replace(primaries=("db",))
SERVED, DEAD = status(ONLINE, db=copy("n1")), status(FENCED)


@table("standby, changes, unchanged, expected", {
    "nothing has failed": (WITH_DB, {"status": SERVED}, (), ""),
    "the cluster does not settle": (WITH_DB, {"status": SERVED, "is_idle": False}, (), ""),
    "maintenance mode": (STANDBY, {"status": status(ONLINE, options='maintenance-mode="true"')}, (), ""),
    "a node without data is fenced": (STANDBY, {"status": DEAD}, (), ""),
    "with a transition-delay": (STANDBY, {"status": DEAD, "delay": "2s"}, (), ""),
    "it is not fenced": (STANDBY, {"status": status(MISSING)}, (), "'n1'"),
    "the primary is fenced": (WITH_DB, {"status": DEAD}, (), "'db'"),
    "Pacemaker has not noticed its death": (WITH_DB, {"status": SERVED, "silent": ("n1",)}, (), "'n1'"),
    "the primary has crashed": (WITH_DB, {}, (), "'db'"),
    "no other node was promoted": (WITH_DB, {}, ("db",), ""),
    "the lost node may have been": (WITH_DB, {"status": DEAD}, ("db",), "'db'"),
    "Pacemaker is silent": (STANDBY, {"answers": False}, (), "answer"),
    "the standby is already over": (WITH_DB, {"status": DEAD, "standby": ""}, (), ""),
})  # fmt: skip
def test_the_decision(monkeypatch, standby, changes, unchanged, expected):
    vars(Node(monkeypatch)).update({"standby": "on", **changes})
    assert_reason(why_standby_stays(standby, unchanged), expected)


class Runner(Node):
    """n2 runs its own drill, and is in standby. Nothing has failed yet."""

    def __init__(self, monkeypatch, tmp_path, events=()):
        super().__init__(monkeypatch, events)
        self.standby, self.status, self.has_timer = "on", SERVED, True
        timer = SimpleNamespace(
            start=lambda _: None, stop=lambda: vars(self).update(has_timer=False)
        )
        monkeypatch.setattr(apply, "RollbackTimer", lambda *_: timer)
        monkeypatch.setattr(rollback_timer, "time", self.clock)
        monkeypatch.setattr(rollback_timer, "_try_run", lambda *_: None)
        monkeypatch.setattr(executor, "find_program", lambda name, _: name)
        monkeypatch.setattr(executor, "run_program", self.run)
        self.journal = Journal(str(tmp_path))
        self.agent = RepairRunner(self.journal)
        self.agent.lock()
        step = Run(("crm_attribute", "--update"), EDITS_CIB, END, undo_is_harmless=True)
        begun = self.agent.run(standby_repair(WITH_DB)._replace(steps=(step,)))
        assert begun.status is Status.WAITING

    def leave(self):
        """hadoctor is gone, and has left the standby to the timer."""
        self.status = status(UNCLEAN)
        self.agent.finish()
        (entry,) = self.journal.entries()
        return entry.identity


@pytest.mark.parametrize("is_interrupted", [False, True])
@table("state, stays", {"all is well": (SERVED, False), "the primary has died": (DEAD, True)})
def test_the_rollback_of_the_agent(monkeypatch, tmp_path, is_interrupted, state, stays):
    node = Runner(monkeypatch, tmp_path)
    node.status = state
    if not is_interrupted:
        assert node.agent.decide("over").status is (Status.HELD if stays else Status.UNDONE)
    node.agent.finish()
    (entry,) = node.journal.entries()
    assert (bool(node.standby), node.has_timer, entry.state.is_unfinished) == (stays,) * 3


@table("state, unchanged, expected", {
    "the primary is still dead": (DEAD, [], Status.HELD),
    "it is back": (SERVED, [], Status.UNDONE),
    "no other node was promoted": (status(ONLINE), ["db"], Status.UNDONE),
})  # fmt: skip
def test_a_repeated_rollback(monkeypatch, tmp_path, state, unchanged, expected):
    node = Runner(monkeypatch, tmp_path)
    node.status = DEAD
    entry = node.agent.decide("over").entry
    node.status = state
    if expected is Status.HELD:
        assert node.agent.undo(entry).status is Status.HELD
    assert node.agent.roll_back(entry, "over", unchanged).status is expected
    node.agent.finish()
    assert bool(node.standby) is (expected is Status.HELD)


@table("events, seconds, state, results", {
    "the primary comes back": ({10: {"status": DEAD}, 90: {"status": SERVED}}, 90, EntryState.UNDONE,
        ["waiting", "waiting", "rolled back"]),
    "a person ends the standby": ({20: {"standby": ""}}, 20, EntryState.UNDONE, ["waiting", "rolled back"]),
    "nothing happens": ({}, PATIENCE, EntryState.KEPT, ["waiting", "not rolled back"]),
})  # fmt: skip
def test_the_timer_waits(monkeypatch, tmp_path, events, seconds, state, results):
    node = Runner(monkeypatch, tmp_path, events)
    identity = node.leave()
    node.lines.clear()

    def repair():
        with node.journal.lock():
            pass

    node.clock.after(5, repair)
    roll_back_when_safe(node.journal, identity, "hadoctor is gone")
    assert (node.clock.elapsed, node.journal.get(identity).state) == (seconds, state)
    assert node.ended_at == (seconds if state is EntryState.UNDONE else None)
    assert [line.split('"')[3] for line in node.lines] == results


def test_a_later_run_neither_ends_it_nor_is_blocked(monkeypatch, tmp_path):
    node = Runner(monkeypatch, tmp_path)
    node.leave()
    assert (recover(node.journal), node.standby) == ([], "on")
    node.status = SERVED
    assert [entry.state for entry in recover(node.journal)] == [EntryState.UNDONE]
    assert not node.standby


HELD = Result(Status.HELD, "'app' has no primary", STUCK.entry)


def test_the_drill_says_why_and_does_not_print_the_end_of_the_standby(monkeypatch):
    trial = Drill(monkeypatch)
    trial.away, trial.endings = stop, [HELD] * (MAX_RETRIES + 1)
    outcome = trial.run()
    told, steps = outcome_object(outcome), drill_ending(outcome).steps
    assert (told["passed"], told["on_standby"], told["stuck"]) == (False, True, HELD.why)
    assert (told["way_back"], told["bring_back"], len(told["still_down"])) == (None, [], 1)
    assert [(step.commands, step.has_condition) for step in steps] == [
        ((), False),
        (("hadoctor diagnose --fix",), True),
    ]


def test_the_drill_waits_for_a_safe_state(monkeypatch):
    trial = Drill(monkeypatch)
    trial.endings = [HELD, HELD, Result(Status.UNDONE)]
    outcome = trial.run()
    assert (outcome.stuck, outcome.is_held, trial.endings) == ("", False, [])


@table("before, state, unchanged", {
    "the promotion does not begin": ("n1", {"promoted": ""}, ("app",)),
    "it fails": ("n1", {"promoted": "2", "flags": {"failed": "true"}}, ("app",)),
    "another node was promoted": ("n1", {"promoted": "2"}, ()),
    "the node only had a replica": ("n2", {"promoted": ""}, ()),
})  # fmt: skip
def test_which_primaries_the_drill_vouches_for(monkeypatch, before, state, unchanged):
    trial = Drill(monkeypatch)
    places = {"app": ActiveNodes(("n1", "n2"), (before,))}
    trial.preview = trial.expected = trial.expected._replace(before=places)
    replica = APP._replace(on="2", **state)
    trial.away = lambda cluster: cluster.running(replica).having(controller="S_TRANSITION_ENGINE")
    trial.endings = [HELD] * (MAX_RETRIES + 2)
    trial.run()
    assert set(trial.unchanged) == {unchanged}


@table("event", {
    "another node is promoted": lambda cluster: cluster.running(APP._replace(on="2", promoted="2")),
    "a node is lost": lambda cluster: cluster.on("2", daemons=""),
    "Pacemaker is silent": lambda cluster: cluster.on("3", daemons=""),
    "an attempt is slow": lambda _: drill_rollback.time.sleep(drill_rollback.LONGEST_GAP + 1),
})  # fmt: skip
def test_it_keeps_watching_between_the_attempts(monkeypatch, event):
    trial = Drill(monkeypatch)
    places = {"app": ActiveNodes(("n1", "n2"), ("n1",))}
    trial.preview = trial.expected = trial.expected._replace(before=places)
    trial.away = lambda cluster: cluster.having(controller="S_TRANSITION_ENGINE")
    trial.endings, roll_back = [HELD] * (MAX_RETRIES + 2), trial.roll_back

    def attempt(*arguments):
        if len(trial.unchanged) == 1:
            event(trial.cluster)
        return roll_back(*arguments)

    trial.roll_back = attempt
    trial.run()
    assert (set(trial.unchanged[:2]), set(trial.unchanged[2:])) == ({("app",)}, {()})


def test_it_vouches_for_no_primary_after_a_slow_first_attempt(monkeypatch):
    trial = Drill(monkeypatch)
    places = {"app": ActiveNodes(("n1", "n2"), ("n1",))}
    trial.preview = trial.expected = trial.expected._replace(before=places)
    trial.away = lambda cluster: cluster.having(controller="S_TRANSITION_ENGINE")
    trial.endings, decide = [HELD] * (MAX_RETRIES + 1), trial.decide
    trial.decide = lambda why: (
        drill_rollback.time.sleep(drill_rollback.LONGEST_GAP + 1) or decide(why)
    )
    trial.run()
    assert set(trial.unchanged) == {()}


@table("answers, is_read", {
    "a current version": ([(0, "<a/>")], True),
    "an old version": ([(64, ""), (0, "<a/>")], True),
    "Pacemaker is stopped": ([(102, "<a/>"), (102, "")], False),
    "no XML": ([(0, "text")], False),
})  # fmt: skip
def test_reading_the_status(monkeypatch, answers, is_read):
    results = iter(CommandResult(code, out, "") for code, out in answers)
    monkeypatch.setattr(crm_mon, "find_program", lambda name: name)
    monkeypatch.setattr(crm_mon, "run_program", lambda *_: next(results))
    assert isinstance(crm_mon.read_status(), Unknown) is not is_read
