"""Gives corosync precedence on a busy machine.

On a real node it has realtime priority, which the lab forbids (`inside.FORBIDDEN`). Without any
priority it logs that it was paused, and diagnose rightly reports that in all following tests.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from .node import Node

NICE = -10
POLL = 0.1
SLACK = 1_000_000
"""Nanoseconds by which its timers may be late. It sleeps for whole milliseconds and spins for the
rest, which is most of the work of an idle cluster."""


def favour_corosync(nodes: Sequence[Node], ended: threading.Event) -> None:
    """Keeps watching until the cluster has `ended`, because tests restart daemons and nodes."""
    favoured: dict[Node, Path] = {}
    while not ended.wait(POLL):
        for node in nodes:
            if node in favoured and os.path.exists(favoured[node]):
                continue
            with suppress(OSError, ValueError):
                root = Path(f"/proc/{node.pid}/root")
                process = root / f"proc/{int((root / 'run/corosync.pid').read_text())}"
                if (process / "comm").read_text() == "corosync\n":
                    # The kernel shares the processors between sessions first: see sched(7).
                    (process / "autogroup").write_text(str(NICE))
                    (process / "timerslack_ns").write_text(str(SLACK))
                    favoured[node] = process
