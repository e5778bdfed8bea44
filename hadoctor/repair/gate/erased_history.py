"""Says what the scheduler sees after a cleanup or a restart of Pacemaker. Both erase the history of
resources, so that it decides anew where they run, as after a join."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.instances import by_resource
from hadoctor.repair.gate.cib_effects import Cleanup
from hadoctor.repair.observe.failures import instances_in, nodes_with_failures
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.repair.observe.interruptions import active_instances
from hadoctor.scheduler.graph import GraphAction, parse_graph
from hadoctor.scheduler.history import failed_instances, without_failures, without_history
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.transition import ClusterAction


def on_each_node(cleanup: Cleanup, state: ResourceHealth) -> list[Cleanup]:
    """A cleanup that names no node acts on each one where its resource has failed."""
    if cleanup.node:
        return [cleanup]
    resource = instances_in(cleanup.resource, state.cluster)
    nodes = nodes_with_failures(resource, state.cluster) if resource else []
    return [cleanup._replace(node=node) for node in nodes]


def after_cleanup(state: ResourceHealth, cleanup: Cleanup) -> ResourceHealth:
    """Returns the state once the new probe has answered."""
    cib = state.cib
    for resource in by_resource(state.cluster):
        if resource.id == cleanup.resource:
            cib = without_failures(cib, resource, [cleanup.node])
    return state._replace(cib=cib)


def after_cleanups(
    scheduler: Scheduler, state: ResourceHealth, cleanups: Sequence[Cleanup]
) -> tuple[list[ClusterAction], ResourceHealth]:
    """Returns what stops before the new probes have answered, and the state after them."""
    stops = []
    for cleanup in cleanups:
        stops += early_stops(scheduler, state, cleanup)
        state = after_cleanup(state, cleanup)
    return stops, state


def after_restart(state: ResourceHealth, nodes: Collection[str]) -> ResourceHealth:
    """Returns the state without the failures on these nodes; the same object if there are none."""
    for resource, node in sorted(failed_instances(state.cib)):
        if node in nodes:
            state = after_cleanup(state, Cleanup(resource, node))
    return state


def early_stops(
    scheduler: Scheduler, state: ResourceHealth, cleanup: Cleanup
) -> list[ClusterAction]:
    """Returns what the cluster stops or demotes before the new probe has found a resource that runs.

    Until then it takes the resource for stopped, and not all that depends on it waits for the probe."""
    instance = cleanup.resource, cleanup.node
    # With only a fail count, a cleanup leaves the history as it is.
    if instance not in active_instances(state.cluster).keys() & failed_instances(state.cib):
        return []
    cib = without_history(after_cleanup(state, cleanup).cib, *instance)
    try:
        graph = parse_graph(scheduler.plan(cib)[1])
    except ValueError as error:
        raise SchedulerError(str(error)) from error
    return stops_before_probe(graph, cleanup)


def stops_before_probe(graph: Sequence[GraphAction], cleanup: Cleanup) -> list[ClusterAction]:
    waiting = {action.id for action in graph if _is_probe(action, cleanup)}
    while later := {item.id for item in graph if not waiting.isdisjoint(item.inputs)} - waiting:
        waiting |= later
    return [
        ClusterAction(action.operation, action.resource, action.node)
        for action in graph
        if action.tag == "rsc_op" and action.operation in ("stop", "demote")
        if action.id not in waiting
    ]


def _is_probe(action: GraphAction, cleanup: Cleanup) -> bool:
    instance = without_instance_number(action.resource), action.node
    return action.key.endswith("_monitor_0") and instance == (cleanup.resource, cleanup.node)
