"""Applies one repair: runs its steps and verifies that it helped. Otherwise everything is rolled back."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from hadoctor.repair.deadman import Timer
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.journal import Entry, Journal, State
from hadoctor.repair.signals import DeferSignals, StoppedError
from hadoctor.repair.step import Repair
from hadoctor.repair.undo import executor_of, undo_or_stuck

CONFIRMED_WITHIN = 120
"""Seconds to confirm that the connection still works, after a repair that could have cut it."""


class Applied(NamedTuple):
    """The result. `entry` is None if nothing was started."""

    entry: Entry | None
    why: str = ""
    """Why it was not kept."""

    @property
    def kept(self) -> bool:
        return self.entry is not None and self.entry.state is State.KEPT


def apply(
    journal: Journal,
    repair: Repair,
    verify: Callable[[], str],
    timer: bytes = b"",
    within: int = CONFIRMED_WITHIN,
) -> Applied:
    """`verify` returns why the repair has not helped, or nothing. A repair that could cut the
    connection needs `timer`, the program that rolls it back after `within` seconds, or as soon as this
    process ends."""
    try:
        entry = journal.begin(repair)
    except RefusedError as error:
        return Applied(None, str(error))
    deadman = Timer(entry.identity, journal, timer)
    with DeferSignals() as ends:
        try:
            try:
                if repair.cuts_off:
                    deadman.start(within)
                entry = _steps(journal, repair, entry, ends)
                why = verify()
                failed = bool(why)
                with ends.shield():
                    entry = journal.get(entry.identity) or entry
                    if not why and entry.state is State.APPLIED:
                        return Applied(journal.save(entry._replace(state=State.KEPT)))
            except (RefusedError, StoppedError) as error:
                why, failed = str(error), isinstance(error, RefusedError)
            with ends.shield(check=False):
                return Applied(_undone(journal, entry.identity, why, failed=failed), why)
        except BaseException as error:
            with ends.shield(check=False):
                _undone(journal, entry.identity, f"{type(error).__name__}: {error}")
            raise
        finally:
            # Only now: if this process is killed during the rollback, the timer finishes it.
            deadman.stop()


def _steps(journal: Journal, repair: Repair, entry: Entry, ends: DeferSignals) -> Entry:
    hand = executor_of(journal, entry.identity)
    for number, step in enumerate(repair.steps):
        with ends.shield():
            record = hand.look(step, number)
            # On disk before the step begins, so that it can be undone whatever happens.
            entry = journal.save(entry._replace(records=(*entry.records, record)))
            done = hand.do(step, record)
            entry = entry._replace(records=(*entry.records[:-1], done))
    return journal.save(entry._replace(state=State.APPLIED))


def _undone(journal: Journal, identity: str, why: str, *, failed: bool = False) -> Entry | None:
    """Reads the entry from disk again: the timer may have changed it."""
    entry = journal.get(identity)
    if entry is None or not entry.state.open:
        return entry
    return undo_or_stuck(journal, entry._replace(failed=failed), why)
