"""Answers `plan --stop`: whether nodes may be stopped now, and with which commands."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from hadoctor.command import joined, sh
from hadoctor.diagnosis.service_faults import is_seen
from hadoctor.diagnosis.services import ServiceState, overview_of_status
from hadoctor.diagnosis.stop import ExaminedCluster, StopAnswer, StopCommand, StopPlan
from hadoctor.diagnosis.stop.fencing import with_fence_test
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.diagnosis.stop.standby_commands import (
    WAIT_SECONDS,
    emptying_commands,
    retreat_commands,
)
from hadoctor.facts.node.plugs import PlugState
from hadoctor.facts.node.readiness import Readiness
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import drain_command
from hadoctor.scheduler.objection import StopKind
from hadoctor.scheduler.plan.stop import on_standby, predict_handover, with_stopped_offline
from hadoctor.scheduler.simulate import Scheduler

_DOWN_STATES = ServiceState.DOWN, ServiceState.FAILED, ServiceState.UNPROMOTED


def plan_stop(scheduler: Scheduler, cluster: ExaminedCluster, nodes: Sequence[str]) -> StopPlan:
    """Returns whether these members may be stopped together. Raises SchedulerError without a prediction."""
    cluster = cluster._replace(state=with_stopped_offline(cluster.state, cluster.situation.cib))
    predict = partial(predict_handover, scheduler, cluster.situation, cluster.state, tuple(nodes))
    plan = judge_stop(cluster, nodes, StopKind.SHUTDOWN, predict)
    plan = with_fence_test(plan, cluster)
    facts = cluster.facts.with_({Pacemaker: cluster.situation.pacemaker})
    services = overview_of_status(cluster.state, facts).services
    plan = plan._replace(
        unknown=(*cluster.unloaded_requests, *plan.unknown),
        down_now=tuple(service.name for service in services if service.state in _DOWN_STATES),
    )
    if plan.answer > StopAnswer.MOVES:
        return plan._replace(next_command=_next_command(plan, cluster))
    return _with_commands(plan, cluster)


def _next_command(plan: StopPlan, cluster: ExaminedCluster) -> StopCommand | None:
    if plan.handover is None:
        return _diagnose(cluster, "--wait", str(WAIT_SECONDS)) if cluster.live else None
    for verdict in plan.plugs:
        # Neither a drill nor a diagnosis without the test would show more about this.
        if verdict.node in plan.nodes and (verdict.is_broken or verdict.state is PlugState.SKIPPED):
            return None
    can_try = not (plan.objections or plan.handover.stopped or cluster.unloaded_requests)
    if can_try and (drills := _drills(plan, cluster)):
        return drills[0]
    idle = on_standby(cluster.state, plan.nodes)
    if idle and any(map(is_seen, cluster.service_faults())):
        return StopCommand(joined(" && ", cluster.end_of_standby(idle[0])))
    helps = plan.down_now or _has_more_to_diagnose(cluster)
    return _diagnose(cluster) if cluster.live and helps else None


def _has_more_to_diagnose(cluster: ExaminedCluster) -> bool:
    """Returns whether a node has a warning or an error, or was not examined."""
    return any(
        node.fact(Readiness) is None or any(item.severity > Severity.INFO for item in node.findings)
        for node in cluster.nodes.values()
    )


def _with_commands(plan: StopPlan, cluster: ExaminedCluster) -> StopPlan:
    """Returns the plan with the commands that stop the nodes, and those that bring them back."""
    shell, state = cluster.shell, cluster.state
    members = (node.name for node in state.nodes if node.type == "member" and node.online)
    peer = next(name for name in members if name not in plan.nodes)
    drills = _drills(plan, cluster)
    if drills and cluster.live and (faults := cluster.service_faults()):
        note = f"the drill will need --allow-down: {faults[0].text}"
        plan = plan._replace(notes=(*plan.notes, note))
    stops = [StopCommand(shell.stop_here, name) for name in plan.nodes]
    corosync = cluster.facts.get(Corosync)
    start = shell.start_here(
        has_qdevice=isinstance(corosync, Corosync) and bool(corosync.votes.device)
    )
    starts = (StopCommand(start, name) for name in plan.nodes)
    # The standby of a drill ends with the stop. A peer ends any other, as a node that has only just started
    # may not have the current CIB yet.
    ends = (
        StopCommand(shell.online(node.name), peer)
        for node in state.nodes
        if node.name in plan.nodes and node.standby and not cluster.has_transient_standby(node.name)
    )
    wait = _diagnose(cluster, "--wait", str(WAIT_SECONDS))
    emptied = _nodes_to_empty(plan, cluster)
    emptying = emptying_commands(plan, cluster, emptied)
    retreat = retreat_commands(plan, cluster, emptied) if emptied else ()
    return plan._replace(
        stop_commands=(*drills, *stops),
        unattended_stop_commands=(*map(StopCommand, emptying), *stops),
        unattended_drills=tuple(_drills(plan, cluster, "--yes")),
        retreat_commands=tuple(map(StopCommand, retreat)),
        return_commands=(*starts, *ends, wait),
    )


def _drills(plan: StopPlan, cluster: ExaminedCluster, *options: str) -> list[StopCommand]:
    """Returns the commands that empty the nodes; none if nothing has to move."""
    words = (*options, *cluster.on_options, *cluster.config_options)
    commands = []
    for name in _nodes_to_empty(plan, cluster):
        place = "" if cluster.on_options else name
        commands.append(StopCommand(drain_command(name, words), place))
    return commands


def _nodes_to_empty(plan: StopPlan, cluster: ExaminedCluster) -> list[str]:
    if all(change.action == "continue" for change in plan.changes):
        return []
    state = cluster.state
    names = [n.name for n in state.nodes if n.name in plan.nodes and n.online and not n.standby]
    # The idlest node comes first, so that no resource moves twice.
    names.sort(key=lambda name: sum(name in resource.nodes for resource in state.resources))
    return names


def _diagnose(cluster: ExaminedCluster, *options: str) -> StopCommand:
    words = (*cluster.source_options, *cluster.config_options, *options)
    return StopCommand(sh("hadoctor diagnose {}", words))
