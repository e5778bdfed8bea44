"""Carries out a rollout, resumes it, or undoes it.

At the first error, a run rolls back. If a node is lost, that is impossible: the run then restarts what
it has stopped, as far as that fences nobody, and stays unfinished, to be resumed or undone later.
Both need all nodes. Until then, the maintenance mode of a restart stays on, so nothing fails over. A node
that was cut off during a reload may stay outside the cluster."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from typing import Any

from hadoctor.command import mentioned, sh
from hadoctor.facts.node.instances import stopped_resources
from hadoctor.facts.serialize import LoadError, load
from hadoctor.phrase import listed
from hadoctor.repair.apply import steps
from hadoctor.repair.apply.monitor import RunMonitor
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.apply.steps import get_property
from hadoctor.repair.gate.gate import narrow_rollout
from hadoctor.repair.gate.local_rollout_gate import gate_for
from hadoctor.repair.gate.objections import (
    unmet_conditions,
    why_not_joined,
)
from hadoctor.repair.gate.prediction import Prediction, Risk
from hadoctor.repair.observe.health import Approval
from hadoctor.repair.observe.run_record import (
    RolloutRun,
    RunOutcome,
    RunProgress,
    RunState,
    encode_record,
    merge_records,
)
from hadoctor.repair.observe.status import SBD
from hadoctor.repair.observe.waiting import Notify
from hadoctor.repair.on_node.fallback import START_UNIT, UNDO_UNIT
from hadoctor.repair.on_node.signals import DeferSignals, StoppedError
from hadoctor.repair.work.actions import (
    PACEMAKER,
    Execute,
    Expect,
    InMaintenance,
    Install,
    OnStandby,
    Reload,
    Require,
    Rollout,
    SetProperty,
    Start,
    WhileStopped,
    flatten,
    nodes_of,
)
from hadoctor.repair.work.refusal import RefusedError, refuse_any
from hadoctor.repair.work.step import EDITS_CIB, Argv
from hadoctor.repair.work.tasks import Task, all_tasks, tasks_of
from hadoctor.scheduler.cib_xml import MAINTENANCE

_RUN_ERRORS = (RefusedError, StoppedError)
_LOGGED_RESULTS = {
    RunState.DONE: "done",
    RunState.UNDONE: "undone",
    RunState.STUCK: "could not be rolled back",
}


def read_runs(sessions: Sessions) -> list[RolloutRun]:
    """Returns all runs, oldest first. A run with unreadable records on a node is blocked."""
    stored = {}
    for name in sessions:
        with suppress(RefusedError, LoadError):
            stored[name] = load(dict[str, bytes], sessions.ask(name, "records"), "the records")
    return [
        run._replace(why_blocked=run.why_blocked or f"the records on {unread[0]} cannot be read")
        if (unread := [node for node in sessions.reached(run.rollout.nodes) if node not in stored])
        else run
        for run in merge_records(stored)
    ]


def run_rollout(
    title: str,
    rollout: Rollout,
    sessions: Sessions,
    accepted: Approval,
    notify: Notify,
    verify: Callable[[], str],
) -> RunOutcome:
    """Runs a rollout that has just passed the gate. `verify` returns any reason to roll it back."""
    identity = f"{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}-all-{os.urandom(2).hex()}"
    rollout = narrow_rollout(rollout, sessions.reached(sessions))
    monitor = RunMonitor(sessions, rollout, accepted, notify)
    try:
        refuse_any(_unfinished_runs(sessions))
        quorate = any(node.quorate for node in monitor.poll().nodes.values())
        actions = [*flatten(rollout.actions)]
        unjoined = tuple(
            name
            for action in actions
            if isinstance(action, WhileStopped)
            and any(why_not_joined(monitor.latest, action.nodes))
            for name in action.nodes
        )
        names = (action.name for action in actions if isinstance(action, SetProperty))
        properties = {name: get_property(monitor, name) for name in names}
    except RefusedError as error:
        return RunOutcome("", RunState.REFUSED, str(error))
    run = RolloutRun(identity, title, rollout, properties, quorate=quorate, unjoined=unjoined)
    return _advance(TaskRunner(run, sessions, accepted, notify), verify)


def resume(run: RolloutRun, sessions: Sessions, accepted: Approval, notify: Notify) -> RunOutcome:
    """Continues in the direction in which the run was going."""
    if why := _why_blocked(run, sessions):
        return RunOutcome(run.identity, RunState.REFUSED, why)
    if not run.is_unfinished:
        return RunOutcome(run.identity, RunState.REFUSED, f"it is {run.state.value}")
    runner = TaskRunner(run, sessions, accepted, notify)
    return (
        _roll_back(runner, run.why)
        if run.state is RunState.UNDOING
        else _advance(runner, lambda: "")
    )


def predict_undo(run: RolloutRun, sessions: Sessions) -> Prediction:
    """Lets the gate predict the undo of a run, as it does for a new run. Raises RefusedError."""
    refuse_any(filter(None, [_why_blocked(run, sessions)]))
    gate_now, tasks = gate_for(sessions.access, run.rollout), run.undo_tasks
    if run.is_unfinished:
        # The run cannot stay half done, and each of its steps passes the gate again.
        prediction = gate_now.predict_remainder(run._replace(state=RunState.UNDOING))
        return prediction._replace(objections=()).with_risks(map(Risk, prediction.objections))
    refuse_any((*_unfinished_runs(sessions), *gate_now.status.lost.values()))
    if not tasks:
        raise RefusedError("it has changed nothing that can be undone")
    if run.rollout.filters_packets:
        raise RefusedError("the packets of the other cluster could freeze this one again")
    with_pacemaker_or_sbd = (*gate_now.status.running(PACEMAKER), *gate_now.status.running(SBD))
    if not run.quorate and any(
        gate_now.status.nodes[name].quorate for name in with_pacemaker_or_sbd
    ):
        raise RefusedError(
            "the cluster had no quorum before this change, which is only undone while it has none"
        )
    for number, action, _ in all_tasks(tasks):
        if isinstance(action, Install) and number not in run.backward.done:
            sessions.ask_all(action.nodes, "untouched", run.identity, number, action.path)
    return gate_now.whole_run(tasks, run.identity)


def undo_run(run: RolloutRun, sessions: Sessions, accepted: Approval, notify: Notify) -> RunOutcome:
    """Undoes a run whose undo has just passed the gate."""
    if not run.is_unfinished:
        run = run._replace(dependents={})  # Somebody may have stopped these units since.
    runner = TaskRunner(run, sessions, accepted, notify)
    try:
        runner.save(must_succeed=not run.is_unfinished, state=RunState.UNDOING)
    except RefusedError as error:
        return RunOutcome(run.identity, RunState.REFUSED, str(error))
    return _roll_back(runner, "")


def _unfinished_runs(sessions: Sessions) -> Iterator[str]:
    return (
        f"run {run.identity} is not finished" for run in read_runs(sessions) if run.is_unfinished
    )


def _why_blocked(run: RolloutRun, sessions: Sessions) -> str:
    """Returns why a run cannot be resumed or undone. A missing node may have the latest record."""
    missing = [node for node in run.rollout.nodes if not sessions.reached([node])]
    if run.why_blocked or not missing:
        return run.why_blocked
    return "; ".join((f"{listed(missing)} cannot be reached", *_held_effects(run)))


def _advance(runner: TaskRunner, verify: Callable[[], str]) -> RunOutcome:
    with DeferSignals():
        try:
            runner.save()
            runner.run_tasks(tasks_of(runner.run.rollout))
            refuse_any(filter(None, [verify()]))
        except _RUN_ERRORS as error:
            why = str(error)
        else:
            return _end(runner, RunState.DONE, "")
    if _lacks_node(runner) and runner.run.forward.begun:
        return _give_up(runner, why)
    runner.notify(f"rolling back: {why}")
    return _roll_back(runner, why)


def _roll_back(failed: TaskRunner, cause: str) -> RunOutcome:
    # A new runner, so that the failures that ended the old one do not end this one.
    run = failed.run._replace(why=cause)
    runner = TaskRunner(run, failed.sessions, failed.monitor.accepted, failed.notify)
    runner.is_resumed = failed.is_resumed
    tasks = run.undo_tasks
    with DeferSignals():
        try:
            runner.save(state=RunState.UNDOING)
            if tasks:
                runner.monitor.poll()
            runner.run_tasks(tasks)
            runner.release()
        except _RUN_ERRORS as error:
            # The way back often meets the same refusal.
            reasons = dict.fromkeys(filter(None, (run.why, str(error))))
            why = (
                "; cannot roll back: ".join(reasons)
                if len(reasons) > 1
                else f"cannot roll back: {error}"
            )
            interrupted = isinstance(error, StoppedError)
        else:
            remarks = filter(None, (run.why, *_leftovers(run)))
            return _end(runner, RunState.UNDONE, "; ".join(remarks))
    return _give_up(runner, why, final=not interrupted)


def _give_up(runner: TaskRunner, why: str, *, final: bool = False) -> RunOutcome:
    """Restarts what is stopped. The run stays open, unless the failure is `final` and no node is missing."""
    try:
        with DeferSignals():
            runner.release()
    except _RUN_ERRORS as error:
        final = False
        why = f"{why}; {error}" if str(error) not in why else why
        why = "; ".join((why, *_held_effects(runner.run)))
    return _end(
        runner, RunState.STUCK if final and not _lacks_node(runner) else runner.run.state, why
    )


def _leftovers(run: RolloutRun) -> Iterator[str]:
    """Yields the effects of a run that its undo does not remove."""
    for number, action, _ in all_tasks(tasks_of(run.rollout)):
        if number in run.forward.begun and isinstance(action, Start):
            yield f"what was started on {listed(action.nodes)} keeps running"
        elif number in run.forward.begun and isinstance(action, Execute) and not action.undo:
            yield f"this cannot be undone: {mentioned(sh('{}', action.do))}"


def _held_effects(run: RolloutRun) -> Iterator[str]:
    for number, action, _ in all_tasks(tasks_of(run.rollout)):
        if number in run.held and isinstance(action, InMaintenance):
            yield "the cluster is still in maintenance mode, so nothing will fail over"
        elif number in run.held and isinstance(action, WhileStopped) and PACEMAKER in action.units:
            yield (
                "where Pacemaker is still stopped, it will start automatically as soon as that"
                f" would not fence any node (systemctl status {START_UNIT})"
            )


def _lacks_node(runner: TaskRunner) -> bool:
    return runner.sessions.reached(runner.run.rollout.nodes) != runner.run.rollout.nodes


def _end(runner: TaskRunner, state: RunState, why: str) -> RunOutcome:
    runner.monitor.lenient = True
    result = _LOGGED_RESULTS.get(state, "interrupted")
    if state is RunState.UNDONE and runner.run.why:
        result = "rolled back"
    runner.save(state=state, why=why)
    with suppress(RefusedError):
        runner.sessions.ask_all(runner.run.rollout.nodes, "log_result", result)
    return RunOutcome(runner.run.identity, state, why, runner.run.holds_maintenance)


class TaskRunner:
    """Executes tasks in one direction, and keeps the record on all nodes up to date. An unfinished task is
    simply repeated, as each checks the real state. Methods raise RefusedError at the first error."""

    def __init__(
        self, run: RolloutRun, sessions: Sessions, accepted: Approval, notify: Notify
    ) -> None:
        self.is_resumed = bool(run.held)
        """Whether an earlier process has left something in effect, perhaps long ago."""
        self.run = run
        self.sessions = sessions
        self.notify = notify
        self.monitor = RunMonitor(sessions, run.rollout, accepted, notify)
        self._isolated: frozenset[str] = frozenset()  # nodes that will not rejoin after a restart

    @property
    def is_undoing(self) -> bool:
        return self.run.state is not RunState.RUNNING

    def save(self, *, must_succeed: bool = False, **changes: Any) -> None:
        """Stores the record on all nodes. A rollback or clean-up ignores a failure, unless `must_succeed`."""
        run = self.run = self.run._replace(serial=self.run.serial + 1, **changes)
        try:
            self.sessions.ask_all(run.rollout.nodes, "save", run.identity, encode_record(run))
        except RefusedError:
            if must_succeed or not (self.is_undoing or self.monitor.lenient):
                raise

    def run_tasks(self, tasks: Iterable[Task]) -> None:
        for task in tasks:
            if not self.is_undoing:
                self._prepare(task)
            self._run_task(task)

    def release(self) -> None:
        """Starts what is still stopped, and ends standby and maintenance mode, in this order: a node may
        have resources that only maintenance mode keeps from starting a second time."""
        tasks = reversed(list(all_tasks(tasks_of(self.run.rollout))))
        held = [task for task in tasks if task.number in self.run.held]
        self.monitor.lenient = True
        try:
            for task in held:
                self._leave(task)
        except RefusedError:
            # A daemon that does not start is no reason to leave the other nodes without monitors.
            if not isinstance(task.action, InMaintenance) and not _lacks_node(self):
                self._end_maintenance_if_allowed(held)
            raise
        finally:
            self.monitor.lenient = False

    def _end_maintenance_if_allowed(self, held: Iterable[Task]) -> None:
        """A service that runs on no member may still run on a node that has stayed outside."""
        answer = self.monitor.poll().pacemaker()
        if answer is None or any(
            not item.stopped for item in stopped_resources(answer[1].cluster).values()
        ):
            return
        for task in held:
            if isinstance(task.action, InMaintenance):
                with suppress(RefusedError):
                    self._leave(task)

    @property
    def _progress(self) -> RunProgress:
        return self.run.backward if self.is_undoing else self.run.forward

    def _mark(self, task: Task, field: str, **changes: Any) -> None:
        numbers = tuple(sorted({*getattr(self._progress, field), task.number}))
        progress = self._progress._replace(**{field: numbers})
        changes["backward" if self.is_undoing else "forward"] = progress
        self.save(**changes)

    def _begin(self, task: Task, message: str) -> None:
        self._mark(task, "begun")
        self._note_change(task)
        self.notify(message)

    def _hold(self, task: Task, message: str, **changes: Any) -> None:
        """Begins a task whose stop, standby or maintenance mode stays in effect until `_leave`."""
        self._mark(task, "begun", held=tuple({*self.run.held, task.number}), **changes)
        self._note_change(task)
        self.notify(message)

    def _note_change(self, task: Task) -> None:
        """Tells the nodes that a task changes what to write to their system logs when the run ends."""
        action = task.action
        if isinstance(action, Install) and action.keeps_text:
            return
        is_for_all = isinstance(action, (Reload, SetProperty, InMaintenance))
        nodes = self.run.rollout.nodes if is_for_all else nodes_of(action)
        with suppress(RefusedError):
            self.sessions.ask_all(nodes, "note_change", self.run.identity, self.run.title)

    def _prepare(self, task: Task) -> None:
        """Puts a task's new files on the nodes before anything stops. Only the first is checked now, as the
        check of a later file may need the first one installed.
        """
        for position, file in enumerate(
            sub for sub in all_tasks([task]) if isinstance(sub.action, Install)
        ):
            assert isinstance(file.action, Install)
            if file.number not in self._progress.begun:
                steps.stage_file(self.monitor, self.run.identity, file.number, file.action)
                if not position and file is not task:
                    steps.check_file(self.monitor, self.run.identity, file.number, file.action)

    def _run_task(self, task: Task) -> None:
        if task.number in self._progress.done:
            return
        action = task.action
        if isinstance(action, (InMaintenance, OnStandby, WhileStopped)):
            pending = [inner for inner in task.inner if inner.number not in self._progress.done]
            if pending or not task.inner:
                self._enter(task)
            for inner in pending:
                self._run_task(inner)
            if task.number in self.run.held:
                self._leave(task)
        elif isinstance(action, Install):
            self._install(task, action)
        else:
            self._run_simple(task)
        self._mark(task, "done")

    def _install(self, task: Task, action: Install) -> None:
        arguments = (self.monitor, self.run.identity, task.number, action)
        if self.is_undoing:
            self._begin(task, f"restoring {action.path} on {listed(action.nodes)}")
            steps.restore_file(*arguments)
        else:
            steps.check_file(*arguments)
            verb = "comparing" if action.keeps_text else "installing"
            self._begin(task, f"{verb} {action.path} on {listed(action.nodes)}")
            steps.install_file(*arguments)

    def _pass_gate(self, task: Task, *, patient: bool = False) -> Prediction:
        undoing = self.run.identity if self.is_undoing else ""
        return self.monitor.pass_gate(
            lambda gate_now: gate_now.tasks([task], undoing), patient=patient
        )

    def _run_simple(self, task: Task) -> None:
        action, monitor = task.action, self.monitor
        status = monitor.poll()
        if isinstance(action, (Require, Expect)):
            refuse_any(unmet_conditions([action], (), monitor.access, status))
        elif isinstance(action, Reload):
            actions = flatten(self.run.rollout.actions)
            changed = frozenset(
                node for action in actions if isinstance(action, Install) for node in action.nodes
            )
            nodes = steps.nodes_to_reload(monitor, action.node, changed)
            self._pass_gate(task)
            self._begin(task, "reloading corosync")
            steps.reload(monitor, nodes)
        elif isinstance(action, Start):
            self._pass_gate(task)
            self._begin(task, f"starting {listed(action.units)} on {listed(action.nodes)}")
            steps.start(monitor, action, steps.note_dependents(monitor, action, {}))
        elif isinstance(action, SetProperty):
            before = self.run.properties.get(action.name, "")
            value = before if self.is_undoing else action.value
            if steps.get_property(monitor, action.name) not in (before, action.value):
                raise RefusedError(f"somebody else has changed {action.name}")
            monitor.require(action)
            self._begin(task, f"setting {action.name} to {value or 'its default'}")
            steps.set_property(monitor, action.name, value)
        elif isinstance(action, Execute):
            command = action.undo if self.is_undoing else action.do
            self._pass_gate(task)
            self._begin(task, f"running {mentioned(sh('{}', command))} on {listed(action.nodes)}")
            for node in action.nodes:
                self._execute(node, command, () if self.is_undoing else action.undo)

    def _execute(self, node: str, command: Argv, undo: Argv) -> None:
        """Runs a command. If an `ip` command cuts the connection, a fallback service runs `undo`."""
        may_disconnect = undo[:1] == ("ip",)
        if may_disconnect:
            self.sessions.ask(node, "arm", UNDO_UNIT, undo)
        try:
            self.sessions.execute([node], command)
        finally:
            if may_disconnect:
                self.sessions.ask(node, "disarm", UNDO_UNIT)

    def _enter(self, task: Task) -> None:
        action, monitor = task.action, self.monitor
        if isinstance(action, WhileStopped):
            monitor.wait_idle(action.nodes)
            self._isolated = self._pass_gate(task, patient=True).isolated_nodes
            dependents = steps.note_dependents(monitor, action, self.run.dependents)
            message = f"stopping {listed(action.units[::-1])} on {listed(action.nodes)}"
            self._hold(task, message, dependents=dependents)
            steps.stop(monitor, action, dependents)
        elif isinstance(action, OnStandby):
            monitor.wait_idle([action.node])
            self._pass_gate(task, patient=True)
            self._hold(task, f"putting {action.node} in standby")
            steps.begin_standby(monitor, action.node)
        elif self._left_in_maintenance(task) and monitor.poll().pacemaker() is None:
            self._mark(task, "begun")
        else:
            monitor.wait_idle(monitor.nodes)
            monitor.require(action, EDITS_CIB)
            held = task.number in self.run.held
            before = self.run.maintenance if held else steps.get_property(monitor, MAINTENANCE)
            self._hold(task, "enabling maintenance mode", maintenance=before)
            steps.begin_maintenance(monitor)

    def _left_in_maintenance(self, task: Task) -> bool:
        """Returns whether an earlier attempt began a task in maintenance mode, and left the mode on."""
        begun = {*self.run.forward.begun, *self.run.backward.begun}
        return task.number in self.run.held and any(inner.number in begun for inner in task.inner)

    def _leave(self, task: Task) -> None:
        self._note_change(task)
        action = task.action
        if isinstance(action, WhileStopped):
            self.notify(f"starting {listed(action.units)} on {listed(action.nodes)}")
            # Going back restores the earlier state, so it cannot demand a join that did not work then.
            may_stay_alone = self.is_undoing and not {*action.nodes}.isdisjoint(self.run.unjoined)
            steps.start(
                self.monitor,
                action,
                self.run.dependents,
                alone=bool(self._isolated),
                may_stay_alone=may_stay_alone,
            )
        elif isinstance(action, OnStandby):
            self.notify(f"bringing {action.node} back online")
            steps.end_standby(self.monitor, action.node)
        elif isinstance(action, InMaintenance):
            self.notify("restoring the earlier maintenance mode")
            steps.end_maintenance(self.monitor, self.run.maintenance, is_resumed=self.is_resumed)
        self.save(held=tuple(held for held in self.run.held if held != task.number))
