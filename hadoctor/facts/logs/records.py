"""Parses log lines into records, and finds the lines that contain a clue. This module also runs under
Python 3.6."""

from __future__ import annotations

import json
import re
import time
from bisect import bisect
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime, timezone
from functools import lru_cache
from itertools import accumulate
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.host_name import short_name

if TYPE_CHECKING:
    SearchKey = tuple[str, list[list[str]], str, int]
    """The search key of a wording in the catalogue: its clue (a text that every matching line contains),
    its `Wording.required_texts`, the name of its kind, and the kind's number of context lines."""

LINE_MAX = 2000
"""The number of characters after which a log line is cut off."""
_JOURNAL_FIELDS = ("SYSLOG_IDENTIFIER", "_PID", "_HOSTNAME")
_ANY_STAMP = re.compile(r"\d\S+|\w+ +\d+ \S+")
"""Matches text that is placed like a timestamp, for formats that `parse_stamp` does not know."""
_SYSLOG_HEADER = re.compile(r" ([\w.-]+) ([^\s\[:]+)(?:\[(\d+)\])?: ")
_DAEMON_LOG_HEADER = re.compile(
    # corosync.log and Pacemaker 1.1. Some releases of corosync leave out the blank before the level.
    r" +\[(?P<pid>\d+)\] (?P<host>[\w.-]+) +(?P<program>corosync(?=[a-z ])|[\w.-]+)"
    # Later releases of Pacemaker, and agents, which name no host.
    r"| +(?:(?P<host2>[\w.-]+) +)?(?P<program2>[^\s\[]+) *\[(?P<pid2>\d+)\]"
)


class Record(NamedTuple):
    """A parsed log line. `number` is its line number; 0 if the log has none."""

    time: float
    """Seconds since the epoch; 0 if the line has no time."""
    line: str
    """`program: message` in the journal and in syslog; the whole line in a daemon's own log."""
    program: str = ""
    pid: str = ""
    number: int = 0
    host: str = ""

    @property
    def is_from_shared_log(self) -> bool:
        """Returns whether the line comes from a log that all programs write to: the journal or syslog."""
        return bool(self.program) and self.line.startswith(f"{self.program}: ")


def known_host(host: str) -> str:
    """Returns the host name, or an empty string for localhost. Syslog and shells keep that name if they
    started before the host got its real name."""
    return "" if short_name(host) == "localhost" else host


def read_text_log(
    text: str, clues: Mapping[str, int], now: float, zone: int | None
) -> Iterator[Record]:
    """Yields the lines that contain one of the search texts in `clues` (see `find_clue_lines`). The log is
    syslog, the text output of journalctl, pacemaker.log or corosync.log. See `line_time` for `now` and
    `zone`."""
    lines = text.split("\n")
    for number in find_clue_lines(clues, lines):
        line = lines[number][:LINE_MAX].rstrip("\r")
        yield parse_record(line, line_time(line, now, zone), number + 1)


def parse_record(line: str, when: float, number: int) -> Record:
    """Parses one line. `when` is its time and `number` its line number."""
    timestamp = parse_stamp(line)
    unparsed = None if timestamp else _ANY_STAMP.match(line)
    start = timestamp.end if timestamp else unparsed.end() if unparsed else len(line)
    head = _SYSLOG_HEADER.match(line, start)
    if head:
        # journalctl -o with-unit names the unit instead of the program.
        program = "systemd" if head[2] == "init.scope" else head[2].partition(".service")[0]
        text = f"{program}: {line[head.end() :]}"
        return Record(when, text, program, head[3] or "", number, head[1])
    head = _DAEMON_LOG_HEADER.match(line, start)
    if head:
        # The second alternative of the expression has the same groups, with a 2 after their names.
        program, pid = head["program"] or head["program2"], head["pid"] or head["pid2"]
        return Record(when, line, program, pid, number, head["host"] or head["host2"] or "")
    return Record(when, line, number=number)


def read_json_log(text: str) -> Iterator[Record]:
    """Yields the records in the output of `journalctl -o json`. There, a message that is not text is a list
    of bytes."""
    for line in text.split("\n"):
        try:
            entry = json.loads(line)
            when, message = int(entry["__REALTIME_TIMESTAMP"]) / 1e6, entry["MESSAGE"]
            message = (
                message
                if isinstance(message, str)
                else bytes(list(message)).decode("utf-8", "replace")
            )
        except (ValueError, LookupError, TypeError, RecursionError, OverflowError):
            continue
        program, pid, host = (str(entry.get(name) or "")[:255] for name in _JOURNAL_FIELDS)
        line = f"{program}: {message}" if program else message
        yield Record(when, line[:LINE_MAX], program, pid, 0, host)


def find_clue_lines(clues: Mapping[str, int], lines: Sequence[str]) -> list[int]:
    """Returns the indexes of the lines that contain a clue (a text to search for), and of their context
    lines.

    `clues` maps each lower-case text to the number of lines to include before it. The whole log is searched
    at once, which is much faster than searching each line."""
    lowered = [line.lower() + "\n" for line in lines]
    text, ends = "".join(lowered), list(accumulate(map(len, lowered)))
    indexes: set[int] = set()
    for clue, before in clues.items():
        at = text.find(clue)
        while 0 <= at < len(text):
            number = bisect(ends, at)
            indexes.update(range(max(0, number - before), number + 1))
            at = text.find(clue, ends[number])
    return sorted(indexes)


def matching_keys(keys: Sequence[SearchKey], line: str) -> list[SearchKey]:
    """Returns the search keys that a line matches. `line` must be in lower case and without digits."""
    return [
        (clue, required, kind, context)
        for clue, required, kind, context in keys
        if clue in line and all(any(map(line.__contains__, texts)) for texts in required)
    ]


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
