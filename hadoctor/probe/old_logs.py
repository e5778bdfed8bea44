"""Reads all logs of a node for a period, with earlier boots and rotated files. It runs on the node,
so that only the lines with a clue travel. Also runs under Python 3.6."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.facts import Missing, Unknown
from hadoctor.logs.scan import JOURNAL, Scan, Scanner
from hadoctor.logs.times import DAY
from hadoctor.probe.system import System

LIMIT = 90.0
"""Seconds for one call of journalctl."""
PATIENCE = 10 * LIMIT
"""Seconds for the whole task."""
_FILES = (
    "pacemaker/pacemaker.log pacemaker.log cluster/corosync.log corosync/corosync.log"
    " messages syslog daemon.log kern.log auth.log secure"
).split()
_NAMED = re.compile(rb"(?m)^[ \t]*(?:logfile:[ \t]*|PCMK_logfile=[\"']?)(/[^\s\"']+)")
_ROTATED = r"(?:[.-][\d-]+)?(?:\.(?:gz|bz2|xz|zst))?"


class OldLogs(NamedTuple):
    scans: tuple[Scan, ...]
    zones: tuple[tuple[float, int], ...]
    """The node's zone at several times of its own clock."""
    gaps: tuple[str, ...]
    """What could not be read."""
    volatile: bool
    """Whether the journal is only in memory."""


def old_logs(
    system: System, signs: list[Any], settings: list[str], since: float, until: float
) -> OldLogs:
    """`signs`: from the catalogue. `settings`: files that may name further logs. `until`: 0 for now."""
    now = system.now()
    scanner, gaps = Scanner(signs, (since, until), now), []
    if not isinstance(system.stat("/run/systemd/system"), Unknown):
        try:
            scanner.add(JOURNAL, _journal(system, int(since), int(min(until or now, now)) + 1), now)
        except OSError as error:
            # Its end would look like that of a node that went silent.
            scanner.forget_last()
            gaps.append(f"the journal was not read ({error}); try a shorter period")
        if not system.root:
            gaps.append("only root can read the whole journal")
    for path in _files(system, settings, gaps):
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
    return OldLogs(tuple(scanner.scans()), tuple(_zones(since, now)), unread, volatile)


def _journal(system: System, since: int, until: int) -> Iterator[bytes]:
    command = ("journalctl", "--no-pager", "-q", f"--since=@{since}", f"--until=@{until}")
    # Before systemd 234, no mode has both the zone and fractions of a second.
    newer = system.run("journalctl", "-n", "0", "-o", "short-iso-precise")
    mode = "short-iso-precise" if not isinstance(newer, Unknown) and newer.ok else "short-precise"
    if since < until:
        yield from system.output(*command, "-o", mode, limit=LIMIT)


def _files(system: System, settings: list[str], gaps: list[str]) -> Iterator[str]:
    paths = [f"/var/log/{name}" for name in _FILES]
    for data in system.reads(settings, 1024 * 1024):
        if not isinstance(data, Unknown):
            paths += [one.decode("utf-8", "replace") for one in _NAMED.findall(data)[:8]]
        elif data.kind not in (Missing.NO_FILE, Missing.NOT_A_FILE):
            gaps.append(f"{data.why}; a log that it names may be missing")
    for folder, base in sorted({os.path.split(system.real(path)) for path in paths}):
        names = system.names(folder)
        if not isinstance(names, Unknown):
            own = re.compile(re.escape(base) + _ROTATED).fullmatch
            yield from (f"{folder}/{name}" for name in reversed(names) if own(name))
        elif names.kind is Missing.NO_PERMISSION:
            gaps.append(names.why)


def _zones(since: float, now: float) -> Iterator[tuple[float, int]]:
    """Before and after each change, and now."""
    hours = range(int(max(since, now - 400 * DAY)) // 3600 * 3600, int(now), 3600)
    for hour in hours:
        before, after = (time.localtime(one).tm_gmtoff for one in (hour - 1, hour))
        if before != after:
            yield from sorted(
                [(float(hour - 1 + min(before, after)), before), (float(hour + after), after)]
            )
    zone = time.localtime(now).tm_gmtoff
    yield now + zone, zone
