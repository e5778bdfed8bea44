"""Gives the lines of logs the years and zones that they leave out."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.logs.records import LINE_MAX, Record, record
from hadoctor.logs.scan import FOUND, Scan
from hadoctor.logs.times import DAY, QUARTER, Stamp, stamp, wall_time

Zones = Sequence[tuple[float, int]]
"""Zones in seconds east of UTC, each with a time that a clock showed in it; in order of time."""
_KEPT = re.compile(r"(\d{1,12})(.)(.*)")
_DISORDER = 45 * DAY
"""How much later than the next line a line may be, and still be from the same year."""
_YEAR = re.compile(r"\b2\d{3}\b")


class Line(NamedTuple):
    what: str
    """See `scan.FOUND`."""
    stamp: Stamp
    record: Record
    """Its time is what the clock showed, as if that were UTC."""


def dated(scans: Sequence[Scan], now: float) -> list[list[Line]]:
    """The lines of each log, with their years."""
    logs = [list(_lines(one)) for one in scans]
    stated = sorted(filter(None, map(_stated, logs)))
    anchor = stated[len(stated) // 2] if stated else 0
    return [
        _with_years(lines, _latest(lines, scan.written, anchor, now))
        for scan, lines in zip(scans, logs, strict=True)
    ]


def zones(lines: Sequence[Line], known: Zones) -> Zones:
    """Those of the lines of one node that state none. A message that is in two logs says it best,
    as the journal can be printed in any zone. `known`: what the node itself says."""
    stating = [one for one in lines if one.stamp.zone is not None]
    if len(stating) == len(lines) and known:
        return known
    messages = [one for one in stating if one.what == FOUND]
    counts = Counter(map(_key, messages))
    times = {_key(one): one.record.time - (one.stamp.zone or 0) for one in messages}
    found = []
    for one in lines if messages else ():
        if one.stamp.zone is None and one.what == FOUND and counts[key := _key(one)] == 1:
            zone = round((one.record.time - times[key]) / QUARTER) * QUARTER
            found += [(one.record.time, zone)] if abs(zone) <= 14 * 3600 else []
    # A periodic message that only one log has kept can match another of its kind.
    often = Counter(zone for _, zone in found)
    found = [one for one in found if often[one[1]] > 2 or often[one[1]] * 2 >= len(found)]
    # Seconds since the epoch say nothing about the node's zone.
    stated = ((one.record.time, one.stamp.zone or 0) for one in stating if one.stamp.year > 1970)
    return sorted(found) or known or sorted(stated)


def in_utc(line: Line, known: Zones) -> float:
    """By the zone that is nearest in time, as summer time may begin or end in a log."""
    wall, zone = line.record.time, line.stamp.zone
    if zone is None and known:
        at = bisect_left(known, (wall,))
        zone = min(known[max(0, at - 1) : at + 1], key=lambda one: abs(one[0] - wall))[1]
    return wall - (zone or 0)


def _lines(scan: Scan) -> Iterator[Line]:
    for number, what, text in _KEPT.findall(scan.text.decode("utf-8", "replace")):
        if timed := stamp(text):
            yield Line(what, timed, record(text[:LINE_MAX], 0, int(number)))


def _stated(lines: Sequence[Line]) -> float:
    """A late time in a log, if a stamp or a date inside a message has its year."""
    if full := next((one for one in reversed(lines) if one.stamp.year), None):
        return full.stamp.wall(0)
    for one in reversed(lines):
        inside = wall_time(one.record.line) if _YEAR.search(one.record.line) else None
        # Messages also mention days that are long past.
        if inside and inside - DAY < (wall := one.stamp.wall(inside + 30 * DAY)):
            return wall
    return 0


def _latest(lines: Sequence[Line], written: float, anchor: float, now: float) -> float:
    """What the last line cannot be later than. Copying a file changes its time, so the other logs
    come first, unless this one was rotated before them."""
    if not anchor:
        return (written or now) + DAY
    rotated = lines and written < anchor and written - lines[-1].stamp.wall(written + DAY) < DAY
    return written + DAY if rotated else min(anchor + 183 * DAY, max(anchor, now) + _DISORDER)


def _with_years(lines: Sequence[Line], latest: float) -> list[Line]:
    """From the end, so that each New Year inside the log is noticed."""
    found = []
    for one in reversed(lines):
        if wall := one.stamp.wall(latest):
            found.append(Line(one.what, one.stamp, one.record._replace(time=wall)))
            latest = latest if one.stamp.year else wall + _DISORDER
    return found[::-1]


def _key(line: Line) -> tuple[int, str]:
    """The same for a message in all logs, whatever their zones."""
    return int(line.record.time) % QUARTER, line.record.line.partition(" | ")[0].rstrip()[-24:]
