"""Describes an edit of a Pacemaker configuration or a difference from a file, and finds its place."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping

from hadoctor.model.crm.object_kinds import KINDS
from hadoctor.model.versions.contrasts import Contrast, Contrasts
from hadoctor.model.versions.edits import Parts
from hadoctor.model.versions.parts import (
    HEAD,
    MEMBERS,
    OPERATIONS,
    ObjectKey,
    ObjectPart,
    Objects,
    comparable_content,
    member_ids,
    nvpairs_by_name,
    part_children,
)
from hadoctor.phrase import listed
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element

_SECTION_TITLES = {"crm_config": "cluster properties", "fencing-topology": "fencing levels"}
_MAX_CONTRASTS = 3


def describe_edit(parts: Parts, old: Objects, new: Objects) -> str:
    """Returns a description of an edit, with at most four of its parts."""
    texts = [_describe_part(part, old, new) for part in _main_parts(parts, new)]
    return "; ".join(texts[:4]) + (f"; {len(texts) - 4} more" if texts[4:] else "")


def place_of_edit(
    parts: Parts, old: Objects, new: Objects, places: Mapping[ObjectPart, Span]
) -> Span:
    """Returns the place of an edit in the user's file. `places` has the command that changed each part, if
    there was one."""
    main = _main_parts(parts, new)
    at = next((places[part] for part in main if part in places), None)
    return original_span(at or _place_of_part(main[0], old, new))


def describe_differences(
    part: ObjectPart,
    old: Objects,
    new: Objects,
    contrasts: Contrasts,
    wanted_side: Callable[[Span | None], str],
) -> Iterator[tuple[str, Span]]:
    """Yields a sentence and a place for each way in which a part differs between the cluster (`old`) and
    the wanted configuration. `wanted_side` names the latter, at a place in it if there is one."""
    key, at = part.key, place_of_edit((part,), old, new, {})
    if key not in new:
        article = "the " if key.name else ""
        yield f"Only the cluster has {article}{_describe_object(key, old[key])}", at
    elif key not in old:
        name, verb = _describe_object(key, new[key]), "is" if key.name else "are"
        yield f"The {name} {verb} missing in the cluster, and defined {wanted_side(at)}", at
    elif not part.tag:
        before, after = (_keyword(side[key]) for side in (old, new))
        yield f"{key.name}: the kind is {before} in the cluster, and {after} {wanted_side(at)}", at
    else:
        subject = key.name if key.section == "resources" else _describe_object(key, new[key])
        for contrast in _contrasts(part, old, new, contrasts):
            # A section has no line of its own.
            has_line = bool(key.name) or contrast.element is not new[key]
            place = original_span(contrast.element.span) if has_line else at
            sides = _both_sides(contrast, wanted_side(place if has_line else None))
            yield f"{subject}: {sides}", place


def _contrasts(
    part: ObjectPart, old: Objects, new: Objects, contrasts: Contrasts
) -> list[Contrast]:
    found = contrasts.of_part(part, old[part.key], new[part.key])
    return found or [Contrast("the definition", "", "", new[part.key])]


def _both_sides(contrast: Contrast, wanted_side: str) -> str:
    what, before, after, _, is_element = contrast
    if before == after == "":
        return f"{what} differs from the one {wanted_side}"
    absent, present = ("missing", "defined") if is_element else ("not set", "set")
    actual, wanted = (absent if value is None else value or present for value in (before, after))
    return f"{what} is {actual} in the cluster, and {wanted} {wanted_side}"


def _as_change(contrast: Contrast) -> str:
    what, before, after, _, is_element = contrast
    if after is None:
        return f"{what} is removed"
    if before is None:
        return f"{what} is added" if is_element else f"{what} is set{after and f' to {after}'}"
    return f"{what} changes from {before} to {after}" if after else f"{what} changes"


def _main_parts(parts: Parts, new: Objects) -> list[ObjectPart]:
    """Returns the parts that describe an edit best: resources if it has any, with removals last."""
    main = [part for part in parts if part.key.section == "resources"] or parts
    return sorted(main, key=lambda part: (part.key not in new, bool(part.tag)))


def _place_of_part(part: ObjectPart, old: Objects, new: Objects) -> Span:
    element = new.get(part.key) or old[part.key]
    if part.name:
        pair = (nvpairs_by_name(element, part.tag) or {}).get(part.name)
        if pair is None and not part.key.name:
            pair = (nvpairs_by_name(old[part.key], part.tag) or {})[part.name]
        return (pair or element).span
    if part.tag == OPERATIONS:
        return next((op for op in _extra_operations(element, old[part.key])), element).span
    elements = part_children(element, part.tag) if part.tag not in (HEAD, MEMBERS) else []
    return (elements[0] if elements else element).span


def _describe_object(key: ObjectKey, element: Element) -> str:
    if not key.name:
        return _SECTION_TITLES.get(key.section, key.section)
    return f"{_keyword(element)} '{key.name}'"


def _keyword(element: Element) -> str:
    return KINDS[element.tag].keyword if element.tag in KINDS else element.tag


def _describe_part(part: ObjectPart, old: Objects, new: Objects) -> str:
    key, tag, name = part
    if key not in old:
        return f"new {_describe_object(key, new[key])}"
    if key not in new:
        return f"{_describe_object(key, old[key])} removed"
    before, after = old[key], new[key]
    if not tag:
        return f"{_describe_object(key, before)} replaced by {_describe_object(key, after)}"
    subject = f"'{key.name}'" if key.section == "resources" else _describe_object(key, after)
    if name and _is_set_over_mask(part, before, after):
        return f"{subject}: {name} is set (its current value is masked)"
    if tag == MEMBERS:
        return (
            f"{_describe_object(key, after)}:"
            f" {', '.join(_describe_members(member_ids(before), member_ids(after)))}"
        )
    changes = list(map(_as_change, _contrasts(part, old, new, Contrasts({}))))
    more = f", and {len(changes) - _MAX_CONTRASTS} more" if changes[_MAX_CONTRASTS:] else ""
    return f"{subject}: {', '.join(changes[:_MAX_CONTRASTS])}{more}"


def _is_set_over_mask(part: ObjectPart, old: Element, new: Element) -> bool:
    before, after = (
        (nvpairs_by_name(owner, part.tag) or {}).get(part.name) for owner in (old, new)
    )
    if before is None or after is None:
        return False
    return is_masked(before.get("value")) and not is_masked(after.get("value"))


def _extra_operations(element: Element, other_version: Element) -> Iterator[Element]:
    """Returns the operations that `element` has and `other_version` does not."""
    known = {
        comparable_content(op)
        for op_list in part_children(other_version, OPERATIONS)
        for op in op_list.children
    }
    operations = (op for op_list in part_children(element, OPERATIONS) for op in op_list.children)
    return (op for op in operations if comparable_content(op) not in known)


def _describe_members(before: list[str], after: list[str]) -> Iterator[str]:
    if added := [f"'{member}'" for member in after if member not in before]:
        yield f"{listed(added)} added"
    if removed := [f"'{member}'" for member in before if member not in after]:
        yield f"{listed(removed)} taken out"
    if [member for member in before if member in after] != [
        member for member in after if member in before
    ]:
        yield "new order of members"


def is_masked(value: str | None) -> bool:
    """Returns whether a tool has replaced a secret, as `crm configure show` and support bundles do."""
    return bool(re.fullmatch(r"\*{3,}|\*[A-Z ]+\*", value or ""))
