"""Puts the logs of all nodes on one clock.

All members log a new ring, a new version of the CIB or the result of a fencing at the same moment. So
the difference between their time stamps is the difference between their clocks.

The kinds of events, such as "ring", are defined in facts/logs/messages/."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.history.merged_events import (
    ROUNDING_ERROR,
    NodeEvent,
)
from hadoctor.facts.logs.events import Event, NodeLog
from hadoctor.facts.logs.incidents import Line, Skew

ZONE_STEP = 900
"""All time zones differ by a multiple of this many seconds."""
ZONE_MAX = 26 * 3600
"""The largest difference between two time zones in seconds: from UTC-12 to UTC+14."""
OFFSET_TOLERANCE = 1.5
"""The clock offset in seconds that is ignored, as it can come from rounding and from delays in logging."""
SPLIT_SPREAD = 10.0
"""Seconds by which the two sides of a split may differ in forming their rings."""
MAX_INEXACT_OFFSET = 600.0
"""The largest offset in seconds that is accepted from events that match only approximately."""
_CLOCK_JUMP_KINDS = ("boot", "clock-stepped")

_EventKey = tuple[str, ...]
_INEXACT = "alike"
"""The first element of the key of an event that has no unique identifier, or that nodes need not log at the
same moment."""


class AlignedLogs(NamedTuple):
    """The logs of all nodes on one clock, and the clock offsets that were corrected."""

    logs: tuple[NodeLog, ...]
    clock: str = ""
    """The node whose clock is used."""
    zone: int | None = None
    """The time zone of that node, in seconds east of UTC."""
    skews: tuple[Skew, ...] = ()
    """The offsets of the clocks that differ from that node's, with the log lines that show them."""


class _OffsetReading(NamedTuple):
    """One measurement of the offset between a node's clock and the common clock."""

    time: float
    """The time of the measurement, by the node's clock."""
    offset: float
    """Seconds by which the node's clock is ahead."""
    exact: bool = True
    """Whether the compared events are certainly the same event."""
    lines: tuple[Line, ...] = ()
    """The lines of the two compared events."""


def align_clocks(logs: Sequence[NodeLog]) -> AlignedLogs:
    """Returns the logs with their times converted to the clock of one reference node."""
    if not logs:
        return AlignedLogs(())
    shared = {log.node: _shared_events(log) for log in logs}
    reference = _choose_reference(logs, shared)
    common, corrected = dict(shared[reference.node]), {reference.node: reference}
    waiting = [log for log in logs if log is not reference]
    skews = []
    while waiting:
        # A node may share events only with one that is not the reference.
        log = max(waiting, key=lambda candidate: len(shared[candidate.node].keys() & common.keys()))
        waiting.remove(log)
        readings = _offset_readings(shared[log.node], common)
        clock = _NodeClock(log, readings, zones_known=None not in (log.zone, reference.zone))
        corrected[log.node] = clock.correct_log(log)
        for key, entry in shared[log.node].items():
            common.setdefault(key, entry._replace(event=clock.correct_event(entry.event)))
        skews += clock.skews(log.node)
    return AlignedLogs(
        tuple(corrected[log.node] for log in logs), reference.node, reference.zone, tuple(skews)
    )


def _event_keys(event: Event) -> Iterator[_EventKey]:
    """Yields the keys by which the same event can be recognised in the logs of other nodes."""
    values = event.values
    if event.kind == "ring":
        yield ("ring", values["ring"])
        if "left" in values and "joined" not in values:
            # Each side of a split forms its own ring, so only the sequence number at the end of the ring ID
            # can be the same.
            yield (_INEXACT, "split", values["ring"].replace(":", ".").rpartition(".")[2])
    elif event.kind == "ring-number":
        yield (_INEXACT, "number", values["number"])
    elif event.kind == "fenced" and (name := values.get("id") or values.get("operation")):
        yield ("fencing", name)
    elif event.kind == "peer-stopping" and "stamp" in values:
        yield ("shutdown", values["peer"], values["stamp"])
    elif event.kind in ("fenced", "joined"):
        yield (_INEXACT, event.kind, values.get("target") or values["peer"])
    elif event.kind.startswith("cib-") and "version" in values:
        yield ("cib", event.kind, values["version"])


def _shared_events(log: NodeLog) -> dict[_EventKey, NodeEvent]:
    """Returns the events that other nodes log too, by key. An event that this node logged at several
    different times is left out, as it is unclear which of them another node's event corresponds to."""
    by_key: dict[_EventKey, list[Event]] = defaultdict(list)
    pauses = [event.time for event in log.events if event.kind == "paused"]
    memberships = [event for event in log.events if event.kind == "ring-members"]
    for event in log.events:
        for key in _event_keys(event):
            # A node that is alone in its ring shares nothing but the split that left it alone. Separate
            # clusters count their rings and CIB versions alike, so an equal key would be a coincidence.
            at = bisect_right(memberships, event.time + ROUNDING_ERROR, key=lambda ring: ring.time)
            is_alone = at and len(memberships[at - 1].values["ids"].split()) == 1
            if is_alone and key[:2] != (_INEXACT, "split"):
                continue
            # corosync logs a pause when it is over. A node that was paused learns of changes late, so its
            # time stamps of the following minute are useless. Only a new ring counts, as its members form
            # it together.
            paused = bisect_right(pauses, event.time + 1) > bisect_left(pauses, event.time - 60)
            if key[0] == "ring" or not paused:
                by_key[key].append(event)
    return {
        # Prefer a copy whose time has fractions of a second.
        key: NodeEvent(log.node, next((event for event in copies if event.time % 1), copies[0]))
        for key, copies in by_key.items()
        if copies[0].time and copies[-1].time - copies[0].time <= ROUNDING_ERROR
    }


def _offset_readings(
    local: dict[_EventKey, NodeEvent], common: dict[_EventKey, NodeEvent]
) -> list[_OffsetReading]:
    """Returns one measurement of the clock offset for each event that is in both `local` and `common`."""
    readings = []
    for key in local.keys() & common.keys():
        offset, exact = local[key].time - common[key].time, key[0] != _INEXACT
        # An approximate match counts only if the offset is small, or close to that of a time zone.
        if (
            exact
            or abs(offset) < MAX_INEXACT_OFFSET
            or abs(offset - _zone_offset(offset)) < SPLIT_SPREAD
        ):
            readings.append(
                _OffsetReading(local[key].time, offset, exact, (local[key].line, common[key].line))
            )
    return sorted(readings)


def _zone_offset(offset: float) -> int:
    """Returns the part of a clock offset that a time zone can explain."""
    return round(offset / ZONE_STEP) * ZONE_STEP if abs(offset) <= ZONE_MAX else 0


def _choose_reference(
    logs: Sequence[NodeLog], shared: dict[str, dict[_EventKey, NodeEvent]]
) -> NodeLog:
    """Returns the log of the node whose clock agrees with most others, and which was interrupted least."""
    zones = Counter(log.zone for log in logs)

    def merit(log: NodeLog) -> tuple[int, ...]:
        per_node = (_offset_readings(shared[log.node], events) for events in shared.values())
        offsets = [
            _median(reading.offset for reading in readings) for readings in per_node if readings
        ]
        return (
            # In order: the clocks that agree apart from their time zone, a known zone, the clocks that
            # agree outright, the logs in the same zone, and few restarts and clock steps.
            sum(abs(offset - _zone_offset(offset)) <= OFFSET_TOLERANCE for offset in offsets),
            log.zone is not None,
            sum(abs(offset) <= OFFSET_TOLERANCE for offset in offsets),
            zones[log.zone],
            -sum(
                event.kind in (*_CLOCK_JUMP_KINDS, "corosync", "pacemakerd") for event in log.events
            ),
        )

    return max(logs, key=merit)


class _NodeClock:
    """Converts the times of one node to the common clock.

    The node's clock may jump at a boot, or when the time service steps it. The jumps divide the log into
    segments, each with its own offset."""

    def __init__(self, log: NodeLog, readings: list[_OffsetReading], *, zones_known: bool) -> None:
        """Assigns the readings to the segments. `zones_known` says whether the time zones of both this log
        and the reference log are known."""
        median = _median(reading.offset for reading in readings) if readings else 0.0
        self.zone = 0 if zones_known else _zone_offset(median)
        """The part of the offset that is put down to an unknown time zone. It is corrected, but not
        reported as a skew."""
        self.jumps = [event for event in log.events if event.kind in _CLOCK_JUMP_KINDS]
        self.jump_times = [jump.time for jump in self.jumps]
        self.segments: list[list[_OffsetReading]] = [[] for _ in range(len(self.jumps) + 1)]
        """The readings of each segment: its exact ones, or else one estimate."""
        for reading in readings:
            self.segments[bisect_right(self.jump_times, reading.time)].append(reading)
        for index, segment in enumerate(self.segments):
            self.segments[index] = [reading for reading in segment if reading.exact] or segment
        exact = [reading for reading in readings if reading.exact]
        for index, segment in enumerate(self.segments):
            if not segment or not segment[0].exact:
                self.segments[index] = [self._estimate(index, exact, segment)]

    def _estimate(
        self, index: int, exact: list[_OffsetReading], rough: list[_OffsetReading]
    ) -> _OffsetReading:
        """Returns a reading for a segment that has no exact one.

        That is the last exact reading before the segment, or else the next one, adjusted for the clock
        steps in between. The median of the `rough` readings is used instead if it clearly disagrees."""
        begin = self.jump_times[index - 1] if index else float("-inf")
        estimate = _OffsetReading(begin, self.zone)
        if exact:
            estimate = exact[
                # The last reading before `begin`, or the very first one if there is none.
                max(0, bisect_left(exact, begin, key=lambda reading: reading.time) - 1)
            ]
            source_index = bisect_right(self.jump_times, estimate.time)
            jumps = self.jumps[min(index, source_index) : max(index, source_index)]
            steps = sum(float(jump.values.get("seconds", 0)) for jump in jumps)
            estimate = estimate._replace(
                offset=estimate.offset + (steps if source_index < index else -steps)
            )
        if rough:
            median = sorted(rough, key=lambda reading: reading.offset)[len(rough) // 2]
            return median if abs(median.offset - estimate.offset) > SPLIT_SPREAD else estimate
        return estimate

    def correct_time(self, time: float) -> float:
        """Returns a time on the common clock, using the nearest reading in its segment. An offset within
        OFFSET_TOLERANCE is ignored, apart from the time zone."""
        segment = self.segments[bisect_right(self.jump_times, time)]
        at = bisect_left(segment, time, key=lambda reading: reading.time)
        offset = min(
            segment[max(0, at - 1) : at + 1], key=lambda reading: abs(reading.time - time)
        ).offset
        return time - (offset if abs(offset - self.zone) > OFFSET_TOLERANCE else self.zone)

    def correct_event(self, event: Event) -> Event:
        return event._replace(time=self.correct_time(event.time)) if event.time else event

    def correct_log(self, log: NodeLog) -> NodeLog:
        if not self.zone and not self.skews(log.node):
            return log
        events = sorted(map(self.correct_event, log.events), key=lambda event: event.time)
        covered = (
            stretch._replace(
                first=self.correct_time(stretch.first), last=self.correct_time(stretch.last)
            )
            for stretch in log.covered_periods
        )
        return log._replace(events=tuple(events), covered_periods=tuple(covered))

    def skews(self, node: str) -> list[Skew]:
        """Returns a list with the largest offset of this clock, or an empty list if that is negligible."""

        def size(reading: _OffsetReading) -> float:
            return abs(reading.offset - self.zone)

        def median(segment: list[_OffsetReading]) -> _OffsetReading:
            # Of two middle readings, the smaller is used, so most readings show at least this offset.
            ordered = sorted(segment, key=lambda reading: reading.offset)
            return min(ordered[len(ordered) // 2], ordered[(len(ordered) - 1) // 2], key=size)

        worst = max(map(median, self.segments), key=size)
        seconds = worst.offset - self.zone
        return [Skew(node, seconds, worst.lines)] if abs(seconds) > OFFSET_TOLERANCE else []


def _median(values: Iterable[float]) -> float:
    """Returns the lower median. Importing `statistics` would take longer than aligning the clocks."""
    ordered = sorted(values)
    return ordered[(len(ordered) - 1) // 2]
