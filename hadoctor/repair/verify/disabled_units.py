"""Finds the cluster's units that a run has started, but that will not start at the next boot.

hadoctor does not enable them, because many sites prefer to start a rebooted node manually."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.proxmox import has_proxmox
from hadoctor.facts import Facts
from hadoctor.facts.node.services import Service, Services
from hadoctor.repair.work.actions import COROSYNC, PACEMAKER, UNITS


def units_to_enable(earlier: Iterable[Snapshots], now: Snapshots) -> dict[str, tuple[str, ...]]:
    """Returns, for each node that will lose a newly started unit at its next boot, the units to enable."""
    were_down = {
        (member.name, name)
        for snapshots in earlier
        for member in snapshots.members
        for name, unit in _cluster_units(member.facts).items()
        if unit.active_state not in ("", "active")
    }
    to_enable = {}
    for member in now.members:
        units = _cluster_units(member.facts)
        disabled = [name for name, unit in units.items() if unit.enabled is False]
        if COROSYNC in disabled and PACEMAKER in units and units[PACEMAKER].enabled:
            disabled.remove(COROSYNC)  # Pacemaker's unit starts corosync.
        active = {name for name in disabled if units[name].active_state == "active"}
        if any((member.name, name) in were_down for name in active):
            # Pacemaker may still be waiting for other nodes, but corosync should not be enabled alone.
            needed = active if has_proxmox([member.facts]) else {*active, PACEMAKER}
            to_enable[member.name] = tuple(name for name in disabled if name in needed)
    return to_enable


def _cluster_units(facts: Facts) -> dict[str, Service]:
    services = facts.get(Services)
    if not isinstance(services, Services):
        return {}
    return {name: unit for name in UNITS if (unit := services.get(name))}
