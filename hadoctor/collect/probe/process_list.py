"""Finds the processes of this machine by name. This module also runs under Python 3.6."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection

from hadoctor.collect.probe.world import PROCESS_NAME_MAX, ProcessInfo
from hadoctor.facts import Missing, Unknown


class ProcessList:
    """The processes at one moment. `details` is called to complete each process that is asked for."""

    def __init__(self, details: Callable[[ProcessInfo], ProcessInfo | None]) -> None:
        self._details = details
        pids = sorted(int(entry) for entry in os.listdir("/proc") if entry.isdecimal())
        self._names = {pid: process_name(pid) for pid in pids}

    def named(self, names: Collection[str]) -> tuple[ProcessInfo, ...] | Unknown:
        # If even process 1 is invisible, /proc is mounted with hidepid.
        if os.geteuid() != 0 and not self._names.get(1):
            why = "needs root: other users' processes are hidden here"
            return Unknown(why, Missing.NO_PERMISSION)
        wanted = {name[:PROCESS_NAME_MAX] for name in names}
        processes = (
            self._process(pid, name) for pid, name in self._names.items() if name in wanted
        )
        return tuple(filter(None, processes))

    def _process(self, pid: int, name: str) -> ProcessInfo | None:
        # The details are read first and the state afterwards. An ending process loses its arguments before
        # its name, so this order drops it as a zombie (Z) or dead (X) instead of returning it without
        # arguments.
        process = self._details(ProcessInfo(name, pid))
        try:
            state, in_our_namespace = _process_state(pid)
        except OSError:
            return None
        if process is None or not in_our_namespace or state in "ZX" or process_name(pid) != name:
            return None
        return process._replace(state=state)


def process_name(pid: int) -> str:
    """Returns the name of a process, or an empty string. It reads /proc directly, because this runs for
    each process of the node, and psutil takes five times as long."""
    try:
        handle = os.open(f"/proc/{pid}/comm", os.O_RDONLY | os.O_CLOEXEC)
    except OSError:
        return ""
    try:
        return os.read(handle, 64).decode("latin-1").strip()
    except OSError:
        return ""
    finally:
        os.close(handle)


def _process_state(pid: int) -> tuple[str, bool]:
    """Returns the state letter of a process, and whether the process is in our own PID namespace.

    A process in a nested namespace, such as a container, has several IDs. psutil does not support
    namespaces."""
    with open(f"/proc/{pid}/status", encoding="latin-1") as stream:
        fields = dict(line.partition(":")[::2] for line in stream)
    return fields["State"].strip()[:1], len(fields.get("NSpid", "").split()) < 2
