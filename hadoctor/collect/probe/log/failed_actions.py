"""Reads the state of the cluster, with what the logs of this node say about the actions that failed here."""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import TYPE_CHECKING

from hadoctor.collect.probe.configuration import read_cib
from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.failed_queries import ignoring_failures
from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.collect.probe.tasks.action_logs import ServiceLogs, read_failed_actions
from hadoctor.collect.probe.world import Mounts, World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.actions_in_text import masked_log, with_service
from hadoctor.facts.logs.failed_actions import ActionLog, FailedAction
from hadoctor.facts.logs.timestamps import wall_time
from hadoctor.facts.node.action_failures import failed_action, with_action_log
from hadoctor.facts.node.cluster import ClusterState, Failure, Operation, without_instance_number
from hadoctor.target import DEFAULT_TARGETS

if TYPE_CHECKING:
    from hadoctor.model.pacemaker.services import ServiceEntry


SLOW_SECONDS = 10
"""The logs about a pending action are read once it has run for this long."""
ACTIONS_MAX = 8
"""Maximum number of failed actions whose logs are read. Each may need a call of journalctl."""


def cluster_state(world: World) -> ClusterState | Unknown:
    state = query_cluster(world)
    if isinstance(state, Unknown):
        return state
    slow = [
        operation for operation in state.pending_operations if operation.seconds >= SLOW_SECONDS
    ]
    if not (state.failures or state.failed_probes or slow):
        return state
    node = own_name(ignoring_failures(world), state)
    explained = _with_errors_so_far(
        world, [operation for operation in slow if operation.node == node]
    )
    operations = tuple(
        explained.get(operation, operation) for operation in state.pending_operations
    )
    return with_failure_logs(world, state._replace(pending_operations=operations), node)


def _with_errors_so_far(
    world: World, operations: Sequence[Operation]
) -> dict[Operation, Operation]:
    """Maps each pending action whose service has logged an error to a copy with those log lines. Some agents
    keep waiting until their timeout although the service has already given up."""
    actions = [
        FailedAction(
            without_instance_number(operation.resource),
            operation.task,
            timed_out=True,
            has_result=False,
            running_seconds=operation.seconds,
        )
        for operation in operations
    ]
    logs = read_actions(world, [(action, present_stamp(world)) for action in actions])
    return {
        operation: operation._replace(
            logged=tuple(line.text for line in log.lines), log=log.lines[0].origin
        )
        for operation, log in zip(operations, logs, strict=False)
        if log.by_service
    }


def present_stamp(world: World) -> str:
    """Returns the node's current time, rounded up to the next second, as a timestamp for `read_actions`."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ ", time.gmtime(world.now() + 1))


def own_name(world: World, state: ClusterState) -> str:
    """Returns Pacemaker's name for this node; empty if it is not known."""
    cmap = running_map(world)
    return "" if isinstance(cmap, Unknown) else state.name_of(cmap.local_nodeid) or ""


def with_failure_logs(world: World, state: ClusterState, node: str) -> ClusterState:
    """Adds the log lines about each action that failed on `node`, which must be that of `world`."""
    here = [failure for failure in (*state.failures, *state.failed_probes) if failure.node == node]
    # The status states the time in the node's zone, which only the node can apply.
    actions = [(failed_action(failure), local_stamp(failure.when)) for failure in here]
    logs = dict(zip(here, read_actions(world, actions), strict=False))

    monitors = {
        failure: (FailedAction(action.resource, "monitor", is_overwritten=True), stamp)
        for failure, (action, stamp) in zip(here, actions, strict=True)
        if action.task not in ("monitor", "probe")
        if failure in logs and not logs[failure].by_service
    }
    before = {
        failure: tuple(line.text for line in log.lines)
        for failure, log in zip(monitors, read_actions(world, [*monitors.values()]), strict=False)
    }

    def explained(failures: tuple[Failure, ...]) -> tuple[Failure, ...]:
        return tuple(
            with_action_log(failure, logs[failure])._replace(logged_before=before.get(failure, ()))
            if failure in logs
            else failure
            for failure in failures
        )

    return state._replace(
        failures=explained(state.failures), failed_probes=explained(state.failed_probes)
    )


def local_stamp(when: str) -> str:
    """Returns a time of the status as a log line would begin with it."""
    wall = wall_time(when)
    return time.strftime("%Y-%m-%dT%H:%M:%S ", time.gmtime(wall)) if wall else ""


def read_actions(
    world: World, actions: Sequence[tuple[FailedAction, str]]
) -> tuple[ActionLog, ...]:
    """Returns what a running node has logged about the first ACTIONS_MAX of these actions. Each action is
    paired with a text that begins with its time, as a log line does. A log that cannot be read is skipped
    silently."""
    from hadoctor.collect.inputs.node_subjects import pacemaker_of
    from hadoctor.collect.inputs.snapshot import NodeText
    from hadoctor.collect.probe.footprints import parameter_lines
    from hadoctor.collect.probe.takeover import agent_path
    from hadoctor.model.pacemaker.services import ServiceEntry, service_of

    if not actions:
        return ()
    world = ignoring_failures(world)
    cib, mounts = read_cib(world), world.measure(Mounts)
    pacemaker = pacemaker_of(cib, DEFAULT_TARGETS) if isinstance(cib, NodeText) else None
    requests = []
    for failed, stamp in actions[:ACTIONS_MAX]:
        resource = pacemaker.resources.get(failed.resource) if pacemaker else None
        service = service_of(resource) if resource else ServiceEntry(failed.resource)
        places = service_logs(service, mounts)
        agent = resource.agent.name if resource and resource.agent else ""
        action = with_service(failed, agent)
        if resource and not service.processes:
            files = (line.split()[0].rpartition("/")[2] for line in parameter_lines(resource))
            action = action._replace(script=agent_path(resource), parameters=tuple(files))
        requests.append((action._asdict(), stamp, places._asdict()))
    logs = world.on_node(read_failed_actions, requests)
    return () if isinstance(logs, Unknown) else tuple(map(masked_log, logs))


def service_logs(service: ServiceEntry, mounts: Mounts | Unknown) -> ServiceLogs:
    return ServiceLogs(
        usual_paths=tuple(path for path in service.logs if path not in service.from_cib),
        paths_from_cib=tuple(path for path in service.logs if path in service.from_cib),
        configs=service.config,
        setting=service.log_setting,
        users=service.user,
        shared_mounts=() if isinstance(mounts, Unknown) else tuple(mounts.shared_mount_points),
    )
