"""Undoes the repairs in a node's journal, on request or after an interruption, and lists how much of
each can be undone. It also runs on the nodes, under Python 3.6."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Collection, Iterable
from typing import NamedTuple

from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.facts import Unknown
from hadoctor.repair.on_node.executor import Executor
from hadoctor.repair.on_node.journal import EntryState, Journal, JournalEntry, Unreadable
from hadoctor.repair.on_node.records import Record
from hadoctor.repair.on_node.reversibility import Reversibility, current_reversibility
from hadoctor.repair.on_node.standby_end import why_standby_stays
from hadoctor.repair.work.refusal import RefusedError

_QUERY_TIMEOUT = 5.0


class EntryInfo(NamedTuple):
    """A journal entry, and how much of it can be undone now (`reversibility`)."""

    entry: JournalEntry
    reversibility: Reversibility
    failed_at: float | None = None
    """When the repair failed, on the node's clock; None unless it was started and has failed."""

    @property
    def identity(self) -> str:
        return self.entry.identity


def list_entries(journal: Journal) -> list[EntryInfo | Unreadable]:
    return [
        _list_entry(journal, item) if isinstance(item, JournalEntry) else item
        for item in journal.listing()
    ]


def _list_entry(journal: Journal, entry: JournalEntry) -> EntryInfo:
    # Without records, it was refused before its first step.
    failed_at = journal.last_written(entry) if entry.failed and entry.records else None
    return EntryInfo(entry, current_reversibility(entry.records), failed_at)


def undo(journal: Journal, entry: JournalEntry, why: str = "") -> JournalEntry:
    """Undoes a repair as far as it got. `why` is empty if the user asked for it.

    Returns the entry as UNDONE, or as STUCK if a step failed or nothing can be undone. Raises RefusedError,
    without any change, if somebody has changed a part of the repair since."""
    executor = Executor(journal, entry.identity)
    if executor.has_committed(entry.records):
        raise RefusedError("a committed change of the CIB is only undone after a new prediction")
    for record in entry.records:
        executor.check_undo(record)
    # The reason for a failed step quotes its program, which may print a secret.
    logged_why = why if entry.state is EntryState.APPLIED else ""
    entry = _try_save(journal, entry._replace(state=EntryState.UNDOING, why=why))
    to_retry = _try_undo(executor, reversed(entry.records))
    # Retry: a service may only start under an alias that a record undone later has restored.
    failed = _try_undo(executor, (record for record, _ in to_retry))
    reversibility = current_reversibility(entry.records)
    leftovers = "; ".join((*(text for _, text in failed), *reversibility.lasting_effects))
    state = EntryState.STUCK if failed or not reversibility.is_possible else EntryState.UNDONE
    result = "rolled back" if why else "undone"
    if state is EntryState.STUCK:
        result = f"could not be {result}"
    why = "; ".join(text for text in (why, leftovers) if text)
    return _end(journal, entry._replace(state=state, why=why), result, logged_why)


def _end(journal: Journal, entry: JournalEntry, result: str, why: str = "") -> JournalEntry:
    # Without records, it was refused before its first step.
    if entry.records:
        journal.system_log.write(entry.identity, entry.title, result, why)
    return _try_save(journal, entry)


def _try_undo(executor: Executor, records: Iterable[Record]) -> list[tuple[Record, str]]:
    """Undoes records; returns those that failed, and why."""
    failed = []
    for record in records:
        try:
            executor.undo(record)
        except RefusedError as error:
            failed.append((record, str(error)))
    return failed


def _try_save(journal: Journal, entry: JournalEntry) -> JournalEntry:
    """Saves an entry if the journal can be written: a full disk must not prevent an undo. The next
    run then undoes the entry again and finds nothing left to do."""
    with contextlib.suppress(RefusedError):
        journal.save(entry)
    return entry


def undo_or_stuck(
    journal: Journal, entry: JournalEntry, why: str, unchanged: Collection[str] = ()
) -> JournalEntry:
    """Undoes a repair when nobody can read an error message: a refusal is saved in the entry.

    If a drill's standby must stay for now, nothing is saved, and the returned entry is unfinished and has
    the reason. `unchanged` is for `why_standby_stays`."""
    held = why_held(entry, unchanged)
    if held:
        # No timer waits for an entry that is stuck.
        state = EntryState.STUCK if entry.state is EntryState.STUCK else EntryState.APPLIED
        return entry._replace(state=state, why=held)
    is_committed = Executor(journal, entry.identity).has_committed(entry.records)
    if is_committed or (entry.state is not EntryState.UNDOING and _has_gained_members(entry)):
        why = why if is_committed else f"{why}; not rolled back, as that would cut the node off"
        return _end(
            journal, entry._replace(state=EntryState.KEPT, why=why), "done, but not verified"
        )
    try:
        return undo(journal, entry, why)
    except RefusedError as error:
        stuck = entry._replace(state=EntryState.STUCK, why=f"{why}; {error}")
        return _end(journal, stuck, "could not be rolled back")


def why_held(entry: JournalEntry, unchanged: Collection[str] = ()) -> str:
    """Returns why the entry's standby must stay for now; nothing if it may end, or if there is none."""
    return why_standby_stays(entry.standby, unchanged) if entry.standby and entry.records else ""


def _has_gained_members(entry: JournalEntry) -> bool:
    """If corosync does not answer in time, it may have gained them."""
    program = find_program("corosync-quorumtool")
    if not entry.members_before or isinstance(program, Unknown):
        return False
    result = run_program((program, "-s"), _QUERY_TIMEOUT)
    if isinstance(result, Unknown):
        return True
    count = re.search(r"(?m)^Nodes: *(\d+)", result.out)
    return count is not None and int(count[1]) > entry.members_before


def recover(journal: Journal) -> list[JournalEntry]:
    """Undoes what killed runs have left half done, newest first. A standby that must stay is not
    returned, so that it does not block the repair of the cluster."""
    stale = [entry for entry in journal.entries() if entry.state.is_unfinished]
    ended = [undo_or_stuck(journal, entry, "hadoctor was interrupted") for entry in reversed(stale)]
    return [entry for entry in ended if entry.state in (EntryState.UNDONE, EntryState.STUCK)]
