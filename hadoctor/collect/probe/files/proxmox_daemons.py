"""Finds the state of the daemons with which a node of Proxmox VE manages its guests."""

from __future__ import annotations

from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.tasks.processes import service_processes
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import PveDaemon
from hadoctor.facts.node.proxmox_ve import DAEMON_PORTS, DAEMONS

_STATUS_SECONDS = 10
"""pvestatd reports the status of the node, its guests and its storage this often."""


def proxmox_daemons(world: World) -> tuple[PveDaemon, ...] | None:
    """Returns those that are installed; None if that cannot be found out."""
    properties = "ActiveState", "ControlGroup", "FreezerState"
    shown = show_units(world, (f"{name}.service" for name in DAEMONS), properties)
    if isinstance(shown, Unknown):
        return None
    units = {unit.removesuffix(".service"): values for unit, values in shown.items()}
    questions = [
        (unit.get("ControlGroup", ""), (), [DAEMON_PORTS[name]] if name in DAEMON_PORTS else [])
        for name, unit in units.items()
    ]
    answers = world.on_node(service_processes, questions) if questions else ()
    if isinstance(answers, Unknown):
        return None
    return tuple(
        PveDaemon(
            name,
            "frozen" if unit.get("FreezerState") == "frozen" else unit.get("ActiveState", ""),
            is_masked=unit.get("LoadState") == "masked",
            is_frozen=found.frozen,
            is_blocked=name == "pvestatd" and _stays_blocked(world, name),
            listeners=tuple(
                item for item in found.listeners if item.port == DAEMON_PORTS.get(name)
            ),
        )
        for (name, unit), found in zip(units.items(), answers, strict=True)
    )


def _stays_blocked(world: World, name: str) -> bool:
    """Returns whether the oldest process with this name keeps waiting for a disk or a mount."""
    for _ in range(_STATUS_SECONDS):
        found = world.processes((name,))
        if isinstance(found, Unknown) or not found:
            return False
        if min(found, key=lambda process: process.started or 0).state != "D":
            return False
        world.pause(1)
    return True
