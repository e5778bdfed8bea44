"""Turns the records of a log into events, and finds the lines that say what went wrong."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache, lru_cache
from typing import NamedTuple

from hadoctor.facts.logs.catalogue import (
    MessageExplanation,
    MessageKind,
    cause_kinds,
    explain_kind,
    explain_message,
    kind_of_symptom,
    match_cause,
    message_kinds,
    search_keys,
)
from hadoctor.facts.logs.records import Record, matching_keys, wall_time
from hadoctor.util.secrets import mask_secrets

__all__ = [
    "UNKNOWN_AGENT_ERROR",
    "UNKNOWN_ERROR",
    "Complaint",
    "Event",
    "MessageExplanation",
    "error_lines",
    "explain_kind",
    "explain_message",
    "kind_of_symptom",
    "quote_best_line",
    "strip_log_prefix",
]

# Events: the records that match a known message.

LOOKBACK_SECONDS = 72 * 3600
"""How far back the logs are read, in seconds."""
SAME_EVENT_SECONDS = 3.0
"""Seconds within which several daemons, logs or nodes report the same event."""
MAX_KEPT_LENGTH = 300
"""The maximum length of a line that is kept."""
CONTEXT_LINES = 2
"""How many of corosync's lines are kept from before an event. The last one alone is often only a
consequence, such as "Can't initialize TOTEM layer"."""
STARTS_AND_EXITS = ("corosync", "stopped", "exited")
"""The kinds of events for a start, a normal stop and a failure of corosync."""
_DIGITS = b"0123456789"
_COROSYNC_MESSAGE = re.compile(r"\[[A-Z]+ *\] (.*)")


class Event(NamedTuple):
    """A log line that matches a known message."""

    kind: str
    """The name of its entry in the catalogue."""
    time: float
    """Seconds since the epoch; 0 if the log has no times."""
    line: str
    origin: str
    """The command or file that the line comes from. Another log may have the same event."""
    values: Mapping[str, str] = {}
    """The named parts of the message."""
    before: tuple[str, ...] = ()
    """The lines that corosync logged just before this one, if the kind has a `context` in the catalogue."""
    number: int = 0
    """The line number in the file; 0 if it is not known."""
    program: str = ""
    """The program as the log names it: pacemaker-controld or crmd, corosync, kernel, pgsql(db)."""
    pid: str = ""


def read_events(
    origin: str, records: Iterable[Record], zone: int, *, history: bool = False
) -> Iterator[Event]:
    """Yields an event for each known message in the records.

    `zone` is the node's time zone in seconds east of UTC. If a message states an earlier time (the value
    `at`), its event gets that time. With `history`, an event has the time of its line and keeps the value
    `at`."""
    last_lines: deque[str] = deque(maxlen=CONTEXT_LINES)
    for when, line, program, pid, number, _ in records:
        before = tuple(last_lines)
        if corosync_line := _COROSYNC_MESSAGE.search(line):
            last_lines.append(corosync_line[1].strip())
        for kind, masked_line, matched in _match_kinds(line, history):
            values = dict(matched)
            # The scheduler logs old failures again whenever it runs. Such a line states when the failure
            # happened, and that time is used, so that the failure does not look new.
            wall = wall_time(values.pop("at")) if "at" in values and not history else None
            yield Event(
                kind.event,
                wall - zone if wall and when - (wall - zone) > SAME_EVENT_SECONDS else when,
                masked_line.strip()[:MAX_KEPT_LENGTH],
                origin,
                {key: value[:MAX_KEPT_LENGTH] for key, value in values.items()},
                tuple(map(quotable, before)) if kind.context else (),
                number,
                program,
                pid,
            )
            if kind.event in STARTS_AND_EXITS:
                last_lines.clear()


@lru_cache(maxsize=2048)
def _match_kinds(line: str, history: bool) -> list[tuple[MessageKind, str, Mapping[str, str]]]:
    """Returns the kinds that match a line, each with the masked line and its values.

    The cache helps because, in the journal and in syslog, a repeated message is the same `line` each
    time."""
    matches: list[tuple[MessageKind, str, Mapping[str, str]]] = []
    masked_line = ""
    for kind in _candidate_kinds(line.encode("utf-8", "replace").translate(None, _DIGITS), history):
        # The values must come from the masked line. Masking is slow, and most lines with a clue do not
        # match, so a line is matched first, and matched again only if masking has changed it.
        if (values := kind.values(line)) is not None and (
            masked_line := masked_line or _mask_secrets(line)
        ) != line:
            values = kind.values(masked_line)
        if values is not None:
            matches.append((kind, masked_line, values))
            if kind.quotes:
                break
    return matches


@lru_cache(maxsize=2048)
def _candidate_kinds(line: bytes, history: bool) -> list[MessageKind]:
    """Returns the kinds whose clues occur in a line without its digits. Cached, as logs are repetitive."""
    keys = matching_keys(search_keys(history=history), line.decode().lower())
    # `key[2]` is the name of the kind: see `SearchKey`.
    return [message_kinds(history=history)[name] for name in dict.fromkeys(key[2] for key in keys)]


def quotable(line: str, limit: int = MAX_KEPT_LENGTH) -> str:
    """Returns text from an unknown program, shortened and with passwords masked."""
    return _mask_secrets(line)[:limit]


def _mask_secrets(line: str) -> str:
    return mask_secrets(line.encode("utf-8", "replace")).decode("utf-8", "replace")


# Complaints: what went wrong according to log lines that the user pasted. Nothing else shows the current
# state, so every known message counts, unless a later one cancels it.

RELATED_SECONDS = 60.0
"""Seconds within which two messages belong together."""
UNKNOWN_ERROR, UNKNOWN_AGENT_ERROR = "unknown-error", "unknown-agent-error"
"""The kinds for errors that the catalogue cannot explain, and that are only offered as hints."""
_NO_ERROR = r"\)(?:\[\d+\])?:\s.{0,30}?\b(?:DEBUG|INFO|NOTICE|WARNING): "
"""Matches an agent's message below the level ERROR. Agents use the same words when a missing device is
expected, as in a probe."""
_RESOURCE = (
    r"\b\w{1,40}\(([\w.-]{1,200})(?::\d+)?\)(?:\[\d+\])?:\s"
    r"|(?<![\w.-])([\w.-]{1,200})_(?:start|stop|monitor|promote|demote)_\d+(?::\d+:stderr|\[)"
    r"|\boperation for ([\w.-]{1,200})(?::\d+)? on "
    r"|\b(?:start|stop|monitor|probe|promote|demote) of ([\w.-]{1,200})(?::\d+)? on "
)
"""Matches the name of a resource in the log line of its agent, of the executor or of the controller. Each
alternative has one group."""


class Complaint(NamedTuple):
    """All occurrences of one kind of message, for one resource if the message names any."""

    kind: str
    line: str
    """The latest of these lines."""
    values: Mapping[str, str] = {}
    times: int = 1
    """How often the message was logged."""
    first: float = 0.0
    last: float = 0.0
    """Seconds since the epoch, as if the log were in UTC; 0 if it has no times."""


def find_complaints(records: Iterable[Record], events: Sequence[Event]) -> tuple[Complaint, ...]:
    """Returns the problems that pasted lines report. `events` are the events that `messages.txt` matches in
    the same records."""
    catalogue = {**message_kinds(), **cause_kinds()}
    understood = {event.line for event in events if catalogue[event.kind].says}
    timeline = [
        event
        for event in _cause_events(records)
        if event.kind != UNKNOWN_ERROR or event.line not in understood
    ]
    timeline = sorted((*events, *timeline), key=lambda event: event.time)
    last_position = {event.kind: number for number, event in enumerate(timeline)}
    times: dict[str, list[float]] = {}
    for event in timeline:
        times.setdefault(event.kind, []).append(event.time)
    cancelled = set(_cancelled_positions(timeline, catalogue))
    groups: dict[tuple[str, str], list[Event]] = {}
    for number, event in enumerate(timeline):
        kind = catalogue[event.kind]
        resolved = any(last_position.get(name, -1) > number for name in kind.until.split())
        expected = any(
            _was_logged(times, name, event.time - RELATED_SECONDS, event)
            for name in kind.unless.split()
        )
        unconfirmed = kind.then and not _was_logged(times, kind.then, event.time, event)
        if kind.says and not (resolved or expected or unconfirmed or number in cancelled):
            subject = event.values.get("resource") or event.values.get("target", "")
            groups.setdefault((event.kind, subject), []).append(event)
    # Several lines repeat what an agent said, but only some of them name its resource. If a kind has a
    # group with a resource, its group without one is a duplicate, and is dropped.
    named = {name for name, subject in groups if subject}
    groups = {key: group for key, group in groups.items() if key[1] or key[0] not in named}
    summaries = (_summarize_events(catalogue[name], group) for (name, _), group in groups.items())
    return tuple(
        summary for summary in summaries if summary.times >= catalogue[summary.kind].enough
    )


def _cancelled_positions(
    timeline: Sequence[Event], catalogue: Mapping[str, MessageKind]
) -> Iterator[int]:
    """Yields the positions of the events that a later message (`kind.undone`) cancelled before their
    consequence (`kind.then`) was logged."""
    for kind in (entry for entry in catalogue.values() if entry.undone):
        pending: dict[frozenset[tuple[str, str]], list[int]] = {}
        for number, event in enumerate(timeline):
            if event.kind == kind.event:
                pending.setdefault(frozenset(event.values.items()), []).append(number)
            elif event.kind == kind.undone:
                yield from pending.pop(frozenset(event.values.items()), ())
            elif event.kind == kind.then:
                pending.clear()


def _cause_events(records: Iterable[Record]) -> Iterator[Event]:
    # Logs are repetitive, so each distinct line is parsed only once.
    read = cache(_cause_event)
    for record in records:
        if event := read(record.line):
            yield event._replace(time=record.time)


def _cause_event(line: str) -> Event | None:
    # Masking is slow, so only lines that match are masked, and then read again.
    for unmasked, _ in match_cause(line):
        if re.search(_NO_ERROR, line) and not unmasked.warns:
            break
        masked_line = quotable(line, len(line)).strip()
        for kind, values in match_cause(masked_line):
            if named := re.search(_RESOURCE, masked_line):
                values.setdefault("resource", named[named.lastindex or 0])
            short = {key: quotable(value) for key, value in values.items()}
            return Event(kind.event, 0, quotable(masked_line), "", short)
    return None


def _was_logged(
    times: Mapping[str, Sequence[float]], kind: str, since: float, event: Event
) -> bool:
    """Returns whether a message of `kind` was logged between `since` and shortly after `event`."""
    kind_times = times.get(kind, ())
    at = bisect_left(kind_times, since)
    return at < len(kind_times) and kind_times[at] - event.time <= RELATED_SECONDS


def _summarize_events(kind: MessageKind, group: Sequence[Event]) -> Complaint:
    # After the first unknown error, the others tend to be its consequences.
    shown = group[0] if kind.event == UNKNOWN_ERROR else group[-1]
    values = dict(shown.values)
    if kind.then:
        # Such a kind lists the values of all lines from its last minute, at most eight for each name.
        together = [event for event in group if shown.time - event.time <= RELATED_SECONDS]
        for key in values:
            values[key] = " ".join(sorted({event.values[key] for event in together})[:8])
    # Several daemons and logs have the same event, so lines from the same second count once. A line without
    # a time gets a unique negative number instead. Events with different `apart` values are counted
    # separately, and the highest count is used.
    moments = {
        (int(event.time) or -number, *map(event.values.get, kind.apart.split()))
        for number, event in enumerate(group)
    }
    count = max(Counter(moment[1:] for moment in moments).values())
    if kind.event == UNKNOWN_ERROR or kind.then:
        return Complaint(kind.event, shown.line, values, 1, shown.time, shown.time)
    return Complaint(kind.event, shown.line, values, count, group[0].time, shown.time)


# Failed actions: picks the lines that say why an action failed from the log of its agent or unit. An exit
# reason is only the agent's last message, and often just a symptom, such as "[findif] failed". The cause is
# in the lines before it, whatever their wording.

MAX_QUOTED_LINES = 3
MAX_FAILURE_DELAY = 300.0
"""The maximum seconds between the failure of a unit and the time that Pacemaker records. A start takes a
while, and a monitor notices a failure late."""
FINAL_SECONDS = 5.0
"""A service logs why it gives up within this many seconds before it ends."""
_ERROR = re.compile(r"(?:ERROR|CRIT): *(.*)")
_UNIT_FAILS = re.compile(r"Failed with result|Failed to start|Dependency failed")
_UNIT_STARTS = re.compile(r"Start(?:ing|ed) ")
_EXIT_REASON = "ocf-exit-reason:"


class _AgentLine(NamedTuple):
    """A line from an agent. `is_error` is false for a warning."""

    pid: str
    text: str
    is_error: bool


def agent_failure_lines(
    records: Iterable[Record], resource: str, task: str, reason: str
) -> tuple[str, ...]:
    """Returns the errors that the agent logged before its exit reason, or else its last warning. Only the
    first failed run in `records` is used."""
    runs: dict[str, list[_AgentLine]] = {}
    for line in _agent_lines(records, resource, task):
        runs.setdefault(line.pid, []).append(line)

    def is_reason(line: _AgentLine) -> bool:
        # Pacemaker cuts a long reason off.
        return bool(reason) and line.text.startswith(reason.removesuffix("...").strip())

    failed = (
        run
        for run in runs.values()
        if any(is_reason(line) if reason else line.is_error for line in run)
    )
    lines = [line for line in next(failed, []) if not is_reason(line)]
    errors = list(dict.fromkeys(line.text for line in lines if line.is_error))
    return tuple(map(quotable, errors[-MAX_QUOTED_LINES:] or [line.text for line in lines[-1:]]))


def agent_timeout_lines(records: Sequence[Record], resource: str, task: str) -> tuple[str, ...]:
    """Returns the first errors, or else the first warnings, of the first run in `records` that timed out.

    Such a run has no exit reason. Duplicates are removed, as an agent that waits for its service repeats
    its messages."""
    action = rf"(?<![\w.-]){re.escape(resource)}(?::\d+)?_{re.escape(task)}_\d+"
    killed = re.compile(action + r"(?:\[|:| process \(PID )(\d+)\W{1,4}timed out")
    pid = next((match[1] for record in records if (match := killed.search(record.line))), None)
    run = [line for line in _agent_lines(records, resource, task) if line.pid == pid]
    texts = [line.text for line in run if line.is_error] or [line.text for line in run]
    return tuple(map(quotable, list(dict.fromkeys(texts))[:MAX_QUOTED_LINES]))


def _agent_lines(records: Iterable[Record], resource: str, task: str) -> Iterator[_AgentLine]:
    """Yields the errors and warnings of a resource's agent. An agent logs under its own name, and the
    executor logs its standard error."""
    name = re.escape(resource) + r"(?::\d+)?"
    agent_log = re.compile(rf"\w\({name}\)\[(\d+)\]:\s+(?:2[\d/]{{9}}_[\d:]{{8}} )?(.*)")
    stderr_log = re.compile(
        rf"(?<![\w.-]){name}_{re.escape(task)}_\d+(?:\[(\d+)\] error output|:(\d+):stderr) \[ (.*) \]"
    )
    for record in records:
        if match := stderr_log.search(record.line):
            text = match[3].removeprefix(_EXIT_REASON).strip()
            if text and text != "-- empty --":
                yield _AgentLine(match[1] or match[2], text, is_error=True)
        elif match := agent_log.search(record.line):
            if error := _ERROR.match(match[2]):
                yield _AgentLine(match[1], error[1].strip(), is_error=True)
            elif match[2].startswith("WARNING: "):
                yield _AgentLine(match[1], match[2].partition(" ")[2].strip(), is_error=False)


def unit_failure_lines(
    records: Sequence[Record], when: float, *, starting: bool
) -> tuple[str, ...]:
    """Returns the last lines of the unit's run that failed at about `when`, or else what systemd logged
    about its end.

    `starting` says that the start failed. Otherwise only recent lines count, as a service that was running
    may have logged old errors."""
    messages = [
        (record.program == "systemd", record.line.partition(": ")[2].strip()) for record in records
    ]
    failed = (
        n
        for n, (by_systemd, text) in enumerate(messages)
        if by_systemd and _UNIT_FAILS.search(text)
    )
    end = min(failed, key=lambda n: abs(records[n].time - when), default=None)
    if end is None or abs(records[end].time - when) > MAX_FAILURE_DELAY:
        return ()
    starts = (n for n in range(end) if messages[n][0] and _UNIT_STARTS.match(messages[n][1]))
    begin = max(starts, default=-1) + 1
    run = list(zip(records, messages, strict=True))[begin : end + 1]
    earliest = 0 if starting else records[end].time - FINAL_SECONDS
    service_lines = [
        text
        for record, (by_systemd, text) in run
        if text and not by_systemd and record.time >= earliest
    ]
    systemd_lines = [text for _, (by_systemd, text) in run if by_systemd]
    # In order of preference: the service's errors, its last two lines, what systemd logged before its final
    # "Failed" line, or that line alone.
    chosen = (
        error_lines(service_lines)[:MAX_QUOTED_LINES]
        or service_lines[-MAX_QUOTED_LINES + 1 :]
        or systemd_lines[-MAX_QUOTED_LINES:][:-1]
        or systemd_lines
    )
    return tuple(map(quotable, chosen))


# Finds the reason among the last lines of a program that failed, whatever their wording.

MAX_HEADLINE_QUOTE = 160
"""The maximum number of characters that a headline quotes."""
_ERROR_WORD = re.compile(
    r"error|crit|emerg|fatal|fail|unable|cannot|can't|could not|couldn't|denied|invalid", re.I
)
_ERROR_LEVEL = re.compile(r"\b(?:error|crit|emerg|fatal|panic): ", re.I)
_SYSTEM_ERROR = re.compile(
    r"\w(?:Error|Exception): |no such (?:file|device)|permission denied|not permitted|already in use"
    r"|no space left|read-only file|too many open|connection refused|no route to|is unreachable"
    r"|cannot assign|cannot allocate|resource busy|is busy|input/output error|not found",
    re.I,
)
"""Matches an exception or the text of an errno, which is closer to the cause than a program's own
message."""
_HARMLESS = re.compile(
    r"Could not (?:set SCHED_RR|set priority|lock memory|increase RLIMIT_MEMLOCK)|Please use '-h'"
)
"""Messages that explain nothing: corosync continues after the first ones, and fence agents end every error
with "Please use '-h'"."""
_RELAYED_STDERR = re.compile(r"\] (?:stderr:|error output) \[ (.*?) ?\]?$")
_PREFIX = re.compile(
    r"(?:^|\s)\[[A-Z]{2,6} *\] |^(?:corosync|pacemaker|sbd)[\w-]*(?:\[\d+\])?:\s"
    r"|^(?:[\d :,-]{23} )?\s*(?:error|crit|emerg|warning|notice|ERROR|WARNING): "
)


def error_lines(lines: Iterable[str]) -> list[str]:
    """Returns the lines that report an error: those with an error level first, otherwise in their order.
    Later errors tend to be consequences of the first."""
    relevant = [line for line in dict.fromkeys(lines) if not _HARMLESS.search(line)]
    errors = [line for line in relevant if _ERROR_WORD.search(line) or _SYSTEM_ERROR.search(line)]
    return sorted(errors, key=lambda line: not _ERROR_LEVEL.search(line))


def quote_best_line(lines: Iterable[str]) -> str:
    """Returns the most informative line, in quotation marks; empty if there is none."""
    relevant = [line for line in lines if not _HARMLESS.search(line)]
    best = [*filter(_SYSTEM_ERROR.search, relevant), *error_lines(relevant), *relevant[-1:]]
    text = strip_log_prefix(best[0]) if best else ""
    if len(text) > MAX_HEADLINE_QUOTE:
        text = text[:MAX_HEADLINE_QUOTE].rsplit(" ", 1)[0] + " …"
    return f'"{text}"' if text else ""


def strip_log_prefix(line: str) -> str:
    """Returns the message of a line without the time, program, subsystem and level before it."""
    if relayed := _RELAYED_STDERR.search(line):
        line = relayed[1]
    while prefix := _PREFIX.search(line):
        line = line[prefix.end() :]
    return line.strip()


class CoveredPeriod(NamedTuple):
    """A period in which a log has lines of any kind. Between two such periods, the log is silent."""

    origin: str
    """The command or file that the log comes from."""
    first: float
    last: float


class NodeLog(NamedTuple):
    """The events in the logs of one node."""

    node: str
    events: tuple[Event, ...]
    """The events in order of time, by the node's own clock. Several logs may have the same event."""
    covered: tuple[CoveredPeriod, ...] = ()
    zone: int | None = None
    """The time zone in seconds east of UTC. If it is unknown, times without a zone were read as UTC."""
    names: Mapping[str, str] = {}
    """The names of the nodes by ID, if a corosync.conf is at hand."""
