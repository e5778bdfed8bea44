"""Defines the record of a rollout's progress, which each node stores, and merges the copies of the
nodes."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from enum import Enum
from typing import NamedTuple

from hadoctor.facts.serialize import load
from hadoctor.facts.stored_names import stored_as, stored_fields
from hadoctor.facts.wire import decode, encode
from hadoctor.repair.on_node.store import RUN_ID
from hadoctor.repair.work.actions import InMaintenance, Rollout
from hadoctor.repair.work.allowlist import is_safe_value, is_unit_name, violations
from hadoctor.repair.work.step import Disruption
from hadoctor.repair.work.tasks import Task, all_tasks, reverse_tasks, tasks_of, without_tasks
from hadoctor.util.formats import ROLLOUT


class RunState(Enum):
    RUNNING = "running"
    UNDOING = "undoing"
    DONE = "done"
    UNDONE = "undone"
    STUCK = "stuck"
    """It can be neither finished nor undone, but nothing is left stopped, on standby or in maintenance."""
    REFUSED = "refused"
    """Only in a `RunOutcome`: nothing was changed."""


class RunProgress(NamedTuple):
    """The numbers of the begun and finished tasks. A task is stored as begun before any change."""

    begun: tuple[int, ...] = ()
    done: tuple[int, ...] = ()


@stored_as(why_blocked="doubt")
class RolloutRun(NamedTuple):
    """A rollout and its progress. Each of its nodes stores a copy, without any secret."""

    identity: str
    title: str
    rollout: Rollout
    properties: dict[str, str]
    """The earlier values of the properties that it sets; empty if one was not set."""
    maintenance: str = ""
    """The value of maintenance-mode before the run last turned it on."""
    quorate: bool = True
    """Whether the cluster had quorum before."""
    state: RunState = RunState.RUNNING
    forward: RunProgress = RunProgress()
    backward: RunProgress = RunProgress()
    held: tuple[int, ...] = ()
    """The tasks whose stop, standby or maintenance mode may still be in effect."""
    serial: int = 0
    """Counts the versions of the record: a node that was off has an older one."""
    why: str = ""
    why_blocked: str = ""
    """Why it must not be resumed or undone."""
    dependents: Mapping[str, tuple[str, ...]] = {}
    """By node, the other units that were active before the run stopped the cluster there."""
    unjoined: tuple[str, ...] = ()
    """The nodes that the run restarts, and that were not members of the cluster before."""

    @property
    def holds_maintenance(self) -> bool:
        """Returns whether it has turned on maintenance mode, which is still on."""
        held = (task for task in all_tasks(tasks_of(self.rollout)) if task.number in self.held)
        is_own = self.maintenance != "true"
        return is_own and any(isinstance(task.action, InMaintenance) for task in held)

    @property
    def is_unfinished(self) -> bool:
        return self.state in (RunState.RUNNING, RunState.UNDOING)

    @property
    def undo_tasks(self) -> tuple[Task, ...]:
        return reverse_tasks(tasks_of(self.rollout), self.forward.begun)

    @property
    def remaining(self) -> tuple[Task, ...]:
        """Returns the tasks that are still to do, in the run's present direction."""
        if self.state is RunState.UNDOING:
            return without_tasks(self.undo_tasks, self.backward.done)
        return without_tasks(tasks_of(self.rollout), self.forward.done)

    @property
    def encoded_order(self) -> bytes:
        """Returns what the run was ordered to do, encoded: the part of the record that never changes."""
        return encode([self.title, self.rollout, self.properties])


class RunOutcome(NamedTuple):
    identity: str
    state: RunState
    why: str = ""
    holds_maintenance: bool = False


def encode_record(run: RolloutRun) -> bytes:
    return encode({"format": ROLLOUT.mark, **stored_fields(run)})


def read_record(identity: str, data: bytes) -> RolloutRun:
    fields = decode(data)
    if not isinstance(fields, dict):
        raise ValueError("it is damaged")
    if why := ROLLOUT.refusal(fields.get("format")):
        raise ValueError(why)
    try:
        run: RolloutRun = load(RolloutRun, fields, "the record")
        why = next(violations(run.rollout), "")
    except RecursionError:
        raise ValueError("it is damaged") from None
    values = (run.maintenance, *run.properties.values())
    units = (unit for names in run.dependents.values() for unit in names)
    is_safe = all(map(is_safe_value, values)) and all(map(is_unit_name, units))
    if why or run.identity != identity or not is_safe:
        raise ValueError(why or "it is damaged")
    return run._replace(why_blocked="")


def merge_records(stored: Mapping[str, Mapping[str, bytes]]) -> Iterator[RolloutRun]:
    """Yields the runs in `stored` (records by node and ID), oldest first.

    Nodes are not trusted, so a run only counts if all its nodes have stored the same rollout. A single node
    can misreport the progress, but cannot make the others do anything that they have not stored."""
    names = {name for records in stored.values() for name in records if re.fullmatch(RUN_ID, name)}
    for identity in sorted(names):
        copies: dict[str, RolloutRun] = {}
        why = ""
        for node, records in stored.items():
            try:
                if identity in records:
                    copies[node] = read_record(identity, records[identity])
            except ValueError as error:
                why = f"the record on {node} cannot be used: {error}"
        if not copies:
            yield RolloutRun(
                identity, "", _EMPTY_ROLLOUT, {}, state=RunState.STUCK, why=why, why_blocked=why
            )
            continue
        run = max(copies.values(), key=lambda copy: (_STATE_RANKS.get(copy.state, 0), copy.serial))
        run = run._replace(serial=max(copy.serial for copy in copies.values()))
        others = [
            node
            for node in run.rollout.nodes
            if node in stored
            and (node not in copies or copies[node].encoded_order != run.encoded_order)
        ]
        if others:
            why = why or f"{others[0]} does not have the same record"
            # A run without a begun task ended while its first record was being stored, and changed nothing.
            state = RunState.STUCK if run.forward.begun else RunState.UNDONE
            run = run._replace(
                state=state if run.is_unfinished else run.state, why=why, why_blocked=why
            )
        yield run


_STATE_RANKS = {RunState.UNDOING: 1, RunState.STUCK: 1, RunState.DONE: 2, RunState.UNDONE: 3}
"""The copy with the highest rank wins. Undoing ranks below DONE, so one node cannot reopen a finished run: an
undo only begins when all nodes have stored UNDOING."""
_EMPTY_ROLLOUT = Rollout((), (), Disruption.NONE)
