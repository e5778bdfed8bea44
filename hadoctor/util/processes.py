"""Ends programs gently: with SIGTERM, and with SIGKILL only after a grace period. This module also runs on
remote nodes, under Python 3.6."""

from __future__ import annotations

import os
import signal
import subprocess
import time
from collections.abc import Iterable
from contextlib import suppress

GRACE_SECONDS = 2
RPM_GRACE_SECONDS = 15
"""rpm blocks signals while it has its database open, and a Berkeley DB needs recovery if it is killed then.
So it gets the time to finish its query, even on an overloaded node."""
_POLL_SECONDS = 0.02


def end_programs(processes: Iterable[subprocess.Popen[bytes]]) -> None:
    """Ends programs that were started in sessions of their own, with all processes in their groups. Returns
    as soon as they are gone."""
    ending = list(processes)
    groups = {process.pid for process in ending if ask_to_end(process.pid)}
    started = time.monotonic()
    while groups:
        for group in tuple(groups):
            if time.monotonic() - started >= _grace_seconds(group):
                _signal_group(group, signal.SIGKILL)
                groups.remove(group)
        if groups:
            time.sleep(_POLL_SECONDS)
    # A process that hangs in the kernel cannot be killed.
    deadline = time.monotonic() + 0.5
    for process in ending:
        with suppress(subprocess.TimeoutExpired):
            process.wait(max(0, deadline - time.monotonic()))


def ask_to_end(group: int) -> bool:
    """Sends SIGTERM to a process group, and returns whether the group exists."""
    # A stopped process only acts on SIGTERM once it continues.
    return _signal_group(group, signal.SIGTERM) and _signal_group(group, signal.SIGCONT)


def _signal_group(group: int, number: int) -> bool:
    try:
        os.killpg(group, number)
    except OSError:
        return False
    return True


def _grace_seconds(group: int) -> float:
    """Returns the longest grace period among the processes of a group; 0 if all have exited."""
    try:
        pids = [name for name in os.listdir("/proc") if name.isdecimal()]
    except OSError:
        return GRACE_SECONDS
    seconds = 0
    for pid in pids:
        with suppress(OSError, ValueError):
            if os.getpgid(int(pid)) == group:
                with open(f"/proc/{pid}/stat", "rb") as file:
                    head, _, fields = file.read().rpartition(b") ")
                # A zombie stays in its group until it is reaped, which may never happen in a container.
                if not fields.startswith(b"Z"):
                    is_rpm = head.endswith(b" (rpm")
                    seconds = max(seconds, RPM_GRACE_SECONDS if is_rpm else GRACE_SECONDS)
    return seconds
