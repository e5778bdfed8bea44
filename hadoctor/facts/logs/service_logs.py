"""Parses the lines of a service's own log: their time, and their message without secrets. This module also
runs under Python 3.6."""

from __future__ import annotations

import re

from hadoctor.facts.logs.records import LINE_MAX, Record
from hadoctor.facts.logs.timestamps import line_time
from hadoctor.util.secrets import mask_line

SERVICE_STAMP = (
    r"(?P<iso>2\d{3}[-/]\d\d[-/]\d\d)[ T] ?(?P<clock>\d\d?:\d\d:\d\d)[.,\d]{0,10}"
    r"(?P<zone>Z| ?[+-]\d\d(?::?\d\d)?(?= )| [A-Z]{3,4}(?= \[))?"
    r"|(?P<short>\d{6}) {1,2}(?P<clock2>\d\d?:\d\d:\d\d)"
    r"|\[\w{3} (?P<month>\w{3}) (?P<day>[ \d]\d) (?P<clock3>[\d:]{8})[.\d]{0,8} \d{4}\]"
    r"|\d{1,9}:[a-zA-Z-]{1,15} "
    r"(?:(?P<day2>\d\d) (?P<month2>\w{3})(?: \d{4})? (?P<clock4>[\d:]{8})\.\d+ [#*.-])"
)
"""The timestamps of PostgreSQL, nginx and MySQL; of mysqld_safe; of Apache; and of Redis."""
_STAMPED = re.compile(SERVICE_STAMP)
_LINE_PREFIX = re.compile(
    rf"(?:{SERVICE_STAMP}|\d{{1,9}}(?= \[)|\[(?:\d+|pid [^]]*"
    r"|\w*:?(?i:emerg|alert|crit|error|warn|warning|notice|note))\]"
    r"|\d+#\d+:|\(\d+\) :|nginx:(?= \[)|(?:\S+@\S* )?(?:LOG|FATAL|PANIC|ERROR|WARNING):)\s*"
)


def message_of(line: str) -> str:
    """Returns a line of a service without its time, process and level, and without the secrets that it
    repeats."""
    return mask_line(_without_prefix(line))


def _without_prefix(line: str) -> str:
    text = " ".join(line[:LINE_MAX].split())
    prefix = _LINE_PREFIX.match(text)
    while prefix:
        text = text[prefix.end() :]
        prefix = _LINE_PREFIX.match(text)
    return text


def without_program(record: Record) -> str:
    # A line from a shared log (the journal or syslog) begins with its program.
    return record.line.partition(": ")[2] if record.is_from_shared_log else record.line


def service_time(line: str, now: float, zone: int | None) -> float:
    """Returns the time at the start of a line in a service's own log; 0 if it has none. See `line_time` for
    `now` and `zone`."""
    match = _STAMPED.match(line)
    if not match:
        return line_time(line, now, zone)
    clock = (match["clock"] or match["clock2"] or match["clock3"] or match["clock4"]).zfill(8)
    if match["iso"]:
        stated = (match["zone"] or "").strip()
        offset = "Z" if stated in ("UTC", "GMT") else "" if stated[1:].isalpha() else stated
        return line_time(f"{match['iso']}T{clock}{offset} ", now, zone)
    if match["short"]:
        day = match["short"]
        return line_time(f"20{day[:2]}-{day[2:4]}-{day[4:]}T{clock} ", now, zone)
    month, day = match["month"] or match["month2"], match["day"] or match["day2"]
    return line_time(f"{month} {day.strip()} {clock} ", now, zone)


def service_records(text: str, now: float, zone: int | None) -> list[Record]:
    """Parses a service's own log. A line without a time has that of the line before it. Lines before the
    first time are left out, so a file that is not a log gives nothing."""
    records, when = [], 0.0
    for line in text.split("\n"):
        when = service_time(line, now, zone) or when
        if when and line.strip():
            records.append(Record(when, line[:LINE_MAX]))
    return records


def message_shape(line: str) -> str:
    """Returns the message of a line without digits and blanks, so that repeated messages compare equal."""
    return re.sub(r"[\d\s]+", "", _without_prefix(line))
