"""Booleans, scores, times and percentages, as each Pacemaker release reads them.

Every function returns None if Pacemaker cannot read the value. Depending on the option, Pacemaker then
uses its default or 0. From lib/common/{strings,scores,options}.c of 2.1.5, 2.1.10 and 3.0.2; tested on
2.1.5.

Results are cached, as a configuration has few different values and rules read them often.
"""

from __future__ import annotations

import re
from functools import lru_cache

from hadoctor.model.pacemaker.iso_durations import duration_seconds
from hadoctor.target import DEFAULT_TARGETS, Target

INFINITY = 1_000_000
"""The highest score; Pacemaker reduces higher ones to it."""
SIGNED_TIMES_SINCE = "2.1.8"
"""Since this release a time can have a sign, and an operation with timeout 0 gets the default."""
DEFAULT_TIMEOUT = 20_000
"""The timeout in milliseconds of an operation without a readable one."""
MAX_INTERVAL = 0xFFFF_FFFF
"""The longest interval in milliseconds; longer ones are reduced to it."""

_INT64_MAX = 2**63 - 1
_TRUE = {"true", "on", "yes", "y", "1"}
_FALSE = {"false", "off", "no", "n", "0"}
_INTEGER = re.compile(r"[ \t\n\v\f\r]*([+-]?)([0-9]+)")
_TIME = re.compile(r"[ \t\n\r\f]*([0-9]*)[0-9.]*[ \t\n\r\f]*")
_SIGNED_TIME = re.compile(r"[ \t\n\v\f\r]*([+-]?[0-9]+)[0-9.]*[ \t\n\v\f\r]*")
# Each unit with the multiplier and divisor that give milliseconds. Units are matched by prefix, the longer
# one first, so `month` means minutes.
_UNITS = (("ms", 1, 1), ("us", 1, 1000), ("s", 1000, 1), ("m", 60_000, 1), ("h", 3_600_000, 1))


@lru_cache(maxsize=1000)
def boolean(text: str) -> bool | None:
    word = text.translate(_ASCII_LOWERCASE)
    return True if word in _TRUE else False if word in _FALSE else None


@lru_cache(maxsize=1000)
def integer(text: str, pacemaker: Target = DEFAULT_TARGETS.pacemaker) -> int | None:
    """Returns the integer at the beginning of the text. The rest is ignored: `5x` is 5, `1.9` is 1.

    Before 2.1.9, a number beyond 64 bits is unreadable; later releases use the nearest 64-bit number."""
    match = _INTEGER.match(text)
    if not match:
        return None
    sign, digits = match.groups()
    digits = digits.lstrip("0") or "0"
    # A number of more than 19 digits exceeds 64 bits with either sign, so it need not be converted.
    magnitude = int(digits) if len(digits) <= 19 else _INT64_MAX + 2
    # The range of a signed integer reaches one further below 0 than above.
    limit = _INT64_MAX + (sign == "-")
    if magnitude > limit:
        if pacemaker.before("2.1.9"):
            return None
        magnitude = limit
    return -magnitude if sign == "-" else magnitude


@lru_cache(maxsize=1000)
def score(text: str, pacemaker: Target = DEFAULT_TARGETS.pacemaker) -> int | None:
    """Returns a score from -INFINITY to INFINITY. The words red, yellow and green are 0, as they are
    without a node health strategy."""
    if text in ("INFINITY", "+INFINITY"):
        return INFINITY
    if text == "-INFINITY":
        return -INFINITY
    if text.translate(_ASCII_LOWERCASE) in ("red", "yellow", "green"):
        return 0
    number = integer(text, pacemaker)
    return None if number is None else max(-INFINITY, min(INFINITY, number))


@lru_cache(maxsize=1000)
def milliseconds(text: str, pacemaker: Target = DEFAULT_TARGETS.pacemaker) -> int | None:
    """Returns the milliseconds of a number with an optional unit, which defaults to seconds; None if it is
    negative.

    Pacemaker reads the timeouts of operations and fence devices, start-delay and stonith-watchdog-timeout
    this way. ISO 8601 is not accepted."""
    pattern = _TIME if pacemaker.before(SIGNED_TIMES_SINCE) else _SIGNED_TIME
    match = pattern.match(text)
    if not match or not match[1]:
        return None
    unit = text[match.end() : match.end() + 2].translate(_ASCII_LOWERCASE)
    # The last entry is for a number without a unit, which means seconds. It must not match an unknown unit.
    for prefix, multiplier, divisor in (*_UNITS, ("", 1000, 1)):
        if unit.startswith(prefix) and (prefix or not unit):
            number = integer(match[1])  # All releases clip a number beyond 64 bits here.
            amount = _INT64_MAX if number is None else number
            if amount < 0 or match[1].startswith("-"):
                return None
            return (
                _INT64_MAX if amount > _INT64_MAX // multiplier else amount * multiplier // divisor
            )
    return None


def interval(text: str, pacemaker: Target = DEFAULT_TARGETS.pacemaker) -> int | None:
    """Returns the milliseconds of a number with a unit, or of an ISO 8601 duration, which begins with P.

    Pacemaker reads the intervals of operations, failure-timeout and all cluster properties that are times
    this way. It treats an unreadable interval as 0: the operation does not recur."""
    if text.startswith("P"):
        seconds = duration_seconds(text, pacemaker)
        millis = None if seconds is None or seconds < 0 else seconds * 1000
    else:
        millis = milliseconds(text, pacemaker)
    return None if millis is None else min(millis, MAX_INTERVAL)


def timeout(text: str | None, pacemaker: Target = DEFAULT_TARGETS.pacemaker) -> int:
    """Returns the effective timeout of an operation in milliseconds.

    The default applies if the text is missing or unreadable, and since 2.1.8 also for 0. Earlier releases
    use only the lowest 32 bits, and the default if those are negative as a signed integer. Later releases
    limit the timeout to the highest such integer."""
    millis = None if text is None else milliseconds(text, pacemaker)
    if millis is None:
        return DEFAULT_TIMEOUT
    if pacemaker.before(SIGNED_TIMES_SINCE):
        millis &= 0xFFFF_FFFF
        return DEFAULT_TIMEOUT if millis >= 2**31 else millis
    return min(millis, 2**31 - 1) or DEFAULT_TIMEOUT


def percentage(text: str, pacemaker: Target = DEFAULT_TARGETS.pacemaker) -> float | None:
    """Returns the number of a percentage, which must be directly followed by `%` and not be negative.
    Releases before 2.1.8 do not accept a fraction."""
    fraction = "" if pacemaker.before(SIGNED_TIMES_SINCE) else r"(?:\.[0-9]*)?"
    match = re.match(rf"\s*\+?([0-9]+{fraction})%", text, re.ASCII)
    # A number of more than 30 characters counts as unreadable.
    return float(match[1]) if match and len(match[1]) <= 30 else None


_ASCII_LOWERCASE = {ord(letter): letter.lower() for letter in "ABCDEFGHIJKLMNOPQRSTUVWXYZ"}


def is_words_in_brackets(text: str) -> bool:
    """Returns whether a value only tells the reader what to fill in, as `[your password]` does. The words
    may be in any script, and the crm shell stores such letters as character references."""
    return re.fullmatch(r"\[(?:[^\W\d]| |&#\d+;){3,}\]", text) is not None
