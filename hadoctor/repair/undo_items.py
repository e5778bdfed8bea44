"""What `hadoctor undo` lists and chooses from: the repairs of nodes, and the changes of a whole cluster."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.observe.run_record import RolloutRun, RunState
from hadoctor.repair.on_node.journal import EntryState, JournalEntry, Unreadable
from hadoctor.repair.on_node.records import CommitRecord, FileRecord, Record
from hadoctor.repair.on_node.reversibility import planned_reversibility
from hadoctor.repair.on_node.rollback import EntryInfo
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.step import CuredSymptom, Repair
from hadoctor.repair.work.tasks import all_tasks, reverse_tasks, tasks_of

_TIMESTAMP_LENGTH = len("20250101T000000Z")
"""The length of the timestamp with which all IDs begin."""


class UndoItem(NamedTuple):
    """A repair of one node, or a change of the whole cluster."""

    identity: str
    """The ID of the repair or change, which begins with a timestamp."""
    title: str
    state: str
    node: str = ""
    """The node of the repair. It is empty for this node, and for the whole cluster."""
    notes: str = ""
    """Remarks for the list, such as why the repair has failed."""
    in_effect: bool = True
    """Whether the repair is still applied, fully or in part."""
    lasting_effects: str = ""
    """The effects that remain, if no part of the repair can be undone."""
    unreadable: bool = False
    """Whether its entry in the journal cannot be read."""
    cures: tuple[CuredSymptom, ...] = ()
    """The findings that the repair has cured."""
    is_restart: bool = False
    """Whether it is a rollout that has only started or restarted daemons, and so left nothing to undo."""
    copied_file: FileRecord | None = None
    """The corosync.conf or the key that it has installed from another node."""
    records: tuple[Record, ...] = ()
    """The records that its node discloses: those of modes, folders and files."""

    @property
    def name(self) -> str:
        """Returns the ID with its node, as IDs are unique only on their node."""
        return f"{self.node}:{self.identity}" if self.node else self.identity

    @property
    def is_commit(self) -> bool:
        """Returns whether it is a change of the CIB that `apply` has committed."""
        is_kept = self.state == EntryState.KEPT.value
        return is_kept and any(isinstance(record, CommitRecord) for record in self.records)

    @property
    def description(self) -> str:
        """Returns the title with the node."""
        place = f" on {self.node}" if self.node and not self.is_commit else ""
        return self.title.removesuffix(place) + place

    def __str__(self) -> str:
        notes = f" ({self.notes})" if self.notes else ""
        return f"{self.name}  {self.state:<8}  {self.title}{notes}"


def is_reversible(work: Transfer | Repair | Rollout) -> bool:
    """Returns whether an undo of this work would change anything. That of a mere restart would not."""
    if isinstance(work, Repair):
        return planned_reversibility(work).is_possible
    if isinstance(work, Transfer):
        return True
    tasks = tasks_of(work)
    return bool(reverse_tasks(tasks, [task.number for task in all_tasks(tasks)]))


def undo_items(
    journals: Mapping[str, Sequence[EntryInfo | Unreadable]], changes: Iterable[RolloutRun]
) -> list[UndoItem]:
    """Returns the repairs and the changes of the cluster, oldest first as far as the clocks of the nodes
    agree."""
    items = [
        _item_from_journal(entry, name)
        for name in sorted(journals)
        for entry in journals[name]
        if not _is_undo(entry)
    ]
    for run in changes:
        state = "unfinished" if run.is_unfinished else run.state.value
        notes, in_effect = run.why_blocked or run.why, run.state is not RunState.UNDONE
        item = UndoItem(run.identity, run.title, state, notes=notes, in_effect=in_effect)
        is_restart = run.state is RunState.DONE and not is_reversible(run.rollout)
        items.append(item._replace(is_restart=is_restart))
    return sorted(items, key=lambda item: item.identity[:_TIMESTAMP_LENGTH])


def _is_undo(record: EntryInfo | Unreadable) -> bool:
    """Returns whether an entry is the undo of a commit. The entry of that commit says what became of it."""
    records = record.entry.records if isinstance(record, EntryInfo) else ()
    return any(isinstance(item, CommitRecord) and item.undoes for item in records)


def _item_from_journal(record: EntryInfo | Unreadable, node: str) -> UndoItem:
    if isinstance(record, Unreadable):
        return UndoItem(
            record.identity, f"cannot be read: {record.why}", "unknown", node, unreadable=True
        )
    entry, reversibility = record.entry, record.reversibility
    irreversible = not entry.state.is_unfinished and not reversibility.is_possible
    # A journal of an older release may list a repair as undone although it cannot be undone.
    state = EntryState.KEPT if irreversible and entry.state is EntryState.UNDONE else entry.state
    # Any other unfinished repair was rolled back when its node was locked.
    is_held = entry.standby is not None and entry.state.is_unfinished
    return UndoItem(
        identity=entry.identity,
        title=entry.title,
        state=state.value,
        node=node,
        notes="; ".join(filter(None, ("cannot be undone" if irreversible else "", entry.why))),
        in_effect=is_held or entry.state in (EntryState.KEPT, EntryState.STUCK),
        lasting_effects=""
        if reversibility.is_possible
        else "; ".join(reversibility.lasting_effects),
        cures=entry.cures,
        copied_file=_copied_file(entry),
        records=entry.records,
    )


def _copied_file(entry: JournalEntry) -> FileRecord | None:
    # Only the copy of a file is recorded without the findings that it cures.
    files = (record for record in entry.records if isinstance(record, FileRecord))
    return None if entry.cures else next(files, None)
