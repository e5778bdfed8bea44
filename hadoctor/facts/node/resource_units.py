"""Defines the facts about the units of clustered services: which start at boot, and which systemd restarts
automatically."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import (
    NOT_COMPARED,
    Field,
    SymptomTopic,
    compared,
    ignored_when_comparing_snapshots,
)

UNIT_TYPES = ("service", "socket", "timer", "path")
"""Kinds of units that start a service: the service itself, or another unit with its name."""


@compared(
    topic=SymptomTopic.RESOURCES,
    states=Field("unit {}, at boot", may_be_incomplete=True),
    active=NOT_COMPARED,
)
class UnitFiles(NamedTuple):
    """Services, sockets, timers and paths that may belong to a resource, with their states in
    systemd: enabled, disabled, static, masked, alias, generated …"""

    states: dict[str, str]
    active: tuple[str, ...] = ()
    """The services that the CIB names and that are active now."""

    def at_boot(self, unit: str) -> tuple[str, ...]:
        """Returns the enabled units that start this unit: the unit itself, or the socket, timer or path
        with its name."""
        stem = unit.removesuffix(".service")
        names = [f"{stem}.{kind}" for kind in UNIT_TYPES]
        return tuple(
            name for name in names if self.states.get(name) in ("enabled", "enabled-runtime")
        )


class Restarting(NamedTuple):
    """A unit that systemd restarts automatically."""

    unit: str
    """The name of the unit, including `.service`."""
    restart: str
    """Restart=: always, on-failure …; never `no`."""
    path: str = ""
    """The unit's own file."""


@ignored_when_comparing_snapshots
class Restarts(NamedTuple):
    """The units of clustered services that systemd restarts automatically."""

    units: tuple[Restarting, ...] = ()
    """The units that are running."""

    def get(self, unit: str) -> Restarting | None:
        return next((entry for entry in self.units if entry.unit == unit), None)
