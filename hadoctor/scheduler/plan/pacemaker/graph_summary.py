"""Combines the actions of a transition graph into moves, restarts and the like."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from hadoctor.scheduler.graph import GraphAction
from hadoctor.scheduler.outcome import NodesByResource
from hadoctor.scheduler.plan.pacemaker import ActionKind, PredictedAction


class GraphSummary(NamedTuple):
    """What a transition graph does. It has only the actions that can run."""

    actions: tuple[PredictedAction, ...]
    cleared: tuple[tuple[str, str], ...]
    """Resources and the nodes where their failures are forgotten, as after a change of a parameter."""
    probes: bool
    """Whether the graph has any probe."""


def summarize_graph(
    graph: Iterable[GraphAction], current_placement: Callable[[], NodesByResource]
) -> GraphSummary:
    """Returns the summary of a graph.

    `current_placement` is needed because the graph does not say which resources fencing stops."""
    nodes: dict[str, dict[str, list[str]]] = defaultdict(lambda: defaultdict(list))
    actions, cleared, probes = [], [], False
    for action in graph:
        operation, name, node = action.operation, action.resource, action.node
        if action.tag == "crm_event" and action.is_fencing:
            actions.append(PredictedAction(ActionKind.FENCE, "", node))
        elif action.tag == "crm_event" and operation == "clear_failcount":
            cleared.append((name, node))
        elif action.tag == "rsc_op" and operation == "migrate_to":
            nodes[name]["migrated"].append(node)
            target = action.attributes.get("CRM_meta_migrate_target", "")
            actions.append(PredictedAction(ActionKind.MIGRATE, name, node, target))
        elif action.tag == "rsc_op":
            nodes[name][operation.removesuffix("-agent")].append(node)
            probes |= operation == "monitor" and action.key.endswith("_0")
    fenced = {action.node for action in actions if action.kind is ActionKind.FENCE}
    if fenced:
        for name, active_nodes in current_placement().items():
            nodes[name]["stop"] += fenced.intersection(active_nodes)
    actions += (
        action
        for name, by_operation in nodes.items()
        for action in _resource_actions(name, by_operation)
    )
    order = list(ActionKind)
    actions.sort(key=lambda action: order.index(action.kind))
    return GraphSummary(tuple(dict.fromkeys(actions)), tuple(cleared), probes)


def _resource_actions(name: str, nodes: dict[str, list[str]]) -> Iterator[PredictedAction]:
    """Yields the actions of one resource. `nodes` maps each operation to the nodes where it runs."""
    stops, starts = set(nodes["stop"]) - set(nodes["migrated"]), set(nodes["start"])
    sources, destinations = sorted(stops - starts), sorted(starts - stops)
    moves = list(zip(sources, destinations, strict=False))
    yield from (PredictedAction(ActionKind.MOVE, name, *route) for route in moves)
    for kind, action_nodes in (
        (ActionKind.RESTART, stops & starts),
        (ActionKind.STOP, sources[len(moves) :]),
        (ActionKind.START, destinations[len(moves) :]),
        *(
            (kind, nodes[kind.value])
            for kind in (ActionKind.DEMOTE, ActionKind.PROMOTE, ActionKind.RELOAD)
        ),
    ):
        yield from (PredictedAction(kind, name, node) for node in sorted(action_nodes))
