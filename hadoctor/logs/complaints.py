"""What went wrong, according to lines that somebody chose. Nothing else says what is true now, so
every known message counts, unless a later one takes it back."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache
from typing import NamedTuple

from hadoctor.logs.catalogue import Kind, causes, kinds
from hadoctor.logs.events import Event, quotable
from hadoctor.logs.explanation import matching
from hadoctor.logs.records import Record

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
    understood = {one.line for one in events if every[one.kind].says}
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
    for one in records:
        if found := read(one.line):
            yield found._replace(time=one.time)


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
    """Whether that kind was logged between `since` and soon after the event."""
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
    count = max(Counter(one[1:] for one in moments).values())
    if kind.event == LEAD or kind.then:
        return Complaint(kind.event, shown.line, values, 1, shown.time, shown.time)
    return Complaint(kind.event, shown.line, values, count, some[0].time, shown.time)
