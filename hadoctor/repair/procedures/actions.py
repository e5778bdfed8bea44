"""The ways to make a change take effect, each with as little disruption as the cluster allows."""

from __future__ import annotations

from hadoctor.model.reload import Needs
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import (
    Action,
    Execute,
    InMaintenance,
    Install,
    Need,
    OnStandby,
    Reload,
    Require,
    Start,
    WhileStopped,
)


def in_effect(site: Site, needs: Needs, *changes: Action) -> tuple[Action, ...]:
    """Changes of corosync's files, and what makes it use them. All nodes are members."""
    if needs <= Needs.DEVICE_RESTART:
        devices = site.nodes if needs is Needs.DEVICE_RESTART else ()
        restarts = (WhileStopped((node,), ("corosync-qdevice",)) for node in devices)
        return *changes, Reload(site.nodes[0]), *restarts
    if needs is Needs.ROLLING_RESTART and site.can_spare_a_node:
        return *changes, *in_turn(site, site.nodes)
    return all_stopped(site, *changes)


def in_turn(site: Site, nodes: tuple[str, ...]) -> tuple[Action, ...]:
    """Restarts the cluster on one node after the other."""
    if site.tied:
        return tuple(emptied(site, node) for node in nodes)
    return _unmanaged(site, *(WhileStopped((node,), site.units) for node in nodes))


def all_stopped(site: Site, *changes: Action) -> tuple[Action, ...]:
    return _unmanaged(site, WhileStopped(site.nodes, site.units, changes))


def emptied(site: Site, node: str, *changes: Action) -> Action:
    """Restarts the cluster on a node, after its resources have left."""
    restart = WhileStopped((node,), site.units, changes)
    return OnStandby(node, (restart,)) if site.pacemaker else restart


def started_with(site: Site, file: Install) -> tuple[Action, ...]:
    """For a node on which corosync cannot start without this file."""
    return Require(Need.DOWN, file.nodes), file, Start(file.nodes, site.units)


def unmask(site: Site, unit: str) -> Action:
    return Execute((site.own,), ("systemctl", "unmask", unit), ("systemctl", "mask", unit))


def _unmanaged(site: Site, *stops: Action) -> tuple[Action, ...]:
    """Resources keep running through the stops, if they can."""
    return (InMaintenance(stops),) if site.pacemaker and not site.tied else stops
