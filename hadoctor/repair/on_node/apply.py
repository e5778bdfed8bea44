"""Applies one repair on its node, and rolls it back if it fails. It also runs under Python 3.6."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from hadoctor.repair.on_node.executor import Executor
from hadoctor.repair.on_node.journal import EntryState, Journal, JournalEntry
from hadoctor.repair.on_node.rollback import undo_or_stuck
from hadoctor.repair.on_node.rollback_timer import RollbackTimer
from hadoctor.repair.on_node.signals import DeferSignals, StoppedError
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Repair

CONFIRM_TIMEOUT = 120
"""Seconds to confirm that the connection still works, after a repair that could have cut it."""


class ApplyResult(NamedTuple):
    """The result of `apply`. `entry` is None if nothing was started; `why` says why it was not kept."""

    entry: JournalEntry | None
    why: str = ""

    @property
    def kept(self) -> bool:
        return self.entry is not None and self.entry.state is EntryState.KEPT


def apply(
    journal: Journal,
    repair: Repair,
    verify: Callable[[], str],
    timer_script: bytes = b"",
    timer_seconds: int = CONFIRM_TIMEOUT,
) -> ApplyResult:
    """Runs a repair, and rolls it back if it fails or `verify` returns an objection.

    A repair that could cut the connection needs `timer_script`, the program that rolls it back after
    `timer_seconds` seconds, or as soon as this process ends."""
    try:
        entry = journal.begin(repair)
    except RefusedError as error:
        return ApplyResult(None, str(error))
    rollback_timer = RollbackTimer(entry.identity, journal, timer_script)
    is_held = False
    with DeferSignals() as signals:
        try:
            try:
                if repair.may_disconnect:
                    rollback_timer.start(timer_seconds)
                entry = _run_steps(journal, repair, entry, signals)
                why = verify()
                failed = bool(why)
                with signals.deferring():
                    entry = journal.get(entry.identity) or entry
                    if not why and entry.state is EntryState.APPLIED:
                        entry = journal.save(entry._replace(state=EntryState.KEPT))
                        journal.system_log.write(entry.identity, entry.title, "done")
                        return ApplyResult(entry)
            except (RefusedError, StoppedError) as error:
                why, failed = str(error), isinstance(error, RefusedError)
            with signals.deferring(check=False):
                ended = _roll_back(journal, entry.identity, why, failed=failed)
                is_held = _note_if_held(journal, ended)
                return ApplyResult(ended, why)
        except BaseException as error:
            with signals.deferring(check=False):
                ended = _roll_back(journal, entry.identity, f"{type(error).__name__}: {error}")
                is_held = _note_if_held(journal, ended)
            raise
        finally:
            # Stopped last: if this process is killed during the rollback, the timer finishes the rollback.
            if not is_held:
                rollback_timer.stop()


def _note_if_held(journal: Journal, entry: JournalEntry | None) -> bool:
    """Returns whether a drill's standby stays for now, and logs why. The timer must then end it later."""
    if entry is None or not entry.state.is_unfinished:
        return False
    journal.system_log.write(entry.identity, entry.title, "waiting", entry.why)
    return True


def _run_steps(
    journal: Journal, repair: Repair, entry: JournalEntry, signals: DeferSignals
) -> JournalEntry:
    executor = Executor(journal, entry.identity)
    for number, step in enumerate(repair.steps):
        with signals.deferring():
            record = executor.prepare(step, number)
            # On disk before the step begins, so that it can be undone whatever happens.
            entry = journal.save(entry._replace(records=(*entry.records, record)))
            completed = executor.do(step, record)
            entry = entry._replace(records=(*entry.records[:-1], completed))
    return journal.save(entry._replace(state=EntryState.APPLIED))


def _roll_back(
    journal: Journal, identity: str, why: str, *, failed: bool = False
) -> JournalEntry | None:
    """Undoes an entry that is still open. Reads it from disk again, as the timer may have changed it."""
    entry = journal.get(identity)
    if entry is None or not entry.state.is_unfinished:
        return entry
    return undo_or_stuck(journal, entry._replace(failed=failed), why)
