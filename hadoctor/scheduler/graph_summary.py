"""Says what a transition does: its starts, stops, restarts, moves, demotions, fencing and unfencing.

It reads the graph, which has the same form in every release, and only has the actions that can run."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.scheduler.graph import GraphAction
from hadoctor.scheduler.transition import ClusterAction, Placement


class GraphSummary(NamedTuple):
    """What a transition does."""

    actions: tuple[ClusterAction, ...]
    """The actions on nodes come first. Unfencing is not among them, as it disturbs nothing by itself."""
    fenced: frozenset[str]
    unfenced: frozenset[str]
    cleared: tuple[tuple[str, str], ...]
    """Resources and the nodes where their failures are forgotten, as after a change of a parameter."""
    probes: bool
    """Whether the graph has any probe."""


def fenced_nodes(graph: Iterable[GraphAction]) -> frozenset[str]:
    return frozenset(action.node for action in graph if action.is_fencing)


def summarize_graph(
    graph: Sequence[GraphAction], current_placement: Callable[[], Placement]
) -> GraphSummary:
    """Returns the summary of a graph.

    `current_placement` is needed because the graph does not say which resources fencing stops."""
    nodes: dict[str, dict[str, list[str]]] = defaultdict(lambda: defaultdict(list))
    fenced = fenced_nodes(graph)
    actions = [ClusterAction("fence", "", node) for node in sorted(fenced)]
    migrations, cleared, probes = [], [], False
    for action in graph:
        operation, name, node = action.operation, action.resource, action.node
        if operation == "do_shutdown":
            actions.append(ClusterAction("shutdown", "", node))
        elif action.tag == "crm_event" and operation == "clear_failcount":
            cleared.append((name, node))
        elif action.tag == "rsc_op" and operation == "migrate_to":
            nodes[name]["migrated"].append(node)
            target = action.attributes.get("CRM_meta_migrate_target", "")
            migrations.append(ClusterAction("migrate", name, target, node))
        elif action.tag == "rsc_op":
            nodes[name][operation.removesuffix("-agent")].append(node)
            probes |= operation == "monitor" and action.key.endswith("_0")
    if fenced:
        for name, active_nodes in current_placement().items():
            nodes[name]["stop"] += fenced.intersection(active_nodes)
    actions += migrations
    for name, by_operation in nodes.items():
        actions += _resource_actions(name, by_operation)
    unfenced = frozenset(action.node for action in graph if action.is_unfencing)
    return GraphSummary(tuple(dict.fromkeys(actions)), fenced, unfenced, tuple(cleared), probes)


def _resource_actions(name: str, nodes: dict[str, list[str]]) -> Iterator[ClusterAction]:
    """Yields the actions of one resource. `nodes` maps each operation to the nodes where it runs."""
    stops, starts = set(nodes["stop"]) - set(nodes["migrated"]), set(nodes["start"])
    sources, destinations = sorted(stops - starts), sorted(starts - stops)
    moves = list(zip(destinations, sources, strict=False))
    yield from (ClusterAction("move", name, *route) for route in moves)
    for task, action_nodes in (
        ("restart", stops & starts),
        ("stop", sources[len(moves) :]),
        ("start", destinations[len(moves) :]),
        *((task, nodes[task]) for task in ("demote", "promote", "reload")),
    ):
        yield from (ClusterAction(task, name, node) for node in sorted(action_nodes))
