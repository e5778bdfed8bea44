"""The firewall rules of a node from all sources: tables of chains of rules. The terms are those of nft,
which also fit iptables.

A rule applies if all its conditions match. A condition that the headers of a packet cannot decide (a limit,
a mark, a length …) is an `UncertainCondition` with the reason, and so is anything that the parsers do not
know."""

from __future__ import annotations

import re
import socket
from bisect import bisect_right
from collections.abc import Iterable, Mapping, Sequence
from enum import Enum, auto
from functools import lru_cache
from typing import NamedTuple

from hadoctor.model.addresses import ADDRESS_BITS


class PacketField(Enum):
    """The properties of a packet that a rule can check."""

    FAMILY = auto()
    """The IP version: 4 or 6."""
    PROTOCOL = auto()
    SADDR = auto()
    DADDR = auto()
    SPORT = auto()
    DPORT = auto()
    ICMPV6_TYPE = auto()
    """The type of an ICMPv6 message."""
    IIF = auto()
    """The name of the incoming interface; empty if the packet comes from the node itself."""
    OIF = auto()
    STATE = auto()
    """The connection tracking state: new, established, related, invalid or untracked."""
    STATUS = auto()
    """dnat or snat: whether an address was rewritten."""
    CT_DIRECTION = auto()
    """The direction within a tracked connection: original or reply."""
    DESTINATION_KIND = auto()
    """The packet type by its link layer address: host, multicast or broadcast."""
    SOURCE_TYPE = auto()
    """The type of the source address by the routing table: local, unicast, multicast, broadcast …"""
    DESTINATION_TYPE = auto()
    SYMMETRIC_ROUTE = auto()
    """found or missing: whether there is a route back to the sender through the same interface."""


FieldValues = Mapping[PacketField, tuple[int, int] | str | None]
"""A packet's value for each field: a name, or the lowest and highest number that it may have; None if
unknown."""


class FieldCondition(NamedTuple):
    """A condition that holds if the packet's values for `fields` are among the listed values, or are not if
    `negated`."""

    fields: tuple[PacketField, ...]
    listed_values: ValueSet
    """The values that the rule lists."""
    negated: bool = False

    def holds(self, values: FieldValues) -> bool | None:
        """Returns whether the condition holds for a packet; None if uncertain."""
        if isinstance(self.listed_values, TupleSet):
            matches = self.listed_values.holds([values[field] for field in self.fields])
        elif len(self.fields) == 1:
            matches = self.listed_values.holds(values[self.fields[0]])
        else:
            # Several fields without a TupleSet: `value_set` returns a NumberSet for an empty set, which
            # matches nothing.
            matches = False
        return matches if matches is None or not self.negated else not matches


class UncertainCondition(NamedTuple):
    """A condition that only the kernel can evaluate."""

    why: str
    sufficient_condition: FieldCondition | None = None
    """A condition that makes the match certain if it holds, e.g. that a changing set contains the address
    at this moment."""

    def holds(self, values: FieldValues) -> bool | None:
        return (
            True
            if self.sufficient_condition is not None and self.sufficient_condition.holds(values)
            else None
        )


RuleCondition = FieldCondition | UncertainCondition


class Verb(Enum):
    """What a rule does with a packet that it matches."""

    ACCEPT = auto()
    DROP = auto()
    """Drops or rejects the packet; the two differ only in whether the sender is notified."""
    RETURN = auto()
    JUMP = auto()
    GOTO = auto()
    NEXT = auto()
    """No verdict: continue with the next rule."""
    UNKNOWN = auto()
    """Something that ends or changes the packet's path in an unknown way."""


class Action(NamedTuple):
    verb: Verb
    target: str = ""
    """The chain for JUMP and GOTO; the reason for UNKNOWN."""


class VerdictMap(NamedTuple):
    """A verdict map: the action depends on the values of these fields."""

    fields: tuple[PacketField, ...]
    entries: tuple[tuple[SetElement, Action], ...]
    """The keys of the map, each with its action."""
    otherwise: Action | None = None
    """The action of the catch-all key `*`, if there is one."""
    why_uncertain: str = ""
    """Why the list of entries is uncertain."""

    def matches(self, element: SetElement, values: FieldValues) -> bool | None:
        return matches_element([values[field] for field in self.fields], element)


class FirewallRule(NamedTuple):
    text: str
    """The text as the tool shows it."""
    conditions: tuple[RuleCondition, ...]
    """The conditions, all of which must hold for the rule to apply."""
    action: Action | VerdictMap
    table: str = ""
    """The name of the table with its family, e.g. `inet filter`."""
    chain: str = ""
    number: int = 0
    """The rule's handle in nft, or its line number in the output of iptables-save. It is 0 if the "rule"
    stands for the policy of a chain."""
    comment: str = ""
    untrack: bool = False
    """Whether the rule disables connection tracking for the packet."""

    @property
    def place(self) -> str:
        return f"{self.table} {self.chain}"


class Chain(NamedTuple):
    name: str
    rules: tuple[FirewallRule, ...] = ()
    hook: str = ""
    """ingress, prerouting, input, forward, output, postrouting, egress; empty for chains that are
    only jumped to."""
    priority: int = 0
    policy: Verb = Verb.ACCEPT
    kind: str = "filter"
    """filter, nat or route."""
    devices: tuple[str, ...] = ()
    """The interfaces of an ingress or egress chain; empty if unknown."""


class Table(NamedTuple):
    family: str
    """ip, ip6, inet, netdev, bridge or arp."""
    name: str
    chains: Mapping[str, Chain]
    tool: str = "nft"
    """The tool that shows the table: nft, iptables or ip6tables, the latter two also with `-legacy`."""
    dormant: bool = False
    """Whether the table has nft's flag `dormant`, so that no packet passes its chains."""

    @property
    def label(self) -> str:
        return f"{self.family} {self.name}"


class RuleSet(NamedTuple):
    tables: tuple[Table, ...] = ()
    why_unreadable: tuple[str, ...] = ()
    """The reasons why some rules of the node could not be read."""
    tables_hidden_from_iptables: tuple[str, ...] = ()
    """The tables that iptables cannot show, but nft may."""

    @property
    def why_incomplete(self) -> tuple[str, ...]:
        """Returns why rules of the node may be missing here. No packet is certain to be accepted then."""
        return (
            *self.why_unreadable,
            *(f"iptables cannot show table {label}" for label in self.tables_hidden_from_iptables),
        )

    @property
    def rules(self) -> tuple[FirewallRule, ...]:
        return tuple(
            rule for table in self.tables for chain in table.chains.values() for rule in chain.rules
        )


def combine_rulesets(*parts: RuleSet) -> RuleSet:
    """Returns all the rules of a node, merged from the output of several tools.

    nft sees the tables of iptables-nft, too, but only iptables-save shows them completely, so its version
    replaces nft's. Legacy tables are separate."""
    iptables_labels = {
        table.label
        for part in parts
        for table in part.tables
        if table.tool in ("iptables", "ip6tables")
    }
    tables = tuple(
        table
        for part in parts
        for table in part.tables
        if table.tool != "nft" or table.label not in iptables_labels
    )
    nft_labels = {table.label for table in tables if table.tool == "nft"}
    unseen = tuple(
        label
        for part in parts
        for label in part.tables_hidden_from_iptables
        if label not in nft_labels
    )
    return RuleSet(tables, tuple(why for part in parts for why in part.why_unreadable), unseen)


NumberRange = tuple[int, int]
"""An inclusive range of numbers."""
Component = NumberRange | str
"""One value of an element: a range of numbers, or a name. A name that ends in `*` matches any name with
that prefix."""
SetElement = tuple[Component, ...]
"""An element of a set, with one value per field; most sets have one field."""


class NumberSet(NamedTuple):
    """A set of numbers, as sorted ranges that neither overlap nor touch."""

    lows: Sequence[int]
    """The first number of each range; `highs` has the last one at the same index."""
    highs: Sequence[int]

    def holds(self, value: Component | None) -> bool | None:
        """Returns whether the set contains `value`, the range of numbers that a packet may have. Returns
        None if it contains only a part of that range, or if the value is unknown."""
        if not self.lows:
            return False
        if not isinstance(value, tuple):
            return None
        low, high = value
        # The last range that begins at or below `high` is the only one that can contain the whole value.
        index = bisect_right(self.lows, high) - 1
        if index < 0 or self.highs[index] < low:
            return False
        return True if self.lows[index] <= low and high <= self.highs[index] else None


class NameSet(NamedTuple):
    """A set of names, given exactly or by a prefix."""

    exact: frozenset[str]
    prefixes: tuple[str, ...]

    def holds(self, value: Component | None) -> bool | None:
        """Returns whether the set contains the name `value`; None if the name is unknown and matters."""
        if not self.exact and not self.prefixes:
            return False
        if not isinstance(value, str):
            # The empty prefix comes from the wildcard `*`, which matches even an unknown name.
            return True if "" in self.prefixes else None
        return value in self.exact or value.startswith(self.prefixes)


class TupleSet(NamedTuple):
    """A set whose elements have several fields."""

    rows: tuple[SetElement, ...]

    def holds(self, values: Sequence[Component | None]) -> bool | None:
        uncertain = False
        for row in self.rows:
            matches = matches_element(values, row)
            if matches:
                return True
            uncertain = uncertain or matches is None
        return None if uncertain else False


ValueSet = NumberSet | NameSet | TupleSet


def value_set(elements: Iterable[SetElement]) -> ValueSet:
    """Returns the elements as a set in the form that is fastest to search."""
    rows = tuple(elements)
    if any(len(row) != 1 for row in rows):
        return TupleSet(rows)
    spans = [row[0] for row in rows if isinstance(row[0], tuple)]
    if len(spans) == len(rows):
        return _merge_ranges(spans)
    names = [row[0] for row in rows if isinstance(row[0], str)]
    if len(names) < len(rows):
        return TupleSet(rows)
    prefixes = tuple(name[:-1] for name in names if name.endswith("*"))
    return NameSet(frozenset(name for name in names if not name.endswith("*")), prefixes)


def _merge_ranges(spans: list[NumberRange]) -> NumberSet:
    lows: list[int] = []
    highs: list[int] = []
    for low, high in sorted(spans):
        if highs and low <= highs[-1] + 1:
            highs[-1] = max(highs[-1], high)
        else:
            lows.append(low)
            highs.append(high)
    return NumberSet(lows, highs)


def matches_element(values: Sequence[Component | None], row: SetElement) -> bool | None:
    """Returns whether the values match one element."""
    if len(values) != len(row):
        return None
    uncertain = False
    for value, component in zip(values, row, strict=True):
        matches = _matches_component(value, component)
        if matches is False:
            return False
        uncertain = uncertain or matches is None
    return None if uncertain else True


def _matches_component(value: Component | None, component: Component) -> bool | None:
    """Returns whether a packet's value matches one value of an element; None if uncertain. A range (low,
    high) certainly matches if it lies within the element's range, and certainly not if the two do not
    overlap."""
    if isinstance(component, tuple):
        if not isinstance(value, tuple):
            return None
        if value[1] < component[0] or component[1] < value[0]:
            return False
        return True if component[0] <= value[0] and value[1] <= component[1] else None
    if component == "*":
        return True
    if not isinstance(value, str):
        return None
    return value.startswith(component[:-1]) if component.endswith("*") else value == component


PROTOCOLS = {
    "icmp": 1,
    "igmp": 2,
    "ipencap": 4,
    "tcp": 6,
    "udp": 17,
    "dccp": 33,
    "gre": 47,
    "esp": 50,
    "ah": 51,
    "icmpv6": 58,
    "ipv6-icmp": 58,
    "ospf": 89,
    "comp": 108,
    "vrrp": 112,
    "sctp": 132,
    "udplite": 136,
}
"""The names that nft and iptables use (/etc/protocols); other protocols are numbers here."""
PORT_NAMES = {"ssh": 22, "domain": 53, "http": 80, "ntp": 123, "https": 443}
"""Names of ports; the tools print numbers by default."""
ICMPV6_TYPES = {
    "destination-unreachable": 1,
    "packet-too-big": 2,
    "time-exceeded": 3,
    "parameter-problem": 4,
    "echo-request": 128,
    "echo-reply": 129,
    "mld-listener-query": 130,
    "mld-listener-report": 131,
    "mld-listener-done": 132,
    "mld-listener-reduction": 132,
    "nd-router-solicit": 133,
    "nd-router-advert": 134,
    "nd-neighbor-solicit": 135,
    "nd-neighbor-advert": 136,
    "nd-redirect": 137,
    "router-renumbering": 138,
    "ind-neighbor-solicit": 141,
    "ind-neighbor-advert": 142,
    "mld2-listener-report": 143,
}
"""The types of ICMPv6 messages, with nft's names."""
_NUMBER = re.compile(r"[0-9]{1,10}")


def parse_number(text: object) -> int | None:
    """Parses a JSON integer or a string of decimal digits; returns None for anything else."""
    if isinstance(text, int) and not isinstance(text, bool):
        return text
    return int(text) if isinstance(text, str) and _NUMBER.fullmatch(text) else None


def parse_protocol(text: object) -> int | None:
    return (
        PROTOCOLS.get(text) if isinstance(text, str) and text in PROTOCOLS else parse_number(text)
    )


def parse_icmpv6_type(text: object) -> int | None:
    return (
        ICMPV6_TYPES.get(text)
        if isinstance(text, str) and text in ICMPV6_TYPES
        else parse_number(text)
    )


def parse_port(text: object) -> int | None:
    value = (
        PORT_NAMES.get(text) if isinstance(text, str) and text in PORT_NAMES else parse_number(text)
    )
    return value if value is not None and 0 <= value <= 65535 else None


def parse_address(text: object, family: int) -> int | None:
    """Returns an IP address as a number, or None. Accepts only the notation that the tools print."""
    if not isinstance(text, str):
        return None
    try:
        packed = socket.inet_pton(socket.AF_INET if family == 4 else socket.AF_INET6, text)
    except (OSError, ValueError):
        return None
    return int.from_bytes(packed, "big")


def parse_network(text: object, length: object, family: int) -> NumberRange | None:
    """Returns the first and last address of a network. `length` is a prefix length or a netmask."""
    first = parse_address(text, family)
    host_mask = _host_mask(length, family) if isinstance(length, (int, str)) else None
    if first is None or host_mask is None:
        return None
    return first & ~host_mask, first | host_mask


def parse_cidr(text: str, family: int) -> NumberRange | None:
    """Returns the first and last address of a network such as `10.0.0.0/24`, or of a single address."""
    first, _, length = text.partition("/")
    return parse_network(first, length or ADDRESS_BITS[family], family)


@lru_cache(typed=True)
def _host_mask(length: int | str, family: int) -> int | None:
    """Returns the host mask for a prefix length or netmask, or None if that is invalid. The result is
    cached, as a blocklist has many networks with few different lengths."""
    bits = parse_number(length)
    if bits is None:
        from netaddr import IPAddress

        mask = IPAddress(str(length)) if parse_address(length, family) is not None else None
        # -1 marks an invalid netmask, and fails the range check below.
        bits = mask.netmask_bits() if mask is not None and mask.is_netmask() else -1
    return (1 << (ADDRESS_BITS[family] - bits)) - 1 if 0 <= bits <= ADDRESS_BITS[family] else None
