"""Reads the matches in nft's JSON (libnftables-json(5)): their fields, sets, maps and operators."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from hadoctor.model.firewall import ruleset
from hadoctor.model.firewall.ruleset import (
    PROTOCOLS,
    Component,
    Condition,
    Doubt,
    Element,
    Field,
    Numbers,
    Pool,
    Test,
    pool,
)

# Matches and maps in nft's JSON: the right side, sets and operators.

_FAMILIES = {"ipv4": 4, "ipv6": 6, "ip": 4, "ip6": 6, "arp": 0, "vlan": 0, "8021q": 0, "8021ad": 0}
_ADDRESSES = (Field.SADDR, Field.DADDR)
_NAMES = (Field.IIF, Field.OIF, Field.CAST, Field.SOURCE_TYPE, Field.DESTINATION_TYPE, Field.STATE)
_CASTS = {"unicast": "host"}
# ct status and ct state may also be printed as bare numbers; only these words have a known meaning.
_WORDS = {
    Field.STATUS: {"dnat", "snat"},
    Field.WAY: {"original", "reply"},
    Field.STATE: {"new", "established", "related", "invalid", "untracked"},
}
_HIGHEST = (1 << 128) - 1


class NamedSet(NamedTuple):
    """A set or map of a table. `doubt`: why it may have other elements than those listed."""

    elements: tuple[Any, ...]
    doubt: str = ""


class Sets:
    """The named sets of a table, each read once per type of use."""

    def __init__(self, sets: Mapping[str, NamedSet]) -> None:
        self._sets = sets
        self._read: dict[tuple[str, tuple[Field, ...], int], Pool | None] = {}

    def get(self, name: str) -> NamedSet | None:
        return self._sets.get(name)

    def pool(self, name: str, fields: tuple[Field, ...], family: int) -> Pool | None:
        key = name, fields, family
        if key not in self._read:
            found = self._sets.get(name)
            self._read[key] = read_pool(found.elements, fields, family) if found else None
        return self._read[key]


def family_of(one: Asked) -> int:
    """The family of the addresses."""
    for need in one.needs:
        if isinstance(need, Condition) and need.fields == (Field.FAMILY,):
            return 4 if need.holds({Field.FAMILY: (4, 4)}) else 6
    return 4


def match(statement: Any, sets: Sets) -> list[Test]:
    """`{"op": …, "left": …, "right": …}`."""
    if not isinstance(statement, dict):
        return [Doubt("hadoctor cannot evaluate the match")]
    left = asked(statement.get("left"))
    tests = list(left.needs)
    if left.why:
        return [*tests, Doubt(left.why)]
    op, right = statement.get("op", "=="), statement.get("right")
    negated = op in ("!=", "!")
    family = family_of(left)
    if isinstance(right, str) and right.startswith("@"):
        named = sets.get(right[1:])
        found = sets.pool(right[1:], left.fields, family)
        if named is not None and named.doubt:
            unsure = negated or any(map(_metered, named.elements))
            listed = None if found is None or unsure else Condition(left.fields, found)
            return [*tests, Doubt(named.doubt, listed)]
    elif op in ("<", ">", "<=", ">="):
        found = _compared(op, right, left.fields, family)
    else:
        found = _pool(right, op, left.fields, family)
    if found is None or op not in ("==", "in", "!=", "!", "<", ">", "<=", ">="):
        return [*tests, Doubt("hadoctor cannot evaluate the value")]
    return [*tests, Condition(left.fields, found, negated)]


def _metered(item: Any) -> bool:
    """Returns whether an element of a set matches only within a limit or quota of its own."""
    inner = item.get("elem") if isinstance(item, dict) else None
    return isinstance(inner, dict) and not inner.keys() <= {
        "val",
        "timeout",
        "expires",
        "comment",
        "counter",
    }


def _pool(right: Any, op: str, fields: tuple[Field, ...], family: int) -> Pool | None:
    if isinstance(right, dict) and isinstance(right.get("set"), list):
        return read_pool(right["set"], fields, family)
    flags = right.get("|") if isinstance(right, dict) else right
    if isinstance(flags, list):
        # Flags match if any is set. With == exactly these would have to be set.
        return read_pool(flags, fields, family) if op != "==" else None
    return read_pool([right], fields, family)


def _compared(op: str, right: Any, fields: tuple[Field, ...], family: int) -> Pool | None:
    one = component(right, fields[0], family) if len(fields) == 1 else None
    if not isinstance(one, tuple):
        return None
    low, high = one
    if op == "<":
        return pool([((0, low - 1),)] if low > 0 else [])
    if op == "<=":
        return pool([((0, high),)])
    return pool([((high + 1 if op == ">" else low, _HIGHEST),)])


def read_pool(items: Any, fields: tuple[Field, ...], family: int) -> Pool | None:
    """None if an element cannot be read, as the set could then contain any value."""
    found: list[Element] = []
    for item in items:
        one = element(item, fields, family)
        if one is None:
            return None
        found.append(one)
    return pool(found)


def element(item: Any, fields: tuple[Field, ...], family: int) -> Element | None:
    if isinstance(item, dict) and isinstance(item.get("elem"), dict):
        item = item["elem"].get("val")
    parts = item.get("concat") if isinstance(item, dict) else None
    if not isinstance(parts, list):
        parts = [item]
    if parts == ["*"] and len(fields) > 1:
        parts = ["*"] * len(fields)
    if len(parts) != len(fields):
        return None
    found = [component(part, field, family) for part, field in zip(parts, fields, strict=True)]
    known = tuple(one for one in found if one is not None)
    return known if len(known) == len(found) else None


def component(item: Any, field: Field, family: int) -> Component | None:
    """One value in the notation for a field."""
    if field is Field.RETURN:
        return {False: "missing", True: "found"}.get(item) if isinstance(item, bool) else None
    if field in _WORDS:
        return item if isinstance(item, str) and item in _WORDS[field] else None
    if field in _NAMES:
        return _name(item, field)
    if item == "*":
        return (0, _HIGHEST)
    if isinstance(item, dict):
        return _span(item, field, family)
    one = _number(item, field, family)
    return None if one is None else (one, one)


def _name(item: Any, field: Field) -> str | None:
    if not isinstance(item, str):
        return None
    if field is Field.CAST:
        return _CASTS.get(item, item)
    if field in (Field.IIF, Field.OIF):
        # A star that is part of the name is escaped.
        return None if "\\" in item else item
    return item


def _span(item: dict[str, Any], field: Field, family: int) -> Component | None:
    prefix, ends = item.get("prefix"), item.get("range")
    if isinstance(prefix, dict) and field in _ADDRESSES:
        return ruleset.network(prefix.get("addr"), prefix.get("len"), family)
    if isinstance(ends, list) and len(ends) == 2:
        low, high = (_number(end, field, family) for end in ends)
        if low is not None and high is not None:
            return (low, high)
    return None


def _number(item: Any, field: Field, family: int) -> int | None:
    if field in _ADDRESSES:
        return ruleset.address(item, family)
    if field is Field.PROTOCOL:
        return ruleset.protocol(item)
    if field is Field.FAMILY:
        return _FAMILIES.get(item) if isinstance(item, str) else ruleset.number(item)
    return ruleset.message(item) if field is Field.MESSAGE else ruleset.port(item)


# The left side of a match in nft's JSON (libnftables-json(5), 'EXPRESSIONS').


class Asked(NamedTuple):
    """`needs`: preconditions for the comparison, e.g. a tcp packet has no udp port."""

    fields: tuple[Field, ...]
    needs: tuple[Test, ...] = ()
    why: str = ""
    """Why it cannot be evaluated from the packet's headers; there are no fields then."""


IP4 = Condition((Field.FAMILY,), Numbers((4,), (4,)))
IP6 = Condition((Field.FAMILY,), Numbers((6,), (6,)))
_META = {
    "nfproto": Field.FAMILY,
    "protocol": Field.FAMILY,
    "l4proto": Field.PROTOCOL,
    "iifname": Field.IIF,
    "iif": Field.IIF,
    "oifname": Field.OIF,
    "oif": Field.OIF,
    "pkttype": Field.CAST,
}
_PAYLOAD = {
    ("ip", "saddr"): Field.SADDR,
    ("ip", "daddr"): Field.DADDR,
    ("ip", "protocol"): Field.PROTOCOL,
    ("ip", "version"): Field.FAMILY,
    ("ip6", "saddr"): Field.SADDR,
    ("ip6", "daddr"): Field.DADDR,
    # A cluster's packets have no extension headers, so the next header is the protocol.
    ("ip6", "nexthdr"): Field.PROTOCOL,
    ("ip6", "version"): Field.FAMILY,
    ("icmpv6", "type"): Field.MESSAGE,
}


def is_protocol(number: int) -> Condition:
    return Condition((Field.PROTOCOL,), Numbers((number,), (number,)))


def asked(left: Any) -> Asked:
    """`left` comes from the file, so it may have any structure."""
    if not isinstance(left, dict) or len(left) != 1:
        return Asked((), why="hadoctor cannot evaluate the condition")
    ((kind, what),) = left.items()
    if kind == "concat" and isinstance(what, list):
        return _concat(what)
    if kind == "&" and isinstance(what, list) and what:
        # Single bits of a field. Whether the packet has this field at all is still known.
        below = asked(what[0]) if not _bits(what[0]) else Asked(())
        return Asked((), below.needs, below.why or "it checks single bits of a field")
    if not isinstance(what, dict):
        return Asked((), why=f"hadoctor cannot evaluate '{kind}'")
    if kind == "meta":
        return _meta(str(what.get("key")))
    if kind == "payload":
        return _payload(str(what.get("protocol")), str(what.get("field")))
    if kind == "ct":
        return _ct(str(what.get("key")), what.get("dir"))
    if kind == "fib":
        return _fib(str(what.get("result")), what.get("flags"))
    if kind in ("tcp option", "sctp chunk"):
        needs = is_protocol(PROTOCOLS[kind.partition(" ")[0]])
        return Asked((), (needs,), f"'{kind}' depends on the packet's content")
    return Asked((), why=f"hadoctor cannot evaluate '{kind}'")


def _bits(left: Any) -> bool:
    return isinstance(left, dict) and "&" in left


def _concat(parts: list[Any]) -> Asked:
    fields: list[Field] = []
    needs: list[Test] = []
    why = ""
    for part in parts:
        nested = isinstance(part, dict) and ("concat" in part or "&" in part)
        one = Asked((), why="hadoctor cannot evaluate the condition") if nested else asked(part)
        fields += one.fields
        needs += one.needs
        why = why or one.why
    return Asked(() if why else tuple(fields), tuple(needs), why)


def _meta(key: str) -> Asked:
    field = _META.get(key)
    return Asked((field,)) if field else Asked((), why=f"hadoctor cannot evaluate 'meta {key}'")


def _payload(protocol: str, name: str) -> Asked:
    needs: tuple[Test, ...] = ()
    if protocol in ("ip", "ip6"):
        needs = (IP4,) if protocol == "ip" else (IP6,)
    elif protocol in PROTOCOLS:
        needs = (is_protocol(PROTOCOLS[protocol]),)
    field = _PAYLOAD.get((protocol, name))
    if field is None and name in ("sport", "dport") and (needs or protocol == "th"):
        field = Field.SPORT if name == "sport" else Field.DPORT
    if field is None:
        return Asked((), needs, f"hadoctor cannot evaluate '{protocol} {name}'")
    return Asked((field,), needs)


def _ct(key: str, way: object) -> Asked:
    if way is None and key == "state":
        return Asked((Field.STATE,))
    if way is None and key == "direction":
        return Asked((Field.WAY,))
    if way is None and key == "status":
        return Asked((Field.STATUS,))
    return Asked((), why=f"only the kernel knows 'ct {key}'")


def _fib(result: str, flags: object) -> Asked:
    given = [flags] if isinstance(flags, str) else flags if isinstance(flags, list) else []
    names = {flag for flag in given if isinstance(flag, str)}
    if result == "type" and "daddr" in names:
        return Asked((Field.DESTINATION_TYPE,))
    if result == "type" and "saddr" in names:
        return Asked((Field.SOURCE_TYPE,))
    if result in ("oif", "oifname") and {"saddr", "iif"} <= names:
        return Asked((Field.RETURN,))
    return Asked((), why="the routing table is unknown")
