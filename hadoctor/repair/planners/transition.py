"""How disruptive a change of the CIB is, according to the scheduler's preview."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.probe.world import World
from hadoctor.repair.step import Disruption
from hadoctor.scheduler.preview import preview
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.transition import Action

LIMIT = 20.0
"""Seconds."""
_STARTS = ("start", "promote", "monitor", "probe", "notify", "cancel", "reload")


class Outlook(NamedTuple):
    lines: tuple[str, ...]
    """One line for each action; empty if nothing happens."""
    disruption: Disruption
    touched: frozenset[str] = frozenset()
    """The affected resources."""


def outlook(before: bytes, after: bytes, world: World | None = None) -> Outlook | str:
    """The actions after the change; or why they are unknown. `world`: where the CIB is from, as only
    that node has its passwords."""
    try:
        with Scheduler(LIMIT, world.route if world else None) as scheduler:
            _, transition = preview(scheduler, before, after, steps=1)
    except SchedulerError as error:
        return str(error)
    return Outlook(
        tuple(dict.fromkeys(map(str, transition.actions))),
        max(map(_disruption, transition.actions), default=Disruption.NONE),
        frozenset(one.resource for one in transition.actions),
    )


def _disruption(action: Action) -> Disruption:
    if not action.resource:
        return Disruption.FENCE_RISK
    return Disruption.RESTART if action.task.lower().split()[0] in _STARTS else Disruption.FAILOVER
