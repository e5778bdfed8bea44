"""Times, outages and evidence in words. All times are shown in the zone of the history."""

from __future__ import annotations

import re
import statistics
from collections.abc import Hashable, Iterator, Sequence
from datetime import datetime, timedelta, timezone
from itertools import pairwise
from math import ceil, floor
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.phrase import listed
from hadoctor.report.text import plural

if TYPE_CHECKING:
    from hadoctor.diagnosis.history.incident import History, Incident, Line, Outage, Skew
    from hadoctor.facts.logs.events import NodeLog

EVIDENCE = 4
"""Maximum number of lines that are quoted for a cause."""


def dated(seconds: float, zone: int | None) -> datetime:
    east = timedelta(seconds=zone if zone and abs(zone) < 86400 else 0)
    return datetime.fromtimestamp(seconds if 0 < seconds < 2**36 else 0, timezone(east))


def moment(seconds: float, history: History) -> str:
    return f"{dated(seconds, history.zone):%b %d %H:%M:%S}"


def clock_time(seconds: float, incident: Incident, history: History) -> str:
    """With the day, if the incident spans several."""
    times = (incident.start, incident.end, seconds)
    days = {dated(time, history.zone).date() for time in times}
    return moment(seconds, history)[7 if len(days) == 1 else 0 :]


def headline(incident: Incident, history: History) -> str:
    return f"{moment(incident.start, history)}: {incident.cause}"


def period(history: History) -> str:
    first, last = (dated(one, history.zone) for one in (history.first, history.last))
    day = "" if first.date() == last.date() else f"{last:%Y-%m-%d} "
    return f"from {first:%Y-%m-%d %H:%M:%S} to {day}{last:%H:%M:%S}"


def what_was_read(history: History) -> str:
    nodes = listed(history.nodes, 6)
    return f"the logs of {nodes} {period(history)}" if history.last else f"the logs of {nodes}"


def clock(history: History) -> str:
    zone = f"in {dated(0, history.zone):%Z}"
    if history.zone is None:
        zone = "as logged (the logs name no time zone)"
    several = history.clock and history.nodes[1:]
    return f"times are {zone}" + (f", by the clock of {history.clock}" if several else "")


def skew(one: Skew) -> str:
    side = "ahead" if one.seconds > 0 else "behind"
    return (
        f"the clock of {one.node} was {duration(abs(one.seconds))} {side}; its times are"
        " corrected here, except in quoted lines. Check its time synchronisation"
    )


def duration(seconds: float) -> str:
    whole = round(seconds)
    if whole < 120:
        return f"{whole} s" if seconds >= 1 else "less than 1 s"
    for size, unit, part, small in ((86400, "d", 3600, "h"), (3600, "h", 60, "min")):
        if whole >= size:
            return f"{whole // size} {unit} {whole % size // part} {small}"
    return f"{whole // 60} min {whole % 60} s"


def by_resource(incident: Incident) -> dict[str, list[Outage]]:
    """The outages of each, oldest first."""
    found: dict[str, list[Outage]] = {outage.resource: [] for outage in incident.outages}
    for outage in sorted(incident.outages, key=lambda one: one.earliest):
        found[outage.resource].append(outage)
    return found


def length(*some: Outage) -> str:
    """Of all together. A range, if the logs don't show exactly when they began."""
    least = most = 0.0
    for one in some:
        if one.end is None:
            return "not started again in these logs"
        least, most = least + max(0, one.end - one.latest), most + one.end - one.earliest
    if most - least < 1 or duration(least) == duration(most):
        return duration(most)
    if least < 1:
        return f"up to {duration(ceil(most))}"
    if most < 119:
        return f"{floor(least)} to {ceil(most)} s"
    return f"{duration(floor(least))} to {duration(ceil(most))}"


def outages(incident: Incident, history: History) -> Iterator[str]:
    """Resources with the same outage share a sentence."""
    alike: dict[str, list[str]] = {}
    for name, own in by_resource(incident).items():
        ended = [one for one in own if one.end is not None]
        parts = [f"{len(ended)} times, in all" if ended[1:] else ""]
        if ended:
            before, after = ended[0].before, ended[-1].after
            parts.append(f"for {length(*ended)}")
            parts.append(f"({before} → {after})" if before and after and before != after else "")
        if own[-1].end is None:
            since = clock_time(own[-1].latest, incident, history)
            parts.append(f"{'and ' if ended else ''}since {since}, {length(own[-1])}")
        alike.setdefault(" ".join(filter(None, parts)), []).append(f"'{name}'")
    return (f"{listed(names, 8)} {words}" for words, names in alike.items())


def evidence(incident: Incident) -> list[Line]:
    """The first line of each decisive step has priority over their other lines."""
    lines = [
        (rank, order, line)
        for order, step in enumerate(incident.steps)
        if step.decisive
        for rank, line in enumerate(step.lines)
    ]
    chosen = sorted(sorted(lines)[:EVIDENCE], key=lambda one: one[1])
    return list(dict.fromkeys(line for *_, line in chosen))


def place(line: Line) -> str:
    where = f"{line.origin}:{line.number}" if line.number else line.origin
    return where if line.node in line.origin else f"{where} ({line.node})"


def quoted(line: Line) -> str:
    """Pacemaker's own log has tabs."""
    return line.text.replace("\t", " ")


def next_steps(incident: Incident) -> Iterator[str]:
    if incident.wanted:
        yield f"add the complete logs of {listed(incident.wanted)}, which may show the cause"
    yield from incident.advice


def total(history: History) -> str:
    count = len(history.incidents)
    return plural(count, "incident") if count else "no incident"


# Incidents that recur, and the pattern in their times, which often points to a scheduled job.

MINUTE, HOUR, DAY, WEEK = 60, 3600, 86400, 7 * 86400
PATTERN = 3
"""Fewer times than these fit some pattern by chance."""


class Series(NamedTuple):
    numbers: tuple[int, ...]
    """Of its incidents, counted from 1."""
    pattern: str

    @property
    def words(self) -> str:
        """Empty for an incident that happened once."""
        count = len(self.numbers)
        return ", ".join(filter(None, (f"{count} times", self.pattern))) if count > 1 else ""


def series(history: History) -> list[Series]:
    """In the order of their latest incidents. One sentence describes a whole series, so its
    causes may differ only in measurements."""
    alike: dict[Hashable, list[int]] = {}
    for number, one in enumerate(history.incidents, 1):
        shape = re.sub(r"\b\d[\d.]{0,20} (m?s|min|h|times)\b|\d\d:\d\d:\d\d", "", one.cause)
        alike.setdefault((one.trigger, one.node, shape), []).append(number)
    return [
        Series(tuple(some), pattern([history.incidents[n - 1].start for n in some], history.zone))
        for some in sorted(alike.values(), key=max)
    ]


def pattern(times: Sequence[float], zone: int | None) -> str:
    """`times` are in order. Empty if they have no pattern."""
    if len(times) < PATTERN:
        return ""
    local = [time + (zone or 0) for time in times]
    gaps = [later - earlier for earlier, later in pairwise(times)]
    usual = statistics.median(gaps)
    regular = usual >= 1 and all(abs(gap - usual) <= usual / 5 for gap in gaps)
    days = {dated(time, zone).date() for time in times}
    weekday = ""
    if len(days) >= PATTERN and len({day.weekday() for day in days}) == 1:
        weekly = (max(days) - min(days)).days == 7 * (len(days) - 1)
        weekday = f"{'every' if weekly else 'always on a'} {min(days):%A}"
    if (near := _phase(local, DAY, 45 * MINUTE)) is not None:
        rounded = round(near / 300) * 300 % DAY
        return f"{weekday or 'always'} near {rounded // HOUR:02}:{rounded % HOUR // MINUTE:02}"
    if weekday:
        return weekday
    if (near := _phase(local, HOUR, 3 * MINUTE)) is not None:
        return f"always near minute {round(near / MINUTE) % 60} of the hour"
    return f"about every {_interval(usual)}" if regular else ""


def _phase(times: Sequence[float], cycle: int, spread: int) -> float | None:
    """The point in a cycle near which all times are, if they are in enough different cycles."""
    offsets = [(time - times[0] + cycle / 2) % cycle - cycle / 2 for time in times]
    cycles = {round((time - times[0]) / cycle) for time in times}
    if len(cycles) < PATTERN or max(offsets) - min(offsets) > spread:
        return None
    return (times[0] + statistics.median(offsets)) % cycle


def _interval(seconds: float) -> str:
    units = ((WEEK, "week"), (DAY, "day"), (HOUR, "hour"), (MINUTE, "minute"), (1, "second"))
    for size, unit in units:
        count = round(seconds / size)
        if count and abs(count * size - seconds) <= seconds / 10:
            return plural(count, unit).removeprefix("1 ")
    return "few seconds"


# What a report on incidents starts from.


class Account(NamedTuple):
    history: History
    logs: Sequence[NodeLog] = ()
    gaps: Sequence[str] = ()
    """Sentences about the logs that could not be read."""
    chosen: int = 0
    """The incident to show in full, counted from 1; 0 for the latest."""

    @property
    def origins(self) -> dict[str, list[str]]:
        """The files and commands that were read for each node."""
        found: dict[str, list[str]] = {node: [] for node in self.history.nodes}
        for log in self.logs:
            found[log.node] = list(dict.fromkeys(one.origin for one in log.covered))
        return found
