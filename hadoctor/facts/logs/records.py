"""Parses log lines into records, and finds the lines that contain a clue. This module also runs under
Python 3.6."""

from __future__ import annotations

import json
import re
from bisect import bisect
from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts.logs.timestamps import line_time, parse_stamp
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
HOST_PROGRAM = re.compile(
    r"(?i)systemd|sshd|sudo|su$|runuser|cron|audit|dbus|polkit|rsyslog|chronyd|ntpd|NetworkManager|pcsd"
)
"""Matches the programs that log on any host, whatever its resources are."""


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
