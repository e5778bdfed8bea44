"""Incidents, as all reports read them. Times are seconds since the epoch, by one clock."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple


class Trigger(Enum):
    """What began an incident. The values appear in JSON."""

    FAILURE = "failure"
    """An operation of a resource failed."""
    CUT_OFF = "cut-off"
    STOOD_STILL = "stood-still"
    DAEMON_DIED = "daemon-died"
    CRASHED = "crashed"
    """The node went down, and its log says why: a panic or a watchdog."""
    WENT_SILENT = "went-silent"
    """The node's log ends without a reason, and it boots later."""
    SHUT_DOWN = "shut-down"
    COMMAND = "command"
    POLICY = "policy"
    """The cluster followed its configuration: a node attribute, a ticket, a timer, a failback."""
    UNKNOWN = "unknown"


class Line(NamedTuple):
    """Evidence."""

    node: str
    origin: str
    """The file, or the command."""
    number: int
    """0 if the log has no line numbers."""
    text: str
    """Without passwords."""


class Step(NamedTuple):
    """One link in the chain of an incident."""

    time: float
    node: str
    """Where it happened."""
    kind: str
    text: str
    """Follows the name of the node: "decided to fence node3"."""
    lines: tuple[Line, ...]
    decisive: bool = False
    """Whether its lines show the cause."""


class Outage(NamedTuple):
    resource: str
    earliest: float
    latest: float
    """It began between these two times."""
    end: float | None
    """None if the logs show no start afterwards."""
    before: str = ""
    after: str = ""
    """The nodes on which the resource ran."""


class Incident(NamedTuple):
    trigger: Trigger
    cause: str
    """One sentence, without the time."""
    node: str | None
    """The node that was at fault or aimed at."""
    start: float
    end: float
    steps: tuple[Step, ...]
    outages: tuple[Outage, ...] = ()
    unknown: tuple[str, ...] = ()
    """What the logs cannot show."""
    wanted: tuple[str, ...] = ()
    """The nodes whose logs would decide."""
    advice: tuple[str, ...] = ()
    fenced: tuple[str, ...] = ()
    resources: tuple[str, ...] = ()
    """All that failed, stopped or moved, with their groups and clones; first the one that began it."""


class Skew(NamedTuple):
    node: str
    seconds: float
    """How far its clock was ahead of the one that the report uses."""
    lines: tuple[Line, ...] = ()


class History(NamedTuple):
    incidents: tuple[Incident, ...]
    """The oldest first."""
    nodes: tuple[str, ...]
    """Those whose logs were read."""
    first: float
    last: float
    """The period that the logs cover."""
    clock: str = ""
    """The node whose clock is used."""
    zone: int | None = None
    skews: tuple[Skew, ...] = ()
