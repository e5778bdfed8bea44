"""Booleans, scores, times and percentages, as each Pacemaker release reads them.

Every function returns None if Pacemaker cannot read the value. Depending on the option, Pacemaker then
uses its default or 0. From lib/common/{strings,scores,options}.c of 2.1.5, 2.1.10 and 3.0.2; tested on
2.1.5.

Results are cached, as a configuration has few different values and rules read them often.
"""

from __future__ import annotations

import re
from functools import lru_cache

from hadoctor.target import DEFAULTS, Target

INFINITY = 1_000_000
"""The highest score; Pacemaker reduces higher ones to it."""
STRICT_TIMES = "2.1.8"
"""Since this release a time can have a sign, and an operation with timeout 0 gets the default."""
DEFAULT_TIMEOUT = 20_000
"""The timeout in milliseconds of an operation without a readable one."""
LONGEST_INTERVAL = 0xFFFF_FFFF
"""The longest interval in milliseconds; longer ones are reduced to it."""

_LONG_LONG = 2**63 - 1
_TRUE = {"true", "on", "yes", "y", "1"}
_FALSE = {"false", "off", "no", "n", "0"}
_INTEGER = re.compile(r"[ \t\n\v\f\r]*([+-]?)([0-9]+)")
_TIME = re.compile(r"[ \t\n\r\f]*([0-9]*)[0-9.]*[ \t\n\r\f]*")
_SIGNED_TIME = re.compile(r"[ \t\n\v\f\r]*([+-]?[0-9]+)[0-9.]*[ \t\n\v\f\r]*")
# Matched by prefix, the longer one first: `month` is minutes.
_UNITS = (("ms", 1, 1), ("us", 1, 1000), ("s", 1000, 1), ("m", 60_000, 1), ("h", 3_600_000, 1))


@lru_cache(maxsize=1000)
def boolean(text: str) -> bool | None:
    word = text.translate(_LOWER)
    return True if word in _TRUE else False if word in _FALSE else None


@lru_cache(maxsize=1000)
def integer(text: str, pacemaker: Target = DEFAULTS.pacemaker) -> int | None:
    """The integer at the beginning of the text. The rest is ignored: `5x` is 5, `1.9` is 1.

    Up to 2.1.5, a number beyond 64 bits is unreadable; later releases limit it.
    """
    found = _INTEGER.match(text)
    if not found:
        return None
    sign, digits = found.groups()
    digits = digits.lstrip("0") or "0"
    size = int(digits) if len(digits) <= 19 else _LONG_LONG + 2
    limit = _LONG_LONG + (sign == "-")
    if size > limit:
        if pacemaker.before("2.1.9"):
            return None
        size = limit
    return -size if sign == "-" else size


@lru_cache(maxsize=1000)
def score(text: str, pacemaker: Target = DEFAULTS.pacemaker) -> int | None:
    """A score from -INFINITY to INFINITY. The words for a node's health mean 0 without a health strategy."""
    if text in ("INFINITY", "+INFINITY"):
        return INFINITY
    if text == "-INFINITY":
        return -INFINITY
    if text.translate(_LOWER) in ("red", "yellow", "green"):
        return 0
    number = integer(text, pacemaker)
    return None if number is None else max(-INFINITY, min(INFINITY, number))


@lru_cache(maxsize=1000)
def milliseconds(text: str, pacemaker: Target = DEFAULTS.pacemaker) -> int | None:
    """A number with an optional unit; without one it is in seconds. ISO 8601 is not possible. For timeouts
    of operations and fence devices, start-delay and stonith-watchdog-timeout. None if it is negative."""
    pattern = _TIME if pacemaker.before(STRICT_TIMES) else _SIGNED_TIME
    found = pattern.match(text)
    if not found or not found[1]:
        return None
    unit = text[found.end() : found.end() + 2].translate(_LOWER)
    for prefix, multiplier, divisor in (*_UNITS, ("", 1000, 1)):
        if unit.startswith(prefix) and (prefix or not unit):
            number = integer(found[1])  # beyond 64 bits: clipped here by all releases
            size = _LONG_LONG if number is None else number
            if size < 0 or found[1].startswith("-"):
                return None
            return _LONG_LONG if size > _LONG_LONG // multiplier else size * multiplier // divisor
    return None


def interval(text: str, pacemaker: Target = DEFAULTS.pacemaker) -> int | None:
    """The milliseconds of a number with a unit, or of an ISO 8601 duration, which begins with P. For
    intervals of operations, failure-timeout and all cluster properties that are times. An unreadable
    interval means 0: the operation does not recur."""
    if text.startswith("P"):
        seconds = duration_seconds(text, pacemaker)
        size = None if seconds is None or seconds < 0 else seconds * 1000
    else:
        size = milliseconds(text, pacemaker)
    return None if size is None else min(size, LONGEST_INTERVAL)


def timeout(text: str | None, pacemaker: Target = DEFAULTS.pacemaker) -> int:
    """The effective timeout of an operation in milliseconds. It is the default if the text is missing or
    unreadable, and since 2.1.10 also for 0. 2.1.5 uses only the lowest 32 bits."""
    size = None if text is None else milliseconds(text, pacemaker)
    if size is None:
        return DEFAULT_TIMEOUT
    if pacemaker.before(STRICT_TIMES):
        size &= 0xFFFF_FFFF
        return DEFAULT_TIMEOUT if size >= 2**31 else size
    return min(size, 2**31 - 1) or DEFAULT_TIMEOUT


def percentage(text: str, pacemaker: Target = DEFAULTS.pacemaker) -> float | None:
    """A number that is not negative, directly followed by `%`. 2.1.5 does not accept a fraction."""
    fraction = "" if pacemaker.before(STRICT_TIMES) else r"(?:\.[0-9]*)?"
    found = re.match(rf"\s*\+?([0-9]+{fraction})%", text, re.ASCII)
    return float(found[1]) if found and len(found[1]) <= 30 else None


_LOWER = {ord(letter): letter.lower() for letter in "ABCDEFGHIJKLMNOPQRSTUVWXYZ"}


# ISO 8601 durations as Pacemaker reads them: `PT10S`, `P1DT2H`. They differ slightly from the standard.
#
# From lib/common/iso8601.c of 2.1.5 and 3.0.2. The order of units does not matter; `T` only turns an `M`
# after it into minutes. Both releases calculate one day too few, as the days of a date begin with 1.

DAY = 86400
_BLANK = " \t\n\v\f\r"
_TIMES = {"H": 3600, "S": 1}
_DAYS = {"D": 1, "W": 7}
_LIMIT = 2**31 - 1


def duration_seconds(text: str, pacemaker: Target) -> int | None:
    """The length of a duration; None if it is unreadable. It can be negative."""
    amounts = _amounts(text, strict=not pacemaker.before("2.1.8"))
    if amounts is None:
        return None
    years, months, days, rest = amounts
    total = sum(DAY * _year_days(year) for year in range(1, min(years, 10_000)))
    total += DAY * 30 * max(months, 0)
    return total + DAY * max(days - 1, 0) + rest


def _amounts(text: str, *, strict: bool) -> tuple[int, int, int, int] | None:
    """Years, months, days and seconds. `strict` rejects numbers beyond 32 bits, fractions and an empty
    duration; 2.1.5 accepts them, with overflows."""
    years = months = days = rest = 0
    in_time = False
    if text[:1] != "P" or text[1:2] in ("", *_BLANK):
        return None
    at = 1
    while at < len(text) and text[at] not in "/" + _BLANK:
        if text[at] == "T":
            in_time = True
            at += 1
            continue
        number, at = _number(text, at, strict=strict)
        unit = text[at : at + 1]
        at += 1
        if number is None:
            return None
        if unit == "Y":
            years = number
        elif unit == "M" and not in_time:
            months = number
        elif unit in _DAYS:
            days += number * _DAYS[unit]
        elif unit == "M" or unit in _TIMES:
            rest += number * _TIMES.get(unit, 60)
        else:
            return None
        if strict and not (-_LIMIT <= days <= _LIMIT and -_LIMIT <= rest <= _LIMIT):
            return None
        days, rest = _wrapped(days), _wrapped(rest)
    if strict and not (years or months or days or rest):
        return None
    return years, months, days, rest


def _number(text: str, at: int, *, strict: bool) -> tuple[int | None, int]:
    """A signed number of at most ten digits, and the position after it; None if there is none."""
    first = text[at]
    if first in ".,":
        end = _digits(text, at + 1, len(text))
        return (None if strict or end == at + 1 else 0), end
    start = at + (first in "+-:")
    end = _digits(text, start, start + 10)
    if end == start:
        return None, at
    size = int(text[start:end])
    if strict and size > _LIMIT:
        return None, end
    return _wrapped(-size if first == "-" else size), end


def _digits(text: str, at: int, limit: int) -> int:
    while at < min(limit, len(text)) and text[at] in "0123456789":
        at += 1
    return at


def _wrapped(number: int) -> int:
    """The lowest 32 bits of a number."""
    return (number + 2**31) % 2**32 - 2**31


def _year_days(year: int) -> int:
    return 366 if year % 4 == 0 and (year % 100 != 0 or year % 400 == 0) else 365
