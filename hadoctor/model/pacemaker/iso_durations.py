"""ISO 8601 durations as Pacemaker reads them: `PT10S`, `P1DT2H`. They differ slightly from the
standard.

From lib/common/iso8601.c of 2.1.5 and 3.0.2. The order of units does not matter; `T` only turns an `M`
after it into minutes. Both releases calculate one day too few, as the days of a date begin with 1."""

from __future__ import annotations

from hadoctor.target import Target

SECONDS_PER_DAY = 86400
_WHITESPACE = " \t\n\v\f\r"
_SECONDS_PER_UNIT = {"H": 3600, "S": 1}
_DAYS_PER_UNIT = {"D": 1, "W": 7}
_INT32_MAX = 2**31 - 1


def duration_seconds(text: str, pacemaker: Target) -> int | None:
    """Returns the seconds of a duration, which can be negative; None if it is unreadable."""
    amounts = _parse_duration(text, strict=not pacemaker.before("2.1.8"))
    if amounts is None:
        return None
    years, months, days, seconds = amounts
    # Pacemaker treats the duration as a date, in which years and days begin with 1. So it counts one year
    # and one day too few. A month has 30 days. The limit of 10,000 years keeps the loop short.
    total = sum(SECONDS_PER_DAY * _days_in_year(year) for year in range(1, min(years, 10_000)))
    total += SECONDS_PER_DAY * 30 * max(months, 0)
    return total + SECONDS_PER_DAY * max(days - 1, 0) + seconds


def _parse_duration(text: str, *, strict: bool) -> tuple[int, int, int, int] | None:
    """Returns the years, months, days and seconds of a duration.

    `strict` rejects numbers beyond 32 bits, fractions and an empty duration. Releases before 2.1.8 accept
    them, with overflows."""
    years = months = days = seconds = 0
    in_time = False
    if text[:1] != "P" or text[1:2] in ("", *_WHITESPACE):
        return None
    at = 1
    while at < len(text) and text[at] not in "/" + _WHITESPACE:
        if text[at] == "T":
            in_time = True
            at += 1
            continue
        number, at = _parse_number(text, at, strict=strict)
        unit = text[at : at + 1]
        at += 1
        if number is None:
            return None
        if unit == "Y":
            years = number
        elif unit == "M" and not in_time:
            months = number
        elif unit in _DAYS_PER_UNIT:
            days += number * _DAYS_PER_UNIT[unit]
        elif unit == "M" or unit in _SECONDS_PER_UNIT:
            seconds += number * _SECONDS_PER_UNIT.get(unit, 60)
        else:
            return None
        if strict and not (
            -_INT32_MAX <= days <= _INT32_MAX and -_INT32_MAX <= seconds <= _INT32_MAX
        ):
            return None
        days, seconds = _wrap_int32(days), _wrap_int32(seconds)
    if strict and not (years or months or days or seconds):
        return None
    return years, months, days, seconds


def _parse_number(text: str, at: int, *, strict: bool) -> tuple[int | None, int]:
    """Returns the signed number of at most ten digits at `at` (None if there is none), and the position
    after it."""
    first_char = text[at]
    # A fraction: `strict` rejects it, and otherwise it counts as 0.
    if first_char in ".,":
        end = _skip_digits(text, at + 1, len(text))
        return (None if strict or end == at + 1 else 0), end
    # Skip a sign, or a `:` before the number.
    start = at + (first_char in "+-:")
    end = _skip_digits(text, start, start + 10)
    if end == start:
        return None, at
    magnitude = int(text[start:end])
    if strict and magnitude > _INT32_MAX:
        return None, end
    return _wrap_int32(-magnitude if first_char == "-" else magnitude), end


def _skip_digits(text: str, at: int, limit: int) -> int:
    """Returns the position after the digits that begin at `at`, but at most `limit`."""
    while at < min(limit, len(text)) and text[at] in "0123456789":
        at += 1
    return at


def _wrap_int32(number: int) -> int:
    """Returns the number as a signed 32-bit integer holds it after an overflow."""
    return (number + 2**31) % 2**32 - 2**31


def _days_in_year(year: int) -> int:
    return 366 if year % 4 == 0 and (year % 100 != 0 or year % 400 == 0) else 365
