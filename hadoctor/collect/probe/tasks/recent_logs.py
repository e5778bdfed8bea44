"""Reads the end of a log on the node, and returns only the lines that contain a clue: a text that marks a
known message. `clues` maps each such text to the number of lines to include before it. This module also
runs under Python 3.6."""

from __future__ import annotations

import time
from typing import NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.denials import AUDIT_LOG, audit_records
from hadoctor.facts.logs.records import Record, find_clue_lines, read_json_log, read_text_log

TAIL_BYTES = 1024 * 1024
"""Maximum number of bytes to read from the end of a log file."""
AUDIT_TAIL_BYTES = 8 * TAIL_BYTES
"""The same for audit.log, which is mostly about logins. By default, auditd rotates it at this size."""


class LogExcerpt(NamedTuple):
    """The relevant records of a log."""

    records: tuple[Record, ...]
    zone: int
    """The node's time zone, in seconds east of UTC."""
    is_truncated: bool = False
    """Whether a part of the period was not read because of the size of the log."""


def read_journal(
    world: World, since: int, until: int, matches: list[str], max_lines: int, clues: dict[str, int]
) -> LogExcerpt | Unknown:
    """Reads the latest `max_lines` journal entries that fit any of `matches`, and returns those with a
    clue. `until` is 0 for now."""
    options = "-o json --output-fields=MESSAGE,SYSLOG_IDENTIFIER --no-pager -q"
    period = f"--since=@{since} --until=@{until}" if until else f"--since=@{since}"
    # Without -r, journalctl up to 252 prints the first entries of a period instead of the last.
    command = f"journalctl {options} -r -n {max_lines} {period} {' + '.join(matches)}"
    result = world.run(*command.split(), limit=15.0)
    if isinstance(result, Unknown):
        return result
    if not result.ok:
        return Unknown(f"journalctl: {result.err.strip() or result.code}")
    entries = list(read_json_log(result.out))[::-1]
    records = tuple(
        entries[number] for number in find_clue_lines(clues, [entry.line for entry in entries])
    )
    return LogExcerpt(records, time.localtime(world.now()).tm_gmtoff, len(entries) >= max_lines)


def read_log_file(
    world: World, path: str, since: int, clues: dict[str, int]
) -> LogExcerpt | Unknown:
    """Reads the end of a log file, and returns the records with a clue since the time `since`."""
    data, now = world.tail(path, TAIL_BYTES), world.now()
    if isinstance(data, Unknown):
        return data
    entries = read_text_log(data.decode("utf-8", "replace"), clues, now, None)
    records = tuple(entry for entry in entries if not 0 < entry.time < since)
    # `tail` drops an incomplete first line, so a file that was cut gives a little less than TAIL_BYTES.
    return LogExcerpt(records, time.localtime(now).tm_gmtoff, len(data) > TAIL_BYTES - 4096)


def read_audit_log(world: World, since: int) -> LogExcerpt | Unknown:
    """Reads the end of audit.log, and returns the denials of SELinux since the time `since`."""
    data, now = world.tail(AUDIT_LOG, AUDIT_TAIL_BYTES), world.now()
    if isinstance(data, Unknown):
        return data
    denials = audit_records(data.decode("utf-8", "replace"), now, None)
    records = tuple(record for record in denials if record.time >= since)
    return LogExcerpt(records, time.localtime(now).tm_gmtoff)
