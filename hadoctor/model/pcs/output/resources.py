"""Reads the resources, groups, clones and bundles in the output of pcs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.output.builder import (
    CibBuilder,
    add_description_or_list,
    add_pairs,
    unexpected_entry,
)
from hadoctor.model.pcs.output.outline import CONTAINERS, RESOURCES, OutlineEntry, starts_with_word
from hadoctor.model.pcs.output.words import (
    entry_name,
    parse_item_pairs,
    parse_options,
    plain_words,
    trim_word,
)
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import PcsPair, Word
from hadoctor.syntax.pcs_config import Item, Parenthesized

_OPERATION_ATTRIBUTES = frozenset(
    "interval timeout role on-fail enabled record-pending start-delay interval-origin description"
    " requires".split()
)
_MAPPINGS = {
    "Port Mapping": ("network", "port-mapping"),
    "Storage Mapping": ("storage", "storage-mapping"),
}


def add_resource(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    attributes = {"id": entry_name(entry), **parse_options(entry.line.items)}
    if len(entry.rows) > 1:
        cib.skip("a line was not understood: its label is missing", entry.rows[1].at)
    if entry.kind == "primitive" and not ({"class", "type"} <= attributes.keys()):
        raise NotUnderstoodError("the output does not show the agent", entry.line.at)
    if entry.has_unclear_parent:  # the paste has lost its indentation
        why = "without indentation, it is not clear whether this is in the group above"
        cib.skip(why, entry.line.at)
    element = cib.add_for_entry(parent, entry.kind.lower(), entry, attributes)
    cib.read_each(element, entry.children, _add_to_resource)
    needed = CONTAINERS if entry.kind == "Bundle" else RESOURCES
    if entry.kind != "primitive" and not any(element.all(*map(str.lower, needed))):
        raise NotUnderstoodError("its content is missing", entry.line.at)


def _add_to_resource(cib: CibBuilder, owner: Element, entry: OutlineEntry) -> None:
    if entry.kind in RESOURCES:
        add_resource(cib, owner, entry)
    elif entry.kind == "Operations":
        _add_operations(cib, cib.add_for_entry(owner, "operations", entry, {}), entry)
    elif entry.kind in (*CONTAINERS, "Network"):
        attributes = {pair.name.text: pair.value for pair in parse_item_pairs(entry.items)}
        cib.add_for_entry(owner, entry.kind.lower(), entry, attributes)
    elif entry.kind in _MAPPINGS:
        parent_tag, tag = _MAPPINGS[entry.kind]
        parent = owner.first(parent_tag) or cib.add_for_entry(owner, parent_tag, entry, {})
        for row in entry.rows[1:]:
            id_, items = _split_off_id(row.items)
            cib.add(
                parent,
                tag,
                row.at,
                {"id": id_} | {pair.name.text: pair.value for pair in parse_item_pairs(items)},
            )
    else:
        add_description_or_list(cib, owner, entry)


def _split_off_id(items: Sequence[Item]) -> tuple[Word | None, Sequence[Item]]:
    """Returns the id in parentheses at the end of the items, or None, and the items before it."""
    if items and isinstance(items[-1], Parenthesized) and len(items[-1].items) == 1:
        at = items[-1].at
        inner = items[-1].items[0]
        text = inner.text if isinstance(inner, Word) else at.text[1:-1]
        return Word(text, inner.at), items[:-1]
    return None, items


def _add_operations(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    """Adds operations, each printed as `monitor interval=10s (ID)` or as `monitor: ID` with its pairs on
    the following lines."""
    if not entry.items:
        raise NotUnderstoodError("its content is missing", entry.at)
    for action, *items in _split_operations(entry):
        with cib.skipping_if_not_understood(parent):
            if not isinstance(action, Word):
                raise unexpected_entry(entry)
            at = action.at._replace(end=(items or [action])[-1].at.end)
            id_, others = _split_off_id(items)
            if action.text.endswith(":") and starts_with_word(others):
                id_, others = plain_words(others)[0], others[1:]
            settings = parse_item_pairs(others)
            if not any(pair.name.text == "interval" for pair in settings):
                raise NotUnderstoodError("the operation has no interval", at)
            attributes = {
                pair.name.text: pair.value
                for pair in settings
                if pair.name.text in _OPERATION_ATTRIBUTES
            }
            operation = cib.add(
                parent, "op", at, {"id": id_, "name": trim_word(action, ":"), **attributes}
            )
            _add_operation_parameters(
                cib,
                operation,
                [pair for pair in settings if pair.name.text not in _OPERATION_ATTRIBUTES],
            )


def _split_operations(entry: OutlineEntry) -> Iterator[list[Item]]:
    """Yields the items of each operation."""
    current: list[Item] = []
    for row in entry.rows:
        # A row that starts with a word or with `name:` begins the next operation.
        if current and (not row.items or isinstance(row.items[0], Word)):
            yield current
            current = []
        current += row.items
    yield current


def _add_operation_parameters(
    cib: CibBuilder, operation: Element, settings: Sequence[PcsPair]
) -> None:
    """Adds the settings that are not attributes of the operation as its instance attributes, as pcs stores
    them."""
    if settings:
        at = settings[0].at._replace(end=settings[-1].at.end)
        add_pairs(cib, cib.add(operation, "instance_attributes", at), settings)
