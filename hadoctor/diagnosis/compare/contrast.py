"""The items in which two snapshots differ, without those that always do."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache
from typing import NamedTuple

from hadoctor.diagnosis.compare.items import Item, of_facts
from hadoctor.diagnosis.compare.texts import of_texts
from hadoctor.facts import Facts
from hadoctor.facts.compared import Nature
from hadoctor.facts.interfaces import Interfaces
from hadoctor.inputs.snapshot import CIB, NodeSnapshot, Text
from hadoctor.model import address
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.used_paths import mount_points, values_of
from hadoctor.util.masking import Masks
from hadoctor.util.secret import is_secret_name, secrets

_GUEST = re.compile(r"\b(?:veth|vnet|tap|fwbr|fwln|fwpr|macvtap|cali|br-)[\da-f]\w*")
"""Interfaces that come and go with virtual machines and containers."""
_WORD = re.compile(r"[\w.:-]*\w")
LONGEST = 500
"""The characters of an item that are compared."""

Alias = Callable[[str], str]


class Side(NamedTuple):
    """A snapshot, ready to be compared."""

    facts: Facts
    items: tuple[Item, ...]
    cib: bytes
    parts: frozenset[str]
    """The names of the facts and texts that it has."""


class Difference(NamedTuple):
    """One of the two is None if the item only exists on the other side."""

    mine: Item | None
    other: Item | None

    @property
    def item(self) -> Item:
        return next(filter(None, self))


def side(facts: Facts) -> Side:
    node = facts.get(NodeSnapshot)
    if not isinstance(node, NodeSnapshot):
        return Side(facts, (), b"", frozenset())
    parts = [(name, some) for name, some in (*of_facts(node), *of_texts(node, facts)) if some]
    items = (one for _, some in parts for one in some)
    cut = (
        one._replace(what=one.what[:LONGEST], value=one.value and one.value[:LONGEST])
        for one in items
    )
    # Some things are in two facts.
    once = {(one.what, one.value if one.what else one.among): one for one in cut}
    cib = node.texts.get(CIB)
    names = {name for name, _ in parts} | ({"CIB"} if isinstance(cib, Text) else set())
    data = cib.data if isinstance(cib, Text) else b""
    return Side(facts, tuple(once.values()), data, frozenset(names))


def over_time(now: Side, then: Side) -> list[Difference]:
    return _differences(now, then, Nature.STATE, str)


def between_nodes(mine: Side, other: Side, alias: Alias) -> list[Difference]:
    return _differences(mine, other, Nature.SETTING, alias)


def anonymous(nodes: Iterable[Facts]) -> Alias:
    """Replaces the names and addresses of all these nodes with one word."""
    words: set[str] = set()
    for facts in nodes:
        node, corosync, own = facts.get(NodeSnapshot), facts.get(Corosync), facts.get(Interfaces)
        if isinstance(node, NodeSnapshot):
            words |= {node.name, node.name.partition(".")[0]}
        for listed in corosync.nodes if isinstance(corosync, Corosync) else ():
            words |= {listed.label, *(entry.text for entry in listed.addresses.values())}
        if isinstance(own, Interfaces):
            words |= {str(a.literal) for a in own.addresses if not a.literal.loopback}

    def word(found: re.Match[str]) -> str:
        return "NODE" if found[0] in words or found[0].partition(".")[0] in words else found[0]

    return cache(lambda text: _WORD.sub(word, text))


def _differences(mine: Side, other: Side, most: Nature, alias: Alias) -> list[Difference]:
    moving = _moving(mine) | _moving(other)

    def own(one: Side, but: Side) -> list[Item]:
        common = {(item.what, item.value) for item in but.items}
        items = (item for item in one.items if item.what and (item.what, item.value) not in common)
        return [i for i in items if i.nature <= most and not (i.moves and _names(i.what, moving))]

    left, right = own(mine, other), own(other, mine)
    left, right = _without(left, right, alias), _without(right, left, alias)
    found = _paired(left, right, alias)
    here, there = ({alias(i.among) for i in one.items if not i.what} for one in (mine, other))
    known = [
        one for one in found if all(one) or alias(one.item.among) in (there if one.mine else here)
    ]
    masks = Masks({mine.cib, other.cib}) if known else Masks(())
    return [one for one in known if not any(_secret(i, masks) for i in one if i)]


def _moving(one: Side) -> set[str]:
    """What resources bring to their node."""
    pacemaker = one.facts.get(Pacemaker)
    if not isinstance(pacemaker, Pacemaker):
        return set()
    addresses = values_of(pacemaker, "ip", "ipaddress", "ipv6addr", "destination")
    parsed = (address.parse(text.partition("/")[0]) for text in addresses)
    return mount_points(pacemaker) | {str(a) for a in parsed if isinstance(a, address.Literal)}


def _names(text: str, moving: set[str]) -> bool:
    return bool(_GUEST.search(text)) or not moving.isdisjoint((*text.split(), *_WORD.findall(text)))


def _without(items: Sequence[Item], others: Sequence[Item], alias: Alias) -> list[Item]:
    """Each of the others cancels one item that only differs from it in the names of nodes."""

    def key(one: Item) -> tuple[str, str | None]:
        return alias(one.what), one.value and alias(one.value)

    spare = Counter(map(key, others))
    left = []
    for one in items:
        spare[key(one)] -= 1
        if spare[key(one)] < 0:
            left.append(one)
    return left


def _paired(mine: Sequence[Item], others: Sequence[Item], alias: Alias) -> Iterator[Difference]:
    waiting: dict[str, list[Item]] = {}
    for one in others:
        waiting.setdefault(alias(one.what), []).append(one)
    for one in mine:
        alike = waiting.get(alias(one.what))
        yield Difference(one, alike.pop(0) if alike else None)
    yield from (Difference(None, one) for alike in waiting.values() for one in alike)


def _secret(item: Item, masks: Masks) -> bool:
    """Secrets are not compared: saved facts and other nodes only have stars for them."""
    name, value = item.what.rpartition(" ")[2], item.value or ""
    text = f"{item.what} {value}".encode("utf-8", "replace")
    named = is_secret_name(name.encode("utf-8", "replace")) and not name.endswith("totem.token")
    hidden = b"***" in text or name == "totem.key"
    return named or hidden or bool(secrets(text)) or masks.messages(text) != text
