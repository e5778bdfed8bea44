"""Answers `plan --stop`: whether nodes may be stopped now, and with which commands."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from hadoctor.command import sh
from hadoctor.diagnosis.stop import ExaminedCluster, StopAnswer, StopCommand, StopPlan
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.scheduler.objection import StopKind
from hadoctor.scheduler.plan.stop import predict_handover, with_stopped_offline
from hadoctor.scheduler.simulate import Scheduler

WAIT_SECONDS = 600
"""The limit of the waits among the printed commands."""


def plan_stop(scheduler: Scheduler, cluster: ExaminedCluster, nodes: Sequence[str]) -> StopPlan:
    """Returns whether these members may be stopped together. Raises SchedulerError without a prediction."""
    cluster = cluster._replace(state=with_stopped_offline(cluster.state, cluster.situation.cib))
    predict = partial(predict_handover, scheduler, cluster.situation, cluster.state, tuple(nodes))
    plan = judge_stop(cluster, nodes, StopKind.SHUTDOWN, predict)
    wait = sh("hadoctor diagnose {} --wait {}", cluster.source_options, WAIT_SECONDS)
    if plan.answer > StopAnswer.MOVES:
        command = sh("hadoctor diagnose {}", cluster.source_options) if plan.handover else wait
        return plan._replace(next_command=command if cluster.live else "")
    before, after = _commands(plan, cluster)
    return plan._replace(stop_commands=tuple(before), return_commands=(*after, StopCommand(wait)))


def _commands(
    plan: StopPlan, cluster: ExaminedCluster
) -> tuple[list[StopCommand], list[StopCommand]]:
    """Returns the commands that stop the nodes, and those that bring them back."""
    shell, state = cluster.shell, cluster.state
    members = (node.name for node in state.nodes if node.type == "member" and node.online)
    peer = next(name for name in members if name not in plan.nodes)
    online = [node for node in state.nodes if node.name in plan.nodes and node.online]
    # A standby can be ended at once if a move fails. One that somebody else has set stays.
    emptied = [node.name for node in online if plan.answer is StopAnswer.MOVES and not node.standby]
    # The idlest node comes first, so that no resource moves twice.
    emptied.sort(key=lambda name: sum(name in resource.nodes for resource in state.resources))
    before = [StopCommand(shell.standby(name)) for name in emptied]
    if emptied:
        before.append(StopCommand(sh("crm_resource --wait --timeout={}", f"{WAIT_SECONDS}s")))
    before += (StopCommand(shell.stop_here, name) for name in plan.nodes)
    after = [StopCommand(shell.start_here, name) for name in plan.nodes]
    # On a node that has only just started, `crm node online` reports success but has no effect.
    return before, [*after, *(StopCommand(shell.online(name), peer) for name in emptied)]
