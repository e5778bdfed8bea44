"""Finds the stops and demotions that a comparison of two states does not show, such as a restart in place.

The same function judges the scheduler's actions before a step, and the recorded ones after it.

Consent is per resource, as the scheduler may choose another node than in the simulation.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, ResourceState, without_instance_number
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.scheduler.transition import ClusterAction

Instance = tuple[str, str]
"""A primitive, without an instance number, and its node."""


class Stop(NamedTuple):
    """The stop or demotion of an instance."""

    resource: str
    node: str
    is_demotion: bool = False


def planned_stops(actions: Iterable[ClusterAction]) -> Iterator[Stop]:
    """Yields the stops and demotions in the scheduler's actions. A live migration has neither."""
    for task, resource, node, origin in actions:
        if task in ("stop", "restart", "move", "demote"):
            yield Stop(without_instance_number(resource), origin or node, task == "demote")


def affected_resources(actions: Collection[ClusterAction]) -> frozenset[str]:
    """Returns the primitives whose history will show a stop, a demotion or a new start. The CIB records a
    reload as a start, and the end of a live migration as a stop."""
    stopped = (stop.resource for stop in planned_stops(actions))
    others = (action.resource for action in actions if action.task in ("reload", "migrate"))
    return frozenset(map(without_instance_number, (*stopped, *others)))


def active_instances(state: ClusterState) -> dict[Instance, ResourceState]:
    online = state.online_names
    return {
        (without_instance_number(resource.id), node): resource
        for resource in state.resources
        for node in resource.nodes
        if node in online
    }


def interruptions(
    stops: Iterable[Stop],
    before: ClusterState,
    after: ClusterState,
    strays: Collection[Instance] = (),
    verb: str = "is",
) -> Iterator[LiveLoss]:
    """Yields a loss for each stop, unless `resource_losses` names it or no client can notice it.

    `strays` are the instances that ran without the knowledge of the cluster in `before`."""
    old, new, stops = active_instances(before), active_instances(after), set(stops)
    working = {id_ for (id_, _), resource in old.items() if not resource.failed}
    unnoticed = {
        without_instance_number(resource.id)
        for resource in (*before.resources, *after.resources)
        if resource.agent.startswith("stonith:")
    }
    # A connection has the name of its node. Its end only matters if resources there stop too.
    unnoticed |= {node.name for node in after.nodes if node.type == "remote"}
    for id_, node, is_demotion in sorted(stops):
        if id_ in unnoticed or (is_demotion and Stop(id_, node) in stops):
            continue
        was, now = old.get((id_, node)), new.get((id_, node))
        if is_demotion:
            has_left = was and is_promoted(was.role) and not (now and is_promoted(now.role))
            text = f"{id_} {verb} demoted on {node}"
        else:
            has_left = was and not now
            text = f"{id_} {verb} {'restarted' if now else 'stopped'} on {node}"
        if (id_, node) in strays or (id_ in working and not has_left and not (was and was.failed)):
            yield LiveLoss(LossKind.INTERRUPTION, id_, text)
        elif node not in before.online_names:
            # Nothing is known about that node's past, so this is what a move away from it looks like.
            yield LiveLoss(LossKind.MOVE, id_, text)
