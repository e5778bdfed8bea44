"""Flattens the facts and text files of a node into a list of labelled items, which can be compared.

The records of facts declare how they are flattened: see `facts/compared.py`. In text files, comments,
white space and the order of lines are ignored."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from enum import Enum
from functools import cache
from typing import Any, NamedTuple

from hadoctor.collect.inputs.snapshot import ADDRESSES, CIB, CONF, HOSTS, NodeSnapshot, NodeText
from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.node import all_probes
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.compared import COMPARISON_SPECS, ComparisonSpec, Field, Nature, SymptomTopic
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.gaps import Gaps
from hadoctor.facts.stored_names import stored_name
from hadoctor.model.corosync import Corosync
from hadoctor.model.setting_differences import SHARED_SECTIONS
from hadoctor.source import decode_for_display


class SnapshotItem(NamedTuple):
    """One labelled value of a snapshot, such as a sysctl, a package or a route."""

    label: str
    value: str | None = None
    """None for an item that either exists or does not, such as a route."""
    collection: str = ""
    """The name of the collection that contains the item. An item without a label marks its collection as
    complete, which means that anything not listed in it does not exist."""
    nature: Nature = Nature.SETTING
    """Whether the item is expected to differ between nodes or over time."""
    topic: SymptomTopic = SymptomTopic.NONE
    """The kind of symptom that a difference in this item could explain."""
    moves_with_resources: bool = False
    """Whether the item may belong to a resource, and so move between nodes."""

    def with_field(self, field: Field) -> SnapshotItem:
        """Returns this item with the properties of one of its fields."""
        return self._replace(
            nature=max(self.nature, field.nature),
            topic=self.topic if field.topic is None else field.topic,
            moves_with_resources=self.moves_with_resources or field.moves_with_resources,
        )


def items_of_facts(node: NodeSnapshot) -> Iterator[tuple[str, list[SnapshotItem]]]:
    """Yields the name and the items of each fact of a node.

    A fact that was only partly collected is left out, as a field may have its default by mistake. So is the
    result of a measurement, unless its type declares what to compare."""
    gaps = node.facts.get(Gaps)
    saved_facts = json.loads(node.file_content).get("facts", {}) if node.file_content else {}
    for kind, fact in node.facts.items():
        probe = _probes_by_fact().get(kind)
        if isinstance(fact, Unknown) or (isinstance(gaps, Gaps) and gaps.why_incomplete([kind])):
            continue
        # A probe that sends packets or waits takes a measurement.
        if kind in COMPARISON_SPECS or not (probe and (probe.is_intrusive or probe.pauses)):
            name = probe.name if probe else _class_name_as_words(kind)
            root = SnapshotItem(
                COMPARISON_SPECS[kind].title if kind in COMPARISON_SPECS else name,
                collection=kind.__name__,
            )
            yield name, list(_record_items(fact, root, saved_facts.get(kind.__name__)))


@cache
def _probes_by_fact() -> dict[type, Probe]:
    return {probe.kind: probe for probe in all_probes(intrusive=True)}


def _class_name_as_words(kind: type) -> str:
    """Returns the name of a class as lower-case words: `RunningMap` becomes `running map`."""
    return re.sub(r"(?<=.)([A-Z])", r" \1", kind.__name__).lower()


def _comparison_spec(kind: Any) -> ComparisonSpec:
    """Returns how a record type is compared. By default all its fields are settings, and the first one
    identifies the record."""
    if kind in COMPARISON_SPECS:
        return COMPARISON_SPECS[kind]
    return ComparisonSpec(
        # The title is a template with the first field, such as "route {target}".
        f"{_class_name_as_words(kind)} {{{kind._fields[0]}}}",
        None,
        Nature.SETTING,
        {},
    )


def _format_title(title: str, record: Any) -> str:
    return title.format_map(record._asdict())


def _join_label(*parts: str) -> str:
    return ", ".join(filter(None, parts))


def _record_items(record: Any, parent: SnapshotItem, saved_record: Any) -> Iterator[SnapshotItem]:
    """Yields the items for the fields of a record, below the item `parent`.

    `saved_record` is the record as JSON, if it was loaded from saved facts. Fields that it lacks were added
    by a later release, and are not compared."""
    kind = type(record)
    declared = _comparison_spec(kind)
    parent = parent.with_field(Field(topic=declared.topic))
    # A declared field that the record does not have is computed from the whole record by its `convert`, so it
    # gets the record as its value.
    for name, value in {**dict.fromkeys(declared.fields, record), **record._asdict()}.items():
        field = declared.fields.get(name, Field(nature=declared.nature))
        stored = stored_name(kind, name)
        child = parent.with_field(field)._replace(collection=f"{parent.collection}/{stored}")
        saved = saved_record.get(stored) if isinstance(saved_record, dict) else None
        # The title has already put this field into the label.
        is_in_label = f"{{{name}}}" in declared.title and f"{value}" in parent.label
        # VARYING is for counters, times and the like, which always differ.
        if child.nature is Nature.VARYING or is_in_label or isinstance(value, Unknown):
            continue
        if isinstance(saved_record, dict) and name in record._fields and stored not in saved_record:
            continue
        if field.convert:
            value, saved = field.convert(value), None
        if hasattr(value, "_fields"):
            title = _format_title(_comparison_spec(type(value)).title, value)
            label = _join_label(parent.label, field.label, title)
            yield from _record_items(value, child._replace(label=label), saved)
        elif isinstance(value, (tuple, Mapping)):
            yield from _collection_items(value, child, field, stored.replace("_", " "), saved)
        elif value is not None and not _is_counter(value, kind):
            label = _join_label(parent.label, field.label or stored.replace("_", " "))
            yield child._replace(label=label, value=_format_value(value), collection="")


def _is_counter(value: object, kind: type) -> bool:
    """Returns whether a value is probably a counter or a measurement, which differs in any two
    snapshots."""
    return isinstance(value, float) or (type(value) is int and kind not in COMPARISON_SPECS)


def _collection_items(
    values: Mapping[str, Any] | tuple[Any, ...],
    parent: SnapshotItem,
    field: Field,
    name: str = "",
    saved_values: Any = None,
) -> Iterator[SnapshotItem]:
    """Yields the items for the entries of a mapping or tuple, below the item `parent`.

    `saved_values` is the collection as JSON, if it was loaded from saved facts."""
    if not field.may_be_incomplete:
        # An item without a label marks the collection as complete.
        yield parent._replace(label="")
    template = field.label or f"{name} {{}}"
    if isinstance(values, Mapping):
        for key, value in values.items():
            if value is not None and not isinstance(value, (float, tuple)):
                yield parent._replace(
                    label=_join_label(parent.label, template.format(key)),
                    value=_format_value(value),
                )
        return
    saved = saved_values if isinstance(saved_values, list) else [None] * len(values)
    for element, saved_element in zip(values, saved, strict=False):
        if not hasattr(element, "_fields"):
            if not isinstance(element, float):
                yield parent._replace(
                    label=_join_label(parent.label, template.format(_format_value(element)))
                )
        else:
            declared = _comparison_spec(type(element))
            label = _join_label(parent.label, field.label, _format_title(declared.title, element))
            entry = parent.with_field(Field(topic=declared.topic))._replace(label=label)
            yield entry
            yield from _record_items(
                element, entry._replace(collection=f"{parent.collection}/{label}"), saved_element
            )


def _format_value(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    return str(value.value if isinstance(value, Enum) else value)


_NETWORK_TOPICS = SymptomTopic.NETWORK | SymptomTopic.RESOURCES
_ASSIGNMENT = re.compile(r"(?:export )?(\w+)=(.*)")


def items_of_texts(node: NodeSnapshot, facts: Facts) -> Iterator[tuple[str, list[SnapshotItem]]]:
    """Yields the name and the items of each text of a node, except the CIB, which is compared as a tree."""
    for name, text in node.texts.items():
        if name == ADDRESSES:
            yield "interfaces", list(_interface_items(facts.get(Interfaces)))
        elif name == CONF:
            yield name, list(_corosync_items(facts.get(Corosync)))
        elif name != CIB:
            parent = SnapshotItem(
                "",
                collection=name,
                topic=_NETWORK_TOPICS if name == HOSTS else SymptomTopic.DAEMONS,
            )
            if isinstance(text, NodeText):
                yield name, list(_line_items(text, parent))
            elif text.kind is Missing.NO_FILE:
                yield name, [parent]


def _line_items(text: NodeText, parent: SnapshotItem) -> Iterator[SnapshotItem]:
    """Yields an item for each line of a file. A shell assignment becomes a label with a value."""
    # `parent` has no label, and so marks the file as complete.
    yield parent
    for line in decode_for_display(text.data).splitlines():
        content = " ".join(line.partition("#")[0].split())
        if match := _ASSIGNMENT.fullmatch(content):
            yield parent._replace(label=f"{text.origin}, {match[1]}", value=match[2].strip("\"'"))
        elif content:
            yield parent._replace(label=f"{text.origin}, line '{content}'")


def _corosync_items(corosync: Corosync | Unknown) -> Iterator[SnapshotItem]:
    """Yields an item for each key of corosync.conf.

    The sections that all nodes share are not compared between nodes here. Rules do that, as they know the
    defaults."""
    if isinstance(corosync, Unknown):
        return
    parent = SnapshotItem("", collection=CONF, topic=SymptomTopic.NETWORK | SymptomTopic.DAEMONS)
    yield parent
    for path, entry in corosync.cmap.entries.items():
        nature = (
            Nature.NODE_SPECIFIC if path.partition(".")[0] in SHARED_SECTIONS else Nature.SETTING
        )
        yield parent._replace(label=f"{CONF}, {path}", value=entry.text, nature=nature)


def _interface_items(interfaces: Interfaces | Unknown) -> Iterator[SnapshotItem]:
    if isinstance(interfaces, Unknown):
        return
    parent = SnapshotItem(
        "", collection=ADDRESSES, topic=_NETWORK_TOPICS, moves_with_resources=True
    )
    yield parent
    for interface in interfaces.interfaces:
        item = parent._replace(label=f"interface {interface.name}")
        yield item
        item = item._replace(collection=item.label)
        flags = {flag.lower(): flag in interface.flags for flag in ("UP", "NOARP", "MULTICAST")}
        settings = {**flags, "MTU": interface.mtu or None, "part of": interface.master}
        yield from _collection_items(settings, item, Field("{}", may_be_incomplete=True))
        # A locally administered MAC address is often chosen at random at each boot, so it is left out.
        # These second digits are those without the "local" bit (value 2).
        mac = interface.mac if interface.mac[1:2] in "014589cd" else None
        per_node = item._replace(nature=Nature.NODE_SPECIFIC)
        yield from _collection_items(
            {"hardware address": mac}, per_node, Field("{}", may_be_incomplete=True)
        )
        # The kernel generates dynamic IPv6 addresses, and replaces them from time to time.
        lasting = (
            assigned
            for assigned in interface.addresses
            if assigned.literal.family == 4 or not assigned.dynamic
        )
        addresses = (f"{assigned.literal}/{assigned.prefix_length}" for assigned in lasting)
        routable = tuple(text for text in addresses if not text.startswith("fe80:"))
        yield from _collection_items(routable, item, Field("address {}"))


MAX_ITEM_LENGTH = 500
"""The number of characters of a label or value that are compared."""


class FlatSnapshot(NamedTuple):
    """A snapshot as a flat list of items, ready to be compared."""

    facts: Facts
    items: tuple[SnapshotItem, ...]
    cib: bytes
    """The XML of the CIB, which is not flattened; empty if there is none."""
    part_names: frozenset[str]
    """The names of the facts and texts in the snapshot."""


def flatten(facts: Facts) -> FlatSnapshot:
    """Returns the snapshot of a node as a flat list of items."""
    node = facts.get(NodeSnapshot)
    if not isinstance(node, NodeSnapshot):
        return FlatSnapshot(facts, (), b"", frozenset())
    parts = [
        (name, items)
        for name, items in (*items_of_facts(node), *items_of_texts(node, facts))
        if items
    ]
    items = (item for _, part_items in parts for item in part_items)
    truncated = (
        item._replace(
            label=item.label[:MAX_ITEM_LENGTH], value=item.value and item.value[:MAX_ITEM_LENGTH]
        )
        for item in items
    )
    # Some items occur in two facts, so keep one of each. An item without a label is identified by its
    # collection.
    unique = {
        (item.label, item.value if item.label else item.collection): item for item in truncated
    }
    cib = node.texts.get(CIB)
    names = {name for name, _ in parts} | ({"CIB"} if isinstance(cib, NodeText) else set())
    data = cib.data if isinstance(cib, NodeText) else b""
    return FlatSnapshot(facts, tuple(unique.values()), data, frozenset(names))
