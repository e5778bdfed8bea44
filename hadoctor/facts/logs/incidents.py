"""The incidents that `diagnosis/history/` finds in logs. All times are seconds since the epoch, on one common
clock."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple


class Trigger(Enum):
    """What began an incident. The values appear in JSON."""

    FAILURE = "failure"
    """An operation of a resource failed."""
    CUT_OFF = "cut-off"
    """The node kept running, but lost its network connection to the others."""
    STOOD_STILL = "stood-still"
    """The node or its corosync was paused or hung."""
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
    """A log line that is quoted as evidence."""

    node: str
    origin: str
    """The log file, or the command that printed the line."""
    number: int
    """The line number; 0 if the log has none."""
    text: str
    """The text of the line, without passwords."""


class Step(NamedTuple):
    """One entry in the timeline of an incident."""

    time: float
    node: str
    """The node on which the step happened."""
    kind: str
    """The kind of the quoted event, or a word for a derived step, such as "command" or "planned"."""
    text: str
    """A phrase that follows the name of the node: "decided to fence node3"."""
    lines: tuple[Line, ...]
    shows_cause: bool = False
    """Whether the lines of this step show the cause of the incident."""


class Outage(NamedTuple):
    """A period in which a resource was not available."""

    resource: str
    earliest_start: float
    latest_start: float
    """The outage began at some time between these two."""
    end: float | None
    """When the resource was started again; None if the logs show no start afterwards."""
    node_before: str = ""
    node_after: str = ""
    """The nodes on which the resource ran before and after the outage."""


class Incident(NamedTuple):
    """One trigger and everything that followed from it."""

    trigger: Trigger
    cause: str
    """What happened, without the time and the final full stop."""
    node: str | None
    """The node that was at fault, or that a command was aimed at."""
    start: float
    end: float
    steps: tuple[Step, ...]
    outages: tuple[Outage, ...] = ()
    open_questions: tuple[str, ...] = ()
    """The questions that the logs cannot answer."""
    logs_wanted_from: tuple[str, ...] = ()
    """The nodes whose missing logs would answer those questions."""
    advice: tuple[str, ...] = ()
    fenced: tuple[str, ...] = ()
    """The nodes that were fenced."""
    resources: tuple[str, ...] = ()
    """The resources that failed, stopped or moved, with their groups and clones. The one that began the
    incident comes first."""
    lost: tuple[str, ...] = ()
    """The nodes that left the cluster, or whose daemons died."""
    absent: tuple[str, ...] = ()
    """The nodes in `lost` that have neither rejoined nor tried to rejoin by the end of the logs."""
    probable_reason: str = ""
    """What probably made a resource fail, as a clause that can follow "because"."""

    @property
    def is_orderly(self) -> bool:
        """Returns whether somebody stopped the cluster software or its host, and nothing went wrong."""
        return self.trigger is Trigger.SHUT_DOWN and not self.fenced


class Skew(NamedTuple):
    """The offset of a node's clock."""

    node: str
    seconds: float
    """How far the node's clock was ahead of the clock that the report uses."""
    lines: tuple[Line, ...] = ()
    """The lines in which two nodes logged the same event, and from which the offset was measured."""


class SuspiciousLine(NamedTuple):
    """A log line that looks like trouble, but belongs to no incident."""

    time: float
    node: str
    text: str


class History(NamedTuple):
    """The incidents in the logs of a cluster."""

    incidents: tuple[Incident, ...]
    """The incidents, the oldest first."""
    nodes: tuple[str, ...]
    """The nodes whose logs were read."""
    first: float
    last: float
    """The logs cover the period from `first` to `last`."""
    clock_node: str = ""
    """The node whose clock is used."""
    zone: int | None = None
    """The time zone of that node, in seconds east of UTC; None if it is unknown."""
    skews: tuple[Skew, ...] = ()
    complete: bool = True
    """False if lines may be missing or were not understood. No incident then says that something did not
    happen."""
    suspicious_lines: tuple[SuspiciousLine, ...] = ()
    """If there is no incident: the lines of the period that look like trouble, the most severe first."""
