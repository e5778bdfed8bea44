"""Finds the items in which two snapshots differ, apart from those that always differ."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache
from typing import NamedTuple

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.diagnosis.comparison.items import FlatSnapshot, SnapshotItem
from hadoctor.facts import Facts
from hadoctor.facts.compared import Nature
from hadoctor.facts.interfaces import Interfaces
from hadoctor.host_name import short_name
from hadoctor.model import address
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_paths import mount_points, parameter_values
from hadoctor.util.masks import Masks
from hadoctor.util.secret_names import is_secret_name
from hadoctor.util.secrets import secret_places, value_has_secret

_GUEST_INTERFACE = re.compile(r"\b(?:veth|vnet|tap|fwbr|fwln|fwpr|macvtap|cali|br-)[\da-f]\w*")
"""Interfaces that come and go with virtual machines and containers."""
_NAME_OR_ADDRESS = re.compile(r"[\w.:-]*\w")

Anonymizer = Callable[[str], str]
"""A function that replaces the names and addresses of nodes in a text."""


class ItemDifference(NamedTuple):
    """An item that differs between the examined snapshot and the reference, which is a healthy node or
    saved facts. A field is None if the item exists only in the other snapshot."""

    actual: SnapshotItem | None
    reference: SnapshotItem | None

    @property
    def item(self) -> SnapshotItem:
        """Returns whichever of the two items exists, preferably the actual one."""
        return next(filter(None, self))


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
    hidden = b"***" in text or name == "totem.key" or value_has_secret(value)
    return named or hidden or bool(secret_places(text)) or masks.words(text) != text
