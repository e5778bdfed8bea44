"""Describes an edit of a Pacemaker configuration, and finds its place in the text."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from hadoctor.model.crm.object_kinds import KINDS
from hadoctor.model.public.parameters import is_public_setting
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
from hadoctor.util.secret_names import is_secret_name
from hadoctor.util.secrets import secret_places, value_has_secret

_SECTION_TITLES = {"crm_config": "cluster properties", "fencing-topology": "fencing levels"}
_NVSET_TITLES = {"instance_attributes": "parameters", "meta_attributes": "meta attributes"}
_MAX_VALUE_LENGTH = 60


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
    return f"{KINDS[element.tag].keyword if element.tag in KINDS else element.tag} '{key.name}'"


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
    if name:
        nvpairs = ((nvpairs_by_name(element, tag) or {}).get(name) for element in (before, after))
        values = (pair.get("value") if pair else None for pair in nvpairs)
        return f"{subject}: {_describe_value(name, *values)}"
    if tag == MEMBERS:
        return (
            f"{_describe_object(key, after)}:"
            f" {', '.join(_describe_members(member_ids(before), member_ids(after)))}"
        )
    if tag == OPERATIONS:
        # The dictionaries serve as ordered sets; their values are not used.
        names = {
            op.get("name") or "": 0
            for op in (*_extra_operations(after, before), *_extra_operations(before, after))
        }
        return f"{subject}: operation {listed(names)} changes"
    if tag != HEAD:
        return f"{subject}: {_NVSET_TITLES.get(tag, 'settings')} change"
    names = dict.fromkeys((*before.attributes, *after.attributes), 0)
    changed_names = [name for name in names if name != "id" and before.get(name) != after.get(name)]
    changes = ", ".join(
        _describe_value(name, before.get(name), after.get(name)) for name in changed_names
    )
    return f"{subject}: {changes}" if changes else f"{_describe_object(key, after)} changes"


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


def _describe_value(name: str, before: str | None, after: str | None) -> str:
    """Returns a description of a changed value, without revealing a secret."""
    if after is None:
        return f"{name} is removed"
    if is_masked(before) and not is_masked(after):
        return f"{name} is set (its current value is masked)"
    settings = f"{name}={before or ''}\n{name}={after}".encode("utf-8", "replace")
    is_withheld = not all(is_public_setting(name, value) for value in (before or "", after))
    is_secret = is_secret_name(name.encode()) or secret_places(settings)
    if is_secret or is_withheld or value_has_secret(before or "") or value_has_secret(after):
        return f"{name} is set" if before is None else f"{name} changes"
    if before is None:
        return f"{name} is set to {_quote_shortened(after)}"
    return f"{name} changes from {_quote_shortened(before)} to {_quote_shortened(after)}"


def is_masked(value: str | None) -> bool:
    """Returns whether a tool has replaced a secret, as `crm configure show` and support bundles do."""
    return bool(re.fullmatch(r"\*{3,}|\*[A-Z ]+\*", value or ""))


def _quote_shortened(value: str) -> str:
    return f"'{value}'" if len(value) <= _MAX_VALUE_LENGTH else f"'{value[:_MAX_VALUE_LENGTH]}…'"
