"""Merges statements into the objects that they extend: a `monitor` into its primitive, options into
the set of `property`, `rsc_defaults` or `op_defaults`, and a second `node` statement into the first."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator

from hadoctor.finding import Note
from hadoctor.model.crm.ids import IdRegistry
from hadoctor.model.crm.object_kinds import KINDS, NVSETS
from hadoctor.model.crm.objects import CrmObject, CrmObjects, DefinedIds
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.syntax.element import Element, ElementComment, Value

_TIME = re.compile(r"\s*(\d+)\s*([a-zA-Z]+)?")
_MILLISECONDS = {
    "ms": (1, 1),
    "msec": (1, 1),
    "us": (1, 1000),
    "usec": (1, 1000),
    "": (1000, 1),
    "s": (1000, 1),
    "sec": (1000, 1),
    "m": (60_000, 1),
    "min": (60_000, 1),
    "h": (3_600_000, 1),
    "hr": (3_600_000, 1),
}
"""For each unit, the multiplier and the divisor that convert it to milliseconds."""
_MAX_DIGITS = 18
"""The maximum number of digits that are converted. Longer numbers are compared as text, because converting
them takes more than linear time."""


def shell_milliseconds(text: str | None) -> int | str:
    """Returns a duration in milliseconds, or -1 if it is invalid. The shell reads durations slightly
    differently from Pacemaker. A very long number is returned as text."""
    match = _TIME.match(text or "")
    if match is None:
        return -1
    unit = _MILLISECONDS.get((match[2] or "").lower())
    if unit is None:
        return -1
    if len(match[1]) > _MAX_DIGITS:
        return match[0]
    return int(match[1]) * unit[0] // unit[1]


def _operation_index(owner: CrmObject) -> dict[Hashable, Element]:
    """Returns the operations of a primitive by name and interval. If there are duplicates, the first is
    used."""
    if owner.index is None:
        owner.index = {}
        for operations in owner.element.all("operations"):
            for op in operations.all("op"):
                owner.index.setdefault(_operation_key(op), op)
    return owner.index


def _operation_key(op: Element) -> tuple[str | None, int | str]:
    return op.get("name"), shell_milliseconds(op.get("interval"))


def attach_operation(
    op: Element, objects: CrmObjects, defined_ids: DefinedIds
) -> Iterator[ConfigRefusal]:
    """Adds the operation of a `monitor` statement to its primitive, or yields the reason why that is
    impossible."""
    name = op.get("rsc") or ""
    owner = objects.non_node(name)
    if owner is None:
        if not defined_ids.is_unreadable(name):
            yield ConfigRefusal(
                RefusalStage.STRUCTURE,
                f"monitor for unknown resource '{name}'",
                op.place("rsc"),
                suggestion=defined_ids.similar_name(name) or "",
                is_undefined_name=True,
            )
        return
    if owner.tag != "primitive":
        message = f"monitor for '{owner.id}', which is {KINDS[owner.tag].with_article}"
        yield ConfigRefusal(RefusalStage.STRUCTURE, message, op.place("rsc"), "a primitive")
        return
    known = _operation_index(owner)
    duplicate = known.get(_operation_key(op))
    if duplicate is not None:
        yield ConfigRefusal(
            RefusalStage.STRUCTURE,
            f"'{owner.id}' already has a {op.get('name')} with interval {duplicate.get('interval')}",
            op.place("interval"),
            "a different interval",
            (Note(duplicate.span, "the first one"),),
        )
        return
    _append_operation(owner.element, op)
    known[_operation_key(op)] = op
    owner.note_added_child(op)


def _append_operation(primitive: Element, op: Element) -> None:
    """Appends an operation to a primitive. The operation's comments go before the comments of the
    primitive."""
    op.attributes.pop("rsc", None)
    if op.comments:
        above = [
            ElementComment(comment.text, 0, comment.start, comment.end) for comment in op.comments
        ]
        primitive.comments = [*above, *primitive.comments]
        op.comments = []
    operations = primitive.first("operations")
    if operations is None:
        operations = Element("operations", op.source, op.start, op.end)
        primitive.children.append(operations)
    operations.children.append(op)


def merge_options(target: CrmObject, source: Element, ids: IdRegistry) -> None:
    """Merges the pairs and rules of one statement into the set `target`, as the shell does.

    An existing name gets the new value and keeps its position and id. A pair without a value is appended as
    it is. A rule with a known id replaces the old rule."""
    option_set = target.element
    known = _option_index(target)
    seen = {comment.text for comment in option_set.comments}
    for comment in source.comments:
        if comment.text not in seen:
            seen.add(comment.text)
            option_set.add_comment(comment._replace(next_child_index=len(option_set.children)))
    for child in source.children:
        if child.tag == "nvpair" and "value" in child.attributes:
            existing = known.get(_name_key(child))
            if existing is not None:
                existing.attributes["value"] = child.attributes["value"]
                continue
            if "id" not in child.attributes:
                new_id = ids.make(child, option_set.get("id") or child.get("name") or "")
                child.attributes["id"] = Value(new_id)
        elif child.tag != "nvpair" and ("id", child.id) in known and child.id:
            position = option_set.children.index(known["id", child.id])
            option_set.children[position] = child
            known["id", child.id] = child
            continue
        option_set.children.append(child)
        _index_option(child, known)
        target.note_added_child(child)


def _option_index(target: CrmObject) -> dict[Hashable, Element]:
    """Returns the children of a set by name and by id. If there are duplicates, the first is used."""
    if target.index is None:
        target.index = {}
        for child in target.element.children:
            _index_option(child, target.index)
    return target.index


def _index_option(child: Element, known: dict[Hashable, Element]) -> None:
    known.setdefault(_name_key(child), child)
    if "id" in child.attributes:
        known.setdefault(("id", child.id), child)


def _name_key(child: Element) -> Hashable:
    return "name", child.get("name")


def merge_node(target: CrmObject, source: Element) -> None:
    """Merges the lists of a second `node` statement into the existing node."""
    node = target.element
    if target.index is None:
        target.index = {}
        for child in node.children:
            _index_list(child, target.index)
    added: list[Element] = []
    for child in source.children:
        if child.tag not in NVSETS:
            continue
        existing = target.index.get(child.tag)
        if existing is None:
            added.append(child)
            continue
        for pair in _merge_pairs(existing, child, target.index):
            target.note_added_child(pair)
    node.children.extend(added)
    for child in added:
        _index_list(child, target.index)
        target.note_added_child(child)


def _index_list(child: Element, index: dict[Hashable, Element]) -> None:
    """Adds a list and its pairs to the index, if it is the first list of its kind."""
    if child.tag in NVSETS and child.tag not in index:
        index[child.tag] = child
        for pair in child.all("nvpair"):
            index.setdefault((child.tag, pair.get("name")), pair)


def _merge_pairs(target: Element, source: Element, index: dict[Hashable, Element]) -> list[Element]:
    """Merges the pairs of `source` into `target`. Returns the pairs that were added."""
    added: list[Element] = []
    for child in source.all("nvpair"):
        existing = index.get((target.tag, child.get("name")))
        if existing is None:
            added.append(child)
            continue
        for name, value in child.attributes.items():
            if name != "id":
                existing.attributes[name] = value
    target.children.extend(added)
    for child in added:
        index.setdefault((target.tag, child.get("name")), child)
    return added
