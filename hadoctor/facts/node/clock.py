"""The programs that set the clock of this node, and whether the clock is right."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import AT_BOOT, STATE, VARYING, compared


@compared("time service {kind}", enabled=AT_BOOT, conflicts=VARYING)
class TimeDaemon(NamedTuple):
    """A program that sets the clock. `kind`: chrony, ntp (ntpd of ntp and ntpsec), timesyncd, openntpd."""

    kind: str
    unit: str = ""
    """Its unit; empty without systemd, or if none is installed."""
    running: bool = False
    enabled: bool | None = None
    """Whether it starts at boot; None if unknown."""
    conflicts: tuple[str, ...] = ()
    """The units that conflict with its own."""
    failed: bool = False
    """Whether it ended with an error, according to systemd."""
    refuses: str = ""
    """The error in its configuration, if it has failed and reports one."""

    @property
    def label(self) -> str:
        return self.unit or self.kind


@compared("clock", whole=VARYING, synchronized=STATE)
class Synchronization(NamedTuple):
    """The status that the daemon reports. `command`: the command that was used."""

    command: str
    line: str = ""
    """The decisive line of its output."""
    synchronized: bool = True
    source: str = ""
    """The source that it follows."""
    stratum: int | None = None
    offset: float | None = None
    """The offset of the clock in seconds: ahead (+) or behind (-)."""
    sources: int | None = None
    """The number of its sources."""
    reachable: int | None = None
    """The number of sources that have answered recently."""
    servers: tuple[str, ...] = ()
    """The addresses of its sources; a reference clock has a name instead."""

    @property
    def follows(self) -> bool:
        """Whether the clock follows a source; stratum 16 means that it does not."""
        return self.synchronized and (self.stratum or 0) < 16

    def with_sources(self, found: list[tuple[str, bool]]) -> Synchronization:
        """`found`: the address of each source, and whether it answers."""
        return self._replace(
            sources=len(found),
            reachable=sum(answers for _, answers in found),
            servers=tuple(server for server, _ in found),
        )


@compared("{path}, line '{text}'", line=VARYING, kind=VARYING)
class ClockStep(NamedTuple):
    """A setting or job that can make the clock jump while the cluster runs."""

    path: str
    line: int
    text: str
    kind: str
    """makestep (without a limit), job (cron starts a program that sets the clock), panic (ntpd
    accepts any offset)."""


@compared(helpers="program {} that sets the clock", why=VARYING, virtual="virtual machine")
class Clock(NamedTuple):
    daemons: tuple[TimeDaemon, ...] = ()
    """The installed or running ones."""
    helpers: tuple[str, ...] = ()
    """Other running programs that may set the clock: ptp4l, phc2sys, vmtoolsd …"""
    state: Synchronization | None = None
    """None if no daemon could be asked."""
    why: str = ""
    """Why no daemon could be asked."""
    steps: tuple[ClockStep, ...] = ()
    age: float | None = None
    """Seconds since the start of the daemon that was asked; None if unknown."""
    container: bool = False
    """Whether the node shares the clock of another host."""
    virtual: bool = False

    @property
    def running(self) -> tuple[TimeDaemon, ...]:
        return tuple(d for d in self.daemons if d.running)
