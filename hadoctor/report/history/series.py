"""Finds incidents that recur, and the pattern in their times, which often points to a scheduled job."""

from __future__ import annotations

import re
import statistics
from collections.abc import Hashable, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.report.history.words import to_datetime
from hadoctor.report.text import plural

if TYPE_CHECKING:
    from hadoctor.facts.logs.incidents import History


MINUTE, HOUR, DAY, WEEK = 60, 3600, 86400, 7 * 86400
MIN_OCCURRENCES = 3
"""The minimum number of occurrences for a pattern. Fewer would fit some pattern by chance."""


class Series(NamedTuple):
    """Incidents with the same cause."""

    numbers: tuple[int, ...]
    """The numbers of the incidents, counted from 1."""
    pattern: str
    """The pattern in their times, such as `always near 03:00`; empty if there is none."""

    @property
    def recurrence(self) -> str:
        """Returns how often and in which pattern the incident recurred, or an empty string if it happened
        once."""
        count = len(self.numbers)
        return ", ".join(filter(None, (f"{count} times", self.pattern))) if count > 1 else ""


def find_series(history: History) -> list[Series]:
    """Returns the incidents grouped into series, ordered by their latest incident.

    The reports show only the latest cause of a series. So incidents only form a series if the texts of
    their causes are equal apart from durations, counts and times of day."""
    alike: dict[Hashable, list[int]] = {}
    for number, incident in enumerate(history.incidents, 1):
        cause_without_numbers = re.sub(
            r"\b\d[\d.]{0,20} (m?s|min|h|times)\b|\d\d:\d\d:\d\d", "", incident.cause
        )
        alike.setdefault((incident.trigger, incident.node, cause_without_numbers), []).append(
            number
        )
    return [
        Series(
            tuple(numbers),
            describe_pattern([history.incidents[n - 1].start for n in numbers], history.zone),
        )
        for numbers in sorted(alike.values(), key=max)
    ]


def describe_pattern(times: Sequence[float], zone: int | None) -> str:
    """Returns a description of the pattern in the sorted `times`, or an empty string if there is none."""
    if len(times) < MIN_OCCURRENCES:
        return ""
    local = [time + (zone or 0) for time in times]
    gaps = [later - earlier for earlier, later in pairwise(times)]
    median_gap = statistics.median(gaps)
    # The times are regular if every gap is within 20% of the median.
    regular = median_gap >= 1 and all(abs(gap - median_gap) <= median_gap / 5 for gap in gaps)
    days = {to_datetime(time, zone).date() for time in times}
    weekday = ""
    if len(days) >= MIN_OCCURRENCES and len({day.weekday() for day in days}) == 1:
        weekly = (max(days) - min(days)).days == 7 * (len(days) - 1)
        weekday = f"{'every' if weekly else 'always on a'} {min(days):%A}"
    if (phase := _phase(local, DAY, 45 * MINUTE)) is not None:
        # The time of day is rounded to 5 minutes.
        rounded = round(phase / 300) * 300 % DAY
        return f"{weekday or 'always'} near {rounded // HOUR:02}:{rounded % HOUR // MINUTE:02}"
    if weekday:
        return weekday
    if (phase := _phase(local, HOUR, 3 * MINUTE)) is not None:
        return f"always near minute {round(phase / MINUTE) % 60} of the hour"
    return f"about every {_interval(median_gap)}" if regular else ""


def _phase(times: Sequence[float], cycle: int, spread: int) -> float | None:
    """Returns the point in a cycle (a day or an hour) at which all times lie, in seconds from its start.

    Returns None if they are more than `spread` seconds apart within the cycle, or if they fall in too few
    different cycles to be a pattern."""
    # Each offset is the distance from the first time's point in the cycle, between -cycle/2 and +cycle/2,
    # so that 23:58 and 00:02 are close.
    offsets = [(time - times[0] + cycle / 2) % cycle - cycle / 2 for time in times]
    cycles = {round((time - times[0]) / cycle) for time in times}
    if len(cycles) < MIN_OCCURRENCES or max(offsets) - min(offsets) > spread:
        return None
    return (times[0] + statistics.median(offsets)) % cycle


def _interval(seconds: float) -> str:
    """Returns an interval in the largest unit that gives it to within 10%, such as `hour` or `5
    minutes`."""
    units = ((WEEK, "week"), (DAY, "day"), (HOUR, "hour"), (MINUTE, "minute"), (1, "second"))
    for size, unit in units:
        count = round(seconds / size)
        if count and abs(count * size - seconds) <= seconds / 10:
            return plural(count, unit).removeprefix("1 ")
    return "few seconds"
