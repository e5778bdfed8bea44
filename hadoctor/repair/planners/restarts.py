"""Builds the actions that reload, start or restart the cluster, with as little disruption as it allows."""

from __future__ import annotations

from hadoctor.model.reload import Requires
from hadoctor.repair.planners.cluster_context import ClusterContext
from hadoctor.repair.rollout.actions import (
    Action,
    Execute,
    InMaintenance,
    Install,
    Need,
    OnStandby,
    Reload,
    Require,
    Rollout,
    Start,
    WhileStopped,
)
from hadoctor.repair.step import Disruption


def activate(cluster: ClusterContext, needs: Requires, *changes: Action) -> tuple[Action, ...]:
    """Returns the changes with the reload or restarts that they need. All nodes must be members."""
    if needs <= Requires.DEVICE_RESTART:
        devices = cluster.nodes if needs is Requires.DEVICE_RESTART else ()
        restarts = (WhileStopped((node,), ("corosync-qdevice",)) for node in devices)
        return *changes, Reload(cluster.nodes[0]), *restarts
    if needs is Requires.ROLLING_RESTART and cluster.can_spare_a_node:
        return *changes, *restart_each(cluster, cluster.nodes)
    return restart_all(cluster, *changes)


def restart_each(cluster: ClusterContext, nodes: tuple[str, ...]) -> tuple[Action, ...]:
    if cluster.needs_running_corosync:
        return tuple(drain_restart(cluster, node) for node in nodes)
    return _in_maintenance(cluster, *(WhileStopped((node,), cluster.units) for node in nodes))


def restart_all(cluster: ClusterContext, *changes: Action) -> tuple[Action, ...]:
    return _in_maintenance(cluster, WhileStopped(cluster.nodes, cluster.units, changes))


def drain_restart(cluster: ClusterContext, node: str, *changes: Action) -> Action:
    """Returns an action that restarts the cluster on a node after its resources have left."""
    restart = WhileStopped((node,), cluster.units, changes)
    return OnStandby(node, (restart,)) if cluster.pacemaker else restart


def with_standby(rollout: Rollout) -> Rollout | None:
    """Converts a rolling restart in maintenance mode to one with a standby of each node. The agents then
    restore the attributes that Pacemaker forgets, and connections to remote nodes and guests move first."""
    *leading, last = rollout.actions
    stops = last.actions if isinstance(last, InMaintenance) else ()
    single = [stop for stop in stops if isinstance(stop, WhileStopped) and not stop.nodes[1:]]
    if not stops or len(single) < len(stops):
        return None
    in_turn = (OnStandby(stop.nodes[0], (stop,)) for stop in single)
    return Rollout(rollout.nodes, (*leading, *in_turn), Disruption.FAILOVER)


def start_with(cluster: ClusterContext, file: Install) -> tuple[Action, ...]:
    """Returns actions that install a file without which corosync cannot start, and then start it."""
    return Require(Need.DOWN, file.nodes), file, Start(file.nodes, cluster.units)


def unmask(cluster: ClusterContext, unit: str) -> Action:
    return Execute((cluster.local,), ("systemctl", "unmask", unit), ("systemctl", "mask", unit))


def _in_maintenance(cluster: ClusterContext, *stops: Action) -> tuple[Action, ...]:
    """Wraps stops in maintenance mode, if the resources can keep running through them."""
    can_run_on = cluster.pacemaker and not cluster.needs_running_corosync
    return (InMaintenance(stops),) if can_run_on else stops
