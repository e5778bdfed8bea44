"""Parses the timestamps in logs and support bundles. This module also runs under Python 3.6."""

from __future__ import annotations

import re
import time
from datetime import datetime, timezone
from functools import lru_cache
from typing import NamedTuple

_MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split()
_MONTH_NAMES = (
    "jan ene gen sty led oca tammi ian янв січ",
    "feb fév fev lut úno şub helmi фев лют",
    "mar mär mrt már bře maalis мар бер",
    "apr avr abr ápr kwi dub nis huhti апр кві",
    "may mai mag mei maj máj kvě touko мая май тра",
    "jun juin giu jún cze čen haz kesä iun июн чер",
    "jul juil lug júl lip čec tem heinä iul июл лип",
    "aug aoû ago sie srp ağu elo авг сер",
    "sep set sze wrz zář eyl syys сен вер",
    "oct okt ott out paź říj eki loka окт жов",
    "nov lis kas marras ноя лис",
    "dec dez déc dic des gru pro ara joulu дек гру",
)
"""For each month, how its abbreviation begins in the common locales of glibc."""
_MONTH_NUMBERS = {
    name: number for number, names in enumerate(_MONTH_NAMES, 1) for name in names.split()
}
MONTH = r"[^\W\d]{3,6}| ?\d\d?[月월]"
"""Matches what may be the name of a month, in any language."""
_CLOCK = r"(\d\d):(\d\d):(\d\d)"
_SYSLOG_TIME = rf"({'|'.join(_MONTHS)}) ([ \d]?\d) {_CLOCK}"
_NUMERIC_TIME = rf"(2\d{{3}})-(\d\d)-(\d\d)[ T]{_CLOCK}"
_ISO = re.compile(rf"^{_NUMERIC_TIME}(\.\d{{1,9}})?([+-][01]\d):?([0-5]\d) ", re.M)
_STAMP = re.compile(
    rf"(?:({MONTH})\.? {{1,5}}(\d\d?) "
    r"|([A-Z][a-z]{2} )?(2\d{3})[-/](\d\d)[-/](\d\d)[ T_])"
    rf"{_CLOCK}(?:[.,](\d{{1,9}}))?"
    r"(?:(Z| ?[+-][01]\d(?::?[0-5]\d)?)(?=\s)|(?(3) ([A-Z]{3,5})(?= ))|\b)"
)
"""Matches a timestamp: a month name and a day, or a numeric date with an optional weekday; then the time
with an optional fraction; then an optional offset. The name of a zone is accepted only after a weekday."""
_UNIX = re.compile(r"([12]\d{9}\.\d{6}) ")
_ZONE_HOURS = {"UTC": 0, "GMT": 0, "WET": 0, "WEST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3}
_ZONE_HOURS.update(
    MSK=3, JST=9, KST=9, HKT=8, EST=-5, EDT=-4, MST=-7, MDT=-6, PDT=-7, AEST=10, AEDT=11
)
"""The hours east of UTC for the abbreviations that belong to only one time zone."""
DAY = 86400
QUARTER_HOUR = 900


class Timestamp(NamedTuple):
    """The time at the start of a line, as it is written."""

    year: int
    """0 if it is left out."""
    month: int
    day: int
    second: float
    """The seconds since midnight."""
    zone: int | None
    """The time zone in seconds east of UTC; None if it is left out."""
    end: int
    """The position in the line at which the timestamp ends."""

    def seconds_as_utc(self, latest: float) -> float:
        """Returns the time in seconds since the epoch, read as if it were UTC; 0 if there is no such date.
        Without a year, it uses the last year in which the time is not after `latest`."""
        last = self.year or _year_of_day(latest // DAY)
        # Without a year, go back up to four years, as only leap years have a 29 February.
        for year in range(last, last - (1 if self.year else 5), -1):
            midnight = _midnight(year, self.month, self.day)
            if midnight and (self.year or midnight + self.second <= latest):
                return midnight + self.second
        return 0


@lru_cache(maxsize=4096)
def parse_stamp(line: str) -> Timestamp | None:
    """Parses the timestamp at the start of a line; returns None if there is none."""
    match = _STAMP.match(line)
    if not match:
        match = _UNIX.match(line)
        # A Unix time is stored as the seconds since midnight of 2 January 1970. The day before cannot be
        # used: its midnight is 0, which `Timestamp.seconds_as_utc` takes for an invalid date.
        return Timestamp(1970, 1, 2, float(match[1]) - DAY, 0, match.end(1)) if match else None
    name, date, _, year, month, day, hour, minute, second, fraction, offset, zone = match.groups()
    seconds = int(hour) * 3600 + int(minute) * 60 + int(second) + float(f"0.{fraction or 0}")
    month_number = int(month) if month else _month_number(name)
    if not month_number or seconds > DAY:
        return None
    east = _parse_zone(offset or zone or "")
    return Timestamp(int(year or 0), month_number, int(day or date), seconds, east, match.end())


def line_time(line: str, now: float, zone: int | None) -> float:
    """Returns the time at the start of a line in seconds since the epoch; 0 if it has none.

    Syslog leaves out the year and the zone. The year is then the latest one that is possible at `now`.
    `zone` is in seconds east of UTC, or None for the zone of this host."""
    timestamp = parse_stamp(line)
    # The log's clock may be ahead of `now`, so a day is added. Without a year, a plausible `now` is needed.
    wall = (
        timestamp.seconds_as_utc(now + DAY + (zone or 0))
        if timestamp and (timestamp.year or 0 < now < 2**36)
        else 0
    )
    if not timestamp or not wall:
        return 0
    zone = zone if timestamp.zone is None else timestamp.zone
    # Without a zone, mktime reads the time as local (-1: it works out daylight saving), but drops the
    # fraction.
    return time.mktime((*time.gmtime(wall)[:8], -1)) + wall % 1 if zone is None else wall - zone


def wall_time(text: str) -> float | None:
    """Returns the first date in a text in seconds since the epoch, read as if it were UTC."""
    match = re.search(rf"\b{_SYSLOG_TIME} (?:\S{{1,6}} )?(2\d{{3}})\b", text)
    if match:
        return _epoch_seconds(
            int(match[6]), _MONTHS.index(match[1]) + 1, *map(int, match.groups()[1:5])
        )
    match = re.search(rf"\b{_NUMERIC_TIME}", text)
    return _epoch_seconds(*map(int, match.groups())) if match else None


def stated_zone(timedatectl: str, log: str) -> int | None:
    """Returns the time zone in seconds east of UTC, from the output of timedatectl or else from the last
    ISO timestamp in the log."""
    matches = re.findall(r"Time zone: \S{1,60} \(\S{1,8} ([+-][01]\d)([0-5]\d)\)", timedatectl)
    matches = matches or _ISO.findall(log[-20_000:])
    # In both expressions, the last two groups are the hours and the minutes of the offset.
    return _offset_seconds(*matches[-1][-2:]) if matches else None


def infer_zone(wall: float | None, *moments: float | None) -> int:
    """Returns the time zone, in seconds east of UTC, in which a clock showed `wall` at about one of these
    moments; 0 if none fits."""
    for ahead in (wall - moment for moment in moments if moment and wall):
        zone = round(ahead / QUARTER_HOUR) * QUARTER_HOUR
        # Zones are multiples of a quarter hour, up to 14 hours from UTC. The clock may be off by five
        # minutes.
        if abs(zone) <= 14 * 3600 and abs(ahead - zone) < 300:
            return zone
    return 0


def _epoch_seconds(
    year: int, month: int, day: int, hour: int, minute: int, second: int
) -> float | None:
    try:
        return datetime(year, month, day, hour, minute, second, tzinfo=timezone.utc).timestamp()
    except ValueError:
        return None


def _offset_seconds(hours: str, minutes: str) -> int:
    # `hours[0]` is the sign, which also applies to the minutes.
    return int(hours) * 3600 + int(hours[0] + minutes) * 60


@lru_cache(maxsize=4096)
def _midnight(year: int, month: int, day: int) -> float | None:
    return _epoch_seconds(year, month, day, 0, 0, 0)


@lru_cache(maxsize=4096)
def _year_of_day(days_since_epoch: float) -> int:
    # The limit of 2**36 seconds (beyond the year 4000) keeps a nonsensical time from making gmtime fail.
    return time.gmtime(max(0, min(2**36, days_since_epoch * DAY))).tm_year


def _month_number(name: str) -> int:
    if name[-2].isdecimal():
        return int(name[:-1])
    name = name.lower()
    return (
        _MONTH_NUMBERS.get(name) or _MONTH_NUMBERS.get(name[:4]) or _MONTH_NUMBERS.get(name[:3], 0)
    )


@lru_cache(maxsize=256)
def _parse_zone(text: str) -> int | None:
    digits = text.strip().replace(":", "")
    if digits[:1] in ("+", "-"):
        return _offset_seconds(digits[:3], digits[3:] or "0")
    return 0 if text == "Z" else _ZONE_HOURS[text] * 3600 if text in _ZONE_HOURS else None
