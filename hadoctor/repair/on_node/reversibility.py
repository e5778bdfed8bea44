"""Says how much of a repair can be undone, from its steps or from its records. It also runs on the
nodes, under Python 3.6."""

from __future__ import annotations

import os
from collections.abc import Iterable
from typing import NamedTuple

from hadoctor.command import mentioned, sh
from hadoctor.repair.on_node.records import FileRecord, FolderRecord, Record, RunRecord
from hadoctor.repair.on_node.waiting import WAIT
from hadoctor.repair.work.step import Argv, Repair, Run

_NOTHING_TO_UNDO = (WAIT, ("systemctl", "reset-failed"))
"""Commands that leave nothing to undo: one only waits, the other clears an old error in systemd."""
_CLEANUP = "--cleanup"
"""Commands with this option clear failures for good, even if an older hadoctor stored an undo for them."""


class Reversibility(NamedTuple):
    """How much of a repair can be undone. For example, a started daemon keeps running."""

    lasting_effects: tuple[str, ...]
    """Descriptions of the effects that no undo removes."""
    is_possible: bool
    """Whether an undo is possible: it reverses something, or there is nothing to reverse."""


def planned_reversibility(repair: Repair) -> Reversibility:
    """Returns how much of a planned repair can be undone, as far as that is known in advance."""
    steps = [step for step in repair.steps if not (isinstance(step, Run) and _is_inert(step.do))]
    lasting = [
        sh("{}", step.do)
        for step in steps
        if isinstance(step, Run) and _is_final(step.do, step.undo) and not step.written_files
    ]
    return Reversibility(tuple(lasting), not lasting or len(lasting) < len(steps))


def current_reversibility(records: Iterable[Record]) -> Reversibility:
    records = [
        record for record in records if not (isinstance(record, RunRecord) and _is_inert(record.do))
    ]
    repair_paths = {record.path for record in records if isinstance(record, FileRecord)}
    repair_paths |= {record.folder for record in records if isinstance(record, FolderRecord)}
    lasting = list(filter(None, (_lasting_effect(record, repair_paths) for record in records)))
    return Reversibility(tuple(lasting), not lasting or len(lasting) < len(records))


def _lasting_effect(record: Record, repair_paths: set[str]) -> str:
    if (
        isinstance(record, RunRecord)
        and _is_final(record.do, record.undo)
        and not record.written_files
    ):
        # A command that has failed may have had an effect all the same.
        verb = "stays" if record.succeeded else "may stay"
        return f"{mentioned(sh('{}', record.do))} {verb} in effect"
    if isinstance(record, FolderRecord) and os.path.isdir(record.folder):
        inside = {os.path.join(record.folder, name) for name in os.listdir(record.folder)}
        return "" if inside <= repair_paths else f"{record.folder} is in use"
    return ""


def _is_final(do: Argv, undo: Argv) -> bool:
    return not undo or _CLEANUP in do  # the command cannot be undone


def _is_inert(do: Argv) -> bool:
    return do[:2] in _NOTHING_TO_UNDO
