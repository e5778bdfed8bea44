"""Computes what the cells of a cluster's table show: now, with all nodes online, and without each node."""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.instances import by_resource
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.report.html.clusters import DrawnCluster
from hadoctor.scheduler.verdict import Loss, Placement, Verdict

CONTAINER_AGENT_SUFFIXES = (":docker", ":podman", ":rkt")
"""The endings of the agents that run the container of a bundle."""


class Mark(Enum):
    """The state of a resource in a table cell. The value is the text shown, and the name is the CSS
    class."""

    RUNS = "runs"
    PROMOTED = "promoted"
    LEFT = "was here"
    """The resource ran on this node before the loss."""
    STARTS = "starts"
    """The resource starts on this node because of the loss."""
    MOVES = "moves too"
    """The resource moves to this node, although it did not run on the lost one."""
    TAKES_OVER = "promotes"
    DEMOTED = "demotes"
    FAILED = "failed"
    BUSY = "pending"
    UNKNOWN = "last seen"
    DOWN = "down"
    STOPPED = "stopped"
    UNPROMOTED = "not promoted"


class Cells(NamedTuple):
    """One resource in one view."""

    nodes: dict[str, Mark]
    """The mark in the column of each node."""
    status: Mark | None = None
    """The mark next to the name, if the resource runs nowhere or has lost its promoted instance."""


class View(NamedTuple):
    """One state of the table: now, with all nodes online, or without one node."""

    key: str
    """The name of the view in the URL of the page."""
    cells: dict[str, Cells]
    """The cells of each resource, by its id."""
    loss: Loss | None = None
    """The simulated loss of a node that the view shows, if any."""


def views(cluster: DrawnCluster) -> Iterator[View]:
    """Yields the views of a cluster. The page opens with the first."""
    if cluster.observed_nodes:
        yield View("now", _current_cells(cluster.state) if cluster.state else {})
    verdict = cluster.verdict
    if verdict is None or verdict.unchecked:
        return
    resources = cluster.pacemaker.resources if cluster.pacemaker else {}
    left_inactive = {id_ for id_, resource in resources.items() if resource.is_left_inactive}
    yield View(
        "online",
        {
            placed.resource: _placement_cells(placed, placed.resource in left_inactive)
            for placed in verdict.placement
        },
    )
    for loss in verdict.losses:
        yield View(
            f"without-{loss.node}", dict(_cells_after_loss(loss, verdict, left_inactive)), loss
        )


def _placement_cells(placed: Placement, left_inactive: bool) -> Cells:
    if not placed.nodes:
        return Cells({}, Mark.STOPPED if left_inactive else Mark.DOWN)
    return Cells(
        {node: Mark.PROMOTED if node in placed.promoted else Mark.RUNS for node in placed.nodes}
    )


def _cells_after_loss(
    loss: Loss, verdict: Verdict, left_inactive: set[str]
) -> Iterator[tuple[str, Cells]]:
    before = {placed.resource: placed for placed in verdict.placement}
    for new in loss.placement:
        old = before.get(new.resource, Placement(new.resource))
        marks, status = _placement_cells(new, new.resource in left_inactive and not old.nodes)
        for node in new.nodes:
            if (node in new.promoted) != (node in old.promoted):
                marks[node] = Mark.TAKES_OVER if node in new.promoted else Mark.DEMOTED
            elif node not in old.nodes:
                marks[node] = (
                    Mark.MOVES if old.nodes and loss.node not in old.nodes else Mark.STARTS
                )
        if new.nodes and old.promoted and not new.promoted:
            status = Mark.UNPROMOTED
        yield new.resource, Cells(dict.fromkeys(old.nodes, Mark.LEFT) | marks, status)


def _current_cells(state: ClusterState) -> dict[str, Cells]:
    # A resource in a bundle runs on a guest node, which is named like the bundle's connection resource. It
    # is drawn in the column of the cluster node that has this connection.
    hosts = {
        resource.id: resource.nodes[0]
        for resource in state.resources
        if resource.parent_kind == "bundle" and resource.nodes
    }
    online_nodes = state.online_names
    cells: dict[str, Cells] = {}
    for instances_of_resource in by_resource(state):
        name, first = instances_of_resource.id, instances_of_resource.first
        # The container stands for the bundle. The connection and the address that Pacemaker creates for a
        # bundle get no row.
        if first.parent_kind == "bundle" and first.parents:
            bundle = first.parents[0]
            if first.agent.endswith(CONTAINER_AGENT_SUFFIXES):
                name = bundle
            elif first.agent.endswith(":remote") or name.startswith(f"{bundle}-ip-"):
                continue
        marks = cells[name].nodes if name in cells else {}
        for instance in instances_of_resource.instances:
            for node in instance.nodes:
                host = hosts.get(node, node)
                marks[host] = _mark(instance) if host in online_nodes else Mark.UNKNOWN
        idle = Mark.DOWN if instances_of_resource.should_run else Mark.STOPPED
        cells[name] = Cells(marks, None if marks else idle)
    return cells


def _mark(instance: ResourceState) -> Mark:
    if instance.failed:
        return Mark.FAILED
    # A role such as Starting or Stopping means that an action is under way.
    if instance.role.endswith("ing"):
        return Mark.BUSY
    return Mark.PROMOTED if is_promoted(instance.role) else Mark.RUNS
