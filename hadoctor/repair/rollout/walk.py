"""Executes tasks in one direction, and keeps the record on all nodes up to date.

A task that was begun but not finished is simply executed again: each judges by the real state.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from hadoctor.command import sh
from hadoctor.phrase import listed
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.rollout import files, foresight, guards, settings, units
from hadoctor.repair.rollout.actions import (
    Execute,
    Expect,
    InMaintenance,
    Install,
    OnStandby,
    Reload,
    Require,
    SetProperty,
    Start,
    WhileStopped,
)
from hadoctor.repair.rollout.crew import Crew
from hadoctor.repair.rollout.record import Progress, Run, State, written
from hadoctor.repair.rollout.rescue import UNDO
from hadoctor.repair.rollout.tasks import Task, every, tasks_of
from hadoctor.repair.rollout.waiting import Watch, refuse
from hadoctor.repair.step import Argv

Tell = Callable[[str], None]


class Walk:
    """All methods raise RefusedError at the first surprise."""

    def __init__(self, run: Run, crew: Crew, tell: Tell) -> None:
        self.run = run
        self.crew = crew
        self.tell = tell
        self.watch = Watch(crew, run.rollout.nodes)

    @property
    def back(self) -> bool:
        return self.run.state is not State.RUNNING

    def save(self, *, needed: bool = False, **changes: Any) -> None:
        """Unless it is `needed`, a full disk or a lost node must not prevent the way back."""
        run = self.run = self.run._replace(serial=self.run.serial + 1, **changes)
        try:
            self.crew.ask_all(run.rollout.nodes, "save", run.identity, written(run))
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
                files.stage(self.watch, self.run.identity, one.number, one.action)
                if not position and one is not task:
                    files.check(self.watch, self.run.identity, one.number, one.action)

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
            files.put_back(*given)
        else:
            files.check(*given)
            verb = "comparing" if action.keeps_text else "installing"
            self._begin(task, f"{verb} {action.path} on {listed(action.nodes)}")
            files.put(*given)

    def _simple(self, task: Task) -> None:
        action, watch = task.action, self.watch
        if isinstance(action, Require):
            refuse(guards.required(watch.look(), action))
        elif isinstance(action, Expect):
            refuse(foresight.unexpected(action, watch.access))
        elif isinstance(action, Reload):
            installs = (one.action for one in every(tasks_of(self.run.rollout)))
            changed = frozenset(
                n for one in installs if isinstance(one, Install) for n in one.nodes
            )
            nodes = units.may_reload(watch, action.node, changed)
            self._begin(task, "reloading corosync")
            units.reload(watch, nodes)
        elif isinstance(action, Start):
            refuse(guards.starting(watch.look(), action))
            self._begin(task, f"starting {listed(action.units)} on {listed(action.nodes)}")
            units.start(watch, action)
        elif isinstance(action, SetProperty):
            before = self.run.properties.get(action.name, "")
            value = before if self.back else action.value
            view = watch.look()
            if settings.value_of(watch, view, action.name) not in (before, action.value):
                raise RefusedError(f"somebody else has changed {action.name}")
            self._begin(task, f"setting {action.name} to {value or 'its default'}")
            settings.set_property(watch, view, action.name, value)
        elif isinstance(action, Execute):
            command = action.undo if self.back else action.do
            watch.look()
            self._begin(task, f"running {sh('{}', command)} on {listed(action.nodes)}")
            for node in action.nodes:
                self._execute(node, command, () if self.back else action.undo)

    def _execute(self, node: str, command: Argv, undo: Argv) -> None:
        """A change of the network may cut our connection; the node then undoes it."""
        cuts_off = undo[:1] == ("ip",)
        if cuts_off:
            self.crew.ask(node, "arm", UNDO, undo)
        try:
            self.crew.execute([node], command)
        finally:
            if cuts_off:
                self.crew.ask(node, "disarm", UNDO)

    def _enter(self, task: Task) -> None:
        action, watch = task.action, self.watch
        if isinstance(action, WhileStopped):
            view = units.may_stop(watch, action)
            self._hold(task, f"stopping {listed(action.units[::-1])} on {listed(action.nodes)}")
            units.stop(watch, view, action)
        elif isinstance(action, OnStandby):
            view = settings.may_leave(watch, action.node)
            self._hold(task, f"putting {action.node} on standby")
            settings.begin_standby(watch, view, action.node)
        elif self._frozen(task) and watch.look().witness() is None:
            self._mark(task, "begun")
        else:
            view = watch.at_rest(watch.nodes)
            held = task.number in self.run.held
            before = (
                self.run.maintenance
                if held
                else settings.value_of(watch, view, settings.MAINTENANCE)
            )
            self._hold(task, "turning maintenance mode on", maintenance=before)
            settings.begin_maintenance(watch, view)

    def _frozen(self, task: Task) -> bool:
        """Whether an earlier attempt got beyond the start of maintenance mode, and not to its end."""
        begun = {*self.run.forward.begun, *self.run.backward.begun}
        return task.number in self.run.held and any(one.number in begun for one in task.inner)

    def _leave(self, task: Task) -> None:
        action = task.action
        if isinstance(action, WhileStopped):
            self.tell(f"starting {listed(action.units)} on {listed(action.nodes)}")
            units.start(self.watch, action)
        elif isinstance(action, OnStandby):
            self.tell(f"bringing {action.node} back online")
            settings.end_standby(self.watch, action.node)
        elif isinstance(action, InMaintenance):
            self.tell("restoring the earlier maintenance mode")
            settings.end_maintenance(self.watch, self.run.maintenance, self.tell)
        self.save(held=tuple(one for one in self.run.held if one != task.number))
