"""Defines the facts about the programs that set the clock of a node, and whether the clock is right."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import (
    AT_BOOT,
    NOT_COMPARED,
    STATE,
    compared,
    ignored_when_comparing_snapshots,
)
from hadoctor.facts.node.services import Service
from hadoctor.facts.stored_names import stored_as
from hadoctor.model.time_services import Obstacle


class RejectedLine(NamedTuple):
    path: str
    line: int
    logged: str
    """The daemon's message."""


@compared(
    "time service {kind}",
    enabled=AT_BOOT,
    conflicts=NOT_COMPARED,
    service=NOT_COMPARED,
    obstacles=NOT_COMPARED,
    rejected_lines=NOT_COMPARED,
    runs_outside_unit=NOT_COMPARED,
    uses_nts=NOT_COMPARED,
)
@stored_as(config_error="refuses")
class TimeDaemon(NamedTuple):
    """A program that sets the clock. `kind` is chrony, ntp (ntpd of ntp and ntpsec), timesyncd or
    openntpd."""

    kind: str
    unit: str = ""
    """Its unit; empty without systemd, or if none is installed."""
    running: bool = False
    enabled: bool | None = None
    """Whether it starts at boot; None if unknown."""
    conflicts: tuple[str, ...] = ()
    """The units that conflict with its unit."""
    failed: bool = False
    """Whether it ended with an error, according to systemd."""
    config_error: str = ""
    """The error in its configuration because of which it refuses to start, if it has failed and reports
    one."""
    service: Service | None = None
    """What systemd and its log say, if it is down or does not synchronise the clock."""
    obstacles: tuple[Obstacle, ...] = ()
    """The settings that keep it from using its sources, if it has selected none."""
    rejected_lines: tuple[RejectedLine, ...] = ()
    """The lines that it has rejected at its start, if it runs but has selected no source."""
    runs_outside_unit: bool = False
    """Whether it runs although `unit` is stopped, as under chronyd-restricted or timemaster."""
    uses_nts: bool = False
    """Whether a source is authenticated with Network Time Security. Only set if it has selected none."""

    @property
    def label(self) -> str:
        return self.unit or self.kind


@ignored_when_comparing_snapshots
class TimeSource(NamedTuple):
    address: str
    answers: bool
    """Whether it gave a usable answer to one of the last eight requests."""
    mark: str = ""
    """The daemon's verdict: `*` selected, `x` disagrees with the others, `~` varies too much …"""
    synchronized: bool = True
    """False if it has answered that its own clock is not synchronised."""
    dispersion: float = 0.0
    """The error of its own clock in seconds, as it reports it."""


@compared("clock", other_fields=NOT_COMPARED, synchronized=STATE)
@stored_as(unselected_sources="unselected", unresolved_names="unresolved")
class Synchronization(NamedTuple):
    """The status that the time daemon reports. `command` is the command that queried it."""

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
    unselected_sources: tuple[TimeSource, ...] = ()
    """The sources, if the daemon has selected none of them."""
    unresolved_names: tuple[str, ...] = ()
    """The names of the sources without an address, if there is no other source."""
    offline: bool = False
    """Whether chronyd has been told not to poll its sources."""
    candidates: tuple[str, ...] = ()
    """The servers that timesyncd tries in turn."""
    answer_age: float | None = None
    """Seconds since timesyncd last accepted an answer. None if it never has, and in the facts of earlier
    releases."""

    @property
    def follows_source(self) -> bool:
        """Returns whether the clock follows a source; stratum 16 means that it does not."""
        return self.synchronized and (self.stratum or 0) < 16

    @property
    def follows_own_clock(self) -> bool:
        """Returns whether the daemon was told to use the local clock (chrony's `local`, ntpd's `orphan`), and
        has no other source."""
        # 7F7F0101 is chronyd's reference ID for the local clock.
        is_local = self.line.startswith("7F7F0101,") or self.source in ("127.0.0.1", "LOOP")
        return is_local and self.follows_source and self.sources == 0 and not self.unresolved_names

    @property
    def sources_disagree(self) -> bool:
        return any(source.mark == "x" for source in self.unselected_sources)

    @property
    def silent_sources(self) -> list[str]:
        return [source.address for source in self.unselected_sources if not source.answers]

    def with_sources(self, sources: list[TimeSource]) -> Synchronization:
        # `*` marks the selected source, and `o` a selected one with a pulse-per-second signal (ntpd).
        selected = any(source.mark in ("*", "o") for source in sources)
        return self._replace(
            sources=len(sources),
            reachable=sum(source.answers for source in sources),
            servers=tuple(source.address for source in sources),
            unselected_sources=() if selected else tuple(sources),
        )


@compared("{path}, line '{text}'", line=NOT_COMPARED, kind=NOT_COMPARED)
class ClockStep(NamedTuple):
    """A setting or job that can make the clock jump while the cluster runs."""

    path: str
    line: int
    text: str
    kind: str
    """makestep (without a limit), job (cron starts a program that sets the clock), panic (ntpd
    accepts any offset)."""


@compared(
    other_setters="program {} that sets the clock",
    why_no_state=NOT_COMPARED,
    virtual="virtual machine",
    masked_units="masked time service {}",
)
@stored_as(other_setters="helpers", why_no_state="why", daemon_age="age")
class Clock(NamedTuple):
    """How the clock of this node is set, and whether it is synchronized."""

    daemons: tuple[TimeDaemon, ...] = ()
    """The time daemons that are installed or running."""
    other_setters: tuple[str, ...] = ()
    """Other running programs that may set the clock: ptp4l, phc2sys, vmtoolsd …"""
    state: Synchronization | None = None
    """None if no daemon could be asked."""
    why_no_state: str = ""
    """Why no daemon could be asked."""
    steps: tuple[ClockStep, ...] = ()
    daemon_age: float | None = None
    """Seconds since the start of the daemon that was asked; None if unknown."""
    container: bool = False
    """Whether the node shares the clock of another host."""
    virtual: bool = False
    """Whether the node is a virtual machine."""
    masked_units: tuple[str, ...] = ()
    """The time services that are installed but masked, if none runs. They are not among the `daemons`."""

    @property
    def running(self) -> tuple[TimeDaemon, ...]:
        return tuple(daemon for daemon in self.daemons if daemon.running)


@ignored_when_comparing_snapshots
class ClockOffset(NamedTuple):
    """The offset between a node's clock and that of the computer that queried all nodes."""

    seconds: float
    """Positive if the node's clock is ahead."""
    error: float
    """The true offset is within this many seconds: half of the fastest round trip."""
    reference: str = ""
    """Identifies the run. Offsets from different runs cannot be compared."""
