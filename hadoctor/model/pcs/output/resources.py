"""Resources, groups, clones and bundles."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.output.building import (
    Builder,
    add_pairs,
    add_setting,
    name,
    options,
    pairs,
    trimmed,
    unexpected,
    words,
)
from hadoctor.model.pcs.output.outline import CONTAINERS, RESOURCES, Entry, shape
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Pair, Word
from hadoctor.syntax.pcs_config import Aside, Item

_OF_OPERATION = frozenset(
    "interval timeout role on-fail enabled record-pending start-delay interval-origin description"
    " requires".split()
)
_MAPPINGS = {
    "Port Mapping": ("network", "port-mapping"),
    "Storage Mapping": ("storage", "storage-mapping"),
}


def add_resource(cib: Builder, parent: Element, entry: Entry) -> None:
    attributes = {"id": name(entry), **options(entry.line.items)}
    if len(entry.rows) > 1:
        cib.skip("a line was not understood: its label is missing", entry.rows[1].at)
    if entry.kind == "primitive" and not ({"class", "type"} <= attributes.keys()):
        raise NotUnderstoodError("the output does not show the agent", entry.line.at)
    if entry.doubtful:
        why = "without indentation, it is not clear whether this is in the group above"
        cib.skip(why, entry.line.at)
    element = cib.put(parent, entry.kind.lower(), entry, attributes)
    cib.each(element, entry.children, _add_part)
    needed = CONTAINERS if entry.kind == "Bundle" else RESOURCES
    if entry.kind != "primitive" and not any(element.all(*map(str.lower, needed))):
        raise NotUnderstoodError("its content is missing", entry.line.at)


def _add_part(cib: Builder, owner: Element, entry: Entry) -> None:
    if entry.kind in RESOURCES:
        add_resource(cib, owner, entry)
    elif entry.kind == "Operations":
        _add_operations(cib, cib.put(owner, "operations", entry, {}), entry)
    elif entry.kind in (*CONTAINERS, "Network"):
        given = {one.name.text: one.value for one in pairs(entry.items)}
        cib.put(owner, entry.kind.lower(), entry, given)
    elif entry.kind in _MAPPINGS:
        outer, tag = _MAPPINGS[entry.kind]
        around = owner.first(outer) or cib.put(owner, outer, entry, {})
        for row in entry.rows[1:]:
            id_, rest = _with_id(row.items)
            cib.add(around, tag, row.at, {"id": id_} | {p.name.text: p.value for p in pairs(rest)})
    else:
        add_setting(cib, owner, entry)


def _with_id(items: Sequence[Item]) -> tuple[Word | None, Sequence[Item]]:
    """The id in parentheses at the end, and what comes before it."""
    if items and isinstance(items[-1], Aside) and len(items[-1].items) == 1:
        at = items[-1].at
        inner = items[-1].items[0]
        text = inner.text if isinstance(inner, Word) else at.text[1:-1]
        return Word(text, inner.at), items[:-1]
    return None, items


def _add_operations(cib: Builder, around: Element, entry: Entry) -> None:
    """Either `monitor interval=10s (ID)`, or `monitor: ID` with the pairs in further lines."""
    if not entry.items:
        raise NotUnderstoodError("its content is missing", entry.at)
    for first, *rest in _operations(entry):
        with cib.attempt(around):
            if not isinstance(first, Word):
                raise unexpected(entry)
            at = first.at._replace(end=(rest or [first])[-1].at.end)
            id_, others = _with_id(rest)
            if first.text.endswith(":") and shape(others[:1]) == "w":
                id_, others = words(others)[0], others[1:]
            given = pairs(others)
            if not any(one.name.text == "interval" for one in given):
                raise NotUnderstoodError("the operation has no interval", at)
            own = {p.name.text: p.value for p in given if p.name.text in _OF_OPERATION}
            operation = cib.add(around, "op", at, {"id": id_, "name": trimmed(first, ":"), **own})
            _add_others(cib, operation, [p for p in given if p.name.text not in _OF_OPERATION])


def _operations(entry: Entry) -> Iterator[list[Item]]:
    current: list[Item] = []
    for row in entry.rows:
        if current and shape(row.items[:1]) in "w:":
            yield current
            current = []
        current += row.items
    yield current


def _add_others(cib: Builder, operation: Element, given: Sequence[Pair]) -> None:
    """pcs stores what is not an attribute of the operation as a parameter for it."""
    if given:
        at = given[0].at._replace(end=given[-1].at.end)
        add_pairs(cib, cib.add(operation, "instance_attributes", at), given)
