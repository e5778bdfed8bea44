"""Predicts how a cluster reacts to a change, assuming that all actions succeed."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Sequence
from typing import NamedTuple, TypeVar

from hadoctor.facts import Facts
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.cib.load import SHIPPED, first_with_schema, newest
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.graph import record
from hadoctor.scheduler.simulate import Scheduler, SchedulerError, TooSlowError
from hadoctor.scheduler.start import lean, start
from hadoctor.scheduler.transition import Transition
from hadoctor.target import leading_release

STEPS = 8
"""Maximum number of consecutive transitions; more than three are rare."""


class BusyError(SchedulerError):
    """The effect of a change cannot be told apart from what the cluster does anyway."""


def idle(scheduler: Scheduler, cib: bytes) -> ClusterState:
    """The state of a cluster that has nothing to do; otherwise raises BusyError."""
    now = scheduler.run(cib)
    if now.actions:
        raise BusyError(f"the cluster already has a pending action: {now.actions[0]}")
    return now.state


def preview(
    scheduler: Scheduler, cib: bytes, changed: bytes, steps: int = STEPS
) -> tuple[ClusterState, Transition]:
    """The state of an idle cluster, and what it does when its CIB is changed."""
    return idle(scheduler, cib), settle(scheduler, changed, steps=steps)


def settle(
    scheduler: Scheduler,
    cib: bytes,
    *event: str,
    options: Sequence[str] = (),
    steps: int = STEPS,
    quickly: bool = False,
) -> Transition:
    """All transitions after an event as one, which is `finished` if nothing is left to do. `options`
    apply to every run, the event only to the first. `quickly`: `history` records the first transition,
    which has nearly all actions; they are not listed then."""
    try:
        first = record(*scheduler.plan(cib, *options, *event)) if quickly else None
    except TooSlowError:
        raise
    except SchedulerError:  # A full run has the better message.
        first = None
    if first is not None:
        rest = settle(scheduler, first.cib, options=options, steps=STEPS - 1)
        return rest._replace(fenced=rest.fenced | first.fenced)
    last = whole = scheduler.run(cib, *options, *event)
    for _ in range(steps - 1):
        if not last.actions or not last.finished:
            break
        last = scheduler.run(last.cib, *options)
        whole = last._replace(
            actions=whole.actions + last.actions, fenced=whole.fenced | last.fenced
        )
    return whole._replace(finished=last.finished and not last.actions)


# A cluster at one moment, as a question to the scheduler needs it: a CIB with a status.


class Situation(NamedTuple):
    pacemaker: Pacemaker
    """The configuration, with the places in the user's text."""
    cib: bytes
    assumed: tuple[str, ...] = ()
    """What a status that was made up assumes; empty if the status is real."""
    taken: float = 0.0
    """When the status was saved, in seconds since the epoch; 0 for now."""


def has_status(file: PacemakerFile) -> bool:
    return file.cib is not None and b"<node_state" in file.source.data


def situation(
    scheduler: Scheduler,
    pacemaker: Pacemaker,
    file: PacemakerFile,
    facts: Facts,
    taken: float = 0,
    *,
    quick: bool = False,
) -> Situation:
    """A configuration without a status gets the one in which a healthy cluster comes to rest.
    `quick`: it also loses its monitors and probes, which take nearly all of the time."""
    if has_status(file):
        return Situation(pacemaker, file.source.data.lstrip(), taken=taken)
    corosync = facts.get(Corosync)
    written = lean(pacemaker.configuration, pacemaker.target) if quick else None
    first = start(
        pacemaker, corosync if isinstance(corosync, Corosync) else None, file.cib, written
    )
    if not first.nodes:
        raise SchedulerError("the configuration has no nodes")
    rest = settle(scheduler, first.cib(_schema(scheduler, file)), quickly=True)
    assumed = "a healthy, idle cluster, as the input has no status", *first.assumed
    return Situation(pacemaker, rest.cib, assumed, taken)


def _schema(scheduler: Scheduler, file: PacemakerFile) -> str:
    """A configuration for one release may be simulated by an older one."""
    if named := file.cib and file.cib.get("validate-with"):
        return named
    series = leading_release(scheduler.version())[:2]
    wanted = newest(file.targets.pacemaker)
    return next((one for one in (wanted, *SHIPPED) if first_with_schema(one)[:2] <= series), wanted)


# Finds the few items among many that make a difference.

T = TypeVar("T")


def smallest(items: Sequence[T], enough: Callable[[Sequence[T]], bool]) -> list[T]:
    """Items that are enough together, but not without any one of them; early ones are preferred.
    All items must be enough, and none must not. `enough` may get the same question twice."""
    found: list[T] = []
    while items and not (found and enough(found)):
        last = bisect_left(
            range(len(items) - 1), True, key=lambda end: enough([*items[: end + 1], *found])
        )
        found.insert(0, items[last])
        items = items[:last]
    return found
