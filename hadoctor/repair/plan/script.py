"""Turns actions into a rollout, which hadoctor runs, and into steps with which a person does the same."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.command import is_plain
from hadoctor.finding import Reported
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.activation import drain_restart, with_standby
from hadoctor.repair.plan.context import symptoms_of
from hadoctor.repair.plan.node_steps import steps_on_each_node
from hadoctor.repair.work.actions import (
    Action,
    Execute,
    Expect,
    InMaintenance,
    Need,
    OnStandby,
    Require,
    Rollout,
    Start,
    WhileStopped,
    flatten,
    nodes_of,
)
from hadoctor.repair.work.procedure import Procedure, Script
from hadoctor.repair.work.step import Argv, Disruption


def script(cluster: ClusterContext, *actions: Action, tool_node: str = "") -> Script:
    """Returns lines and rollout for actions. The cluster's tools run on the node `tool_node`, if given."""

    def lines(steps: Sequence[Action]) -> tuple[str, ...]:
        return steps_on_each_node(cluster, steps, tool_node)

    rollout = make_rollout(cluster, *actions)
    variant = with_standby(rollout) if rollout else None
    return Script(lines(actions), rollout, lines(variant.actions) if variant else (), actions)


def run_local(cluster: ClusterContext, do: Argv, undo: Argv = ()) -> Script:
    return script(cluster, Execute((cluster.local,), do, undo))


def while_stopped(cluster: ClusterContext, *commands: Argv) -> Script:
    """Returns a script that runs commands while the cluster is stopped on this node. Only a human may run
    it, after checking the condition printed above it. Its first step checks that no node is missing."""
    restart = drain_restart(
        cluster, cluster.local, *(Execute((cluster.local,), command) for command in commands)
    )
    return script(cluster, Require(Need.MEMBERS, cluster.nodes), restart).for_human_only()


def make_rollout(cluster: ClusterContext, *actions: Action) -> Rollout | None:
    """Returns the rollout for actions, or None if a node is unknown or a word of a command needs quoting. On
    Proxmox VE, which has its own watchdog and copies corosync.conf itself, only an outsider may rejoin."""
    named = {node for step in flatten(actions) for node in nodes_of(step)}
    words = [word for step in flatten(actions) if isinstance(step, Execute) for word in step.do]
    unusual = not all(is_plain(word.lstrip("-")) for word in words)
    if unusual or not cluster.nodes or not named <= {*cluster.nodes}:
        return None
    if cluster.proxmox and not all(_only_rejoins(cluster, step) for step in flatten(actions)):
        return None
    return Rollout(cluster.nodes, actions, max(_disruption(cluster, step) for step in actions))


def _only_rejoins(cluster: ClusterContext, action: Action) -> bool:
    is_start = isinstance(action, Start | WhileStopped) and cluster.may_rejoin >= {*action.nodes}
    return is_start or (isinstance(action, Require) and bool(cluster.may_rejoin))


def rollout_procedure(
    title: str, cures: Sequence[Reported], cluster: ClusterContext, *actions: Action
) -> Procedure:
    """Returns a procedure that only hadoctor carries out: it has no lines for a human."""
    run = make_rollout(cluster, *actions)
    return Procedure(title, symptoms_of(tuple(cures)), "", (), rollouts=(run,) if run else ())


def _disruption(cluster: ClusterContext, action: Action) -> Disruption:
    if isinstance(action, Require | Expect):
        return Disruption.NONE
    if isinstance(action, InMaintenance):
        return Disruption.RESTART
    if isinstance(action, OnStandby):
        return Disruption.FAILOVER
    if isinstance(action, Start | WhileStopped):
        moves = cluster.pacemaker and action.units != ("corosync-qdevice",)
        return Disruption.FAILOVER if moves else Disruption.RESTART
    return Disruption.RELOAD
