"""The firewall rules of a node from all sources: tables of chains of rules. The terms are those of nft,
which also fit iptables.

A rule applies if all its conditions match. A condition that the headers of a packet cannot decide (a limit,
a mark, a length …) is an `UncertainCondition` with the reason, and so is anything that the parsers do not
know."""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum, auto
from typing import NamedTuple

from hadoctor.model.firewall.value_sets import SetElement, TupleSet, ValueSet, matches_element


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
