"""Asks the scheduler which actions follow from a change of the CIB, and how much they disrupt."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.repair.observe.interruptions import affected_resources
from hadoctor.repair.work.step import Disruption
from hadoctor.scheduler.preview import preview
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.transition import ClusterAction

SCHEDULER_TIMEOUT = 20.0
_TASKS_WITHOUT_STOP = ("start", "promote", "reload")


class CibPrediction(NamedTuple):
    lines: tuple[str, ...]
    """One line for each action; empty if nothing happens."""
    disruption: Disruption
    touched: frozenset[str] = frozenset()  # the resources that have an action
    affected: frozenset[str] = frozenset()  # those that it stops, moves, demotes or reloads
    start_nodes: frozenset[str] = frozenset()  # the nodes on which it starts a resource
    starts: frozenset[tuple[str, str]] = frozenset()  # each of those resources, with its node


def predict_cib(before: bytes, after: bytes, world: World | None = None) -> CibPrediction | str:
    """Returns the actions after a change, or why they are unknown. The scheduler runs on `world`'s node."""
    try:
        with Scheduler(SCHEDULER_TIMEOUT, world.route if world else None) as scheduler:
            _, transition = preview(scheduler, before, after, max_transitions=1)
    except SchedulerError as error:
        return str(error)
    starts = frozenset(
        (action.resource, action.node) for action in transition.actions if action.task == "start"
    )
    return CibPrediction(
        tuple(dict.fromkeys(map(str, transition.actions))),
        max(map(_disruption, transition.actions), default=Disruption.NONE),
        frozenset(action.resource for action in transition.actions),
        affected_resources(transition.actions),
        frozenset(node for _, node in starts),
        starts,
    )


def _disruption(action: ClusterAction) -> Disruption:
    if not action.resource:  # an action on a node, such as fencing
        return Disruption.FENCE_RISK
    return Disruption.RESTART if action.task in _TASKS_WITHOUT_STOP else Disruption.FAILOVER
