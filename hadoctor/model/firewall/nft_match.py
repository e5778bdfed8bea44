"""Reads the matches in nft's JSON (libnftables-json(5)): their fields, sets, maps and operators."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from hadoctor.model.firewall.ruleset import (
    FieldCondition,
    PacketField,
    RuleCondition,
    UncertainCondition,
)
from hadoctor.model.firewall.value_notation import (
    PROTOCOLS,
    parse_address,
    parse_icmpv6_type,
    parse_network,
    parse_number,
    parse_port,
    parse_protocol,
)
from hadoctor.model.firewall.value_sets import Component, NumberSet, SetElement, ValueSet, value_set

_FAMILIES = {"ipv4": 4, "ipv6": 6, "ip": 4, "ip6": 6, "arp": 0, "vlan": 0, "8021q": 0, "8021ad": 0}
"""The IP version for each value of `meta nfproto` and `meta protocol`; 0, which no packet has, for
protocols other than IP."""
_ADDRESS_FIELDS = (PacketField.SADDR, PacketField.DADDR)
_NAME_FIELDS = (
    PacketField.IIF,
    PacketField.OIF,
    PacketField.DESTINATION_KIND,
    PacketField.SOURCE_TYPE,
    PacketField.DESTINATION_TYPE,
    PacketField.STATE,
)
_PACKET_TYPE_ALIASES = {"unicast": "host"}
# ct status and ct state may also be printed as bare numbers; only these words have a known meaning.
_FIELD_KEYWORDS = {
    PacketField.STATUS: {"dnat", "snat"},
    PacketField.CT_DIRECTION: {"original", "reply"},
    PacketField.STATE: {"new", "established", "related", "invalid", "untracked"},
}
_MAX_VALUE = (1 << 128) - 1
"""The largest value of any field, which is the last IPv6 address."""


class NamedSet(NamedTuple):
    """A set or map of a table, with the reason why it may have other elements than those listed, if any."""

    elements: tuple[Any, ...]
    """The elements, as in nft's JSON."""
    why_uncertain: str = ""
    """Why the set may have other elements than those listed; empty if it cannot."""


class NamedSets:
    """The named sets of a table. Each set is parsed once for each combination of fields and address
    family."""

    def __init__(self, sets: Mapping[str, NamedSet]) -> None:
        self._sets = sets
        self._parsed: dict[tuple[str, tuple[PacketField, ...], int], ValueSet | None] = {}

    def get(self, name: str) -> NamedSet | None:
        return self._sets.get(name)

    def parsed_values(
        self, name: str, fields: tuple[PacketField, ...], family: int
    ) -> ValueSet | None:
        """Returns the named set, parsed as values of `fields`; None if it is missing or cannot be read."""
        key = name, fields, family
        if key not in self._parsed:
            named = self._sets.get(name)
            self._parsed[key] = parse_elements(named.elements, fields, family) if named else None
        return self._parsed[key]


def family_of(left: LeftSide) -> int:
    """Returns the address family, 4 or 6, that the left side of a match requires; 4 if it requires none."""
    for precondition in left.preconditions:
        if isinstance(precondition, FieldCondition) and precondition.fields == (
            PacketField.FAMILY,
        ):
            # A precondition on the family accepts only one IP version, so testing it with IPv4 (the range
            # from 4 to 4) tells which.
            return 4 if precondition.holds({PacketField.FAMILY: (4, 4)}) else 6
    return 4


def parse_match(statement: Any, sets: NamedSets) -> list[RuleCondition]:
    """Returns the conditions for a match statement, `{"op": …, "left": …, "right": …}`."""
    if not isinstance(statement, dict):
        return [UncertainCondition("hadoctor cannot evaluate the match")]
    left = parse_left_side(statement.get("left"))
    conditions = list(left.preconditions)
    if left.why_unevaluable:
        return [*conditions, UncertainCondition(left.why_unevaluable)]
    op, right = statement.get("op", "=="), statement.get("right")
    negated = op in ("!=", "!")
    family = family_of(left)
    if isinstance(right, str) and right.startswith("@"):
        named = sets.get(right[1:])
        values = sets.parsed_values(right[1:], left.fields, family)
        if named is not None and named.why_uncertain:
            # The set may have more elements than those listed, so in general the result is uncertain. A
            # packet with a listed value does certainly match, unless the match is negated or an element has a
            # rate limit of its own.
            hit_is_uncertain = negated or any(map(_is_metered, named.elements))
            listed = (
                None if values is None or hit_is_uncertain else FieldCondition(left.fields, values)
            )
            return [*conditions, UncertainCondition(named.why_uncertain, listed)]
    elif op in ("<", ">", "<=", ">="):
        values = _comparison_range(op, right, left.fields, family)
    else:
        values = _parse_right_side(right, op, left.fields, family)
    if values is None or op not in ("==", "in", "!=", "!", "<", ">", "<=", ">="):
        return [*conditions, UncertainCondition("hadoctor cannot evaluate the value")]
    return [*conditions, FieldCondition(left.fields, values, negated)]


def _is_metered(item: Any) -> bool:
    """Returns whether an element of a set matches only within a limit or quota of its own."""
    inner = item.get("elem") if isinstance(item, dict) else None
    return isinstance(inner, dict) and not inner.keys() <= {
        "val",
        "timeout",
        "expires",
        "comment",
        "counter",
    }


def _parse_right_side(
    right: Any, op: str, fields: tuple[PacketField, ...], family: int
) -> ValueSet | None:
    """Returns the values on the right side of a match, or None if they cannot be evaluated."""
    if isinstance(right, dict) and isinstance(right.get("set"), list):
        return parse_elements(right["set"], fields, family)
    flags = right.get("|") if isinstance(right, dict) else right
    if isinstance(flags, list):
        # With the operator `in`, a list of flags matches if any of them is set, like a set of values. With
        # `==` exactly these flags would have to be set, which is not evaluated.
        return parse_elements(flags, fields, family) if op != "==" else None
    return parse_elements([right], fields, family)


def _comparison_range(
    op: str, right: Any, fields: tuple[PacketField, ...], family: int
) -> ValueSet | None:
    """Returns the range of values that satisfy a comparison with `<`, `<=`, `>` or `>=`, or None if `right`
    is not numeric."""
    span = parse_component(right, fields[0], family) if len(fields) == 1 else None
    if not isinstance(span, tuple):
        return None
    low, high = span
    if op == "<":
        return value_set([((0, low - 1),)] if low > 0 else [])
    if op == "<=":
        return value_set([((0, high),)])
    return value_set([((high + 1 if op == ">" else low, _MAX_VALUE),)])


def parse_elements(items: Any, fields: tuple[PacketField, ...], family: int) -> ValueSet | None:
    """Parses the elements of a set. Returns None if an element cannot be read, as the set could then
    contain any value."""
    elements: list[SetElement] = []
    for item in items:
        parsed = parse_element(item, fields, family)
        if parsed is None:
            return None
        elements.append(parsed)
    return value_set(elements)


def parse_element(item: Any, fields: tuple[PacketField, ...], family: int) -> SetElement | None:
    """Parses an element of a set into one value per field, or returns None if it cannot be read."""
    if isinstance(item, dict) and isinstance(item.get("elem"), dict):
        item = item["elem"].get("val")
    parts = item.get("concat") if isinstance(item, dict) else None
    if not isinstance(parts, list):
        parts = [item]
    # A single catch-all stands for all fields of a concatenation.
    if parts == ["*"] and len(fields) > 1:
        parts = ["*"] * len(fields)
    if len(parts) != len(fields):
        return None
    values = [
        parse_component(part, field, family) for part, field in zip(parts, fields, strict=True)
    ]
    known = tuple(value for value in values if value is not None)
    return known if len(known) == len(values) else None


def parse_component(item: Any, field: PacketField, family: int) -> Component | None:
    """Parses one value in the notation of `field`, or returns None if it cannot be read."""
    if field is PacketField.SYMMETRIC_ROUTE:
        # nft's JSON writes `exists` and `missing` after a `fib` lookup as true and false.
        return {False: "missing", True: "found"}.get(item) if isinstance(item, bool) else None
    if field in _FIELD_KEYWORDS:
        return item if isinstance(item, str) and item in _FIELD_KEYWORDS[field] else None
    if field in _NAME_FIELDS:
        return _parse_name(item, field)
    if item == "*":
        return (0, _MAX_VALUE)
    if isinstance(item, dict):
        return _parse_range(item, field, family)
    number = _parse_number(item, field, family)
    return None if number is None else (number, number)


def _parse_name(item: Any, field: PacketField) -> str | None:
    if not isinstance(item, str):
        return None
    if field is PacketField.DESTINATION_KIND:
        return _PACKET_TYPE_ALIASES.get(item, item)
    if field in (PacketField.IIF, PacketField.OIF):
        # A backslash escapes a star that is part of the name. `NameSet` would take that star for a
        # wildcard, so such a name counts as unreadable.
        return None if "\\" in item else item
    return item


def _parse_range(item: dict[str, Any], field: PacketField, family: int) -> Component | None:
    prefix, ends = item.get("prefix"), item.get("range")
    if isinstance(prefix, dict) and field in _ADDRESS_FIELDS:
        return parse_network(prefix.get("addr"), prefix.get("len"), family)
    if isinstance(ends, list) and len(ends) == 2:
        low, high = (_parse_number(end, field, family) for end in ends)
        if low is not None and high is not None:
            return (low, high)
    return None


def _parse_number(item: Any, field: PacketField, family: int) -> int | None:
    if field in _ADDRESS_FIELDS:
        return parse_address(item, family)
    if field is PacketField.PROTOCOL:
        return parse_protocol(item)
    if field is PacketField.FAMILY:
        return _FAMILIES.get(item) if isinstance(item, str) else parse_number(item)
    return parse_icmpv6_type(item) if field is PacketField.ICMPV6_TYPE else parse_port(item)


class LeftSide(NamedTuple):
    """The left side of a match: the packet's fields that it reads, and the preconditions for the
    comparison. For example, `udp dport` requires a udp packet."""

    fields: tuple[PacketField, ...]
    preconditions: tuple[RuleCondition, ...] = ()
    """The preconditions: the match only applies to packets that fulfil them."""
    why_unevaluable: str = ""
    """Why the match cannot be evaluated from the packet's headers; `fields` is then empty."""


IP4 = FieldCondition((PacketField.FAMILY,), NumberSet((4,), (4,)))
IP6 = FieldCondition((PacketField.FAMILY,), NumberSet((6,), (6,)))
_META_FIELDS = {
    "nfproto": PacketField.FAMILY,
    "protocol": PacketField.FAMILY,
    "l4proto": PacketField.PROTOCOL,
    "iifname": PacketField.IIF,
    "iif": PacketField.IIF,
    "oifname": PacketField.OIF,
    "oif": PacketField.OIF,
    "pkttype": PacketField.DESTINATION_KIND,
}
_PAYLOAD_FIELDS = {
    ("ip", "saddr"): PacketField.SADDR,
    ("ip", "daddr"): PacketField.DADDR,
    ("ip", "protocol"): PacketField.PROTOCOL,
    ("ip", "version"): PacketField.FAMILY,
    ("ip6", "saddr"): PacketField.SADDR,
    ("ip6", "daddr"): PacketField.DADDR,
    # A cluster's packets have no extension headers, so the next header is the protocol.
    ("ip6", "nexthdr"): PacketField.PROTOCOL,
    ("ip6", "version"): PacketField.FAMILY,
    ("icmpv6", "type"): PacketField.ICMPV6_TYPE,
}


def protocol_condition(number: int) -> FieldCondition:
    return FieldCondition((PacketField.PROTOCOL,), NumberSet((number,), (number,)))


def parse_left_side(left: Any) -> LeftSide:
    """Parses the left side of a match. `left` comes from the input, so it may have any structure."""
    if not isinstance(left, dict) or len(left) != 1:
        return LeftSide((), why_unevaluable="hadoctor cannot evaluate the condition")
    ((kind, body),) = left.items()
    if kind == "concat" and isinstance(body, list):
        return _parse_concat(body)
    if kind == "&" and isinstance(body, list) and body:
        # The match masks single bits of a field, which is not evaluated. The field's preconditions are
        # kept: a packet that lacks the field certainly does not match.
        operand = parse_left_side(body[0]) if not _is_bitmask(body[0]) else LeftSide(())
        return LeftSide(
            (), operand.preconditions, operand.why_unevaluable or "it checks single bits of a field"
        )
    if not isinstance(body, dict):
        return LeftSide((), why_unevaluable=f"hadoctor cannot evaluate '{kind}'")
    if kind == "meta":
        return _parse_meta(str(body.get("key")))
    if kind == "payload":
        return _parse_payload(str(body.get("protocol")), str(body.get("field")))
    if kind == "ct":
        return _parse_ct(str(body.get("key")), body.get("dir"))
    if kind == "fib":
        return _parse_fib(str(body.get("result")), body.get("flags"))
    if kind in ("tcp option", "sctp chunk"):
        precondition = protocol_condition(PROTOCOLS[kind.partition(" ")[0]])
        return LeftSide((), (precondition,), f"'{kind}' depends on the packet's content")
    return LeftSide((), why_unevaluable=f"hadoctor cannot evaluate '{kind}'")


def _is_bitmask(left: Any) -> bool:
    return isinstance(left, dict) and "&" in left


def _parse_concat(parts: list[Any]) -> LeftSide:
    fields: list[PacketField] = []
    preconditions: list[RuleCondition] = []
    why = ""
    for part in parts:
        nested = isinstance(part, dict) and ("concat" in part or "&" in part)
        operand = (
            LeftSide((), why_unevaluable="hadoctor cannot evaluate the condition")
            if nested
            else parse_left_side(part)
        )
        fields += operand.fields
        preconditions += operand.preconditions
        why = why or operand.why_unevaluable
    return LeftSide(() if why else tuple(fields), tuple(preconditions), why)


def _parse_meta(key: str) -> LeftSide:
    field = _META_FIELDS.get(key)
    return (
        LeftSide((field,))
        if field
        else LeftSide((), why_unevaluable=f"hadoctor cannot evaluate 'meta {key}'")
    )


def _parse_payload(protocol: str, name: str) -> LeftSide:
    preconditions: tuple[RuleCondition, ...] = ()
    if protocol in ("ip", "ip6"):
        preconditions = (IP4,) if protocol == "ip" else (IP6,)
    elif protocol in PROTOCOLS:
        preconditions = (protocol_condition(PROTOCOLS[protocol]),)
    field = _PAYLOAD_FIELDS.get((protocol, name))
    # `th` is the transport header of any protocol, so it has ports but no precondition.
    if field is None and name in ("sport", "dport") and (preconditions or protocol == "th"):
        field = PacketField.SPORT if name == "sport" else PacketField.DPORT
    if field is None:
        return LeftSide((), preconditions, f"hadoctor cannot evaluate '{protocol} {name}'")
    return LeftSide((field,), preconditions)


def _parse_ct(key: str, direction: object) -> LeftSide:
    if direction is None and key == "state":
        return LeftSide((PacketField.STATE,))
    if direction is None and key == "direction":
        return LeftSide((PacketField.CT_DIRECTION,))
    if direction is None and key == "status":
        return LeftSide((PacketField.STATUS,))
    return LeftSide((), why_unevaluable=f"only the kernel knows 'ct {key}'")


def _parse_fib(result: str, flags: object) -> LeftSide:
    """Parses a `fib` lookup in the routing table. Only the type of an address and the reverse path check
    (`fib saddr . iif oif`) can be evaluated."""
    flag_list = [flags] if isinstance(flags, str) else flags if isinstance(flags, list) else []
    names = {flag for flag in flag_list if isinstance(flag, str)}
    if result == "type" and "daddr" in names:
        return LeftSide((PacketField.DESTINATION_TYPE,))
    if result == "type" and "saddr" in names:
        return LeftSide((PacketField.SOURCE_TYPE,))
    if result in ("oif", "oifname") and {"saddr", "iif"} <= names:
        return LeftSide((PacketField.SYMMETRIC_ROUTE,))
    return LeftSide((), why_unevaluable="the routing table is unknown")
