"""Reads all logs of a node for a period, with earlier boots and rotated files. Only the lines with a clue
leave the node. This module also runs under Python 3.6."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.collect.probe.system import System
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.scan import JOURNAL, Scan, Scanner
from hadoctor.facts.logs.timestamps import DAY

JOURNALCTL_TIMEOUT = 90.0
"""Seconds for one call of journalctl."""
OLD_LOGS_TIMEOUT = 10 * JOURNALCTL_TIMEOUT
"""Seconds for the whole task."""
_FILES = (
    "pacemaker/pacemaker.log pacemaker.log cluster/corosync.log corosync/corosync.log"
    " messages syslog daemon.log kern.log auth.log secure"
).split()
_LOGFILE_SETTING = re.compile(rb"(?m)^[ \t]*(?:logfile:[ \t]*|PCMK_logfile=[\"']?)(/[^\s\"']+)")
_ROTATION_SUFFIX = r"(?:[.-][\d-]+)?(?:\.(?:gz|bz2|xz|zst))?"


class OldLogs(NamedTuple):
    """The relevant lines of all logs of a node."""

    scans: tuple[Scan, ...]
    zones: tuple[tuple[float, int], ...]
    """Pairs of a time on the node's local clock and its time zone then, in seconds east of UTC."""
    gaps: tuple[str, ...]
    """Messages about what could not be read."""
    volatile: bool
    """Whether the journal is only in memory."""


def read_old_logs(
    system: System, search_keys: list[Any], settings: list[str], since: float, until: float
) -> OldLogs:
    """Scans the journal and all log files for a period. `until` is 0 for now.

    `Scanner` recognises the relevant lines by `search_keys`. `settings` are the paths of configuration
    files that may name further logs."""
    now = system.now()
    scanner, gaps = Scanner(search_keys, (since, until), now), []
    if not isinstance(system.stat("/run/systemd/system"), Unknown):
        try:
            scanner.add(JOURNAL, _journal(system, int(since), int(min(until or now, now)) + 1), now)
        except OSError as error:
            # A partly read journal is dropped, because the diagnosis would take its early end for the
            # moment at which the node stopped logging.
            scanner.forget_last()
            gaps.append(f"the journal was not read ({error}); try a shorter period")
        if not system.root:
            gaps.append("only root can read the whole journal")
    for path in _find_log_files(system, settings, gaps):
        state = system.stat(path)
        if not isinstance(state, Unknown) and state.kind == "file" and state.modified >= since:
            try:
                if path.endswith(".zst"):
                    raise OSError(f"{path}: the compression method is not supported")
                scanner.add(path, system.content(path), state.modified)
            except OSError as error:
                gaps.append(str(error))
    # While journald writes to the disk, this folder is empty.
    in_memory = system.names("/run/log/journal")
    volatile = not isinstance(in_memory, Unknown) and bool(in_memory)
    unread = tuple(dict.fromkeys(gaps))
    return OldLogs(tuple(scanner.scans()), tuple(_zone_changes(since, now)), unread, volatile)


def _journal(system: System, since: int, until: int) -> Iterator[bytes]:
    command = ("journalctl", "--no-pager", "-q", f"--since=@{since}", f"--until=@{until}")
    # Before systemd 234, no mode has both the zone and fractions of a second.
    newer = system.run("journalctl", "-n", "0", "-o", "short-iso-precise")
    mode = "short-iso-precise" if not isinstance(newer, Unknown) and newer.ok else "short-precise"
    if since < until:
        yield from system.output(*command, "-o", mode, limit=JOURNALCTL_TIMEOUT)


def _find_log_files(system: System, settings: list[str], gaps: list[str]) -> Iterator[str]:
    """Yields the paths of all log files and their rotated copies. Adds a message to `gaps` for what cannot
    be read."""
    paths = [f"/var/log/{name}" for name in _FILES]
    for data in system.reads(settings, 1024 * 1024):
        if not isinstance(data, Unknown):
            paths += [
                path.decode("utf-8", "replace") for path in _LOGFILE_SETTING.findall(data)[:8]
            ]
        elif data.kind not in (Missing.NO_FILE, Missing.NOT_A_FILE):
            gaps.append(f"{data.why}; a log that it names may be missing")
    for folder, base in sorted({os.path.split(system.real(path)) for path in paths}):
        names = system.names(folder)
        if not isinstance(names, Unknown):
            is_copy = re.compile(re.escape(base) + _ROTATION_SUFFIX).fullmatch
            yield from (f"{folder}/{name}" for name in reversed(names) if is_copy(name))
        elif names.kind is Missing.NO_PERMISSION:
            gaps.append(names.why)


def _zone_changes(since: float, now: float) -> Iterator[tuple[float, int]]:
    """Yields the local time and the time zone before and after each change of the zone, and now."""
    # Zones are taken to change on the full hour, and only the last 400 days are searched.
    hours = range(int(max(since, now - 400 * DAY)) // 3600 * 3600, int(now), 3600)
    for hour in hours:
        before, after = (time.localtime(moment).tm_gmtoff for moment in (hour - 1, hour))
        if before != after:
            yield from sorted(
                [(float(hour - 1 + min(before, after)), before), (float(hour + after), after)]
            )
    zone = time.localtime(now).tm_gmtoff
    yield now + zone, zone
