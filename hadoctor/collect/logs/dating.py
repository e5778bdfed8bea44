"""Finds the years and time zones of the log lines that do not state them."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import datetime, timezone
from itertools import pairwise
from typing import NamedTuple

from hadoctor.facts.logs.records import LINE_MAX, Record, parse_record
from hadoctor.facts.logs.scan import CLUE_MARK, Scan
from hadoctor.facts.logs.timestamps import DAY, QUARTER_HOUR, Timestamp, parse_stamp, wall_time

Zones = Sequence[tuple[float, int]]
"""UTC offsets over time, sorted: pairs of a local time and the offset then, in seconds east of UTC."""
_SCANNED_LINE = re.compile(r"(\d{1,12})(.)(.*)")
"""A line of `Scan.text`: its line number, the character for its kind, and its text."""
_MAX_DISORDER = 45 * DAY
"""How much later than the next line a line may be, and still be from the same year. `_add_years` puts a
line that is even later into the year before."""
_HOUR = 3600
_CHANGE_SECONDS = 120
"""How close to the full hour the lines on both sides must be to show a change of the clocks."""
_PAUSE_SECONDS = 600
"""After a pause of this length, times are again taken as they were logged."""
_MIN_PAIRS = 3
"""Fewer pairs do not overrule the zone that a node reports, or that more pairs show."""
_YEAR = re.compile(r"\b2\d{3}\b")


class ScannedLine(NamedTuple):
    """A line that the scanner has kept."""

    mark: str
    """Why the line was kept: `CLUE_MARK` for a message that was searched for, `STRETCH_START` and
    `STRETCH_END` for the ends of a period without a long silence, and `SKIPPED` for the ends of a part that
    was left out."""
    stamp: Timestamp
    record: Record
    """The parsed line. Its time is the local time, read as if it were UTC."""


class _Pair(NamedTuple):
    """A message that seems to be in two logs, once with a time zone and once without."""

    local_time: float
    zone: int
    key: tuple[int, str]


def date_lines(scans: Sequence[Scan], now: float) -> list[list[ScannedLine]]:
    """Returns the lines of each log, with the missing years added."""
    logs = [list(_parse_lines(scan)) for scan in scans]
    stated_times = sorted(filter(None, map(_stated_time, logs)))
    # The anchor is the median of these times, so that one log with a wrong year does not misdate the others.
    anchor = stated_times[len(stated_times) // 2] if stated_times else 0
    return [
        _add_years(lines, _latest_possible_time(lines, scan.written, anchor, now))
        for scan, lines in zip(scans, logs, strict=True)
    ]


def infer_zones(lines: Sequence[ScannedLine], reported_zones: Zones) -> Zones:
    """Returns the time zones for those lines of one node that state none.

    The best evidence is a message that appears in two logs, once with a zone and once without: the
    difference between its times is the offset. The zones that other lines state are the last resort,
    because journalctl can print in any zone. `reported_zones` come from the node itself."""
    with_zone = [line for line in lines if line.stamp.zone is not None]
    if len(with_zone) == len(lines) and reported_zones:
        return reported_zones
    messages = [line for line in with_zone if line.mark == CLUE_MARK]
    counts = Counter(map(_message_key, messages))
    times = {
        _message_key(message): message.record.time - (message.stamp.zone or 0)
        for message in messages
    }
    pairs = []
    for line in lines:
        if (
            messages
            and line.stamp.zone is None
            and line.mark == CLUE_MARK
            and counts[key := _message_key(line)] == 1
        ):
            zone = round((line.record.time - times[key]) / QUARTER_HOUR) * QUARTER_HOUR
            # No time zone is more than 14 hours from UTC.
            if abs(zone) <= 14 * 3600:
                pairs.append(_Pair(line.record.time, zone, key))
    inferred = [(pair.local_time, pair.zone) for pair in _agreeing_pairs(pairs)]
    if len(inferred) < _MIN_PAIRS and reported_zones:
        return reported_zones
    # A timestamp in seconds since the epoch has the year 1970 here. It says nothing about the node's zone.
    stated = (
        (line.record.time, line.stamp.zone or 0) for line in with_zone if line.stamp.year > 1970
    )
    return sorted(inferred) or sorted(stated)


def _agreeing_pairs(pairs: Sequence[_Pair]) -> list[_Pair]:
    """Returns the pairs that show the zone on which most pairs agree, with its summer or winter time.

    A periodic message can be paired with another occurrence of itself, which gives a wrong offset."""
    if not pairs:
        return []
    ((usual, _),) = Counter(pair.zone for pair in pairs).most_common(1)
    matched = {pair.key for pair in pairs if pair.zone == usual}
    pairs = [pair for pair in pairs if pair.zone == usual or pair.key not in matched]
    counts = Counter(pair.zone for pair in pairs)
    enough = min(_MIN_PAIRS, counts[usual])
    zones = {usual, *(zone for zone in (usual - _HOUR, usual + _HOUR) if counts[zone] >= enough)}
    agreeing = [pair for pair in pairs if pair.zone in zones]
    return agreeing if 2 * len(agreeing) > len(pairs) else []


def utc_time(line: ScannedLine, zones: Zones) -> float:
    """Returns the time of a line in UTC. Uses the nearest zone in time, as summer time may begin or end in
    a log."""
    local_time, zone = line.record.time, line.stamp.zone
    if zone is None and zones:
        index = bisect_left(zones, (local_time,))
        zone = min(
            zones[max(0, index - 1) : index + 1], key=lambda pair: abs(pair[0] - local_time)
        )[1]
    return local_time - (zone or 0)


def without_clock_changes(logs: list[list[ScannedLine]]) -> list[list[ScannedLine]]:
    """Moves the lines just after the beginning or end of summer time by an hour, so that an incident stays in
    one piece. Logs with a time zone need no such guess."""
    if any(line.stamp.zone is not None for lines in logs for line in lines):
        return logs
    times = sorted({line.record.time for lines in logs for line in lines})
    # No log has a line in the hour that was skipped, so all logs are searched together. The hour that is
    # repeated shows only in the order of the lines in each log.
    skipped = {times[at] for at in _after_clock_change(times, _HOUR)}
    moved_logs = []
    for lines in logs:
        repeated = set(_after_clock_change([line.record.time for line in lines], -_HOUR))
        shifts = (
            _HOUR * ((at in repeated) - (line.record.time in skipped))
            for at, line in enumerate(lines)
        )
        moved_logs.append(
            [
                line._replace(record=line.record._replace(time=line.record.time + shift))
                if shift
                else line
                for line, shift in zip(lines, shifts, strict=True)
            ]
        )
    return moved_logs


def _after_clock_change(times: Sequence[float], jump: int) -> Iterator[int]:
    """Yields the indexes of the times from a change of the clocks by `jump` seconds to the next pause."""
    changed = 0.0
    for at, (before, after) in enumerate(pairwise(times), 1):
        full_hour = before - before % _HOUR + _HOUR
        # Clocks are changed in spring and autumn, between one and four o'clock at night.
        if (
            full_hour - _CHANGE_SECONDS <= before
            and 0 <= after - jump - full_hour <= _CHANGE_SECONDS
            and 1 <= full_hour % DAY // _HOUR <= 4
            and datetime.fromtimestamp(before, timezone.utc).month in (3, 4, 9, 10, 11)
        ):
            changed = after
        elif after - before > _PAUSE_SECONDS or after - changed > _HOUR:
            changed = 0.0
        if changed:
            yield at


def _parse_lines(scan: Scan) -> Iterator[ScannedLine]:
    for number, kind, text in _SCANNED_LINE.findall(scan.text.decode("utf-8", "replace")):
        if timed := parse_stamp(text):
            yield ScannedLine(kind, timed, parse_record(text[:LINE_MAX], 0, int(number)))


def _stated_time(lines: Sequence[ScannedLine]) -> float:
    """Returns a time near the end of a log, if a timestamp or a date in a message has a year; otherwise
    0."""
    if full := next((line for line in reversed(lines) if line.stamp.year), None):
        return full.stamp.seconds_as_utc(0)
    for line in reversed(lines):
        mentioned = wall_time(line.record.line) if _YEAR.search(line.record.line) else None
        # The line gets the year that puts it at most 30 days after the date in its message. If it is then
        # more than a day before that date, the date is long past and says nothing about the year.
        if mentioned and mentioned - DAY < (
            local_time := line.stamp.seconds_as_utc(mentioned + 30 * DAY)
        ):
            return local_time
    return 0


def _latest_possible_time(
    lines: Sequence[ScannedLine], modified: float, anchor: float, now: float
) -> float:
    """Returns an upper bound for the time of a log's last line, from which `_add_years` derives the years.

    Copying a file changes its modification time. So `anchor`, a time from the other logs (0 if
    there is none), takes precedence, unless this log was rotated before that time."""
    if not anchor:
        return (modified or now) + DAY
    # A rotated log was last modified before the anchor, and within a day of its last line.
    rotated = (
        lines
        and modified < anchor
        and modified - lines[-1].stamp.seconds_as_utc(modified + DAY) < DAY
    )
    # Any other log ends within half a year (183 days) of the anchor, and not far in the future.
    return modified + DAY if rotated else min(anchor + 183 * DAY, max(anchor, now) + _MAX_DISORDER)


def _add_years(lines: Sequence[ScannedLine], latest: float) -> list[ScannedLine]:
    """Returns the lines with their years. Works backwards, so that it notices each New Year inside the
    log."""
    dated_lines = []
    for line in reversed(lines):
        if local_time := line.stamp.seconds_as_utc(latest):
            dated_lines.append(
                ScannedLine(line.mark, line.stamp, line.record._replace(time=local_time))
            )
            latest = latest if line.stamp.year else local_time + _MAX_DISORDER
    return dated_lines[::-1]


def _message_key(line: ScannedLine) -> tuple[int, str]:
    """Returns a key that is equal for the same message in all logs, whatever their time zones."""
    # Time zones differ by whole quarter hours, so the remainder is the same in all of them. Only the end of
    # the message is compared, as each log has its own prefix. The details that pacemaker.log appends after a
    # `|` are left out.
    return int(line.record.time) % QUARTER_HOUR, line.record.line.partition(" | ")[0].rstrip()[-24:]
