"""Dates in logs and bundles. Also runs under Python 3.6."""

from __future__ import annotations

import re
import time
from datetime import datetime, timezone
from functools import lru_cache
from typing import NamedTuple

_MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split()
_TRANSLATED = {"Mär": 3, "Mai": 5, "Okt": 10, "Dez": 12, "Ene": 1, "Abr": 4, "Ago": 8, "Dic": 12}
_TRANSLATED.update({"Fév": 2, "Avr": 4, "Aoû": 8, "Déc": 12})
_NUMBERS = {**_TRANSLATED, **{name: number for number, name in enumerate(_MONTHS, 1)}}
_CLOCK = r"(\d\d):(\d\d):(\d\d)"
_SYSLOG = rf"({'|'.join(_MONTHS)}) ([ \d]?\d) {_CLOCK}"
_NUMERIC = rf"(2\d{{3}})-(\d\d)-(\d\d)[ T]{_CLOCK}"
_ISO = re.compile(rf"^{_NUMERIC}(\.\d{{1,9}})?([+-][01]\d):?([0-5]\d) ", re.M)
_STAMP = re.compile(
    r"(?:([^\W\d]{3,5}|\d\d?月)\.? {1,2}(\d\d?) |([A-Z][a-z]{2} )?(2\d{3})[-/](\d\d)[-/](\d\d)[ T_])"
    rf"{_CLOCK}(?:[.,](\d{{1,9}}))?"
    r"(?:(Z| ?[+-][01]\d(?::?[0-5]\d)?)(?=\s)|(?(3) ([A-Z]{3,5})(?= ))|\b)"
)
_UNIX = re.compile(r"([12]\d{9}\.\d{6}) ")
_HOURS = {"UTC": 0, "GMT": 0, "WET": 0, "WEST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3}
_HOURS.update(MSK=3, JST=9, KST=9, HKT=8, EST=-5, EDT=-4, MST=-7, MDT=-6, PDT=-7, AEST=10, AEDT=11)
"""The abbreviations that belong to only one zone."""
DAY = 86400
QUARTER = 900


class Stamp(NamedTuple):
    """The time at the start of a line, as it is written."""

    year: int
    """0 if it is left out."""
    month: int
    day: int
    second: float
    """Of the day."""
    zone: int | None
    end: int
    """Its position in the line."""

    def wall(self, latest: float) -> float:
        """Read as if it were UTC, in the last year in which it is not after `latest`. 0 if there
        is no such date."""
        last = self.year or time.gmtime(min(max(latest, 0), 2**36)).tm_year
        # Only some years have a 29 February.
        for year in range(last, last - (1 if self.year else 5), -1):
            midnight = _midnight(year, self.month, self.day)
            if midnight and (self.year or midnight + self.second <= latest):
                return midnight + self.second
        return 0


@lru_cache(maxsize=4096)
def stamp(line: str) -> Stamp | None:
    found = _STAMP.match(line)
    if not found:
        found = _UNIX.match(line)
        # As seconds of one very long day.
        return Stamp(1970, 1, 2, float(found[1]) - DAY, 0, found.end(1)) if found else None
    name, date, _, year, month, day, hour, minute, second, fraction, offset, zone = found.groups()
    seconds = int(hour) * 3600 + int(minute) * 60 + int(second) + float(f"0.{fraction or 0}")
    number = int(month) if month else _month(name)
    if not number or seconds > DAY:
        return None
    east = _written_zone(offset or zone or "")
    return Stamp(int(year or 0), number, int(day or date), seconds, east, found.end())


def line_time(line: str, now: float, zone: int | None) -> float:
    """The time at the start of a line; 0 if it has none. Syslog leaves out the zone and the year,
    which is taken to be the latest possible one. `zone`: seconds east of UTC, or None for that of
    this host."""
    found = stamp(line)
    wall = found.wall(now + DAY + (zone or 0)) if found and (found.year or 0 < now < 2**36) else 0
    if not found or not wall:
        return 0
    zone = zone if found.zone is None else found.zone
    return time.mktime((*time.gmtime(wall)[:8], -1)) + wall % 1 if zone is None else wall - zone


def wall_time(text: str) -> float | None:
    """The first date in a text, read as if it were UTC."""
    found = re.search(rf"\b{_SYSLOG} (?:\S{{1,6}} )?(2\d{{3}})\b", text)
    if found:
        return _seconds(int(found[6]), _MONTHS.index(found[1]) + 1, *map(int, found.groups()[1:5]))
    found = re.search(rf"\b{_NUMERIC}", text)
    return _seconds(*map(int, found.groups())) if found else None


def stated_zone(timedatectl: str, log: str) -> int | None:
    """In seconds east of UTC."""
    found = re.findall(r"Time zone: \S{1,60} \(\S{1,8} ([+-][01]\d)([0-5]\d)\)", timedatectl)
    found = found or _ISO.findall(log[-20_000:])
    return _offset(*found[-1][-2:]) if found else None


def zone_between(wall: float | None, *moments: float | None) -> int:
    """The zone in which a clock showed `wall` at about one of these moments; UTC if none fits."""
    for ahead in (wall - one for one in moments if one and wall):
        zone = round(ahead / QUARTER) * QUARTER
        if abs(zone) <= 14 * 3600 and abs(ahead - zone) < 300:
            return zone
    return 0


def _seconds(year: int, month: int, day: int, hour: int, minute: int, second: int) -> float | None:
    try:
        return datetime(year, month, day, hour, minute, second, tzinfo=timezone.utc).timestamp()
    except ValueError:
        return None


def _offset(hours: str, minutes: str) -> int:
    return int(hours) * 3600 + int(hours[0] + minutes) * 60


@lru_cache(maxsize=4096)
def _midnight(year: int, month: int, day: int) -> float | None:
    return _seconds(year, month, day, 0, 0, 0)


def _month(name: str) -> int:
    return int(name[:-1]) if name[0].isdigit() else _NUMBERS.get(name[:3].title(), 0)


@lru_cache(maxsize=256)
def _written_zone(text: str) -> int | None:
    digits = text.strip().replace(":", "")
    if digits[:1] in ("+", "-"):
        return _offset(digits[:3], digits[3:] or "0")
    return 0 if text == "Z" else _HOURS[text] * 3600 if text in _HOURS else None
