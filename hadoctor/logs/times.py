"""Dates in logs and bundles. Also runs under Python 3.6."""

from __future__ import annotations

import re
import time
from datetime import datetime, timezone

_MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split()
_SYSLOG = rf"({'|'.join(_MONTHS)}) ([ \d]?\d) (\d\d):(\d\d):(\d\d)"
_NUMERIC = r"(2\d{3})-(\d\d)-(\d\d)[ T](\d\d):(\d\d):(\d\d)"
_STAMP = re.compile(_SYSLOG + r"(\.\d{1,9})?\b")
_ISO = re.compile(rf"^{_NUMERIC}(\.\d{{1,9}})?([+-][01]\d):?([0-5]\d) ", re.M)
DAY = 86400
QUARTER = 900


def line_time(line: str, now: float, zone: int | None) -> float:
    """The time at the start of a line; 0 if it has none. Syslog leaves out the zone and the year,
    which is taken to be the latest possible one. `zone`: seconds east of UTC, or None for that of
    this host."""
    found = _ISO.match(line)
    if found:
        wall = _seconds(*map(int, found.groups()[:6]))
        return wall + float(found[7] or 0) - _offset(found[8], found[9]) if wall else 0
    found = _STAMP.match(line)
    if found and 0 < now < 2**36:
        date = (_MONTHS.index(found[1]) + 1, *map(int, found.groups()[1:5]))
        year = time.gmtime(now + DAY).tm_year
        for wall in filter(None, (_seconds(year, *date), _seconds(year - 1, *date))):
            when = time.mktime((*time.gmtime(wall)[:8], -1)) if zone is None else wall - zone
            if when <= now + DAY:
                return when + float(found[6] or 0)
    return 0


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
