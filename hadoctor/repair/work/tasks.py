"""Numbers the actions of a rollout as tasks, and puts them in the order for an undo."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from itertools import count
from typing import NamedTuple

from hadoctor.repair.work.actions import (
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
    """An action with its number in the record of a run. `inner` has the actions that it contains."""

    number: int
    action: Action
    inner: tuple[Task, ...] = ()


def tasks_of(rollout: Rollout) -> tuple[Task, ...]:
    numbers = count()

    def numbered(action: Action) -> Task:
        if isinstance(action, (InMaintenance, OnStandby, WhileStopped)):
            return Task(next(numbers), action, tuple(map(numbered, action.actions)))
        return Task(next(numbers), action)

    return tuple(map(numbered, rollout.actions))


def all_tasks(tasks: Iterable[Task]) -> Iterator[Task]:
    for task in tasks:
        yield task
        yield from all_tasks(task.inner)


def without_tasks(tasks: Iterable[Task], numbers: Collection[int]) -> tuple[Task, ...]:
    kept = (task for task in tasks if task.number not in numbers)
    return tuple(task._replace(inner=without_tasks(task.inner, numbers)) for task in kept)


def reverse_tasks(
    tasks: Iterable[Task], begun: Collection[int], *, changed: bool = False
) -> tuple[Task, ...]:
    """Returns the begun tasks in the order for an undo, in which the caller reverses each change.

    A reload or restart must still come after the files that it activates, and is left out if there are none.
    `changed` says whether such files were installed before these tasks. Starts are not undone."""
    groups: list[_UndoGroup] = []
    files: _UndoGroup | None = None  # the latest group of files
    for task in (task for task in tasks if task.number in begun):
        action = task.action
        awaits_restart = files is not None and not files.activations
        if isinstance(action, Install):
            if action.keeps_text:
                continue
            if files is None or not awaits_restart:
                files = _UndoGroup([], [])
                groups.append(files)
            files.changes.append(task)
        elif isinstance(action, SetProperty) or _has_inverse(action):
            # This change takes effect at once, so it counts as earlier than files that await a restart.
            groups.insert(len(groups) - awaits_restart, _UndoGroup([task], []))
        else:
            needed = changed or files is not None
            inner = reverse_tasks(task.inner, begun, changed=needed)
            if inner or (needed and (_reloads(action) or isinstance(action, WhileStopped))):
                if files is None:
                    groups.append(_UndoGroup([], []))
                (files or groups[-1]).activations.append(task._replace(inner=inner))
    return tuple(task for group in reversed(groups) for task in group.backwards())


def _has_inverse(action: Action) -> bool:
    return isinstance(action, Execute) and action.undo not in ((), action.do)


def _reloads(action: Action) -> bool:
    # A command that is its own undo, such as `systemctl daemon-reload`, only activates files.
    return isinstance(action, Reload) or (isinstance(action, Execute) and action.undo == action.do)


class _UndoGroup(NamedTuple):
    changes: list[Task]
    activations: list[Task]  # the reloads and restarts that make the changes take effect

    def backwards(self) -> list[Task]:
        """Returns the undo order. The node restarted last comes first: it may be the one that is down."""
        last = sorted(self.activations, key=lambda task: (not _reloads(task.action), -task.number))
        return self.changes[::-1] + last
