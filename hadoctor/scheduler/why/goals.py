"""Says where a resource is in a placement, and whether that reaches a goal."""

from __future__ import annotations

from hadoctor.facts.node.cluster import NodeState, without_instance_number
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed
from hadoctor.scheduler.outcome import NodesByResource, TransitionOutcome
from hadoctor.scheduler.why.answer import Aim, Goal


def primitive_ids(resource: Resource) -> list[str]:
    """Returns the ids under which a placement lists the resource: its primitives, or else its own id."""
    return [primitive.id for primitive in resource.primitives()] or [resource.id]


def nodes_of(
    resource: Resource, placement: NodesByResource, *, promoted: bool = False
) -> list[str]:
    """Returns the nodes on which any part of the resource runs, or is promoted."""
    instances = (placement.get(id_, {}).items() for id_ in primitive_ids(resource))
    return sorted(
        {node for nodes in instances for node, is_promoted in nodes if is_promoted or not promoted}
    )


def describe_placement(
    resource: Resource, placement: NodesByResource, *, is_predicted: bool = False
) -> str:
    """Returns the state of a resource as a phrase, such as `is stopped` or `will run on alpha`."""
    be, run = ("will be", "will run") if is_predicted else ("is", "is running")
    nodes, promoted = nodes_of(resource, placement), nodes_of(resource, placement, promoted=True)
    others = [node for node in nodes if node not in promoted]
    if promoted:
        return f"{be} promoted on {listed(promoted)}"
    if not nodes:
        return f"{be} stopped"
    partly = "" if all(id_ in placement for id_ in primitive_ids(resource)) else "only partly "
    return f"{run} {partly}{'unpromoted ' if resource.promotable else ''}on {listed(others)}"


def is_available(node: NodeState) -> bool:
    return node.is_steady_member and not (node.standby or node.maintenance or node.health == "red")


def is_placed(goal: Goal, pacemaker: Pacemaker, placement: NodesByResource) -> bool:
    """Returns whether the resource has the role and the node of the goal."""
    promoted = goal.aim is Aim.PROMOTED
    matches = (
        any(
            goal.node in ("", node) and (is_promoted or not promoted)
            for node, is_promoted in placement.get(id_, {}).items()
        )
        for id_ in primitive_ids(pacemaker.resources[goal.resource])
    )
    return any(matches) if promoted else all(matches)


def is_reached(goal: Goal, pacemaker: Pacemaker, outcome: TransitionOutcome) -> bool:
    """Returns whether the goal holds after the transition."""
    if goal.aim is Aim.AVAILABLE:
        usable = (node.name for node in outcome.state.nodes if is_available(node))
        return goal.node in usable and goal.node not in outcome.fenced
    ids = set(primitive_ids(pacemaker.resources[goal.resource]))
    if goal.aim is Aim.MANAGED:
        return all(
            resource.managed and not resource.blocked
            for resource in outcome.state.resources
            if without_instance_number(resource.id) in ids or goal.resource in resource.parents
        )
    if goal.aim is Aim.UNDISTURBED and not ids.isdisjoint(outcome.stopping):
        return False
    return is_placed(goal, pacemaker, outcome.after)
