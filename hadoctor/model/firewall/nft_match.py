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
    """A set or map of a table, with the reason why it may have other elements than those listed, if any."""

    elements: tuple[Any, ...]
    doubt: str = ""


class Sets:
    """The named sets of a table. Each set is parsed once for each combination of fields and address
    family."""

    def __init__(self, sets: Mapping[str, NamedSet]) -> None:
        self._sets = sets
        self._read: dict[tuple[str, tuple[Field, ...], int], Pool | None] = {}

    def get(self, name: str) -> NamedSet | None:
        return self._sets.get(name)

    def pool(self, name: str, fields: tuple[Field, ...], family: int) -> Pool | None:
        key = name, fields, family
        if key not in self._read:
            named = self._sets.get(name)
            self._read[key] = read_pool(named.elements, fields, family) if named else None
        return self._read[key]


def family_of(left: Asked) -> int:
    """Returns the address family, 4 or 6, that the left side of a match requires; 4 if it requires none."""
    for precondition in left.needs:
        if isinstance(precondition, Condition) and precondition.fields == (Field.FAMILY,):
            return 4 if precondition.holds({Field.FAMILY: (4, 4)}) else 6
    return 4


def match(statement: Any, sets: Sets) -> list[Test]:
    """Returns the conditions for a match statement, `{"op": …, "left": …, "right": …}`."""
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
        values = sets.pool(right[1:], left.fields, family)
        if named is not None and named.doubt:
            unsure = negated or any(map(_metered, named.elements))
            listed = None if values is None or unsure else Condition(left.fields, values)
            return [*tests, Doubt(named.doubt, listed)]
    elif op in ("<", ">", "<=", ">="):
        values = _compared(op, right, left.fields, family)
    else:
        values = _pool(right, op, left.fields, family)
    if values is None or op not in ("==", "in", "!=", "!", "<", ">", "<=", ">="):
        return [*tests, Doubt("hadoctor cannot evaluate the value")]
    return [*tests, Condition(left.fields, values, negated)]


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
    """Returns the values on the right side of a match, or None if they cannot be evaluated."""
    if isinstance(right, dict) and isinstance(right.get("set"), list):
        return read_pool(right["set"], fields, family)
    flags = right.get("|") if isinstance(right, dict) else right
    if isinstance(flags, list):
        # Flags match if any is set. With == exactly these would have to be set.
        return read_pool(flags, fields, family) if op != "==" else None
    return read_pool([right], fields, family)


def _compared(op: str, right: Any, fields: tuple[Field, ...], family: int) -> Pool | None:
    """Returns the range of values that satisfy a comparison with `<`, `<=`, `>` or `>=`, or None if `right`
    is not numeric."""
    span = component(right, fields[0], family) if len(fields) == 1 else None
    if not isinstance(span, tuple):
        return None
    low, high = span
    if op == "<":
        return pool([((0, low - 1),)] if low > 0 else [])
    if op == "<=":
        return pool([((0, high),)])
    return pool([((high + 1 if op == ">" else low, _HIGHEST),)])


def read_pool(items: Any, fields: tuple[Field, ...], family: int) -> Pool | None:
    """Parses the elements of a set. Returns None if an element cannot be read, as the set could then
    contain any value."""
    elements: list[Element] = []
    for item in items:
        parsed = element(item, fields, family)
        if parsed is None:
            return None
        elements.append(parsed)
    return pool(elements)


def element(item: Any, fields: tuple[Field, ...], family: int) -> Element | None:
    """Parses an element of a set into one value per field, or returns None if it cannot be read."""
    if isinstance(item, dict) and isinstance(item.get("elem"), dict):
        item = item["elem"].get("val")
    parts = item.get("concat") if isinstance(item, dict) else None
    if not isinstance(parts, list):
        parts = [item]
    if parts == ["*"] and len(fields) > 1:
        parts = ["*"] * len(fields)
    if len(parts) != len(fields):
        return None
    values = [component(part, field, family) for part, field in zip(parts, fields, strict=True)]
    known = tuple(value for value in values if value is not None)
    return known if len(known) == len(values) else None


def component(item: Any, field: Field, family: int) -> Component | None:
    """Parses one value in the notation of `field`, or returns None if it cannot be read."""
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
    number = _number(item, field, family)
    return None if number is None else (number, number)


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
    """The left side of a match: the packet's fields that it reads, and the preconditions for the
    comparison. For example, `udp dport` requires a udp packet."""

    fields: tuple[Field, ...]
    needs: tuple[Test, ...] = ()
    why: str = ""
    """Why the match cannot be evaluated from the packet's headers; `fields` is then empty."""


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
    """Parses the left side of a match. `left` comes from the input, so it may have any structure."""
    if not isinstance(left, dict) or len(left) != 1:
        return Asked((), why="hadoctor cannot evaluate the condition")
    ((kind, body),) = left.items()
    if kind == "concat" and isinstance(body, list):
        return _concat(body)
    if kind == "&" and isinstance(body, list) and body:
        # Single bits of a field. Whether the packet has this field at all is still known.
        operand = asked(body[0]) if not _bits(body[0]) else Asked(())
        return Asked((), operand.needs, operand.why or "it checks single bits of a field")
    if not isinstance(body, dict):
        return Asked((), why=f"hadoctor cannot evaluate '{kind}'")
    if kind == "meta":
        return _meta(str(body.get("key")))
    if kind == "payload":
        return _payload(str(body.get("protocol")), str(body.get("field")))
    if kind == "ct":
        return _ct(str(body.get("key")), body.get("dir"))
    if kind == "fib":
        return _fib(str(body.get("result")), body.get("flags"))
    if kind in ("tcp option", "sctp chunk"):
        precondition = is_protocol(PROTOCOLS[kind.partition(" ")[0]])
        return Asked((), (precondition,), f"'{kind}' depends on the packet's content")
    return Asked((), why=f"hadoctor cannot evaluate '{kind}'")


def _bits(left: Any) -> bool:
    return isinstance(left, dict) and "&" in left


def _concat(parts: list[Any]) -> Asked:
    fields: list[Field] = []
    preconditions: list[Test] = []
    why = ""
    for part in parts:
        nested = isinstance(part, dict) and ("concat" in part or "&" in part)
        operand = Asked((), why="hadoctor cannot evaluate the condition") if nested else asked(part)
        fields += operand.fields
        preconditions += operand.needs
        why = why or operand.why
    return Asked(() if why else tuple(fields), tuple(preconditions), why)


def _meta(key: str) -> Asked:
    field = _META.get(key)
    return Asked((field,)) if field else Asked((), why=f"hadoctor cannot evaluate 'meta {key}'")


def _payload(protocol: str, name: str) -> Asked:
    preconditions: tuple[Test, ...] = ()
    if protocol in ("ip", "ip6"):
        preconditions = (IP4,) if protocol == "ip" else (IP6,)
    elif protocol in PROTOCOLS:
        preconditions = (is_protocol(PROTOCOLS[protocol]),)
    field = _PAYLOAD.get((protocol, name))
    if field is None and name in ("sport", "dport") and (preconditions or protocol == "th"):
        field = Field.SPORT if name == "sport" else Field.DPORT
    if field is None:
        return Asked((), preconditions, f"hadoctor cannot evaluate '{protocol} {name}'")
    return Asked((field,), preconditions)


def _ct(key: str, direction: object) -> Asked:
    if direction is None and key == "state":
        return Asked((Field.STATE,))
    if direction is None and key == "direction":
        return Asked((Field.WAY,))
    if direction is None and key == "status":
        return Asked((Field.STATUS,))
    return Asked((), why=f"only the kernel knows 'ct {key}'")


def _fib(result: str, flags: object) -> Asked:
    flag_list = [flags] if isinstance(flags, str) else flags if isinstance(flags, list) else []
    names = {flag for flag in flag_list if isinstance(flag, str)}
    if result == "type" and "daddr" in names:
        return Asked((Field.DESTINATION_TYPE,))
    if result == "type" and "saddr" in names:
        return Asked((Field.SOURCE_TYPE,))
    if result in ("oif", "oifname") and {"saddr", "iif"} <= names:
        return Asked((Field.RETURN,))
    return Asked((), why="the routing table is unknown")
