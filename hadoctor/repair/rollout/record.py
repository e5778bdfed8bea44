"""A run: a rollout and how far it has got. Each of its nodes stores a copy, without any secret.

Nodes are not trusted. So a run only counts if each of its nodes has the same order: a single node can
misreport the progress, but cannot make the others do anything that they have not stored themselves.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from enum import Enum
from typing import NamedTuple

from hadoctor.facts.serialize import load
from hadoctor.remote.agent.wire import decode, encode
from hadoctor.repair.rollout.actions import (
    Rollout,
    Task,
    forbidden,
    is_value,
    tasks_of,
    undoing,
    without,
)
from hadoctor.repair.rollout.store import IDENTITY
from hadoctor.repair.step import Disruption
from hadoctor.util.formats import ROLLOUT


class State(Enum):
    RUNNING = "running"
    UNDOING = "undoing"
    DONE = "done"
    UNDONE = "undone"
    STUCK = "stuck"
    """It can be neither finished nor undone, but nothing is left stopped, on standby or in maintenance."""
    REFUSED = "refused"
    """Only in an `Outcome`: nothing was changed."""


class Progress(NamedTuple):
    """The numbers of tasks. One is stored as begun before it changes anything."""

    begun: tuple[int, ...] = ()
    done: tuple[int, ...] = ()


class Run(NamedTuple):
    identity: str
    title: str
    rollout: Rollout
    properties: dict[str, str]
    """The earlier values of those that it sets; empty if one was not set."""
    maintenance: str = ""
    """The same for maintenance-mode, as it was when the run last turned it on."""
    quorate: bool = True
    """Whether the cluster had quorum before."""
    state: State = State.RUNNING
    forward: Progress = Progress()
    backward: Progress = Progress()
    held: tuple[int, ...] = ()
    """The tasks whose stop, standby or maintenance mode may still be in effect."""
    serial: int = 0
    """Counts the versions of the record: a node that was off has an older one."""
    why: str = ""
    """Why it was not finished."""
    doubt: str = ""
    """Why it must not be resumed or undone."""

    @property
    def open(self) -> bool:
        return self.state in (State.RUNNING, State.UNDOING)

    @property
    def undo_tasks(self) -> tuple[Task, ...]:
        return undoing(tasks_of(self.rollout), self.forward.begun)

    @property
    def remaining(self) -> tuple[Task, ...]:
        """What is still to do, in the direction in which it was going."""
        if self.state is State.UNDOING:
            return without(self.undo_tasks, self.backward.done)
        return without(tasks_of(self.rollout), self.forward.done)

    @property
    def order(self) -> bytes:
        """The part that never changes."""
        return encode([self.title, self.rollout, self.properties])


class Outcome(NamedTuple):
    identity: str
    state: State
    why: str = ""


def written(run: Run) -> bytes:
    return encode({"format": ROLLOUT.mark, **run._asdict()})


def read(identity: str, data: bytes) -> Run:
    """Raises ValueError."""
    fields = decode(data)
    if not isinstance(fields, dict):
        raise ValueError("it is damaged")
    if why := ROLLOUT.refusal(fields.get("format")):
        raise ValueError(why)
    try:
        run: Run = load(Run, fields, "the record")
        why = next(forbidden(run.rollout), "")
    except RecursionError:
        raise ValueError("it is damaged") from None
    values = (run.maintenance, *run.properties.values())
    if why or run.identity != identity or not all(map(is_value, values)):
        raise ValueError(why or "it is damaged")
    return run._replace(doubt="")


def agreed(stored: Mapping[str, Mapping[str, bytes]]) -> Iterator[Run]:
    """The runs, oldest first. `stored`: the records by node and identity."""
    names = {one for records in stored.values() for one in records if re.fullmatch(IDENTITY, one)}
    for identity in sorted(names):
        copies: dict[str, Run] = {}
        why = ""
        for node, records in stored.items():
            try:
                if identity in records:
                    copies[node] = read(identity, records[identity])
            except ValueError as error:
                why = f"the record on {node} cannot be used: {error}"
        if not copies:
            yield Run(identity, "", _NOTHING, {}, state=State.STUCK, why=why, doubt=why)
            continue
        run = max(copies.values(), key=lambda one: (_RANKS.get(one.state, 0), one.serial))
        run = run._replace(serial=max(one.serial for one in copies.values()))
        others = [
            node
            for node in run.rollout.nodes
            if node in stored and (node not in copies or copies[node].order != run.order)
        ]
        if others:
            why = why or f"{others[0]} does not have the same record"
            # Without progress, it ended while its first record was written.
            state = State.STUCK if run.forward.begun else State.UNDONE
            run = run._replace(state=state if run.open else run.state, why=why, doubt=why)
        yield run


_RANKS = {State.UNDOING: 1, State.STUCK: 1, State.DONE: 2, State.UNDONE: 3}
"""No single node can open a finished run again: an undo only begins when all have stored it."""
_NOTHING = Rollout((), (), Disruption.NONE)
