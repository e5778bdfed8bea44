"""The program of the dead man's timer. It rolls a repair back if nobody has confirmed it in time;
`watched`: also as soon as standard input closes, which happens when the repairing process ends."""

from __future__ import annotations

import contextlib
import select
import sys
import time

from hadoctor.repair.deadman import dismiss
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.journal import Journal, State
from hadoctor.repair.undo import undo_or_stuck

PATIENCE = 30.0
"""Seconds to wait for the lock of the repairing process. If that process hangs, the operator must
not stay cut off."""
ORPHAN = 2.0
"""Seconds for the last command of the dead process to end, so that the rollback comes after it."""
TRIES = 12
BETWEEN = 5.0
"""Seconds between two attempts to roll back."""


def main(identity: str, seconds: str, base: str, *watched: str) -> None:
    why = "nobody confirmed it in time"
    if watched:
        gone, _, _ = select.select([sys.stdin], [], [], float(seconds))
        if gone:
            why = "hadoctor ended unexpectedly"
            time.sleep(ORPHAN)
    else:
        time.sleep(float(seconds))
    journal = Journal(base)
    with contextlib.ExitStack() as held:
        held.callback(dismiss, identity, journal)
        with contextlib.suppress(RefusedError):
            held.enter_context(journal.lock(PATIENCE))
        entry = journal.get(identity)
        if entry is None or not entry.state.open:
            return
        for _ in range(TRIES):
            if undo_or_stuck(journal, entry, why).state is not State.STUCK:
                return
            time.sleep(BETWEEN)
