"""Compares two snapshots: of two nodes, or of one node on two days.

* `items` turns all facts of a snapshot into one list of named values, `texts` its texts.
* `contrast` finds the items that differ, and `relevance` orders them.
* `peers` compares a sick node with healthy ones, `good_day` a node with its saved facts.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from enum import Enum
from functools import cache, cached_property
from typing import Any, NamedTuple

from hadoctor.collect.inputs.snapshot import ADDRESSES, CIB, CONF, HOSTS, NodeSnapshot, Text
from hadoctor.collect.probe.gather import Probe
from hadoctor.collect.probe.node import probes
from hadoctor.collect.snapshots import Roster, Snapshots
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import role
from hadoctor.engine import Cause
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.compared import DECLARED, Compared, Field, Nature, Topic
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.gaps import Gaps
from hadoctor.finding import Kind as LeadKind
from hadoctor.finding import Lead
from hadoctor.model import address
from hadoctor.model.clusters import SHARED
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import mount_points, used_paths, values_of
from hadoctor.phrase import listed
from hadoctor.source import shown
from hadoctor.thing import Kind
from hadoctor.util.secrets import Masks, is_secret_name, secrets

# All facts of a node as one list of named values, as their records declare (`facts/compared.py`).


class Item(NamedTuple):
    what: str
    value: str | None = None
    """None if it only exists, like a route."""
    among: str = ""
    """The collection that it is in. An item without a name marks the collection as complete:
    anything that is not listed does not exist."""
    nature: Nature = Nature.SETTING
    topic: Topic = Topic.NONE
    moves: bool = False

    def below(self, field: Field) -> Item:
        """With the properties of a field of this item."""
        return self._replace(
            nature=max(self.nature, field.nature),
            topic=self.topic if field.topic is None else field.topic,
            moves=self.moves or field.moves,
        )


def of_facts(node: NodeSnapshot) -> Iterator[tuple[str, list[Item]]]:
    """The items of each fact, with its name. A fact with a gap is left out, as a field may have its
    default by mistake. So is that of a probe that measures, unless it says what to compare."""
    gaps = node.facts.get(Gaps)
    written = json.loads(node.written).get("facts", {}) if node.written else {}
    for kind, fact in node.facts.items():
        probe = _probes().get(kind)
        if isinstance(fact, Unknown) or (isinstance(gaps, Gaps) and gaps.of([kind])):
            continue
        if kind in DECLARED or not (probe and (probe.sends or probe.waits)):
            name = probe.name if probe else _words(kind)
            top = Item(DECLARED[kind].title if kind in DECLARED else name, among=kind.__name__)
            yield name, list(_record(fact, top, written.get(kind.__name__)))


@cache
def _probes() -> dict[type, Probe]:
    return {one.kind: one for one in probes(sending=True)}


def _words(kind: type) -> str:
    return re.sub(r"(?<=.)([A-Z])", r" \1", kind.__name__).lower()


def _declared(kind: Any) -> Compared:
    if kind in DECLARED:
        return DECLARED[kind]
    return Compared(f"{_words(kind)} {{{kind._fields[0]}}}", None, Nature.SETTING, {})


def _filled(title: str, record: Any) -> str:
    return title.format_map(record._asdict())


def _joined(*parts: str) -> str:
    return ", ".join(filter(None, parts))


def _record(record: Any, at: Item, written: Any) -> Iterator[Item]:
    """`written`: the record in a saved file. It lacks the fields that came with later releases."""
    kind = type(record)
    declared = _declared(kind)
    at = at.below(Field(topic=declared.topic))
    for name, value in {**dict.fromkeys(declared.fields, record), **record._asdict()}.items():
        field = declared.fields.get(name, Field(nature=declared.nature))
        here = at.below(field)._replace(among=f"{at.among}/{name}")
        saved = written.get(name) if isinstance(written, dict) else None
        identifies = f"{{{name}}}" in declared.title and f"{value}" in at.what
        if here.nature is Nature.VARYING or identifies or isinstance(value, Unknown):
            continue
        if isinstance(written, dict) and name in record._fields and name not in written:
            continue
        if field.read:
            value, saved = field.read(value), None
        if hasattr(value, "_fields"):
            title = _filled(_declared(type(value)).title, value)
            what = _joined(at.what, field.words, title)
            yield from _record(value, here._replace(what=what), saved)
        elif isinstance(value, (tuple, Mapping)):
            yield from collection(value, here, field, name.replace("_", " "), saved)
        elif value is not None and not _counts(value, kind):
            what = _joined(at.what, field.words or name.replace("_", " "))
            yield here._replace(what=what, value=_shown(value), among="")


def _counts(value: object, kind: type) -> bool:
    return isinstance(value, float) or (type(value) is int and kind not in DECLARED)


def collection(
    values: Mapping[str, Any] | tuple[Any, ...],
    at: Item,
    field: Field,
    name: str = "",
    written: Any = None,
) -> Iterator[Item]:
    if not field.partial:
        yield at._replace(what="")
    words = field.words or f"{name} {{}}"
    if isinstance(values, Mapping):
        for key, value in values.items():
            if value is not None and not isinstance(value, (float, tuple)):
                yield at._replace(what=_joined(at.what, words.format(key)), value=_shown(value))
        return
    saved = written if isinstance(written, list) else [None] * len(values)
    for one, as_written in zip(values, saved, strict=False):
        if not hasattr(one, "_fields"):
            if not isinstance(one, float):
                yield at._replace(what=_joined(at.what, words.format(_shown(one))))
        else:
            declared = _declared(type(one))
            what = _joined(at.what, field.words, _filled(declared.title, one))
            entry = at.below(Field(topic=declared.topic))._replace(what=what)
            yield entry
            yield from _record(one, entry._replace(among=f"{at.among}/{what}"), as_written)


def _shown(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    return str(value.value if isinstance(value, Enum) else value)


# The texts of a node as items. Comments, blanks and the order of lines do not count.

_NETWORK = Topic.NETWORK | Topic.RESOURCES
_ASSIGNMENT = re.compile(r"(?:export )?(\w+)=(.*)")


def of_texts(node: NodeSnapshot, facts: Facts) -> Iterator[tuple[str, list[Item]]]:
    """The CIB is not a list of values: `good_day` compares it."""
    for name, text in node.texts.items():
        if name == ADDRESSES:
            yield "interfaces", list(_interfaces(facts.get(Interfaces)))
        elif name == CONF:
            yield name, list(_corosync(facts.get(Corosync)))
        elif name != CIB:
            at = Item("", among=name, topic=_NETWORK if name == HOSTS else Topic.DAEMONS)
            if isinstance(text, Text):
                yield name, list(_lines(text, at))
            elif text.kind is Missing.NO_FILE:
                yield name, [at]


def _lines(text: Text, at: Item) -> Iterator[Item]:
    yield at
    for line in shown(text.data).splitlines():
        said = " ".join(line.partition("#")[0].split())
        if match := _ASSIGNMENT.fullmatch(said):
            yield at._replace(what=f"{text.origin}, {match[1]}", value=match[2].strip("\"'"))
        elif said:
            yield at._replace(what=f"{text.origin}, line '{said}'")


def _corosync(corosync: Corosync | Unknown) -> Iterator[Item]:
    """Between nodes, rules compare the shared sections, and they know the defaults."""
    if isinstance(corosync, Unknown):
        return
    at = Item("", among=CONF, topic=Topic.NETWORK | Topic.DAEMONS)
    yield at
    for path, entry in corosync.cmap.entries.items():
        nature = Nature.OWN if path.partition(".")[0] in SHARED else Nature.SETTING
        yield at._replace(what=f"{CONF}, {path}", value=entry.text, nature=nature)


def _interfaces(found: Interfaces | Unknown) -> Iterator[Item]:
    if isinstance(found, Unknown):
        return
    among = Item("", among=ADDRESSES, topic=_NETWORK, moves=True)
    yield among
    for interface in found.interfaces:
        at = among._replace(what=f"interface {interface.name}")
        yield at
        at = at._replace(among=at.what)
        flags = {flag.lower(): flag in interface.flags for flag in ("UP", "NOARP", "MULTICAST")}
        settings = {**flags, "MTU": interface.mtu or None, "part of": interface.master}
        yield from collection(settings, at, Field("{}", partial=True))
        # A locally administered one is often drawn at random at each boot.
        mac = interface.mac if interface.mac[1:2] in "014589cd" else None
        own = at._replace(nature=Nature.OWN)
        yield from collection({"hardware address": mac}, own, Field("{}", partial=True))
        # The kernel makes up the others, and replaces them.
        lasting = (
            address
            for address in interface.addresses
            if address.literal.family == 4 or not address.dynamic
        )
        addresses = (f"{a.literal}/{a.length}" for a in lasting)
        shared = tuple(text for text in addresses if not text.startswith("fe80:"))
        yield from collection(shared, at, Field("address {}"))


# The items in which two snapshots differ, without those that always do.

_GUEST = re.compile(r"\b(?:veth|vnet|tap|fwbr|fwln|fwpr|macvtap|cali|br-)[\da-f]\w*")
"""Interfaces that come and go with virtual machines and containers."""
_CONTRAST_WORD = re.compile(r"[\w.:-]*\w")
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
            words |= {
                str(address.literal) for address in own.addresses if not address.literal.loopback
            }

    def word(found: re.Match[str]) -> str:
        return "NODE" if found[0] in words or found[0].partition(".")[0] in words else found[0]

    return cache(lambda text: _CONTRAST_WORD.sub(word, text))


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
    return bool(_GUEST.search(text)) or not moving.isdisjoint(
        (*text.split(), *_CONTRAST_WORD.findall(text))
    )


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


# How likely a difference has a part in a symptom.

_PATHS = (
    Condition.CUT_OFF
    | Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.PACKETS_REJECTED
    | Condition.QDEVICE_LOST
)
_MEMBERSHIP = Condition.NO_RING | Condition.RING_UNSTABLE | Condition.NODE_ABSENT
_RESOURCES = Condition.RESOURCE_DOWN | Condition.FENCING_BROKEN
_RELEVANCE_WORD = re.compile(r"[\w/.:@+-]*\w")


class Symptom(NamedTuple):
    topic: Topic
    words: frozenset[str]
    """The names and paths of what it is about."""

    def named_in(self, one: Difference) -> bool:
        return not self.words.isdisjoint(_RELEVANCE_WORD.findall(one.item.what))

    def fits(self, one: Difference) -> bool:
        return bool(self.topic & one.item.topic)


def symptom(causes: Iterable[Cause], facts: Facts) -> Symptom:
    topic, words = Topic.NONE, set()
    pacemaker = facts.get(Pacemaker)
    for cause in causes:
        topic |= _topic(role(cause.finding).shows)
        for thing in cause.finding.finding.about:
            if thing.kind is Kind.RESOURCE and isinstance(pacemaker, Pacemaker):
                for one in pacemaker.named(thing.name):
                    words |= {word for p in one.primitives() for word in used_paths(p)}
                    words |= {p.agent.type for p in one.primitives() if p.agent}
                    values = (s.value for p in one.primitives() for s in p.own_params.all)
                    words |= {value for value in values if value and not value.isdigit()}
            elif thing.kind not in (Kind.NODE, Kind.LINK, Kind.LOG):
                words.add(thing.name.removesuffix(".service"))
    return Symptom(topic, frozenset(words))


def _topic(shown: Condition) -> Topic:
    if shown & _MEMBERSHIP:
        return Topic.NETWORK | Topic.DAEMONS
    if shown & _PATHS:
        return Topic.NETWORK
    if shown & _RESOURCES:
        return Topic.RESOURCES
    return Topic.DAEMONS if shown else Topic.NONE


def ordered(found: Sequence[Difference], seen: Symptom) -> list[Difference]:
    """Of two that fit equally, the one with fewer of its kind says more: one package out of line
    is a clue, fifty are a pending update."""
    alike = Counter(one.item.among for one in found if one.item.among)
    return sorted(
        found,
        key=lambda one: (
            one.item.nature is Nature.STATE,
            not seen.named_in(one),
            not seen.fits(one),
            not one.item.topic,
            not seen.topic & one.item.topic & Topic.NETWORK,
            max(1, alike[one.item.among]),
        ),
    )


# How the nodes that a cause is about differ from the healthy ones.

NODES = 4
"""At most so many sick nodes are compared, each with so many healthy ones."""
LEADS = 6
FEW = 3
"""Differences that fit no symptom are only shown if there are no more of them."""


class Comparer:
    """Gives each difference to the first cause that it fits."""

    def __init__(self, snapshots: Snapshots, problems: Sequence[Cause]) -> None:
        self._members = {member.name: member for member in snapshots.members}
        self._tools = {origin.node: origin.tool for origin in snapshots.origins if origin.used}
        self._roster = Roster(snapshots.members)
        self._suspects = {name for problem in problems for name in self._sick(problem)}
        self._side = cache(self._read)
        self._of = cache(self._differences)
        self._told: set[frozenset[object]] = set()

    def leads(self, cause: Cause) -> Iterator[Lead]:
        sick = self._sick(cause)
        others = [name for name in self._members if name not in sick]
        healthy = [name for name in others if name not in self._suspects] or others
        if not healthy and len(sick) == 2:
            # Nothing shows which of the two is at fault, and a lead names both.
            sick, healthy = sick[:1], sick[1:]
        for name in sick[:NODES]:
            # Each tool collects other things, so that bundles of two tools always differ.
            peers = [one for one in healthy if self._tools.get(one) == self._tools.get(name)][
                :NODES
            ]
            seen = symptom([cause], self._members[name].facts)
            found = ordered(self._of(name, tuple(peers)), seen) if peers else []
            telling = _telling(found, seen, explained=not role(cause.finding).shows)
            for one in telling[:LEADS]:
                if (key := frozenset(one)) not in self._told:
                    self._told.add(key)
                    yield Lead(LeadKind.DIFFERENCE, _sentence(one, name, listed(peers)))

    def _sick(self, cause: Cause) -> list[str]:
        blamed = self._roster.named(cause.finding) or cause.finding.on
        return [name for name in self._members if name in blamed]

    def _read(self, name: str) -> Side:
        return side(self._members[name].facts)

    @cached_property
    def _alias(self) -> Alias:
        return anonymous(one.facts for one in self._members.values())

    def _differences(self, name: str, peers: tuple[str, ...]) -> list[Difference]:
        """What also differs among the peers says nothing."""
        alias = self._alias

        def key(one: Difference) -> object:
            return one.mine, one.other and (alias(one.other.what), alias(one.other.value or ""))

        first, *more = (between_nodes(self._side(name), self._side(peer), alias) for peer in peers)
        common = set(map(key, first)).intersection(*(map(key, one) for one in more))
        return [one for one in first if key(one) in common]


def _telling(found: Sequence[Difference], seen: Symptom, *, explained: bool) -> list[Difference]:
    if explained:
        return [one for one in found if seen.named_in(one)]
    loose = sum(not one.item.topic for one in found) <= FEW
    return [o for o in found if seen.named_in(o) or seen.fits(o) or (loose and not o.item.topic)]


def _sentence(found: Difference, node: str, peers: str) -> str:
    what = found.item.what
    if found.item.value is None:
        here, there = (node, peers) if found.mine else (peers, node)
        return f"{what}: on {here}, but not on {there}"
    mine, other = ((one.value or "empty") if one else "none" for one in found)
    return f"{what}: {mine} on {node}, but {other} on {peers}"
