"""Parses the period that the user selects with `--since` and `--until`."""

from __future__ import annotations

import re
from datetime import datetime, timezone
from typing import NamedTuple

from hadoctor.facts.logs.timestamps import DAY, parse_stamp

TIME_EXAMPLES = (
    "'2026-12-25', '2026-12-25 03:10', 'Dec 25 03:10', '03:10', 'yesterday', '2h' or '3 days ago'"
)
DEFAULT_LIVE_PERIOD = 7 * DAY
"""How far back the logs of running nodes are read without --since."""
MARGIN = DAY
"""The extra time that is read: for the cause of the first incident, the end of the last one, and any time
zone."""
_UNITS = {"second sec s": 1, "minute min m": 60, "hour hr h": 3600, "day d": DAY}
_UNITS |= {"week w": 7 * DAY, "month": 31 * DAY, "year y": 366 * DAY}
_SECONDS = {name: seconds for names, seconds in _UNITS.items() for name in names.split()}
_SECONDS |= {f"{name}s": seconds for name, seconds in _SECONDS.items() if len(name) > 1}
_AMOUNT = r"(\d{1,6}(?:\.\d{1,3})?) ?([a-z]+) ?"
_WALL_CLOCK = re.compile(
    r"(?P<day>today|yesterday|\d{4}-\d\d-\d\d|[a-z]{3,9} \d\d?(?!\d|:))?[ t]?"
    r"(?:(?P<clock>\d\d?:\d\d)(?P<second>:\d\d)?(?:\.\d{1,9})? ?(?P<zone>z|utc|[+-]\d\d:?\d\d)?)?"
)


def parse_moment(text: str, now: float, zone: int, logs_end: float, *, end: bool = False) -> float:
    """Parses a time into seconds since the epoch. Raises ValueError.

    `zone` is the UTC offset of the logs. The time at which they end supplies a missing
    year or day. With `end`, a day without a time means the end of that day."""
    text = " ".join(text.lower().split())
    if text == "now":
        return now
    if re.fullmatch(r"@\d{1,10}", text):
        return float(text[1:])
    if match := re.fullmatch(rf"-?((?:{_AMOUNT}){{1,4}})(?:ago)?", text.removesuffix(" ago")):
        amounts = re.findall(_AMOUNT, match[1])
        if all(unit in _SECONDS for _, unit in amounts):
            return max(1.0, now - sum(float(number) * _SECONDS[unit] for number, unit in amounts))
    match = _WALL_CLOCK.fullmatch(text)
    if not match or not (match["day"] or match["clock"]):
        raise ValueError(text)
    clock = f"{(match['clock'] or '00:00').zfill(5)}{match['second'] or ':00'}"
    zone_text = (match["zone"] or "").replace("utc", "z").upper()
    # A date without a year is taken to be at most 30 days after the end of the logs.
    day, latest = match["day"], logs_end + zone + 30 * DAY
    if day in (None, "today", "yesterday"):
        near = (now if day else logs_end) + zone
        if day == "yesterday":
            near -= DAY
        day = f"{datetime.fromtimestamp(near, timezone.utc):%Y-%m-%d}"
    # `parse_stamp` reads timestamps of logs, so the name of a month is cut to three letters.
    timed = parse_stamp(f"{re.sub('(?<=[a-z]{3})[a-z]+', '', day)} {clock}{zone_text} ")
    # `clock` is HH:MM:SS. The last test rejects minutes and seconds above 59.
    if not timed or not timed.seconds_as_utc(latest) or max(clock[3], clock[6]) > "5":
        raise ValueError(text)
    when = timed.seconds_as_utc(latest) - (zone if timed.zone is None else timed.zone)
    if not match["day"] and not end and when > logs_end:
        return when - DAY
    return when + DAY if end and not match["clock"] else when


class Period(NamedTuple):
    """A period as the user typed it. Its meaning depends on the time zone of the logs."""

    since: str = ""
    until: str = ""
    length: float = 0
    """The length in seconds if `since` is empty; 0 for no limit."""

    def limits(self, now: float, zone: int, logs_end: float) -> tuple[float, float]:
        """Returns the start and the end in seconds since the epoch, with 0 for an open end."""
        until = parse_moment(self.until, now, zone, logs_end, end=True) if self.until else 0
        if self.since and _is_time_of_day(self.until):
            # An `until` without a day is the first such time after `since`, as in 23:00 to 01:00.
            since = parse_moment(self.since, now, zone, logs_end)
            until = parse_moment(self.until, now, zone, since, end=True)
            return since, until + DAY if until < since else until
        if not self.since:
            return self.length and (until or now) - self.length, until
        return parse_moment(self.since, now, zone, until or logs_end), until

    def to_read(self, now: float, *, live: bool) -> tuple[float, float]:
        """Returns the limits for reading logs, with a margin.

        Files are read completely if a limit depends on the time at which they end, which is not known
        yet."""
        since, until = self.limits(now, 0, now)
        # Moving the end of the logs back by more than a year shows whether the limits depend on it.
        if not live and (since, until) != self.limits(now, 0, now - 400 * DAY):
            return 0, 0
        # A `since` without a day may mean the day before.
        margin = MARGIN * (2 if _is_time_of_day(self.since) else 1)
        return max(0, since - margin), until and until + margin


ALL_TIME = Period()


def _is_time_of_day(text: str) -> bool:
    return re.match(r"\s*\d\d?:", text) is not None
