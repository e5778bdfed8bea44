"""The period that somebody asks for, with --since and --until."""

from __future__ import annotations

import re
from datetime import datetime, timezone
from typing import NamedTuple

from hadoctor.logs.times import DAY, stamp

FORMS = (
    "'2026-12-25', '2026-12-25 03:10', 'Dec 25 03:10', '03:10', 'yesterday', '2h' or '3 days ago'"
)
LIVE = 7 * DAY
"""How far back live nodes are read without --since."""
MARGIN = DAY
"""How much more is read: for the cause of the first incident, the end of the last, and any zone."""
_UNITS = {"second sec s": 1, "minute min m": 60, "hour hr h": 3600, "day d": DAY}
_UNITS |= {"week w": 7 * DAY, "month": 31 * DAY, "year y": 366 * DAY}
_SECONDS = {name: seconds for names, seconds in _UNITS.items() for name in names.split()}
_SECONDS |= {f"{name}s": seconds for name, seconds in _SECONDS.items() if len(name) > 1}
_AMOUNT = r"(\d{1,6}(?:\.\d{1,3})?) ?([a-z]+) ?"
_WALL = re.compile(
    r"(?P<day>today|yesterday|\d{4}-\d\d-\d\d|[a-z]{3,9} \d\d?(?!\d|:))?[ t]?"
    r"(?:(?P<clock>\d\d?:\d\d)(?P<second>:\d\d)?(?:\.\d{1,9})? ?(?P<zone>z|utc|[+-]\d\d:?\d\d)?)?"
)


def moment(text: str, now: float, zone: int, last: float, *, end: bool = False) -> float:
    """Seconds since the epoch. `zone`: that of the logs. `last`: their end, from which a missing
    year or day is taken. `end`: a day without a time includes that day. Raises ValueError."""
    text = " ".join(text.lower().split())
    if text == "now":
        return now
    if re.fullmatch(r"@\d{1,10}", text):
        return float(text[1:])
    if found := re.fullmatch(rf"-?((?:{_AMOUNT}){{1,4}})(?:ago)?", text.removesuffix(" ago")):
        amounts = re.findall(_AMOUNT, found[1])
        if all(unit in _SECONDS for _, unit in amounts):
            return max(1.0, now - sum(float(number) * _SECONDS[unit] for number, unit in amounts))
    found = _WALL.fullmatch(text)
    if not found or not (found["day"] or found["clock"]):
        raise ValueError(text)
    clock = f"{(found['clock'] or '00:00').zfill(5)}{found['second'] or ':00'}"
    written = (found["zone"] or "").replace("utc", "z").upper()
    day, latest = found["day"], last + zone + 30 * DAY
    if day in (None, "today", "yesterday"):
        near = (now if day else last) + zone - DAY * (day == "yesterday")
        day = f"{datetime.fromtimestamp(near, timezone.utc):%Y-%m-%d}"
    timed = stamp(f"{re.sub('(?<=[a-z]{3})[a-z]+', '', day)} {clock}{written} ")
    if not timed or not timed.wall(latest) or max(clock[3], clock[6]) > "5":
        raise ValueError(text)
    when = timed.wall(latest) - (zone if timed.zone is None else timed.zone)
    if not found["day"] and not end and when > last:
        return when - DAY
    return when + DAY * (end and not found["clock"])


class Period(NamedTuple):
    """As it was typed: what it means depends on the zone of the logs."""

    since: str = ""
    until: str = ""
    length: float = 0
    """Without `since`; 0 for no limit."""

    def limits(self, now: float, zone: int, last: float) -> tuple[float, float]:
        """0 for an open end."""
        until = moment(self.until, now, zone, last, end=True) if self.until else 0
        if self.since and _is_clock(self.until):
            # Two times of day belong to the same night.
            since = moment(self.since, now, zone, last)
            until = moment(self.until, now, zone, since, end=True)
            return since, until + DAY * (until < since)
        if not self.since:
            return self.length and (until or now) - self.length, until
        return moment(self.since, now, zone, until or last), until

    def to_read(self, now: float, *, live: bool) -> tuple[float, float]:
        """With a margin. In files, a time that is counted from their end cannot be known yet."""
        since, until = self.limits(now, 0, now)
        if not live and (since, until) != self.limits(now, 0, now - 400 * DAY):
            return 0, 0
        margin = MARGIN * (2 if _is_clock(self.since) else 1)
        return max(0, since - margin), until and until + margin


ALL = Period()


def _is_clock(text: str) -> bool:
    return re.match(r"\s*\d\d?:", text) is not None
