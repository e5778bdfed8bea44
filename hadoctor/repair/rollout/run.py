"""Carries out a rollout, resumes it, or undoes it.

At the first surprise, a run goes back. If a node is lost, it cannot: then it starts again what it has
stopped, as far as that fences nobody, and stays open.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from typing import Any

from hadoctor.command import sh
from hadoctor.facts.serialize import LoadError, load
from hadoctor.phrase import listed
from hadoctor.repair import gate
from hadoctor.repair.apply import DeferSignals, StoppedError
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.gate import Gate, narrowed
from hadoctor.repair.health import Accepted
from hadoctor.repair.prediction import Prediction
from hadoctor.repair.rollout import steps
from hadoctor.repair.rollout.actions import (
    PACEMAKER,
    Execute,
    Expect,
    InMaintenance,
    Install,
    OnStandby,
    Outcome,
    Progress,
    Reload,
    Require,
    Rollout,
    Run,
    SetProperty,
    Start,
    State,
    Task,
    WhileStopped,
    agreed,
    encode_record,
    every,
    flattened,
    tasks_of,
)
from hadoctor.repair.rollout.steps import Watch, value_of
from hadoctor.repair.rollout.store import START, UNDO
from hadoctor.repair.sessions import Sessions
from hadoctor.repair.status import SBD, Tell, refuse
from hadoctor.repair.step import Argv
from hadoctor.scheduler.status import MAINTENANCE

_SURPRISES = (RefusedError, StoppedError)


def runs(sessions: Sessions) -> list[Run]:
    """Oldest first. A node whose records cannot be read counts as one that was not reached."""
    stored = {}
    for name in sessions:
        with suppress(RefusedError, LoadError):
            stored[name] = load(dict[str, bytes], sessions.ask(name, "records"), "the records")
    return [
        run._replace(doubt=run.doubt or f"the records on {silent[0]} cannot be read")
        if (silent := [node for node in sessions.reached(run.rollout.nodes) if node not in stored])
        else run
        for run in agreed(stored)
    ]


def carry_out(
    title: str,
    rollout: Rollout,
    sessions: Sessions,
    accepted: Accepted,
    tell: Tell,
    verify: Callable[[], str],
) -> Outcome:
    """The rollout has just passed the gate. `verify` returns why the change must not stay, or nothing."""
    identity = f"{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}-all-{os.urandom(2).hex()}"
    rollout = narrowed(rollout, sessions.reached(sessions))
    watch = Watch(sessions, rollout.nodes, accepted, tell)
    try:
        refuse(_unfinished(sessions))
        quorate = any(node.quorate for node in watch.poll().nodes.values())
        actions = flattened(rollout.actions)
        names = (action.name for action in actions if isinstance(action, SetProperty))
        properties = {name: value_of(watch, name) for name in names}
    except RefusedError as error:
        return Outcome("", State.REFUSED, str(error))
    run = Run(identity, title, rollout, properties, quorate=quorate)
    return _forward(Walk(run, sessions, accepted, tell), verify)


def resume(run: Run, sessions: Sessions, accepted: Accepted, tell: Tell) -> Outcome:
    """Continues in the direction in which the run was going."""
    if why := _hindrance(run, sessions) or f"it is {run.state.value}" * (not run.open):
        return Outcome(run.identity, State.REFUSED, why)
    walk = Walk(run, sessions, accepted, tell)
    return _backward(walk, run.why) if run.state is State.UNDOING else _forward(walk, lambda: "")


def predict_undo(run: Run, sessions: Sessions) -> Prediction:
    """Judges the undo of a finished run like a new one. Raises RefusedError."""
    refuse(filter(None, [_hindrance(run, sessions)]))
    gate, tasks = Gate(sessions.access, run.rollout.nodes), run.undo_tasks
    if run.open:
        return gate.rest(run._replace(state=State.UNDOING))._replace(objections=())
    refuse((*_unfinished(sessions), *gate.status.lost.values()))
    if not tasks:
        raise RefusedError("it has changed nothing that can be undone")
    acting = (*gate.status.running(PACEMAKER), *gate.status.running(SBD))
    if not run.quorate and any(gate.status.nodes[name].quorate for name in acting):
        raise RefusedError("the cluster had no quorum before, and would stop its services again")
    for number, action, _ in every(tasks):
        if isinstance(action, Install) and number not in run.backward.done:
            sessions.ask_all(action.nodes, "untouched", run.identity, number, action.path)
    return gate.whole(tasks, run.identity)


def take_back(run: Run, sessions: Sessions, accepted: Accepted, tell: Tell) -> Outcome:
    """Undoes a run whose undo has just passed the gate."""
    walk = Walk(run, sessions, accepted, tell)
    try:
        walk.save(needed=not run.open, state=State.UNDOING)
    except RefusedError as error:
        return Outcome(run.identity, State.REFUSED, str(error))
    return _backward(walk, "")


def _unfinished(sessions: Sessions) -> Iterator[str]:
    return (f"run {run.identity} is not finished" for run in runs(sessions) if run.open)


def _hindrance(run: Run, sessions: Sessions) -> str:
    """A node that is missing may have the latest record."""
    missing = [node for node in run.rollout.nodes if not sessions.reached([node])]
    if run.doubt or not missing:
        return run.doubt
    return "; ".join((f"{listed(missing)} cannot be reached", *_left(run)))


def _forward(walk: Walk, verify: Callable[[], str]) -> Outcome:
    with DeferSignals():
        try:
            walk.save()
            walk.through(tasks_of(walk.run.rollout))
            refuse(filter(None, [verify()]))
        except _SURPRISES as error:
            why = str(error)
        else:
            return _ended(walk, State.DONE, "")
    if _lacks_node(walk) and walk.run.forward.begun:
        return _given_up(walk, why)
    walk.tell(f"going back: {why}")
    return _backward(walk, why)


def _backward(failed: Walk, cause: str) -> Outcome:
    # A new walk, so that the failures that ended the old one do not end this one.
    run = failed.run._replace(why=cause)
    walk, tasks = Walk(run, failed.sessions, failed.watch.accepted, failed.tell), run.undo_tasks
    with DeferSignals():
        try:
            walk.save(state=State.UNDOING)
            if tasks:
                walk.watch.poll()
            walk.through(tasks)
            walk.release()
        except _SURPRISES as error:
            why = "; ".join(filter(None, (run.why, f"cannot go back: {error}")))
            interrupted = isinstance(error, StoppedError)
        else:
            return _ended(walk, State.UNDONE, "; ".join(filter(None, (run.why, *_lasting(run)))))
    return _given_up(walk, why, final=not interrupted)


def _given_up(walk: Walk, why: str, *, final: bool = False) -> Outcome:
    """The run stays open if there is more to do, or if a node is missing."""
    try:
        with DeferSignals():
            walk.release()
    except _SURPRISES as error:
        final = False
        why = f"{why}; {error}" if str(error) not in why else why
        why = "; ".join((why, *_left(walk.run)))
    return _ended(walk, State.STUCK if final and not _lacks_node(walk) else walk.run.state, why)


def _lasting(run: Run) -> Iterator[str]:
    for number, action, _ in every(tasks_of(run.rollout)):
        if number in run.forward.begun and isinstance(action, Start):
            yield f"what was started on {listed(action.nodes)} keeps running"
        elif number in run.forward.begun and isinstance(action, Execute) and not action.undo:
            yield f"this cannot be undone: {sh('{}', action.do)}"


def _left(run: Run) -> Iterator[str]:
    for number, action, _ in every(tasks_of(run.rollout)):
        if number in run.held and isinstance(action, InMaintenance):
            yield "the cluster stays in maintenance mode, so nothing fails over"
        elif number in run.held and isinstance(action, WhileStopped) and PACEMAKER in action.units:
            yield (
                f"where Pacemaker is still stopped, it starts automatically as soon as it would fence"
                f" nobody (systemctl status {START})"
            )


def _lacks_node(walk: Walk) -> bool:
    return walk.sessions.reached(walk.run.rollout.nodes) != walk.run.rollout.nodes


def _ended(walk: Walk, state: State, why: str) -> Outcome:
    walk.watch.lenient = True
    walk.save(state=state, why=why)
    return Outcome(walk.run.identity, state, why)


# Executes tasks in one direction, and keeps the record on all nodes up to date.
#
# A task that was begun but not finished is simply executed again: each judges by the real state.


class Walk:
    """All methods raise RefusedError at the first surprise."""

    def __init__(self, run: Run, sessions: Sessions, accepted: Accepted, tell: Tell) -> None:
        self.run = run
        self.sessions = sessions
        self.tell = tell
        self.watch = Watch(sessions, run.rollout.nodes, accepted, tell)
        self._alone: frozenset[str] = frozenset()

    @property
    def back(self) -> bool:
        return self.run.state is not State.RUNNING

    def save(self, *, needed: bool = False, **changes: Any) -> None:
        """Unless it is `needed`, a full disk or a lost node must not prevent the way back."""
        run = self.run = self.run._replace(serial=self.run.serial + 1, **changes)
        try:
            self.sessions.ask_all(run.rollout.nodes, "save", run.identity, encode_record(run))
        except RefusedError:
            if needed or not (self.back or self.watch.lenient):
                raise

    def through(self, tasks: Iterable[Task]) -> None:
        for task in tasks:
            if not self.back:
                self._prepare(task)
            self._do(task)

    def release(self) -> None:
        """Starts what is still stopped, and ends standby and maintenance mode, in this order: a node may
        have resources that only maintenance mode keeps from starting a second time."""
        self.watch.lenient = True
        try:
            for task in reversed(list(every(tasks_of(self.run.rollout)))):
                if task.number in self.run.held:
                    self._leave(task)
        finally:
            self.watch.lenient = False

    @property
    def _progress(self) -> Progress:
        return self.run.backward if self.back else self.run.forward

    def _mark(self, task: Task, field: str, **changes: Any) -> None:
        numbers = tuple(sorted({*getattr(self._progress, field), task.number}))
        progress = self._progress._replace(**{field: numbers})
        changes["backward" if self.back else "forward"] = progress
        self.save(**changes)

    def _begin(self, task: Task, what: str) -> None:
        self._mark(task, "begun")
        self.tell(what)

    def _hold(self, task: Task, what: str, **changes: Any) -> None:
        self._mark(task, "begun", held=tuple({*self.run.held, task.number}), **changes)
        self.tell(what)

    def _prepare(self, task: Task) -> None:
        """Before anything stops. Only the first file can be checked: a later one may need it."""
        for position, one in enumerate(t for t in every([task]) if isinstance(t.action, Install)):
            assert isinstance(one.action, Install)
            if one.number not in self._progress.begun:
                steps.stage(self.watch, self.run.identity, one.number, one.action)
                if not position and one is not task:
                    steps.check(self.watch, self.run.identity, one.number, one.action)

    def _do(self, task: Task) -> None:
        if task.number in self._progress.done:
            return
        action = task.action
        if isinstance(action, (InMaintenance, OnStandby, WhileStopped)):
            pending = [one for one in task.inner if one.number not in self._progress.done]
            if pending or not task.inner:
                self._enter(task)
            for one in pending:
                self._do(one)
            if task.number in self.run.held:
                self._leave(task)
        elif isinstance(action, Install):
            self._install(task, action)
        else:
            self._simple(task)
        self._mark(task, "done")

    def _install(self, task: Task, action: Install) -> None:
        given = (self.watch, self.run.identity, task.number, action)
        if self.back:
            self._begin(task, f"restoring {action.path} on {listed(action.nodes)}")
            steps.put_back(*given)
        else:
            steps.check(*given)
            verb = "comparing" if action.keeps_text else "installing"
            self._begin(task, f"{verb} {action.path} on {listed(action.nodes)}")
            steps.put(*given)

    def _admit(self, task: Task, *, patient: bool = False) -> Prediction:
        undoing = self.run.identity * self.back
        return self.watch.admit(lambda gate: gate.tasks([task], undoing), patient=patient)

    def _simple(self, task: Task) -> None:
        action, watch = task.action, self.watch
        status = watch.poll()
        if isinstance(action, (Require, Expect)):
            refuse(gate.unmet_conditions([action], (), watch.access, status))
        elif isinstance(action, Reload):
            actions = flattened(self.run.rollout.actions)
            changed = frozenset(
                node for action in actions if isinstance(action, Install) for node in action.nodes
            )
            nodes = steps.to_reload(watch, action.node, changed)
            self._admit(task)
            self._begin(task, "reloading corosync")
            steps.reload(watch, nodes)
        elif isinstance(action, Start):
            refuse(gate.start_objections(status, action))
            self._admit(task)
            self._begin(task, f"starting {listed(action.units)} on {listed(action.nodes)}")
            steps.start(watch, action)
        elif isinstance(action, SetProperty):
            before = self.run.properties.get(action.name, "")
            value = before if self.back else action.value
            if steps.value_of(watch, action.name) not in (before, action.value):
                raise RefusedError(f"somebody else has changed {action.name}")
            self._begin(task, f"setting {action.name} to {value or 'its default'}")
            steps.set_property(watch, action.name, value)
        elif isinstance(action, Execute):
            command = action.undo if self.back else action.do
            self._admit(task)
            self._begin(task, f"running {sh('{}', command)} on {listed(action.nodes)}")
            for node in action.nodes:
                self._execute(node, command, () if self.back else action.undo)

    def _execute(self, node: str, command: Argv, undo: Argv) -> None:
        """A change of the network may cut our connection; the node then undoes it."""
        cuts_off = undo[:1] == ("ip",)
        if cuts_off:
            self.sessions.ask(node, "arm", UNDO, undo)
        try:
            self.sessions.execute([node], command)
        finally:
            if cuts_off:
                self.sessions.ask(node, "disarm", UNDO)

    def _enter(self, task: Task) -> None:
        action, watch = task.action, self.watch
        if isinstance(action, WhileStopped):
            watch.idle(action.nodes)
            self._alone = self._admit(task, patient=True).alone
            refuse(gate.stop_objections(watch.latest, action))
            refuse(gate.start_objections(watch.latest, action))
            refuse(gate.watchdog_objections(watch.access, watch.latest, action))
            self._hold(task, f"stopping {listed(action.units[::-1])} on {listed(action.nodes)}")
            steps.stop(watch, action)
        elif isinstance(action, OnStandby):
            watch.idle([action.node])
            self._admit(task, patient=True)
            self._hold(task, f"putting {action.node} on standby")
            steps.begin_standby(watch, action.node)
        elif self._frozen(task) and watch.poll().pacemaker() is None:
            self._mark(task, "begun")
        else:
            watch.idle(watch.nodes)
            held = task.number in self.run.held
            before = self.run.maintenance if held else steps.value_of(watch, MAINTENANCE)
            self._hold(task, "turning maintenance mode on", maintenance=before)
            steps.begin_maintenance(watch)

    def _frozen(self, task: Task) -> bool:
        """Returns whether an earlier attempt got beyond the start of maintenance mode, and not to its
        end."""
        begun = {*self.run.forward.begun, *self.run.backward.begun}
        return task.number in self.run.held and any(one.number in begun for one in task.inner)

    def _leave(self, task: Task) -> None:
        action = task.action
        if isinstance(action, WhileStopped):
            self.tell(f"starting {listed(action.units)} on {listed(action.nodes)}")
            steps.start(self.watch, action, alone=bool(self._alone))
        elif isinstance(action, OnStandby):
            self.tell(f"bringing {action.node} back online")
            steps.end_standby(self.watch, action.node)
        elif isinstance(action, InMaintenance):
            self.tell("restoring the earlier maintenance mode")
            steps.end_maintenance(self.watch, self.run.maintenance)
        self.save(held=tuple(one for one in self.run.held if one != task.number))
