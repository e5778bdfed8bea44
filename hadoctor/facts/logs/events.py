"""Turns the records of a log into events, and finds the lines that say what went wrong."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache, lru_cache
from typing import NamedTuple

from hadoctor.facts.logs.catalogue import (
    Explanation,
    Kind,
    causes,
    explained,
    explanation,
    kinds,
    known,
    matching,
    signs,
)
from hadoctor.facts.logs.records import Record, showing, wall_time
from hadoctor.util.secrets import masked

__all__ = [
    "AGENT_LEAD",
    "LEAD",
    "Complaint",
    "Event",
    "Explanation",
    "bare",
    "complaints_in",
    "explained",
    "explanation",
    "gist",
    "known",
]

# Turns records into events.

PERIOD = 72 * 3600
"""Seconds that hadoctor looks back."""
ECHO = 3.0
"""Seconds within which several daemons, logs or nodes report the same event."""
SHOWN = 300
"""Maximum length of a line that is kept."""
LAST_WORDS = 2
"""The last line is often only a consequence: "Can't initialize TOTEM layer"."""
STARTS_AND_EXITS = ("corosync", "stopped", "exited")
_DIGITS = b"0123456789"
_OF_COROSYNC = re.compile(r"\[[A-Z]+ *\] (.*)")


class Event(NamedTuple):
    kind: str
    """From `messages.txt`."""
    time: float
    """Seconds since the epoch; 0 if the log has no times."""
    line: str
    origin: str
    """The command or file that it comes from. Another log may have the same event."""
    values: Mapping[str, str] = {}
    """The named parts of the message."""
    before: tuple[str, ...] = ()
    """What corosync logged last, if the kind has a `context`."""
    number: int = 0
    """Of the line in its file; 0 if it is not known."""
    program: str = ""
    """As the log names it: pacemaker-controld or crmd, corosync, kernel, pgsql(db)."""
    pid: str = ""


def events(
    origin: str, records: Iterable[Record], zone: int, *, history: bool = False
) -> Iterator[Event]:
    """`zone`: that of the node, in seconds east of UTC. For `history`, an event has the time of
    its line, and keeps the value `at`."""
    said: deque[str] = deque(maxlen=LAST_WORDS)
    for when, line, program, pid, number, _ in records:
        before = tuple(said)
        if own := _OF_COROSYNC.search(line):
            said.append(own[1].strip())
        for kind, safe, matched in _matches(line, history):
            values = dict(matched)
            # The scheduler repeats old failures whenever it runs.
            wall = wall_time(values.pop("at")) if "at" in values and not history else None
            yield Event(
                kind.event,
                wall - zone if wall and when - (wall - zone) > ECHO else when,
                safe.strip()[:SHOWN],
                origin,
                {key: value[:SHOWN] for key, value in values.items()},
                tuple(map(quotable, before)) if kind.context else (),
                number,
                program,
                pid,
            )
            if kind.event in STARTS_AND_EXITS:
                said.clear()


@lru_cache(maxsize=2048)
def _matches(line: str, history: bool) -> list[tuple[Kind, str, Mapping[str, str]]]:
    """The kinds of a line, each with the masked line and its values. In the journal and in syslog,
    a repeated message is the same `line` each time."""
    found: list[tuple[Kind, str, Mapping[str, str]]] = []
    safe = ""
    for kind in _possible(line.encode("utf-8", "replace").translate(None, _DIGITS), history):
        # Masking takes longer than matching twice, and most lines with a clue do not match.
        if (values := kind.values(line)) is not None and (safe := safe or _masked(line)) != line:
            values = kind.values(safe)
        if values is not None:
            found.append((kind, safe, values))
            if kind.quotes:
                break
    return found


@lru_cache(maxsize=2048)
def _possible(line: bytes, history: bool) -> list[Kind]:
    """The kinds with a clue in a line without its digits. Logs repeat themselves."""
    found = showing(signs(history=history), line.decode().lower())
    return [kinds(history=history)[name] for name in dict.fromkeys(one[2] for one in found)]


def quotable(line: str, most: int = SHOWN) -> str:
    """Text of an unknown program, short and without passwords."""
    return _masked(line)[:most]


def _masked(line: str) -> str:
    return masked(line.encode("utf-8", "replace")).decode("utf-8", "replace")


# What went wrong, according to lines that somebody chose. Nothing else says what is true now, so
# every known message counts, unless a later one takes it back.

SOON = 60.0
"""Seconds within which two messages belong together."""
LEAD, AGENT_LEAD = "unknown-error", "unknown-agent-error"
"""The kinds of errors that the catalogue cannot explain."""
_NO_ERROR = r"\)(?:\[\d+\])?:\s.{0,30}?\b(?:DEBUG|INFO|NOTICE|WARNING): "
"""Agents use the same words when a missing device is expected, as in a probe."""
_RESOURCE = (
    r"\b\w{1,40}\(([\w.-]{1,200})(?::\d+)?\)(?:\[\d+\])?:\s"
    r"|(?<![\w.-])([\w.-]{1,200})_(?:start|stop|monitor|promote|demote)_\d+(?::\d+:stderr|\[)"
    r"|\boperation for ([\w.-]{1,200})(?::\d+)? on "
    r"|\b(?:start|stop|monitor|probe|promote|demote) of ([\w.-]{1,200})(?::\d+)? on "
)


class Complaint(NamedTuple):
    """A kind of message, for one resource if it names any."""

    kind: str
    line: str
    """The latest of these lines."""
    values: Mapping[str, str] = {}
    times: int = 1
    first: float = 0.0
    last: float = 0.0
    """Seconds since the epoch, as if the log were in UTC; 0 if it has no times."""


def complaints(records: Iterable[Record], events: Sequence[Event]) -> tuple[Complaint, ...]:
    """`events`: those of `messages.txt` in the same records."""
    every = {**kinds(), **causes()}
    understood = {event.line for event in events if every[event.kind].says}
    found = [one for one in _causes(records) if one.kind != LEAD or one.line not in understood]
    found = sorted((*events, *found), key=lambda one: one.time)
    latest = {one.kind: number for number, one in enumerate(found)}
    times: dict[str, list[float]] = {}
    for one in found:
        times.setdefault(one.kind, []).append(one.time)
    undone = set(_undone(found, every))
    groups: dict[tuple[str, str], list[Event]] = {}
    for number, one in enumerate(found):
        kind = every[one.kind]
        over = any(latest.get(name, -1) > number for name in kind.until.split())
        expected = any(_logged(times, name, one.time - SOON, one) for name in kind.unless.split())
        alone = kind.then and not _logged(times, kind.then, one.time, one)
        if kind.says and not (over or expected or alone or number in undone):
            subject = one.values.get("resource") or one.values.get("target", "")
            groups.setdefault((one.kind, subject), []).append(one)
    # Of the lines that repeat what an agent said, only some name its resource.
    named = {name for name, subject in groups if subject}
    groups = {key: some for key, some in groups.items() if key[1] or key[0] not in named}
    made = (_complaint(every[name], some) for (name, _), some in groups.items())
    return tuple(one for one in made if one.times >= every[one.kind].enough)


def _undone(found: Sequence[Event], every: Mapping[str, Kind]) -> Iterator[int]:
    """The numbers of the events that were over before what should follow from them."""
    for kind in (one for one in every.values() if one.undone):
        lasting: dict[frozenset[tuple[str, str]], list[int]] = {}
        for number, one in enumerate(found):
            if one.kind == kind.event:
                lasting.setdefault(frozenset(one.values.items()), []).append(number)
            elif one.kind == kind.undone:
                yield from lasting.pop(frozenset(one.values.items()), ())
            elif one.kind == kind.then:
                lasting.clear()


def _causes(records: Iterable[Record]) -> Iterator[Event]:
    # Logs repeat themselves.
    read = cache(_read)
    for record in records:
        if found := read(record.line):
            yield found._replace(time=record.time)


def _read(line: str) -> Event | None:
    # Masking is slow, so only lines that match are masked, and then read again.
    for first, _ in matching(line):
        if re.search(_NO_ERROR, line) and not first.warns:
            break
        safe = quotable(line, len(line)).strip()
        for kind, values in matching(safe):
            if named := re.search(_RESOURCE, safe):
                values.setdefault("resource", named[named.lastindex or 0])
            short = {key: quotable(value) for key, value in values.items()}
            return Event(kind.event, 0, quotable(safe), "", short)
    return None


def _logged(times: Mapping[str, Sequence[float]], kind: str, since: float, event: Event) -> bool:
    """Returns whether that kind was logged between `since` and soon after the event."""
    own = times.get(kind, ())
    at = bisect_left(own, since)
    return at < len(own) and own[at] - event.time <= SOON


def _complaint(kind: Kind, some: Sequence[Event]) -> Complaint:
    # After the first unknown error, the others tend to be its consequences.
    shown = some[0] if kind.event == LEAD else some[-1]
    values = dict(shown.values)
    if kind.then:
        together = [one for one in some if shown.time - one.time <= SOON]
        for key in values:
            values[key] = " ".join(sorted({one.values[key] for one in together})[:8])
    # Several daemons and logs have the same event.
    moments = {
        (int(one.time) or -number, *map(one.values.get, kind.apart.split()))
        for number, one in enumerate(some)
    }
    count = max(Counter(moment[1:] for moment in moments).values())
    if kind.event == LEAD or kind.then:
        return Complaint(kind.event, shown.line, values, 1, shown.time, shown.time)
    return Complaint(kind.event, shown.line, values, count, some[0].time, shown.time)


# Picks the lines that tell why an action failed, from what its agent or its unit logged.
#
# An exit reason is the agent's last word, and often only a symptom: "[findif] failed". The cause is in
# the lines before it, whatever their wording.

MOST = 3
NEAR = 300.0
"""Seconds between the failure of a unit and the time that Pacemaker records: a start takes a while,
and a monitor notices it late."""
LAST_MOMENT = 5.0
"""Seconds before its end in which a service has logged why it gives up."""
_ERROR = re.compile(r"(?:ERROR|CRIT): *(.*)")
_UNIT_FAILS = re.compile(r"Failed with result|Failed to start|Dependency failed")
_UNIT_STARTS = re.compile(r"Start(?:ing|ed) ")
_EXIT_REASON = "ocf-exit-reason:"


class _Line(NamedTuple):
    pid: str
    text: str
    grave: bool


def of_agent(records: Iterable[Record], resource: str, task: str, reason: str) -> tuple[str, ...]:
    """Of the first run in `records` that went wrong: its errors before the exit reason, or else
    its last warning."""
    runs: dict[str, list[_Line]] = {}
    for line in _agent_lines(records, resource, task):
        runs.setdefault(line.pid, []).append(line)

    def is_reason(line: _Line) -> bool:
        # Pacemaker cuts a long reason off.
        return bool(reason) and line.text.startswith(reason.removesuffix("...").strip())

    failed = (run for run in runs.values() if any(is_reason(x) if reason else x.grave for x in run))
    said = [one for one in next(failed, []) if not is_reason(one)]
    grave = list(dict.fromkeys(one.text for one in said if one.grave))
    return tuple(map(quotable, grave[-MOST:] or [one.text for one in said[-1:]]))


def of_killed_agent(records: Sequence[Record], resource: str, task: str) -> tuple[str, ...]:
    """Of the first run in `records` that timed out, and so has no exit reason: its first errors, or
    else its first warnings. An agent that waits for its service repeats them."""
    action = rf"(?<![\w.-]){re.escape(resource)}(?::\d+)?_{re.escape(task)}_\d+"
    killed = re.compile(action + r"(?:\[|:| process \(PID )(\d+)\W{1,4}timed out")
    pid = next((found[1] for record in records if (found := killed.search(record.line))), None)
    run = [one for one in _agent_lines(records, resource, task) if one.pid == pid]
    said = [one.text for one in run if one.grave] or [one.text for one in run]
    return tuple(map(quotable, list(dict.fromkeys(said))[:MOST]))


def _agent_lines(records: Iterable[Record], resource: str, task: str) -> Iterator[_Line]:
    """An agent logs under its own name, and the executor logs its standard error."""
    name = re.escape(resource) + r"(?::\d+)?"
    own = re.compile(rf"\w\({name}\)\[(\d+)\]:\s+(?:2[\d/]{{9}}_[\d:]{{8}} )?(.*)")
    printed = re.compile(
        rf"(?<![\w.-]){name}_{re.escape(task)}_\d+(?:\[(\d+)\] error output|:(\d+):stderr) \[ (.*) \]"
    )
    for record in records:
        if found := printed.search(record.line):
            text = found[3].removeprefix(_EXIT_REASON).strip()
            if text and text != "-- empty --":
                yield _Line(found[1] or found[2], text, grave=True)
        elif found := own.search(record.line):
            if error := _ERROR.match(found[2]):
                yield _Line(found[1], error[1].strip(), grave=True)
            elif found[2].startswith("WARNING: "):
                yield _Line(found[1], found[2].partition(" ")[2].strip(), grave=False)


def of_unit(records: Sequence[Record], when: float, *, starting: bool) -> tuple[str, ...]:
    """The last lines of the unit's run that failed at about that time, or else what systemd says about
    its end. `starting`: whether its start failed; a service that ran may have logged old errors."""
    said = [
        (record.program == "systemd", record.line.partition(": ")[2].strip()) for record in records
    ]
    failed = (n for n, (manager, text) in enumerate(said) if manager and _UNIT_FAILS.search(text))
    end = min(failed, key=lambda n: abs(records[n].time - when), default=None)
    if end is None or abs(records[end].time - when) > NEAR:
        return ()
    starts = (n for n in range(end) if said[n][0] and _UNIT_STARTS.match(said[n][1]))
    begin = max(starts, default=-1) + 1
    run = list(zip(records, said, strict=True))[begin : end + 1]
    recent = 0 if starting else records[end].time - LAST_MOMENT
    own = [text for one, (manager, text) in run if text and not manager and one.time >= recent]
    told = [text for _, (manager, text) in run if manager]
    found = complaints_in(own)[:MOST] or own[-MOST + 1 :] or told[-MOST:][:-1] or told
    return tuple(map(quotable, found))


# Finds the reason among the last lines of a program that failed, whatever their wording.

LONGEST = 160
"""Characters of a quote in a headline."""
_COMPLAINT = re.compile(
    r"error|crit|emerg|fatal|fail|unable|cannot|can't|could not|couldn't|denied|invalid", re.I
)
_GRAVE = re.compile(r"\b(?:error|crit|emerg|fatal|panic): ", re.I)
_OF_SYSTEM = re.compile(
    r"\w(?:Error|Exception): |no such (?:file|device)|permission denied|not permitted|already in use"
    r"|no space left|read-only file|too many open|connection refused|no route to|is unreachable"
    r"|cannot assign|cannot allocate|resource busy|is busy|input/output error|not found",
    re.I,
)
"""An exception or the text of an errno: nearer to the cause than what a program makes of it."""
_HARMLESS = re.compile(
    r"Could not (?:set SCHED_RR|set priority|lock memory|increase RLIMIT_MEMLOCK)|Please use '-h'"
)
"""Corosync continues after these, and fence agents end every error with the last one."""
_PASSED_ON = re.compile(r"\] (?:stderr:|error output) \[ (.*?) ?\]?$")
_PREFIX = re.compile(
    r"(?:^|\s)\[[A-Z]{2,6} *\] |^(?:corosync|pacemaker|sbd)[\w-]*(?:\[\d+\])?:\s"
    r"|^(?:[\d :,-]{23} )?\s*(?:error|crit|emerg|warning|notice|ERROR|WARNING): "
)


def complaints_in(lines: Iterable[str]) -> list[str]:
    """Those that report an error. Later ones tend to be consequences of the first."""
    own = [line for line in dict.fromkeys(lines) if not _HARMLESS.search(line)]
    found = [line for line in own if _COMPLAINT.search(line) or _OF_SYSTEM.search(line)]
    return sorted(found, key=lambda line: not _GRAVE.search(line))


def gist(lines: Iterable[str]) -> str:
    """The most telling line, in quotes; empty if there is none."""
    own = [line for line in lines if not _HARMLESS.search(line)]
    best = [*filter(_OF_SYSTEM.search, own), *complaints_in(own), *own[-1:]]
    text = bare(best[0]) if best else ""
    if len(text) > LONGEST:
        text = text[:LONGEST].rsplit(" ", 1)[0] + " …"
    return f'"{text}"' if text else ""


def bare(line: str) -> str:
    """Without the time, program, subsystem and level before the message."""
    if passed := _PASSED_ON.search(line):
        line = passed[1]
    while prefix := _PREFIX.search(line):
        line = line[prefix.end() :]
    return line.strip()


# The events in the logs of one node, and the time that these logs cover.


class Covered(NamedTuple):
    """A stretch of one log with lines of any kind. Between two stretches, the log is silent."""

    origin: str
    """As in `Event`."""
    first: float
    last: float


class NodeLog(NamedTuple):
    node: str
    events: tuple[Event, ...]
    """In order of time, by the node's own clock. Several logs may have the same event."""
    covered: tuple[Covered, ...] = ()
    zone: int | None = None
    """In seconds east of UTC. If it is unknown, times without a zone were read as UTC."""
    names: Mapping[str, str] = {}
    """The names of the nodes by ID, if a corosync.conf is at hand."""
