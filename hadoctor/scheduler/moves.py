"""Finds where resources run in a state of the cluster, and which have moved between two states."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.facts.logs.failures import informative_reason
from hadoctor.facts.node.cluster import (
    ClusterState,
    Failure,
    ResourceState,
    without_instance_number,
)
from hadoctor.facts.reasons import NOT_SEARCHED, DownExplainer, Reasons, WaitFinder, WhyDownQuestion
from hadoctor.model.pacemaker.node_names import remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import is_promoted

_CONTAINER = re.compile(r"-(?:docker|podman|rkt)(-\d+)")
"""The end of the id of a bundle's container, such as `-docker-0`. The group is `-0`."""
StoppedResources = dict[str, bool]
"""Maps each resource that went down to True if it still runs but is no longer promoted anywhere."""


class Move(NamedTuple):
    """A resource that runs elsewhere afterwards."""

    resource: str
    """A primitive, or a group whose members all move the same way."""
    origin: tuple[str, ...]
    """The nodes that it leaves; empty if it was only promoted."""
    to: tuple[str, ...]
    promoted: bool = False
    """Whether only the promoted role moves."""


class DownResource(NamedTuple):
    """A resource that is down, and why."""

    resource: str
    why: str


class ActiveNodes(NamedTuple):
    """The nodes where the instances of a resource run, and where they are promoted."""

    nodes: tuple[str, ...] = ()
    promoted: tuple[str, ...] = ()


def active_nodes(
    state: ClusterState, pacemaker: Pacemaker, *, by_instance: bool = False
) -> dict[str, ActiveNodes]:
    """Returns where each primitive runs, and where each bundle runs its containers.

    With `by_instance`, each instance is listed under its own id, such as `p:0` or `web-docker-1`. A
    resource that is still listed as active on a lost node does not count as running."""
    online = {node.name for node in state.nodes if node.online and not node.pending}
    placement: dict[str, ActiveNodes] = {}
    for resource in state.resources:
        name = (
            resource.parents[0]
            if guest_node_name(resource)
            else without_instance_number(resource.id)
        )
        if name in pacemaker.resources and not resource.orphaned:
            name = resource.id if by_instance else name
            nodes = tuple(node for node in resource.nodes if node in online)
            promoted = nodes if is_promoted(resource.role) else ()
            before = placement.get(name, ActiveNodes())
            placement[name] = ActiveNodes(before.nodes + nodes, before.promoted + promoted)
    return placement


def guest_node_name(resource: ResourceState) -> str:
    """Returns the name of the guest node in a bundle's container; empty for any other resource."""
    match = resource.parent_kind == "bundle" and _CONTAINER.fullmatch(
        resource.id, len(resource.parents[0])
    )
    return resource.parents[0] + match[1] if match else ""


def find_moves(before: ClusterState, after: ClusterState, pacemaker: Pacemaker) -> tuple[Move, ...]:
    """Returns the moves between two states. A group that moves as a whole is one move with the group's
    name."""
    by_route: dict[tuple[object, ...], dict[str, Move]] = {}
    for move in _instance_moves(before, after, pacemaker):
        by_route.setdefault((move.origin, move.to, move.promoted), {})[move.resource] = move
    return tuple(
        route_moves[id_]._replace(resource=name)
        for route_moves in by_route.values()
        for name, id_ in merge_into_groups(route_moves, pacemaker).items()
    )


def _instance_moves(
    before: ClusterState, after: ClusterState, pacemaker: Pacemaker
) -> Iterator[Move]:
    """Yields the moves of single instances and of their promoted roles, without fence devices."""
    placed_after, devices = (
        active_nodes(after, pacemaker, by_instance=True),
        {fence_device.id for fence_device in pacemaker.fence_devices},
    )
    for id_, old in active_nodes(before, pacemaker, by_instance=True).items():
        new = (
            ActiveNodes()
            if without_instance_number(id_) in devices
            else placed_after.get(id_, ActiveNodes())
        )
        gained = tuple(node for node in new.nodes if node not in old.nodes)
        if gained and old.nodes:
            yield Move(id_, tuple(node for node in old.nodes if node not in new.nodes), gained)
        promoted = tuple(node for node in new.promoted if node not in old.promoted)
        # If the promoted instance moves as a whole, the move above has said that already.
        if promoted and old.promoted and promoted != gained:
            yield Move(id_, (), promoted, promoted=True)


def find_stopped(
    before: ClusterState, after: ClusterState, pacemaker: Pacemaker
) -> StoppedResources:
    """Returns the resources that ran before and are now down, without fence devices."""
    placed_after, down_resources = active_nodes(after, pacemaker), {}
    for id_, old in active_nodes(before, pacemaker).items():
        new = placed_after.get(id_, ActiveNodes())
        lost = (old.nodes and not new.nodes) or (old.promoted and not new.promoted)
        if lost and not pacemaker.resources[id_].is_fencing:
            down_resources[id_] = bool(new.nodes)
    return down_resources


def explain_stopped(
    down_resources: StoppedResources,
    state: ClusterState,
    pacemaker: Pacemaker,
    search: Callable[[Sequence[WhyDownQuestion]], Reasons] = lambda _: NOT_SEARCHED,
    cause: str = "",
) -> tuple[DownResource, ...]:
    """Returns the stopped resources with their reasons.

    `cause` is a reason that stops the whole cluster; if it is given, `search` is not called."""
    questions = {
        name: WhyDownQuestion(id_, down_resources[id_])
        for name, id_ in merge_into_groups(down_resources, pacemaker).items()
    }
    # For each resource, this is the stopped resource that it waits for in the end, or else itself.
    blockers = WaitFinder(pacemaker, state).root_blockers(down_resources)
    # A resource that waits for another stopped resource has no reason of its own.
    independent = [
        question
        for question in questions.values()
        if blockers[question.resource] == question.resource
    ]
    explanation = DownExplainer(
        pacemaker, state, search(independent) if independent and not cause else NOT_SEARCHED
    )

    def why(question: WhyDownQuestion) -> str:
        reason = cause or explanation.why(question)
        return f"nothing is promoted: {reason}" if question.promoted else reason

    return tuple(DownResource(name, why(question)) for name, question in questions.items())


def failure_reason(failure: Failure) -> str:
    """Returns why an action failed: what its node has logged, or else what Pacemaker knows."""
    reason = informative_reason(failure.reason)
    if failure.logged and (failure.by_service or not reason):
        return f'it logged "{failure.logged[0]}"'
    return reason or failure.meaning


def explain_by_failures(
    down: Iterable[DownResource], failures: Sequence[Failure], pacemaker: Pacemaker
) -> tuple[DownResource, ...]:
    """Returns stopped resources with a failed action of theirs as the reason, if they have one."""

    def explained(stopped: DownResource) -> DownResource:
        resource = pacemaker.resources.get(stopped.resource)
        members = {member.id for member in resource.walk()} if resource else set()
        for failure in failures:
            if (name := without_instance_number(failure.resource)) in members:
                action = f"the {failure.task} of '{name}' failed on {failure.node}"
                return stopped._replace(why=f"{action}: {failure_reason(failure)}")
        return stopped

    return tuple(map(explained, down))


def merge_into_groups(ids: Iterable[str], pacemaker: Pacemaker) -> dict[str, str]:
    """Maps the names to use in messages to ids. A complete group or a bundle replaces its members.

    For each name, only the first id is kept."""
    unique_ids = dict.fromkeys(ids)
    id_by_name: dict[str, str] = {}
    for id_ in unique_ids:
        resource = pacemaker.resources.get(id_)
        if resource is None:
            id_by_name.setdefault(id_, id_)
            continue
        name = id_
        for ancestor in resource.self_and_ancestors:
            is_whole_group = ancestor.kind == "group" and all(
                primitive.id in unique_ids for primitive in ancestor.primitives()
            )
            if is_whole_group or (ancestor.kind == "bundle" and ancestor.id in unique_ids):
                name = ancestor.id
        id_by_name.setdefault(name, id_)
    return id_by_name


def state_after_loss(state: ClusterState, lost: str, pacemaker: Pacemaker) -> ClusterState:
    """Returns the state right after a node and all its guests are lost, before the cluster reacts."""
    lost_nodes = {lost}
    for instance in state.resources:
        if lost in instance.nodes:
            resource = pacemaker.resources.get(instance.id)
            guest = remote_name(resource) if resource else guest_node_name(instance)
            if guest and guest != instance.id:  # A remote node outlives its connection.
                lost_nodes.add(guest)
    return state._replace(
        nodes=tuple(
            node._replace(online=node.online and node.name not in lost_nodes)
            for node in state.nodes
        )
    )
