"""Turns the lines of a log into records. Also runs under Python 3.6."""

from __future__ import annotations

import json
import re
from bisect import bisect
from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.logs.times import line_time, stamp

if TYPE_CHECKING:
    Sign = tuple[str, list[list[str]], str, int]
    """Of a wording in the catalogue: its clue, its `needs`, its kind, and the kind's `context`."""

LINE_MAX = 2000
_FIELDS = ("SYSLOG_IDENTIFIER", "_PID", "_HOSTNAME")
_ANY_STAMP = re.compile(r"\d\S+|\w+ +\d+ \S+")
_SYSLOG = re.compile(r" ([\w.-]+) ([^\s\[:]+)(?:\[(\d+)\])?: ")
_OWN = re.compile(
    # corosync.log and Pacemaker 1.1. Some releases of corosync leave out the blank before the level.
    r" +\[(?P<pid>\d+)\] (?P<host>[\w.-]+) +(?P<program>corosync(?=[a-z ])|[\w.-]+)"
    # Later releases of Pacemaker, and agents, which name no host.
    r"| +(?:(?P<host2>[\w.-]+) +)?(?P<program2>[^\s\[]+) *\[(?P<pid2>\d+)\]"
)


class Record(NamedTuple):
    time: float
    """Seconds since the epoch; 0 if the line has no time."""
    line: str
    """`program: message` in the journal and in syslog; the whole line in a daemon's own log."""
    program: str = ""
    pid: str = ""
    number: int = 0
    host: str = ""

    @property
    def shared(self) -> bool:
        """Whether it comes from a log that all programs write to."""
        return bool(self.program) and self.line.startswith(f"{self.program}: ")


def known_host(host: str) -> str:
    """Empty for localhost: syslog and shells keep that name if they started before the host got its
    own."""
    return "" if host.partition(".")[0] == "localhost" else host


def in_text(text: str, clues: Mapping[str, int], now: float, zone: int | None) -> Iterator[Record]:
    """Of syslog, the text of journalctl, pacemaker.log or corosync.log. See `line_time`."""
    lines = text.split("\n")
    for number in having(clues, lines):
        line = lines[number][:LINE_MAX].rstrip("\r")
        yield record(line, line_time(line, now, zone), number + 1)


def record(line: str, when: float, number: int) -> Record:
    timed, other = stamp(line), _ANY_STAMP.match(line)
    start = timed.end if timed else other.end() if other else len(line)
    head = _SYSLOG.match(line, start)
    if head:
        # journalctl -o with-unit names the unit instead of the program.
        program = "systemd" if head[2] == "init.scope" else head[2].partition(".service")[0]
        said = f"{program}: {line[head.end() :]}"
        return Record(when, said, program, head[3] or "", number, head[1])
    head = _OWN.match(line, start)
    if head:
        program, pid, host = (head[n] or head[f"{n}2"] or "" for n in ("program", "pid", "host"))
        return Record(when, line, program, pid, number, host)
    return Record(when, line, number=number)


def in_json(text: str) -> Iterator[Record]:
    """Of `journalctl -o json`. A message that is not text is a list of bytes."""
    for line in text.split("\n"):
        try:
            entry = json.loads(line)
            when, said = int(entry["__REALTIME_TIMESTAMP"]) / 1e6, entry["MESSAGE"]
            said = said if isinstance(said, str) else bytes(list(said)).decode("utf-8", "replace")
        except (ValueError, LookupError, TypeError, RecursionError, OverflowError):
            continue
        program, pid, host = (str(entry.get(name) or "")[:255] for name in _FIELDS)
        line = f"{program}: {said}" if program else said
        yield Record(when, line[:LINE_MAX], program, pid, 0, host)


def having(clues: Mapping[str, int], lines: Sequence[str]) -> list[int]:
    """The numbers of the lines with one of these texts in lower case, and of as many lines before
    them as `clues` says. Searching the whole log is much faster than searching each line."""
    lowered = [line.lower() + "\n" for line in lines]
    text, ends = "".join(lowered), list(accumulate(map(len, lowered)))
    found: set[int] = set()
    for clue, before in clues.items():
        at = text.find(clue)
        while 0 <= at < len(text):
            number = bisect(ends, at)
            found.update(range(max(0, number - before), number + 1))
            at = text.find(clue, ends[number])
    return sorted(found)


def showing(signs: Sequence[Sign], line: str) -> list[Sign]:
    """Those that a line has, which is in lower case and without digits."""
    some = [one for one in signs if one[0] in line]
    return [one for one in some if all(any(map(line.__contains__, texts)) for texts in one[1])]
