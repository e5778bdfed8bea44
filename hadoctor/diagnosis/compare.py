"""Flattens the facts and text files of a node into a list of labelled items, which can be compared.

The records of facts declare how they are flattened: see `facts/compared.py`. In text files, comments,
white space and the order of lines are ignored."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from enum import Enum
from functools import cache, cached_property
from typing import Any, NamedTuple

from hadoctor.collect.inputs.snapshot import ADDRESSES, CIB, CONF, HOSTS, NodeSnapshot, NodeText
from hadoctor.collect.probe.gather import Probe
from hadoctor.collect.probe.inventory import STANDARD_PATHS
from hadoctor.collect.probe.node import all_probes
from hadoctor.collect.snapshots import Roster, Snapshots
from hadoctor.condition import Condition
from hadoctor.diagnosis.correlation import Effect, effects_of_name
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.suspects import dependencies_of_cause
from hadoctor.engine import Cause
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.compared import COMPARISON_SPECS, ComparisonSpec, Field, Nature, SymptomTopic
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.gaps import Gaps
from hadoctor.facts.stored_names import stored_name
from hadoctor.finding import Hint, HintKind
from hadoctor.host_name import short_name
from hadoctor.model import address
from hadoctor.model.clusters import SHARED_SECTIONS
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import mount_points, parameter_values, used_paths
from hadoctor.phrase import listed
from hadoctor.source import decode_for_display
from hadoctor.thing import ThingKind
from hadoctor.util.secrets import Masks, is_secret_name, secret_places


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


_GUEST_INTERFACE = re.compile(r"\b(?:veth|vnet|tap|fwbr|fwln|fwpr|macvtap|cali|br-)[\da-f]\w*")
"""Interfaces that come and go with virtual machines and containers."""
_NAME_OR_ADDRESS = re.compile(r"[\w.:-]*\w")
MAX_ITEM_LENGTH = 500
"""The number of characters of a label or value that are compared."""

Anonymizer = Callable[[str], str]
"""A function that replaces the names and addresses of nodes in a text."""


class FlatSnapshot(NamedTuple):
    """A snapshot as a flat list of items, ready to be compared."""

    facts: Facts
    items: tuple[SnapshotItem, ...]
    cib: bytes
    """The XML of the CIB, which is not flattened; empty if there is none."""
    part_names: frozenset[str]
    """The names of the facts and texts in the snapshot."""


class ItemDifference(NamedTuple):
    """An item that differs between the examined snapshot and the reference, which is a healthy node or
    saved facts. A field is None if the item exists only in the other snapshot."""

    actual: SnapshotItem | None
    reference: SnapshotItem | None

    @property
    def item(self) -> SnapshotItem:
        """Returns whichever of the two items exists, preferably the actual one."""
        return next(filter(None, self))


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


def differences_over_time(current: FlatSnapshot, saved: FlatSnapshot) -> list[ItemDifference]:
    """Returns the differences between two snapshots of one node, including those in its state."""
    # `str` leaves a text as it is: on one node, no names need to be masked.
    return _find_differences(current, saved, Nature.STATE, str)


def differences_between_nodes(
    actual: FlatSnapshot, reference: FlatSnapshot, anonymize: Anonymizer
) -> list[ItemDifference]:
    """Returns the differences in the settings of two nodes. `anonymize` masks names and addresses."""
    return _find_differences(actual, reference, Nature.SETTING, anonymize)


def make_anonymizer(nodes: Iterable[Facts]) -> Anonymizer:
    """Returns a function that replaces the names and addresses of these nodes in a text with `NODE`."""
    words: set[str] = set()
    for facts in nodes:
        node, corosync, interfaces = (
            facts.get(NodeSnapshot),
            facts.get(Corosync),
            facts.get(Interfaces),
        )
        if isinstance(node, NodeSnapshot):
            words |= {node.name, short_name(node.name)}
        if isinstance(corosync, Corosync):
            for configured in corosync.nodes:
                words |= {
                    configured.label,
                    *(entry.text for entry in configured.addresses.values()),
                }
        if isinstance(interfaces, Interfaces):
            words |= {
                str(assigned.literal)
                for assigned in interfaces.addresses
                if not assigned.literal.loopback
            }

    def replace_word(match: re.Match[str]) -> str:
        return "NODE" if match[0] in words or short_name(match[0]) in words else match[0]

    return cache(lambda text: _NAME_OR_ADDRESS.sub(replace_word, text))


def _find_differences(
    actual: FlatSnapshot, reference: FlatSnapshot, max_nature: Nature, anonymize: Anonymizer
) -> list[ItemDifference]:
    """Returns the differences in the items whose nature is at most `max_nature`.

    The natures are, in order: SETTING, NODE_SPECIFIC, STATE and VARYING. An item that only one snapshot has
    is a difference only if the other snapshot lists all items of that collection.
    Secrets are left out, and so is everything that moves with resources."""
    moving = _resource_owned_names(actual) | _resource_owned_names(reference)

    def only_in(snapshot: FlatSnapshot, other: FlatSnapshot) -> list[SnapshotItem]:
        common = {(item.label, item.value) for item in other.items}
        items = (
            item for item in snapshot.items if item.label and (item.label, item.value) not in common
        )
        return [
            item
            for item in items
            if item.nature <= max_nature
            and not (item.moves_with_resources and _moves_between_nodes(item.label, moving))
        ]

    only_actual, only_reference = only_in(actual, reference), only_in(reference, actual)
    only_actual, only_reference = (
        _subtract(only_actual, only_reference, anonymize),
        _subtract(only_reference, only_actual, anonymize),
    )
    pairs = _pair_by_label(only_actual, only_reference, anonymize)
    complete_in_actual, complete_in_reference = (
        {anonymize(item.collection) for item in snapshot.items if not item.label}
        for snapshot in (actual, reference)
    )
    certain = [
        pair
        for pair in pairs
        if all(pair)
        or anonymize(pair.item.collection)
        in (complete_in_reference if pair.actual else complete_in_actual)
    ]
    masks = Masks({actual.cib, reference.cib}) if certain else Masks(())
    return [pair for pair in certain if not any(_is_secret(item, masks) for item in pair if item)]


def _resource_owned_names(snapshot: FlatSnapshot) -> set[str]:
    """Returns the addresses and mount points that resources add to the node on which they run."""
    pacemaker = snapshot.facts.get(Pacemaker)
    if not isinstance(pacemaker, Pacemaker):
        return set()
    addresses = parameter_values(pacemaker, "ip", "ipaddress", "ipv6addr", "destination")
    parsed = (address.parse(text.partition("/")[0]) for text in addresses)
    return mount_points(pacemaker) | {
        str(literal) for literal in parsed if isinstance(literal, address.IpLiteral)
    }


def _moves_between_nodes(text: str, moving: set[str]) -> bool:
    """Returns whether a label names a guest's interface, or one of the addresses and mount points in
    `moving`."""
    return bool(_GUEST_INTERFACE.search(text)) or not moving.isdisjoint(
        (*text.split(), *_NAME_OR_ADDRESS.findall(text))
    )


def _subtract(
    items: Sequence[SnapshotItem], others: Sequence[SnapshotItem], anonymize: Anonymizer
) -> list[SnapshotItem]:
    """Returns `items` without those that equal one of `others` apart from node names and addresses. Each of
    `others` cancels at most one item."""

    def key(item: SnapshotItem) -> tuple[str, str | None]:
        return anonymize(item.label), item.value and anonymize(item.value)

    unmatched = Counter(map(key, others))
    remaining = []
    for item in items:
        unmatched[key(item)] -= 1
        if unmatched[key(item)] < 0:
            remaining.append(item)
    return remaining


def _pair_by_label(
    actual: Sequence[SnapshotItem], reference: Sequence[SnapshotItem], anonymize: Anonymizer
) -> Iterator[ItemDifference]:
    """Yields the items in pairs with the same label. An item without a partner is paired with None."""
    unpaired: dict[str, list[SnapshotItem]] = {}
    for item in reference:
        unpaired.setdefault(anonymize(item.label), []).append(item)
    for item in actual:
        partners = unpaired.get(anonymize(item.label))
        yield ItemDifference(item, partners.pop(0) if partners else None)
    yield from (ItemDifference(None, item) for partners in unpaired.values() for item in partners)


def _is_secret(item: SnapshotItem, masks: Masks) -> bool:
    """Returns whether an item may contain a secret. Secrets cannot be compared, as they are masked in saved
    facts and in the facts of other nodes."""
    name, value = item.label.rpartition(" ")[2], item.value or ""
    text = f"{item.label} {value}".encode("utf-8", "replace")
    # `totem.token` sounds like a secret, but is a timeout.
    named = is_secret_name(name.encode("utf-8", "replace")) and not name.endswith("totem.token")
    hidden = b"***" in text or name == "totem.key"
    return named or hidden or bool(secret_places(text)) or masks.messages(text) != text


_NETWORK_CONDITIONS = (
    Condition.CUT_OFF
    | Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.PACKETS_REJECTED
    | Condition.QDEVICE_LOST
)
_MEMBERSHIP_CONDITIONS = Condition.NO_RING | Condition.RING_UNSTABLE | Condition.NODE_ABSENT
_RESOURCE_CONDITIONS = Condition.RESOURCE_DOWN | Condition.FENCING_BROKEN
_KEYWORD = re.compile(r"[\w/.:@+-]*\w")


class SymptomProfile(NamedTuple):
    """The topic and the keywords of a problem, by which differences are ranked."""

    topic: SymptomTopic
    keywords: frozenset[str]
    """The names and paths that the problem is about."""

    def is_named_in(self, difference: ItemDifference) -> bool:
        return not self.keywords.isdisjoint(_KEYWORD.findall(difference.item.label))

    def has_topic_of(self, difference: ItemDifference) -> bool:
        return bool(self.topic & difference.item.topic)


def symptom_profile(causes: Iterable[Cause], facts: Facts) -> SymptomProfile:
    """Returns the topics and keywords of these causes. For a resource, the keywords are its agent, its
    parameter values and the paths that it uses."""
    topic, words = SymptomTopic.NONE, set()
    pacemaker = facts.get(Pacemaker)
    for cause in causes:
        topic |= _topic_of(causal_role(cause.finding).shows)
        for component in cause.finding.finding.about:
            if component.kind is ThingKind.RESOURCE and isinstance(pacemaker, Pacemaker):
                for resource in pacemaker.resources_named(component.name):
                    words |= {
                        word
                        for primitive in resource.primitives()
                        for word in used_paths(primitive)
                    }
                    words |= {
                        primitive.agent.type
                        for primitive in resource.primitives()
                        if primitive.agent
                    }
                    values = (
                        parameter.value
                        for primitive in resource.primitives()
                        for parameter in primitive.own_params.all
                    )
                    words |= {value for value in values if value and not value.isdigit()}
            elif component.kind not in (ThingKind.NODE, ThingKind.LINK, ThingKind.LOG):
                words.add(component.name.removesuffix(".service"))
    return SymptomProfile(topic, frozenset(words))


def _topic_of(conditions: Condition) -> SymptomTopic:
    if conditions & _MEMBERSHIP_CONDITIONS:
        return SymptomTopic.NETWORK | SymptomTopic.DAEMONS
    if conditions & _NETWORK_CONDITIONS:
        return SymptomTopic.NETWORK
    if conditions & _RESOURCE_CONDITIONS:
        return SymptomTopic.RESOURCES
    return SymptomTopic.DAEMONS if conditions else SymptomTopic.NONE


def sort_by_relevance(
    differences: Sequence[ItemDifference], profile: SymptomProfile
) -> list[ItemDifference]:
    """Returns the differences, the most relevant first.

    Of two equally relevant ones, the one with fewer differences in its collection comes first: one
    differing package is a clue, but fifty are a pending update."""
    counts = Counter(
        difference.item.collection for difference in differences if difference.item.collection
    )
    return sorted(
        differences,
        key=lambda difference: (
            # In order: settings before states, which are effects; items that the symptom names; items of
            # its topic; items of any topic; network items for a network symptom; and small collections.
            difference.item.nature is Nature.STATE,
            not profile.is_named_in(difference),
            not profile.has_topic_of(difference),
            not difference.item.topic,
            not profile.topic & difference.item.topic & SymptomTopic.NETWORK,
            max(1, counts[difference.item.collection]),
        ),
    )


MAX_NODES = 4
"""The maximum number of faulty nodes to compare, and of healthy nodes to compare each of them with."""
MAX_HINTS = 6
_PACKAGES = "Inventory/packages"
"""The collection of the installed packages."""


class NodeComparer:
    """Compares faulty nodes with healthy ones. Each difference is reported once, for the first cause that
    it fits."""

    def __init__(self, snapshots: Snapshots, problems: Sequence[Cause]) -> None:
        self._members = {member.name: member for member in snapshots.members}
        self._tools = {
            origin.node: origin.tool for origin in snapshots.bundle_origins if origin.used
        }
        self._roster = Roster(snapshots.members)
        self._all_faulty = {name for problem in problems for name in self._faulty_nodes(problem)}
        self._flat_snapshot = cache(self._flatten)
        self._cached_differences = cache(self._differences)
        self._already_hinted: set[frozenset[object]] = set()

    def hints_for(self, cause: Cause) -> Iterator[Hint]:
        """Yields hints on how the nodes of `cause` differ from the healthy nodes."""
        faulty = self._faulty_nodes(cause)
        others = [name for name in self._members if name not in faulty]
        healthy = [name for name in others if name not in self._all_faulty] or others
        if not healthy and len(faulty) == 2:
            # Nothing shows which of the two nodes is at fault. One comparison is enough, as a hint names
            # both.
            faulty, healthy = faulty[:1], faulty[1:]
        for name in faulty[:MAX_NODES]:
            # Each tool collects different data, so bundles from two tools would always differ.
            peers = [peer for peer in healthy if self._tools.get(peer) == self._tools.get(name)][
                :MAX_NODES
            ]
            profile = symptom_profile([cause], self._members[name].facts)
            differences = (
                sort_by_relevance(self._cached_differences(name, tuple(peers)), profile)
                if peers
                else []
            )
            # A finding that shows no condition is a defect and not a symptom, so it is its own explanation.
            explained = not causal_role(cause.finding).shows
            depends_on = dependencies_of_cause(cause, [self._members[name].facts])
            relevant = [
                difference
                for difference in differences
                if profile.is_named_in(difference)
                or (not explained and _can_affect_failure(difference, profile, depends_on))
            ]
            for difference in relevant[:MAX_HINTS]:
                if (key := frozenset(difference)) not in self._already_hinted:
                    self._already_hinted.add(key)
                    yield Hint(
                        HintKind.DIFFERENCE, _describe_difference(difference, name, listed(peers))
                    )

    def _faulty_nodes(self, cause: Cause) -> list[str]:
        """Returns the examined nodes that a cause names, or else those that it is on."""
        blamed = self._roster.nodes_about(cause.finding) or cause.finding.on
        return [name for name in self._members if name in blamed]

    def _flatten(self, name: str) -> FlatSnapshot:
        return flatten(self._members[name].facts)

    @cached_property
    def _anonymizer(self) -> Anonymizer:
        return make_anonymizer(member.facts for member in self._members.values())

    def _differences(self, name: str, peers: tuple[str, ...]) -> list[ItemDifference]:
        """Returns the differences between a node and all of `peers`. A value in which the peers also differ
        from each other is left out."""
        anonymize = self._anonymizer

        def key(difference: ItemDifference) -> object:
            return difference.actual, difference.reference and (
                anonymize(difference.reference.label),
                anonymize(difference.reference.value or ""),
            )

        first, *more = (
            differences_between_nodes(
                self._flat_snapshot(name), self._flat_snapshot(peer), anonymize
            )
            for peer in peers
        )
        common = set(map(key, first)).intersection(*(map(key, differences) for differences in more))
        return [difference for difference in first if key(difference) in common]


def _can_affect_failure(
    difference: ItemDifference, profile: SymptomProfile, depends_on: Effect
) -> bool:
    """Returns whether the failing daemon or resource depends on a differing item, although the finding does
    not name that item. `depends_on` has the kinds of changes that can cause the failure."""
    item = difference.item
    if item.collection == _PACKAGES:
        return bool(effects_of_name(item.label.rpartition(" ")[2]) & depends_on)
    # A path counts if the cluster's own software uses it, but not if only another resource does.
    path = re.match(r"(?:mount )?(/[^\s,]*)", item.label)
    if path and path[1] not in STANDARD_PATHS:
        return bool(effects_of_name(path[1]) & depends_on)
    if SymptomTopic.NETWORK in item.topic and SymptomTopic.DAEMONS not in item.topic:
        return profile.has_topic_of(difference) and bool(depends_on & Effect.CONNECTIVITY)
    return profile.has_topic_of(difference) and bool(depends_on & ~Effect.CIB)


def _describe_difference(difference: ItemDifference, node: str, peers: str) -> str:
    label = difference.item.label
    if difference.item.value is None:
        present, missing = (node, peers) if difference.actual else (peers, node)
        return f"{label}: on {present}, but not on {missing}"
    actual, reference = ((item.value or "empty") if item else "none" for item in difference)
    return f"{label}: {actual} on {node}, but {reference} on {peers}"
