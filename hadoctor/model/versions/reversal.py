"""Builds the configuration that takes one change back, and keeps all that has been changed since."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.edits import changed_parts
from hadoctor.model.versions.parts import (
    ObjectKey,
    ObjectPart,
    Objects,
    apply_parts,
    config_objects,
)
from hadoctor.model.versions.records import remove_cluster_records
from hadoctor.model.versions.removal import without_temporary_stops
from hadoctor.model.versions.separate_edits import EditKind, SeparateEdit
from hadoctor.model.versions.states import StateKey, remove_setting, state_settings
from hadoctor.model.versions.wanted import build_wanted, with_edits
from hadoctor.model.versions.wanted_refusals import FileRefusal, Obstacle

_EDIT_FILES = ("Undo that later change first, or edit the files and apply them.",)


class Reverted(NamedTuple):
    result: Pacemaker
    refusals: tuple[FileRefusal, ...] = ()
    guesses: tuple[SeparateEdit, ...] = ()
    """Its edits of attributes that may be an agent's."""
    changes_state: bool = False
    """Whether the change had set or ended a state, such as a stop."""


def reverted(before: Pacemaker, after: Pacemaker, now: Pacemaker, schema: str) -> Reverted:
    """`before` and `after` are the configurations around the change."""
    old, new, present = (_without_records(side) for side in (before, after, now))
    own = _changed_states(before, after)
    # What somebody has reverted already needs no undo.
    differing = list(changed_parts(present, old))
    parts = [
        part for part in changed_parts(new, old) if any(_overlap(part, item) for item in differing)
    ]
    later = list(changed_parts(*(_without_records(side, own) for side in (after, now))))
    conflicts = [part.key for part in parts if any(_overlap(part, item) for item in later)]
    if not conflicts:
        stated = apply_parts(present, old, parts, now.configuration)
        conflicts = list(_dropped(present, old, parts, config_objects(stated), now))
    if conflicts:
        text = f"'{conflicts[0].name or conflicts[0].section}' has changed since"
        return Reverted(now, (FileRefusal(Obstacle.CHANGED, text, None, _EDIT_FILES),))
    wanted = build_wanted(now, now.with_configuration(stated), schema, own)
    guesses = tuple(edit for edit in wanted.separate if edit.kind is EditKind.GUESS)
    return Reverted(with_edits(wanted.lasting, guesses), wanted.refusals, guesses, bool(own))


def _without_records(pacemaker: Pacemaker, only_states: set[StateKey] | None = None) -> Objects:
    """Returns the objects without the cluster's records. With `only_states`, all other states go too."""
    copy = deep_copy(without_temporary_stops(pacemaker.configuration))
    remove_cluster_records(copy, pacemaker)
    if only_states is not None:
        for setting in list(state_settings(copy)):
            if setting.key not in only_states:
                remove_setting(setting)
    return config_objects(copy)


def _changed_states(before: Pacemaker, after: Pacemaker) -> set[StateKey]:
    """Returns the states that the change itself has set or ended, apart from those that came or went with
    their resource."""
    sides = [
        {
            (setting.key, setting.value): setting.element.get("rsc") or setting.key.owner.name
            for setting in state_settings(without_temporary_stops(side.configuration))
        }
        for side in (before, after)
    ]
    gone = before.resources.keys() ^ after.resources.keys()
    subjects = sides[0] | sides[1]
    return {
        key for key, value in sides[0].keys() ^ sides[1].keys() if subjects[key, value] not in gone
    }


def _overlap(first: ObjectPart, second: ObjectPart) -> bool:
    """Returns whether one part is, or contains, the other."""
    pairs = ((first.tag, second.tag), (first.name, second.name))
    return first.key == second.key and all(
        left == right or not (left and right) for left, right in pairs
    )


def _dropped(
    present: Objects, old: Objects, parts: list[ObjectPart], result: Objects, now: Pacemaker
) -> Iterator[ObjectKey]:
    """Yields the objects that are lost because they refer to a missing resource. A move leaves with its
    resource."""
    changed = {part.key for part in parts}
    moves = {key.owner for key, _, _ in state_settings(now.configuration) if not key.name}
    needed = (*(present.keys() - changed - moves), *(changed & old.keys()))
    return (key for key in sorted(needed) if key not in result)
