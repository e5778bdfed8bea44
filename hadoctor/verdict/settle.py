"""Simulates transitions until the cluster has nothing left to do."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.verdict.history import record
from hadoctor.verdict.moves import stopped, together
from hadoctor.verdict.reasons import Reasons
from hadoctor.verdict.simulate import Scheduler, SchedulerError
from hadoctor.verdict.state import State, read
from hadoctor.verdict.types import Down

STEPS = 8
"""Maximum number of consecutive transitions; more than three are rare."""


class Rested(NamedTuple):
    """A cluster that has settled. It never does if actions wait for each other, or if each
    transition triggers another."""

    state: State
    cib: bytes
    fenced: frozenset[str]
    at_rest: bool


def settle(
    scheduler: Scheduler, cib: bytes, *event: str, options: Iterable[str] = (), steps: int = STEPS
) -> Rested:
    """The cluster after an event. `options` apply to every run, the event only to the first."""
    fenced: frozenset[str] = frozenset()
    options = tuple(options)
    arguments = (*options, *event)
    for _ in range(steps):
        answer = scheduler.run(cib, *arguments)
        state = read(answer.out)
        cib = answer.cib
        fenced |= state.fenced
        if not state.moving or not answer.finished:
            return Rested(state, cib, fenced, at_rest=answer.finished)
        arguments = options
    return Rested(state, cib, fenced, at_rest=False)


def settle_quickly(
    scheduler: Scheduler, cib: bytes, *event: str, options: Iterable[str] = ()
) -> Rested:
    """The same, but `history` records the first transition, which has nearly all actions."""
    options = tuple(options)
    try:
        first = record(*scheduler.plan(cib, *options, *event))
    except SchedulerError:
        first = None  # A full run has the better message.
    if first is None:
        return settle(scheduler, cib, *event, options=options)
    rested = settle(scheduler, first.cib, options=options, steps=STEPS - 1)
    return rested._replace(fenced=rested.fenced | first.fenced)


def down(before: State, after: State, pacemaker: Pacemaker, whole: str = "") -> tuple[Down, ...]:
    """Resources that ran before and are now down, with the reasons; fence devices are not counted.
    `whole`: what prevents the cluster from starting anything at all, if there is such a reason."""
    reasons = Reasons(pacemaker, after, whole)
    gone = dict(stopped(before, after, pacemaker))
    services = [id_ for id_ in gone if not pacemaker.resources[id_].is_fencing]
    return tuple(
        Down(name, reasons.why(id_, unpromoted=gone[id_]))
        for name, id_ in together(services, pacemaker).items()
    )
