"""Splits the difference between two configurations into edits that can be made one by one."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Iterator

from hadoctor.model.versions.parts import (
    MEMBERS,
    ObjectPart,
    Objects,
    comparable_content,
    differing_parts,
    member_ids,
    referenced_ids,
)
from hadoctor.syntax.element import Element

Parts = tuple[ObjectPart, ...]
"""The parts that make up one edit."""


def split_into_edits(old: Objects, new: Objects) -> list[Parts]:
    """Returns the edits that turn `old` into `new`.

    Most edits are one part. Moving a resource between groups or renaming it is one edit, together with the
    constraints that have to change with it."""
    parts = list(changed_parts(old, new))
    replaced = {part.key.name for part in parts if not part.tag and part.key.section == "resources"}
    # Each edit is a pair: the ids from `_linking_resources`, and its parts. Edits that share an id merge.
    edits: list[tuple[set[str], list[ObjectPart]]] = []
    for part in parts:
        names, group = _linking_resources(part, old, new, replaced), [part]
        if names:
            for linked_edit in [edit for edit in edits if edit[0] & names]:
                edits.remove(linked_edit)
                names, group = names | linked_edit[0], linked_edit[1] + group
        edits.append((names, group))
    return [tuple(group) for _, group in edits]


def _is_unedited_copy(old: Element, new: Element) -> bool:
    """Returns whether an element is an exact copy of another, as nearly all are after a single command."""
    return all(
        first.tag == second.tag
        and first.attributes == second.attributes
        and len(first.children) == len(second.children)
        for first, second in zip(old.walk(), new.walk(), strict=True)
    )


def changed_parts(old: Objects, new: Objects) -> Iterator[ObjectPart]:
    """Yields the parts that differ. A constraint that only has another id counts as unchanged; an object of
    another kind counts as replaced."""
    # A removed constraint is filed under its content, so that an added one with the same content cancels
    # it.
    removed: dict[Hashable, list[ObjectPart]] = defaultdict(list)
    for key in old:
        if key not in new:
            removed[comparable_content(old[key]) if key.section == "constraints" else key].append(
                ObjectPart(key)
            )
    for key, element in new.items():
        if key in old and old[key].tag == element.tag:
            if not _is_unedited_copy(old[key], element):
                yield from differing_parts(key, old[key], element)
        elif (
            key not in old and key.section == "constraints" and removed[comparable_content(element)]
        ):
            removed[comparable_content(element)].pop()
        else:
            yield ObjectPart(key)
    yield from (part for parts in removed.values() for part in parts)


def _linking_resources(
    part: ObjectPart, old: Objects, new: Objects, replaced: set[str]
) -> set[str]:
    """Returns the resources that tie a part to other parts of the same edit. `replaced` has the resources
    that are added, removed or replaced."""
    key = part.key
    before, after = (set(member_ids(side[key])) if key in side else set() for side in (old, new))
    if key.section == "resources" and part.tag in ("", MEMBERS):
        return {key.name, *(before ^ after)}
    if key.section in ("constraints", "tags") and key in old:
        return (
            referenced_ids(old[key]) | (referenced_ids(new[key]) if key in new else set())
        ) & replaced
    return set()
