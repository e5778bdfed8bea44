"""Finds where resources run in a state of the cluster, and which have moved between two states."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, ResourceState, without_instance_number
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.display_names import ids_by_display_name

_CONTAINER = re.compile(r"-(?:docker|podman|rkt)(-\d+)")
"""The end of the id of a bundle's container, such as `-docker-0`. The group is `-0`."""


class Move(NamedTuple):
    """A resource that runs elsewhere afterwards."""

    resource: str
    """A primitive, or a group whose members all move the same way."""
    origin: tuple[str, ...]
    """The nodes that it leaves; empty if it was only promoted."""
    to: tuple[str, ...]
    promoted: bool = False
    """Whether only the promoted role moves."""


class ActiveNodes(NamedTuple):
    """The nodes where the instances of a resource run, and where they are promoted."""

    nodes: tuple[str, ...] = ()
    promoted: tuple[str, ...] = ()

    def promoted_instead_of(self, earlier: ActiveNodes) -> tuple[str, ...]:
        """Returns the nodes that replace an earlier primary. A further primary replaces none."""
        if set(earlier.promoted) <= set(self.promoted):
            return ()
        return tuple(node for node in self.promoted if node not in earlier.promoted)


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
        for name, id_ in ids_by_display_name(route_moves, pacemaker).items()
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
        left = tuple(node for node in old.nodes if node not in new.nodes)
        if gained and old.nodes:
            yield Move(id_, left, gained)
        promoted = new.promoted_instead_of(old)
        # If the promoted instance moves as a whole, the move above has said that already.
        moves_as_a_whole = left and promoted == gained
        if promoted and not moves_as_a_whole:
            yield Move(id_, (), promoted, promoted=True)
