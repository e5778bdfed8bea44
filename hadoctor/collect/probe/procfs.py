"""Reads from /proc what `psutil_queries` gets from psutil, which a node need not have. See proc(5). This
module also runs under Python 3.6."""

from __future__ import annotations

import os
import re
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.world import KEPT_VARIABLES, Mounts, ProcessInfo, ProcessorTimes
from hadoctor.facts import Missing, Unknown

_TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
_START = 19
"""The field of /proc/PID/stat with the start time, counted after the name."""


def add_process_details(info: ProcessInfo) -> ProcessInfo | None:
    """Returns `info` with its arguments, start time and variables, or None if the process has ended."""
    try:
        line = _procfs_text(f"{info.pid}/cmdline").rstrip("\0")
        started = (
            int(_procfs_table("stat")["btime"][0])
            + int(_stat_fields(info.pid)[_START]) / _TICKS_PER_SECOND
        )
    except OSError:
        return None
    variables = {}
    with suppress(OSError):
        pairs = (entry.partition("=") for entry in _procfs_text(f"{info.pid}/environ").split("\0"))
        variables = {name: value for name, _, value in pairs if name in KEPT_VARIABLES}
    # A process that has changed its title separates the words by blanks.
    arguments = tuple(line.split("\0" if "\0" in line else None))
    return info._replace(arguments=arguments, started=started, variables=variables)


def measure(kind: str) -> Any:
    """Implements `World.measure` for the name of a type. Memory is returned as a dict of its fields, because
    the module with the class `Memory` is not among the code that is sent to remote nodes."""
    try:
        return _MEASURES[kind]()
    except (OSError, LookupError) as error:
        return Unknown(f"the kernel does not show its {kind.lower()}: {error}")


def _memory() -> dict[str, int]:
    table = _procfs_table("meminfo")
    rows = {
        "total": "MemTotal:",
        "available": "MemAvailable:",
        "swap": "SwapTotal:",
        "swap_free": "SwapFree:",
    }
    return {field: int(table[row][0]) * 1024 for field, row in rows.items()}


def _mounts() -> Mounts:
    rows = (line.split(" ") for line in _procfs_text("self/mounts").split("\n") if line)
    escape = re.compile(r"\\([0-7]{3})")
    mounts = [
        [escape.sub(lambda match: chr(int(match[1], 8)), word) for word in row[:3]] for row in rows
    ]
    return Mounts(
        {path: kind for _, path, kind in mounts},
        {path: device for device, path, _ in mounts if device.startswith("/dev/")},
    )


def _times() -> ProcessorTimes:
    ticks = _procfs_table("stat")["cpu"][: len(ProcessorTimes._fields)]
    return ProcessorTimes(*(int(tick) / _TICKS_PER_SECOND for tick in ticks))


def _stat_fields(pid: int) -> list[str]:
    return _procfs_text(f"{pid}/stat").rpartition(")")[2].split()


def _procfs_table(name: str) -> dict[str, list[str]]:
    """Returns the words of each line of a file in /proc, by the line's first word."""
    return {row[0]: row[1:] for row in map(str.split, _procfs_text(name).splitlines()) if row}


def _procfs_text(name: str) -> str:
    data = System().read(f"/proc/{name}")
    if isinstance(data, Unknown):
        raise OSError(data.why)
    return data.decode("utf-8", "replace")


_MEASURES: dict[str, Callable[[], Any]] = {
    "Memory": _memory,
    "Mounts": _mounts,
    "ProcessorTimes": _times,
    "Sockets": lambda: Unknown("ss is needed to list the sockets", Missing.NOT_INSTALLED),
}
