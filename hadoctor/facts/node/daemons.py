"""Which daemons are down, also where the processes are unknown."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.stack import Stack


class Unreachable(NamedTuple):
    """A tool could not connect to the daemon of this unit."""

    unit: str
    command: str
    line: str


class Daemons(NamedTuple):
    """Unlike `Services`, it says nothing about the units that it leaves out."""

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
        units = {one.name: one for one in (*self.units, *later.units)}
        tools = {one.unit: one for one in (*self.unreachable, *later.unreachable)}
        return Daemons(None, tuple(units.values()), tuple(tools.values()))

    @property
    def services(self) -> Services:
        return Services(self.units)

    def complaint(self, name: str) -> Unreachable | None:
        return next((one for one in self.unreachable if one.unit == name), None)

    def failed(self, name: str) -> bool:
        """Whether it should run, but does not. systemd knows that better than a tool."""
        unit = self.services.get(name)
        if unit is None:
            return self.complaint(name) is not None
        return unit.active == "failed" or unit.sub == "auto-restart"

    def stopped(self, name: str) -> bool:
        """Whether it has failed, or was not started."""
        unit = self.services.get(name)
        return self.failed(name) or (unit is not None and unit.active == "inactive")
