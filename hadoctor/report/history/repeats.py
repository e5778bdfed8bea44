"""Incidents that recur, and the pattern in their times, which often points to a scheduled job."""

from __future__ import annotations

import re
import statistics
from collections.abc import Hashable, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.report.history.words import dated
from hadoctor.report.text import plural

if TYPE_CHECKING:
    from hadoctor.history.incident import History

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
    local = [one + (zone or 0) for one in times]
    gaps = [later - earlier for earlier, later in pairwise(times)]
    usual = statistics.median(gaps)
    regular = usual >= 1 and all(abs(one - usual) <= usual / 5 for one in gaps)
    days = {dated(one, zone).date() for one in times}
    weekday = ""
    if len(days) >= PATTERN and len({one.weekday() for one in days}) == 1:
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
    offsets = [(one - times[0] + cycle / 2) % cycle - cycle / 2 for one in times]
    cycles = {round((one - times[0]) / cycle) for one in times}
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
