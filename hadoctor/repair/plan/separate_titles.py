"""Names the edits of a file that have a prompt of their own, by what they do."""

from __future__ import annotations

from hadoctor.model.versions.separate_edits import EditKind, SeparateEdit
from hadoctor.model.versions.states import StateKind

_STATE_TITLES = {
    StateKind.STANDBY: "put {} in standby",
    StateKind.MAINTENANCE: "put {} in maintenance mode",
    StateKind.UNMANAGED: "make {} unmanaged",
    StateKind.STOPPED: "stop {}",
    StateKind.UNPROMOTED: "demote {}",
    StateKind.MOVE: "add the move constraint {}",
}


def title_of(edit: SeparateEdit) -> str:
    key, owner = edit.key, edit.key.subject
    if edit.kind is EditKind.GUESS:
        subject = f"{key.owner.name}'s attribute" if key.owner.name else "the property"
        return f"{'change' if edit.wanted else 'remove'} {subject} {key.name}"
    if edit.kind is EditKind.START:
        is_demoted = any(setting.kind is StateKind.UNPROMOTED for setting in edit.actual)
        return f"{'promote' if is_demoted else 'start'} {owner}"
    kind = next(filter(None, (setting.kind for setting in edit.wanted)), None)
    return _STATE_TITLES[kind].format(owner) if kind else f"let {owner} inherit {key.name}"
