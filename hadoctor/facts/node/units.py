"""The units that start at boot: `systemctl list-unit-files`."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, Field, Topic, compared

KINDS = ("service", "socket", "timer", "path")
"""Kinds of units that start a service: the service itself, or another unit with its name."""


@compared(topic=Topic.RESOURCES, states=Field("unit {}, at boot", partial=True), active=VARYING)
class UnitFiles(NamedTuple):
    """Services, sockets, timers and paths that may belong to a resource, with their states in
    systemd: enabled, disabled, static, masked, alias, generated …"""

    states: dict[str, str]
    active: tuple[str, ...] = ()
    """The services that the CIB names and that are active now."""

    def at_boot(self, unit: str) -> tuple[str, ...]:
        """The enabled units that start this one: itself, or the socket, timer or path with its name."""
        stem = unit.removesuffix(".service")
        names = [f"{stem}.{kind}" for kind in KINDS]
        return tuple(n for n in names if self.states.get(n) in ("enabled", "enabled-runtime"))
