"""Predicts where resources run after the next transition, without simulating its actions.

The graph of a transition has only the actions that can run. Applying it to the current state is much
faster than `crm_simulate --simulate`, which records each action in the CIB."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.collect.probe.crm_mon_xml import read_cluster
from hadoctor.collect.probe.xml_output import parse_xml_output
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.scheduler.graph import parse_graph
from hadoctor.scheduler.graph_summary import fenced_nodes
from hadoctor.scheduler.simulate import CRM_SIMULATE, Scheduler, SchedulerError
from hadoctor.scheduler.transition import SummaryEntry, read_summary

NodesByResource = Mapping[str, Mapping[str, bool]]
"""Maps each primitive to its nodes, and each node to whether the primitive is promoted there. Failed
instances are left out. A bundle and the primitive in it have the nodes of the bundle's containers."""
_Instances = dict[tuple[str, str], bool]
"""Whether each running instance is promoted, by its id and node."""
_PHASES = ("demote", "stop", "start", "migrate_from", "promote")
"""The operations that change a placement, in the order in which `predict_transition` applies them."""
_CONTAINER = re.compile(r"(.+)-(?:docker|podman|rkt)-(\d+)")
"""The id of a bundle's container, such as `web-docker-0`. The groups are the bundle and the replica."""


class TransitionOutcome(NamedTuple):
    """The placement of the resources before and after the next transition."""

    state: ClusterState
    """The state before the transition. Only its nodes and resources are known."""
    now: NodesByResource
    after: NodesByResource
    """The placement after the transition; `now` is the placement before it."""
    stopping: frozenset[str]
    """The primitives that stop somewhere, if only to start again."""
    fenced: frozenset[str]
    planned: tuple[SummaryEntry, ...]
    """The scheduler's summary of the transition, including blocked actions."""
    action_count: int
    """The number of actions, including monitors but not pseudo-actions."""


def predict_transition(scheduler: Scheduler, cib: bytes) -> TransitionOutcome:
    """Returns the outcome of the next transition. Raises SchedulerError if the output is incomplete."""
    output, graph = scheduler.next_transition(cib)
    root = parse_xml_output(CRM_SIMULATE, output.decode("utf-8", "replace"))
    state = read_cluster(root.first("cluster_status") or root) if root else None
    try:
        actions = parse_graph(graph)
    except ValueError:
        state = None
    if root is None or state is None:
        raise SchedulerError(f"{CRM_SIMULATE} did not print the state of the cluster")
    fenced = fenced_nodes(actions)
    steps = [
        (_PHASES.index(action.operation), action.resource, action.node)
        for action in actions
        if action.operation in _PHASES and action.primitive
    ]
    instances = _running_instances(state)
    before = _group_by_resource(instances, state)
    # A key is (id, node). Fencing ends all instances on its node.
    instances = {key: promoted for key, promoted in instances.items() if key[1] not in fenced}
    known = {resource.id for resource in state.resources}
    for phase, name, node in sorted(steps):
        # An action may name an instance such as `db:0`, which the state lists as just `db`.
        id_ = name if name in known else without_instance_number(name)
        if _PHASES[phase] == "stop":
            instances.pop((id_, node), None)
        elif _PHASES[phase] != "demote" or (id_, node) in instances:
            instances[id_, node] = _PHASES[phase] == "promote"
    stopping = frozenset(
        without_instance_number(id_) for phase, id_, _ in steps if _PHASES[phase] == "stop"
    )
    after = _group_by_resource(instances, state)
    action_count = sum(action.tag != "pseudo_event" for action in actions)
    return TransitionOutcome(
        state=state,
        now=before,
        after=after,
        stopping=stopping,
        fenced=fenced,
        planned=tuple(_normalize_summary(read_summary(root))),
        action_count=action_count,
    )


def idle_outcome(state: ClusterState) -> TransitionOutcome:
    """Returns the outcome for a state in which the cluster has nothing left to do."""
    placement = _group_by_resource(_running_instances(state), state)
    return TransitionOutcome(
        state=state,
        now=placement,
        after=placement,
        stopping=frozenset(),
        fenced=frozenset(),
        planned=(),
        action_count=0,
    )


def _running_instances(state: ClusterState) -> _Instances:
    """Returns whether each running instance is promoted, by id and node.

    A node that is fenced because of a failure counts as running its other resources until then."""
    online = {node.name for node in state.nodes if node.online}
    return {
        (resource.id, node): is_promoted(resource.role)
        for resource in state.resources
        # A failed instance counts only if its failure is ignored.
        if resource.role != "Starting" and (resource.ignored or not resource.failed)
        for node in resource.nodes
        if node in online
    }


def _group_by_resource(instances: _Instances, state: ClusterState) -> NodesByResource:
    """Returns the instances by primitive, with the guest nodes of bundles replaced by their hosts."""
    bundled = {resource.id for resource in state.resources if resource.parent_kind == "bundle"}
    placement: dict[str, dict[str, bool]] = {}
    hosts = {}
    for id_, node in instances:
        if id_ in bundled and (container := _CONTAINER.fullmatch(id_)):
            placement.setdefault(container[1], {})[node] = False
            # The guest node in the container `web-docker-0` is named `web-0`.
            hosts[f"{container[1]}-{container[2]}"] = node
    for (id_, node), promoted in instances.items():
        nodes, host = placement.setdefault(without_instance_number(id_), {}), hosts.get(node, node)
        nodes[host] = promoted or nodes.get(host, False)
    return placement


def _normalize_summary(summary: Iterable[SummaryEntry]) -> Iterator[SummaryEntry]:
    """Yields the actions other than "leave", with a task of one word and without instance numbers."""
    for planned in summary:
        task = planned.task.lower()
        task = "unfence" if task == "fence (on)" else task.partition(" ")[0]
        if task != "leave":
            node = planned.node.partition(" ")[0]
            yield planned._replace(
                task=task, resource=without_instance_number(planned.resource), node=node
            )
