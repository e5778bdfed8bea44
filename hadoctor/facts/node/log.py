"""Defines the facts about the events in the logs of a node, and sums those events up."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby, pairwise
from typing import NamedTuple

from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.logs.catalogue import kind_of_symptom, message_kinds
from hadoctor.facts.logs.complaints import Complaint
from hadoctor.facts.logs.events import STARTS_AND_EXITS, CoveredPeriod, Event, NodeLog
from hadoctor.facts.stored_names import stored_as
from hadoctor.host_name import short_name

SAME_EVENT_SECONDS = 5.0
"""Seconds within which all daemons log the same event."""
QUIET_SECONDS, QUIET_FACTOR = 45.0, 3
"""A series of messages has ended after this many seconds, and this many times its longest pause."""
SERIES_SECONDS = 600.0
"""Messages from more than this many seconds before the last one belong to an earlier series."""
TROUBLE_KINDS = frozenset(
    {"fenced", "sbd", "not fenced", "decided", "left", "token", "paused"}
    | {"failed", "killed", "out-of-memory", "corosync-lost"}
)
"""The kinds of events that make it worthwhile to search the logs for an incident."""


class Symptom(NamedTuple):
    """All occurrences of one known message in a period. `kind` is a name from
    hadoctor/facts/logs/messages/."""

    kind: str
    times: int
    """How often it was logged."""
    line: str
    """The latest of these lines."""
    origin: str
    """The command or file that it comes from."""
    first: float | None = None
    last: float | None = None
    """Seconds since the epoch; None if the log has no times."""

    @property
    def values(self) -> Mapping[str, str]:
        """Returns the named parts of the line."""
        kind = kind_of_symptom(self.kind)
        return (kind.values(self.line) if kind else None) or {}


class LinkDowns(NamedTuple):
    """Messages of knet about a link that went down: `link: host: 2 link: 0 is down`."""

    nodeid: int
    link: int
    times: int
    line: str
    """The latest of these lines."""
    origin: str
    last: float | None = None
    """The time of the latest line in seconds since the epoch; None if the log has no times."""


class Stuck(NamedTuple):
    """A retransmission that makes no progress: the latest consecutive `Retransmit List:` lines that begin
    with the same message, which is the oldest one that a node is missing."""

    message: str
    """The sequence number of that message, as corosync prints it."""
    times: int
    """The number of these lines. The other fields are like those of `Symptom`."""
    line: str
    origin: str
    first: float | None = None
    last: float | None = None


class FailedExit(NamedTuple):
    """What corosync logged last before it exited with an error."""

    lines: tuple[str, ...]
    origin: str
    last: float | None = None
    """The time of the exit in seconds since the epoch; None if the log has no times."""


class AgentError(NamedTuple):
    """What the agent of a resource last wrote to standard error on this node."""

    resource: str
    action: str
    line: str
    origin: str


@ignored_when_comparing_snapshots
@stored_as(
    origins="read",
    is_truncated="cut",
    link_downs="downs",
    stuck_retransmit="stuck",
    corosync_running="running",
)
class Log(NamedTuple):
    """What the logs of a node say.

    `events` cover three days. The symptoms and the other summaries cover the current period (see `since`).
    Facts saved by hadoctor 0.1 have only the summaries."""

    symptoms: tuple[Symptom, ...] = ()
    origins: tuple[str, ...] = ()
    """The commands and files that were read."""
    since: float = 0.0
    """The start of the current period: an hour ago, or the start of corosync if that was later."""
    now: float = 0.0
    """When the logs were read, in seconds since the epoch."""
    is_truncated: bool = False
    """Whether some of the log was not read because of its size."""
    link_downs: tuple[LinkDowns, ...] = ()
    """One entry for each link that went down."""
    stuck_retransmit: Stuck | None = None
    failed_exit: FailedExit | None = None
    """None if corosync runs, or exited normally."""
    agent_errors: tuple[AgentError, ...] = ()
    conf_written: float = 0.0
    """When corosync.conf was last changed, if corosync is not running."""
    events: tuple[Event, ...] = ()
    """All events in the order of each log, including those from before a restart or reboot."""
    names: Mapping[str, str] = {}
    """The names of the nodes, by ID."""
    corosync_running: bool = True
    """Whether corosync runs."""
    pasted: bool = False
    """Whether the user pasted these lines. They then make up the period, and `now` is the time of the last
    one."""
    complaints: tuple[Complaint, ...] = ()
    """The problems that pasted lines report, one for each kind of message: see `find_complaints`."""

    def events_between(self, since: float, until: float = float("inf")) -> list[Event]:
        """Returns the events of a period. Events without a time count as the latest."""
        return [event for event in self.events if since <= (event.time or self.now) < until]

    def symptoms_between(self, since: float, until: float = float("inf")) -> tuple[Symptom, ...]:
        """Returns the symptoms in a period."""
        return tuple(
            _count_symptoms(self.events_between(since, until), running=self.corosync_running)
        )

    def recent_events(self, seconds: float, kind: str, **values: str) -> list[Event]:
        """Returns the events of a kind that have these values, from the last `seconds` of the current
        period."""
        recent = self.events_between(max(self.since, self.now - seconds))
        matches = (event for event in recent if values.items() <= event.values.items())
        return max(_group_by_log(matches, kind), key=len, default=[])

    def has_ended(self, events: Iterable[Event]) -> bool:
        """Returns whether these messages have stopped for much longer than they ever paused; False if there
        are none, or their times are unknown."""
        times = sorted(event.time for event in events if event.time)
        if not times:
            return False
        series = [time for time in times if time >= times[-1] - SERIES_SECONDS]
        longest = max((later - earlier for earlier, later in pairwise(series)), default=0.0)
        return self.now - times[-1] > max(QUIET_SECONDS, QUIET_FACTOR * longest)

    def summarized(self) -> Log:
        """Returns a copy with the summaries computed from the events."""
        recent = self.events_between(self.since)
        # Pasted lines may be from different time zones, so their times do not show which failures came
        # before the last start.
        recent = recent if self.pasted else _without_earlier_failures(recent)
        errors = {
            (event.origin, event.values.get("resource", ""), event.values.get("action", "")): event
            for event in recent
            # Agents also complain in a probe that rightly finds nothing. On a live node, a failed probe has
            # its lines in `Failure.logged`.
            if event.kind == "agent-error" and (self.pasted or not event.values.get("probe"))
        }
        return self._replace(
            symptoms=tuple(_count_symptoms(recent, running=self.corosync_running)),
            link_downs=tuple(sorted(_link_downs(recent))),
            stuck_retransmit=max(
                _stuck_retransmits(recent), key=lambda stuck: stuck.times, default=None
            ),
            failed_exit=None if self.corosync_running else next(_failed_exits(recent), None),
            agent_errors=tuple(
                AgentError(resource, action, event.values.get("text", ""), origin)
                for (origin, resource, action), event in errors.items()
            ),
        )

    def conf_changed_after(self, symptom: Symptom) -> bool:
        # Log times are cut off after the seconds, so the line may be up to a second later than it says.
        return symptom.last is not None and self.conf_written > symptom.last + 1

    def down(self, nodeid: int, link: int) -> LinkDowns | None:
        return next(
            (down for down in self.link_downs if (down.nodeid, down.link) == (nodeid, link)), None
        )


@ignored_when_comparing_snapshots
class RecentLog(NamedTuple):
    """The events that `hadoctor history` reads, from shortly before a node's trouble began. A node without
    trouble lacks this fact."""

    events: tuple[Event, ...] = ()
    covered: tuple[CoveredPeriod, ...] = ()
    """The periods in which the logs have lines of any kind."""
    zone: int | None = None
    """The time zone in seconds east of UTC; None if it is unknown."""
    names: Mapping[str, str] = {}
    """The names of the nodes by ID."""
    complete: bool = True
    """False if lines may be missing or were not understood."""

    def of_node(self, node: str) -> NodeLog:
        return NodeLog(short_name(node), self.events, self.covered, self.zone, self.names)


def _group_by_log(events: Iterable[Event], *wanted: str) -> list[list[Event]]:
    """Returns the events of the wanted kinds, grouped by log. The journal and a file often have the same
    events, so the groups must not be added up."""
    by_origin: dict[str, list[Event]] = {}
    for event in events:
        if event.kind in wanted:
            by_origin.setdefault(event.origin, []).append(event)
    return list(by_origin.values())


def _without_earlier_failures(events: Sequence[Event]) -> list[Event]:
    """Removes the failures from before the last start of corosync, which do not explain why it is down
    now."""
    failures = {
        "exited",
        *(kind.event for kind in message_kinds().values() if kind.only_while_stopped),
    }
    # A log file has only whole seconds, while the journal has fractions. One second is subtracted, so that
    # a failure in the file does not seem to precede the start in the journal.
    start = max((event.time for event in events if event.kind == "corosync"), default=0.0) - 1
    return [event for event in events if not (event.kind in failures and 0 < event.time < start)]


def _count_symptoms(events: Sequence[Event], *, running: bool) -> Iterator[Symptom]:
    for kind in filter(
        None, map(message_kinds().get, dict.fromkeys(event.kind for event in events))
    ):
        if not kind.meaning or (kind.only_while_stopped and running):
            continue
        per_log = []
        for group in _group_by_log(events, kind.event):
            times = sorted(event.time for event in group if event.time)
            alike = Counter(
                tuple(map(event.values.get, kind.counted_by.split())) for event in group
            )
            count = max(alike.values())
            # Lines of several daemons that are close in time count as one.
            if kind.is_echoed and times:
                count = 1 + sum(
                    later - earlier > SAME_EVENT_SECONDS for earlier, later in pairwise(times)
                )
            best = next(
                (
                    event
                    for event in reversed(group)
                    if re.search(kind.best_line_pattern, event.line)
                ),
                group[-1],
            )
            span = min(times, default=None), max(times, default=None)
            per_log.append(Symptom(kind.name, count, best.line, best.origin, *span))
        yield max(per_log, key=lambda symptom: symptom.times)


def _link_downs(events: Sequence[Event]) -> Iterator[LinkDowns]:
    links: dict[tuple[int, int], list[Event]] = {}
    for event in events:
        if event.kind == "link":
            links.setdefault((int(event.values["id"]), int(event.values["link"])), []).append(event)
    for link, link_events in links.items():
        group = max(_group_by_log(link_events, "link"), key=len)
        yield LinkDowns(*link, len(group), group[-1].line, group[-1].origin, group[-1].time or None)


def _stuck_retransmits(events: Sequence[Event]) -> Iterator[Stuck]:
    for group in _group_by_log(
        (event for event in events if "oldest" in event.values), "retransmits"
    ):
        _, final_run = next(groupby(reversed(group), lambda event: event.values))
        newest_first = list(final_run)
        last = newest_first[0]
        span = newest_first[-1].time or None, last.time or None
        yield Stuck(last.values["oldest"], len(newest_first), last.line, last.origin, *span)


def _failed_exits(events: Sequence[Event]) -> Iterator[FailedExit]:
    for *_, last in _group_by_log(events, *STARTS_AND_EXITS):
        if last.kind == "exited":
            yield FailedExit(last.lines_before, last.origin, last.time or None)
