"""Says which daemons are down, even if the list of processes is unknown, as in pasted text."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Service, Services


class Unreachable(NamedTuple):
    """A tool could not connect to the daemon of this unit."""

    unit: str
    command: str
    line: str
    """The error message of `command`."""


class Daemons(NamedTuple):
    """What is known about the cluster's daemons. Unlike in `Services`, a unit that is not listed may still
    be installed."""

    stack: Stack | None = None
    units: tuple[Service, ...] = ()
    unreachable: tuple[Unreachable, ...] = ()

    @staticmethod
    def derived(facts: Facts) -> Daemons | Unknown:
        stack, services = facts.get(Stack), facts.get(Services)
        if isinstance(stack, Unknown):
            return stack
        return Daemons(stack, () if isinstance(services, Unknown) else services.services)

    def merged(self, later: Daemons) -> Daemons:
        """Returns the units and errors of two pasted texts combined; those of the later one win. The result
        has no list of processes."""
        units = {unit.name: unit for unit in (*self.units, *later.units)}
        errors = {error.unit: error for error in (*self.unreachable, *later.unreachable)}
        return Daemons(None, tuple(units.values()), tuple(errors.values()))

    @property
    def services(self) -> Services:
        return Services(self.units)

    def tool_error(self, name: str) -> Unreachable | None:
        """Returns the error of a tool that could not connect to the daemon of this unit."""
        return next((error for error in self.unreachable if error.unit == name), None)

    def failed(self, name: str) -> bool:
        """Returns whether a daemon should run, but does not. The state in systemd takes precedence over a
        tool's error."""
        unit = self.services.get(name)
        if unit is None:
            return self.tool_error(name) is not None
        return unit.active_state == "failed" or unit.sub_state == "auto-restart"

    def stopped(self, name: str) -> bool:
        """Returns whether a daemon has failed, or was not started."""
        unit = self.services.get(name)
        return self.failed(name) or (unit is not None and unit.active_state == "inactive")
