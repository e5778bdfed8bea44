"""The data types for incidents, and the merged log events from which they are built.

All times are seconds since the epoch, on one common clock. The kinds of events and their fields are defined
in facts/logs/messages/."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict, deque
from collections.abc import Container, Iterable, Mapping, Sequence
from enum import Enum
from typing import NamedTuple

from hadoctor.facts.logs.events import Event, NodeLog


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
    decisive: bool = False
    """Whether the lines of this step show the cause of the incident."""


class Outage(NamedTuple):
    """A period in which a resource was not available."""

    resource: str
    earliest: float
    latest: float
    """The outage began between `earliest` and `latest`."""
    end: float | None
    """When the resource was started again; None if the logs show no start afterwards."""
    before: str = ""
    after: str = ""
    """`before` and `after` are the nodes on which the resource ran before and after the outage."""


class Incident(NamedTuple):
    """One trigger and everything that followed from it."""

    trigger: Trigger
    cause: str
    """One sentence, without the time."""
    node: str | None
    """The node that was at fault, or that a command was aimed at."""
    start: float
    end: float
    steps: tuple[Step, ...]
    outages: tuple[Outage, ...] = ()
    unknown: tuple[str, ...] = ()
    """The questions that the logs cannot answer."""
    wanted: tuple[str, ...] = ()
    """The nodes whose missing logs would answer those questions."""
    advice: tuple[str, ...] = ()
    fenced: tuple[str, ...] = ()
    """The nodes that were fenced."""
    resources: tuple[str, ...] = ()
    """The resources that failed, stopped or moved, with their groups and clones. The one that began the
    incident comes first."""


class Skew(NamedTuple):
    """The offset of a node's clock."""

    node: str
    seconds: float
    """How far the node's clock was ahead of the clock that the report uses."""
    lines: tuple[Line, ...] = ()
    """The lines in which two nodes logged the same event, and from which the offset was measured."""


class Lead(NamedTuple):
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
    clock: str = ""
    """The node whose clock is used."""
    zone: int | None = None
    """The time zone of that node, in seconds east of UTC; None if it is unknown."""
    skews: tuple[Skew, ...] = ()
    complete: bool = True
    """False if lines may be missing or were not understood. No incident then says that something did not
    happen."""
    leads: tuple[Lead, ...] = ()
    """If there is no incident: the lines that say that the period was not quiet, the best lead first."""


# Merging the log events of all nodes.

ROUNDING_ERROR = 1.1
"""Seconds by which the time stamps of one message may differ, as some logs have only whole seconds."""
_DUPLICATE_LOOKBACK = 200
"""The number of recent events of a kind that are searched for a duplicate."""


class NodeEvent(NamedTuple):
    """A log event, together with the node that logged it."""

    node: str
    event: Event

    @property
    def time(self) -> float:
        return self.event.time

    @property
    def kind(self) -> str:
        return self.event.kind

    @property
    def line(self) -> Line:
        return Line(self.node, self.event.origin, self.event.number, self.event.line)

    def get(self, name: str) -> str:
        """Returns a field of the event, or an empty string."""
        return self.event.values.get(name, "")

    def step(self, text: str, node: str = "", *, decisive: bool = False) -> Step:
        """Returns a step that quotes this event. `node` defaults to the node that logged it."""
        return Step(self.time, node or self.node, self.kind, text, (self.line,), decisive)


def merge_events(logs: Sequence[NodeLog], kinds: Container[str]) -> list[NodeEvent]:
    """Returns the events of these kinds from all nodes, in order of time. A message that is in several logs
    of a node appears once."""
    entries = [
        NodeEvent(log.node, event) for log in logs for event in _deduplicate(log.events, kinds)
    ]
    return sorted(entries, key=lambda entry: entry.event.time)


def events_between(entries: Sequence[NodeEvent], first: float, last: float) -> Sequence[NodeEvent]:
    """Returns the entries from `first` to `last` inclusive. `entries` must be in order of time."""
    begin = bisect_left(entries, first, key=lambda entry: entry.event.time)
    return entries[begin : bisect_right(entries, last, key=lambda entry: entry.event.time)]


def _deduplicate(events: Iterable[Event], kinds: Container[str]) -> list[Event]:
    """Returns the events of these kinds, with copies of one message from different logs merged."""
    kept: list[Event] = []
    # For each kind: the position in `kept` of each recent event, with the logs in which it was seen. A
    # second such line in the same log is a new event, not a copy.
    recent: dict[str, deque[tuple[int, set[str]]]] = defaultdict(
        lambda: deque(maxlen=_DUPLICATE_LOOKBACK)
    )
    for event in (event for event in events if event.kind in kinds):
        candidates, origin = recent[event.kind], event.origin
        while candidates and kept[candidates[0][0]].time < event.time - ROUNDING_ERROR:
            candidates.popleft()
        for index, origins in candidates:
            if origin not in origins and _fields_agree(kept[index].values, event.values):
                origins.add(origin)
                kept[index] = _merge_copies(kept[index], event)
                break
        else:
            candidates.append((len(kept), {origin}))
            kept.append(event)
    return kept


def _fields_agree(first: Mapping[str, str], second: Mapping[str, str]) -> bool:
    """Returns whether the fields that both events have also have the same values."""
    # The later mapping wins in a merge, so the order matters only if a shared field differs.
    return {**first, **second} == {**second, **first}


def _merge_copies(first: Event, second: Event) -> Event:
    """Returns one event for two copies of a message: the line with more details, at the more precise
    time."""
    best = second if len(second.values) > len(first.values) else first
    # `% 1` is the fraction of a second, which a log with whole seconds lacks.
    time = first.time if first.time % 1 else second.time
    return best._replace(time=time, values={**first.values, **second.values})


# The commands that people ran with sudo.


class SudoCommand(NamedTuple):
    """A command that a person ran with sudo."""

    time: float
    node: str
    user: str
    text: str
    """The command line, without the directory of the program and without passwords."""
    tool: str
    """The name of the program."""
    line: Line

    @property
    def words(self) -> list[str]:
        return self.text.replace("=", " ").split()

    def step(self) -> Step:
        text = f"{self.user} ran: {self.text}"
        return Step(self.time, self.node, "command", text, (self.line,), decisive=True)


def sudo_commands(logs: Sequence[NodeLog]) -> list[SudoCommand]:
    """Returns the commands that were run with sudo, in order of time."""
    parsed = []
    for event in merge_events(logs, {"sudo"}):
        path, blank, arguments = event.get("command").partition(" ")
        tool = path.rpartition("/")[2]
        text = tool + blank + arguments
        parsed.append(
            SudoCommand(event.time, event.node, event.get("user"), text, tool, event.line)
        )
    return parsed
