"""The actions of a rollout with the numbers that its record uses, and the tasks that undo them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from itertools import count
from typing import NamedTuple

from hadoctor.repair.rollout.actions import (
    Action,
    Execute,
    InMaintenance,
    Install,
    OnStandby,
    Reload,
    Rollout,
    SetProperty,
    WhileStopped,
)


class Task(NamedTuple):
    number: int
    action: Action
    inner: tuple[Task, ...] = ()
    """Instead of the actions that it contains."""


def tasks_of(rollout: Rollout) -> tuple[Task, ...]:
    numbers = count()

    def numbered(action: Action) -> Task:
        if isinstance(action, (InMaintenance, OnStandby, WhileStopped)):
            return Task(next(numbers), action, tuple(map(numbered, action.actions)))
        return Task(next(numbers), action)

    return tuple(map(numbered, rollout.actions))


def every(tasks: Iterable[Task]) -> Iterator[Task]:
    """Each before those that it contains."""
    for task in tasks:
        yield task
        yield from every(task.inner)


def without(tasks: Iterable[Task], numbers: Collection[int]) -> tuple[Task, ...]:
    kept = (one for one in tasks if one.number not in numbers)
    return tuple(one._replace(inner=without(one.inner, numbers)) for one in kept)


def undoing(
    tasks: Iterable[Task], begun: Collection[int], *, changed: bool = False
) -> tuple[Task, ...]:
    """What undoes the tasks that were begun, if each change is made backwards. A reload or restart
    must again come after the files that it activates, and is left out without them. `changed`: whether
    there are such files before these tasks. What was started keeps running."""
    groups: list[_Group] = []
    files: _Group | None = None
    for task in (one for one in tasks if one.number in begun):
        action = task.action
        waiting = files is not None and not files.activations
        if isinstance(action, Install):
            if action.keeps_text:
                continue
            if files is None or not waiting:
                files = _Group([], [])
                groups.append(files)
            files.changes.append(task)
        elif isinstance(action, SetProperty) or _reverses(action):
            # It takes effect at once, and so before files that still wait for their restart.
            groups.insert(len(groups) - waiting, _Group([task], []))
        else:
            needed = changed or files is not None
            inner = undoing(task.inner, begun, changed=needed)
            if inner or (needed and (_reloads(action) or isinstance(action, WhileStopped))):
                if files is None:
                    groups.append(_Group([], []))
                (files or groups[-1]).activations.append(task._replace(inner=inner))
    return tuple(task for group in reversed(groups) for task in group.backwards())


def _reverses(action: Action) -> bool:
    return isinstance(action, Execute) and action.undo not in ((), action.do)


def _reloads(action: Action) -> bool:
    return isinstance(action, Reload) or (isinstance(action, Execute) and action.undo == action.do)


class _Group(NamedTuple):
    changes: list[Task]
    activations: list[Task]

    def backwards(self) -> list[Task]:
        """The node that was restarted last comes first: it may be the one that is down."""
        later = sorted(self.activations, key=lambda one: (not _reloads(one.action), -one.number))
        return self.changes[::-1] + later
