"""Groups the changes on a node that belong together: a command, the edit that it made, and the restart
that put the edit into effect."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor import thing
from hadoctor.diagnosis.correlation import (
    COMMAND_DELAY,
    Effect,
    effects_of_command,
    is_modifying_command,
)
from hadoctor.facts.node.changes import Change, ChangeTopic, NodeChangeKind
from hadoctor.facts.node.processes import COROSYNC_CONF

EDITOR_DELAY = 1800.0
"""The maximum seconds from the start of an editor to the saving of the file."""
BULK_FILES, BULK_SECONDS = 10, 60.0
"""This many files that changed within this many seconds are assumed to come from an installation."""
_TARGET_ROLE = thing.option("target-role")


def group_changes(changes: Sequence[Change]) -> Iterator[tuple[Change, Change | None]]:
    """Yields each change with the restart or boot that put it into effect, if any.

    `changes` must be in order of time. A command becomes a detail of the change that it made."""
    commands = [change for change in changes if change.kind is NodeChangeKind.COMMAND]
    others = _collapse_restarts(
        [change for change in changes if change.kind is not NodeChangeKind.COMMAND]
    )
    joined: set[Change] = set()
    for change in others:
        if change in joined:
            continue
        details = change.details
        if command := next(
            (command for command in reversed(commands) if _made_change(command, change)), None
        ):
            joined.add(command)
            details = (*details, command.text)
        # A boot applies all edits, so it does not single out one edit among many.
        applying = (
            candidate
            for candidate in others
            if candidate.kind is not NodeChangeKind.BOOT or not _is_bulk_edit(change, others)
        )
        if applied_by := next(
            (candidate for candidate in applying if _puts_into_effect(candidate, change)), None
        ):
            joined |= {
                applied_by,
                *(command for command in commands if _made_change(command, applied_by)),
            }
        yield change._replace(details=details), applied_by
    yield from (
        (command, None)
        for command in commands
        if command not in joined and is_modifying_command(command.name)
    )


def _collapse_restarts(changes: Sequence[Change]) -> list[Change]:
    """Returns the changes with each pair that disables and enables a resource replaced by one restart: the
    second change is kept, and marked as one that applies earlier edits."""
    kept: list[Change] = []
    for change in changes:
        toggles = {
            component for component in change.about if component.kind is thing.ThingKind.OPTION
        } == {_TARGET_ROLE}
        undone = [earlier for earlier in kept if toggles and earlier.about == change.about]
        kept = [earlier for earlier in kept if earlier not in undone]
        kept.append(change._replace(applies_edits=True) if undone else change)
    return kept


def _is_bulk_edit(edit: Change, changes: Sequence[Change]) -> bool:
    """Returns whether a file was changed together with many others, as in an installation."""
    near = (
        change
        for change in changes
        if change.kind is NodeChangeKind.FILE and abs(change.time - edit.time) < BULK_SECONDS
    )
    return (
        edit.name != COROSYNC_CONF
        and not edit.concerns_resource
        and sum(1 for _ in near) >= BULK_FILES
    )


def _puts_into_effect(later: Change, edit: Change) -> bool:
    """Returns whether `later` is a restart or boot that put `edit` into effect."""
    if (
        edit.kind not in (NodeChangeKind.FILE, NodeChangeKind.PACKAGE)
        or not later.applies_edits
        or later.time < edit.time - 1
    ):
        return False
    if edit.topic is ChangeTopic.OTHER:
        return bool(set(later.about) & set(edit.about))
    # A boot applies any edit. A restart only applies the edits of its own topic, and none that concern the
    # whole host.
    return later.kind is NodeChangeKind.BOOT or (
        later.topic is edit.topic and edit.topic is not ChangeTopic.HOST
    )


def _made_change(command: Change, change: Change) -> bool:
    """Returns whether `command` probably made `change`, judging by its words and its time."""
    # A delay down to -1 second is accepted, as one of the times may be rounded.
    delay, words = change.time - command.time, command.name.split()
    if change.kind is NodeChangeKind.FILE:
        return -1 < delay < EDITOR_DELAY and change.name in words
    if change.kind is NodeChangeKind.CIB:
        return -1 < delay < COMMAND_DELAY and Effect.CIB in effects_of_command(command.name)
    return -1 < delay < COMMAND_DELAY and bool({change.name, f"{change.name}.service"} & set(words))
