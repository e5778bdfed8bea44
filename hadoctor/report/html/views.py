"""What the cells of the table show: now, with all nodes online, and without each node."""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.copies import by_resource
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.report.html.clusters import Cluster
from hadoctor.verdict.types import Loss, Placement, Verdict

CONTAINERS = (":docker", ":podman", ":rkt")


class Mark(Enum):
    """The value is shown; the name is the CSS class."""

    RUNS = "runs"
    PROMOTED = "promoted"
    LEFT = "was here"
    STARTS = "starts"
    MOVES = "moves too"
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
    status: Mark | None = None


class View(NamedTuple):
    key: str
    """Its name in the address of the page."""
    cells: dict[str, Cells]
    loss: Loss | None = None


def views(cluster: Cluster) -> Iterator[View]:
    """The page opens with the first."""
    if cluster.witnesses:
        yield View("now", _now(cluster.state) if cluster.state else {})
    verdict = cluster.verdict
    if verdict is None or verdict.unchecked:
        return
    resources = cluster.pacemaker.resources if cluster.pacemaker else {}
    passive = {id_ for id_, one in resources.items() if one.passive}
    yield View("online", {p.resource: _online(p, p.resource in passive) for p in verdict.placement})
    for loss in verdict.losses:
        yield View(f"without-{loss.node}", dict(_without(loss, verdict, passive)), loss)


def _online(placed: Placement, passive: bool) -> Cells:
    if not placed.nodes:
        return Cells({}, Mark.STOPPED if passive else Mark.DOWN)
    return Cells({n: Mark.PROMOTED if n in placed.promoted else Mark.RUNS for n in placed.nodes})


def _without(loss: Loss, verdict: Verdict, passive: set[str]) -> Iterator[tuple[str, Cells]]:
    before = {one.resource: one for one in verdict.placement}
    for new in loss.placement:
        old = before.get(new.resource, Placement(new.resource))
        marks, status = _online(new, new.resource in passive and not old.nodes)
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


def _now(state: ClusterState) -> dict[str, Cells]:
    # The node inside a bundle's container is named like its connection.
    hosts = {r.id: r.nodes[0] for r in state.resources if r.around == "bundle" and r.nodes}
    sure = state.sure
    found: dict[str, Cells] = {}
    for copies in by_resource(state):
        name, first = copies.id, copies.first
        if first.around == "bundle" and first.parents:
            bundle = first.parents[0]
            if first.agent.endswith(CONTAINERS):
                name = bundle
            elif first.agent.endswith(":remote") or name.startswith(f"{bundle}-ip-"):
                continue
        marks = found[name].nodes if name in found else {}
        for one in copies.instances:
            for node in one.nodes:
                host = hosts.get(node, node)
                marks[host] = _mark(one) if host in sure else Mark.UNKNOWN
        idle = Mark.DOWN if copies.wanted else Mark.STOPPED
        found[name] = Cells(marks, None if marks else idle)
    return found


def _mark(one: ResourceState) -> Mark:
    if one.failed:
        return Mark.FAILED
    if one.role.endswith("ing"):
        return Mark.BUSY
    return Mark.PROMOTED if is_promoted(one.role) else Mark.RUNS
