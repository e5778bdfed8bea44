"""Incidents and their evidence: the events of all nodes in one order. Times are seconds since the
epoch."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict, deque
from collections.abc import Container, Iterable, Mapping, Sequence
from enum import Enum
from typing import NamedTuple

from hadoctor.facts.logs.events import Event, NodeLog

# Incidents, as all reports read them. Times are seconds since the epoch, by one clock.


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


# The events of all nodes in one order, and the steps that quote them.

ROUNDED = 1.1
"""Seconds by which the stamps of one message differ, as some logs have no fractions."""
_COMPARED = 200
"""How far back to look for the copy of a message."""


class Seen(NamedTuple):
    node: str
    """Whose log it is."""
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
        return self.event.values.get(name, "")

    def step(self, text: str, node: str = "", *, decisive: bool = False) -> Step:
        return Step(self.time, node or self.node, self.kind, text, (self.line,), decisive)


def merged(logs: Sequence[NodeLog], kinds: Container[str]) -> list[Seen]:
    """In order of time. A message that is in several logs of a node appears once."""
    found = [Seen(log.node, one) for log in logs for one in _once(log.events, kinds)]
    return sorted(found, key=lambda one: one.event.time)


def between(seen: Sequence[Seen], first: float, last: float) -> Sequence[Seen]:
    """A part of what `merged` returns."""
    begin = bisect_left(seen, first, key=lambda one: one.event.time)
    return seen[begin : bisect_right(seen, last, key=lambda one: one.event.time)]


def _once(events: Iterable[Event], kinds: Container[str]) -> list[Event]:
    kept: list[Event] = []
    recent: dict[str, deque[tuple[int, set[str]]]] = defaultdict(lambda: deque(maxlen=_COMPARED))
    for event in (event for event in events if event.kind in kinds):
        others, origin = recent[event.kind], event.origin
        while others and kept[others[0][0]].time < event.time - ROUNDED:
            others.popleft()
        for index, origins in others:
            if origin not in origins and _agree(kept[index].values, event.values):
                origins.add(origin)
                kept[index] = _both(kept[index], event)
                break
        else:
            others.append((len(kept), {origin}))
            kept.append(event)
    return kept


def _agree(one: Mapping[str, str], other: Mapping[str, str]) -> bool:
    """Returns whether the names that both have also have the same values."""
    return {**one, **other} == {**other, **one}


def _both(first: Event, second: Event) -> Event:
    """The line with more details, at the more precise time."""
    best = second if len(second.values) > len(first.values) else first
    time = first.time if first.time % 1 else second.time
    return best._replace(time=time, values={**first.values, **second.values})


# The commands that people ran with sudo.

_SHELLS = ("pcs", "crm")
_TOOLS = "cibadmin booth attrd_updater crm_resource crm_attribute crm_standby crm_ticket crm_shadow"
_CHANGING = (
    "move ban migrate relocate clear unmigrate unmove update set unset create delete remove add"
    " disable enable stop start restart standby unstandby online cleanup refresh edit load cib-push"
    " prefers avoids meta param promote demote manage ready maintenance unmaintenance grant revoke"
    " primitive group ungroup clone colocation order location property rsc_defaults"
)
_READING = "status list --help --version --query -Q -G --locate -W --list -L --why --wait"


class Typed(NamedTuple):
    """A command that a person typed."""

    time: float
    node: str
    user: str
    text: str
    """Without the folder of the program, and without passwords."""
    tool: str
    line: Line

    @property
    def words(self) -> list[str]:
        return self.text.replace("=", " ").split()

    def step(self) -> Step:
        text = f"{self.user} ran: {self.text}"
        return Step(self.time, self.node, "command", text, (self.line,), decisive=True)


def changes_cluster(command: str) -> bool:
    """Returns whether it may change the CIB or a node attribute."""
    tool, words = command.partition(" ")[0], set(command.replace("=", " ").split())
    if tool in _SHELLS:
        return bool(words & set(_CHANGING.split())) and not words & {"show", "config", "help"}
    return tool in _TOOLS.split() and not words & set(_READING.split())


def commands(logs: Sequence[NodeLog]) -> list[Typed]:
    """In order of time."""
    found = []
    for one in merged(logs, {"sudo"}):
        path, blank, arguments = one.get("command").partition(" ")
        tool = path.rpartition("/")[2]
        text = tool + blank + arguments
        found.append(Typed(one.time, one.node, one.get("user"), text, tool, one.line))
    return found
