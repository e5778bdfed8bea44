"""The rules of a node from all sources: tables of chains of rules. The terms are those of nft,
which also fit iptables.

A rule applies if all its conditions match. What the headers of a packet cannot tell (a limit, a
mark, a length …) is a Doubt with the reason, and so is anything that the readers do not know.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum, auto
from typing import NamedTuple

from hadoctor.model.firewall.pool import Element, Pool, Rows, inside


class Field(Enum):
    """The properties of a packet that a rule can check."""

    FAMILY = auto()
    """4 or 6."""
    PROTOCOL = auto()
    SADDR = auto()
    DADDR = auto()
    SPORT = auto()
    DPORT = auto()
    MESSAGE = auto()
    """The type of an ICMPv6 message."""
    IIF = auto()
    """The name of the incoming interface; empty if the packet comes from the node itself."""
    OIF = auto()
    STATE = auto()
    """new, established, related, invalid, untracked."""
    STATUS = auto()
    """dnat or snat: whether an address was rewritten."""
    WAY = auto()
    """original or reply."""
    CAST = auto()
    """By the link layer address: host, multicast, broadcast."""
    SOURCE_TYPE = auto()
    """By the routing table: local, unicast, multicast, broadcast …"""
    DESTINATION_TYPE = auto()
    RETURN = auto()
    """found or missing: whether there is a route back to the sender through the same interface."""


Values = Mapping[Field, tuple[int, int] | str | None]
"""A packet's values for the fields; None if unknown."""


class Condition(NamedTuple):
    """The values of these fields are in the pool, or not in it if `negated`."""

    fields: tuple[Field, ...]
    pool: Pool
    negated: bool = False

    def holds(self, values: Values) -> bool | None:
        if isinstance(self.pool, Rows):
            found = self.pool.holds([values[field] for field in self.fields])
        elif len(self.fields) == 1:
            found = self.pool.holds(values[self.fields[0]])
        else:
            # An empty set.
            found = False
        return found if found is None or not self.negated else not found


class Doubt(NamedTuple):
    """A condition that only the kernel can evaluate."""

    why: str
    enough: Condition | None = None
    """If this holds, there is no doubt: a set that changes has the address at this moment."""

    def holds(self, values: Values) -> bool | None:
        return True if self.enough is not None and self.enough.holds(values) else None


Test = Condition | Doubt


class Verb(Enum):
    ACCEPT = auto()
    DROP = auto()
    """Includes rejecting, where the sender is notified."""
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


class Choice(NamedTuple):
    """A verdict map: the action depends on the values of these fields."""

    fields: tuple[Field, ...]
    entries: tuple[tuple[Element, Action], ...]
    otherwise: Action | None = None
    doubt: str = ""
    """Why the list of entries is uncertain."""

    def matches(self, element: Element, values: Values) -> bool | None:
        return inside([values[field] for field in self.fields], element)


class Rule(NamedTuple):
    text: str
    """The text as the tool shows it."""
    tests: tuple[Test, ...]
    action: Action | Choice
    table: str = ""
    """With its family, e.g. `inet filter`."""
    chain: str = ""
    number: int = 0
    """nft: the handle; iptables: the line in the text that was read; 0: the policy of a chain."""
    comment: str = ""
    untrack: bool = False
    """It disables connection tracking for the packet."""

    @property
    def place(self) -> str:
        return f"{self.table} {self.chain}"


class Chain(NamedTuple):
    name: str
    rules: tuple[Rule, ...] = ()
    hook: str = ""
    """ingress, prerouting, input, forward, output, postrouting, egress; empty for chains that are
    only jumped to."""
    priority: int = 0
    policy: Verb = Verb.ACCEPT
    kind: str = "filter"
    """filter, nat or route."""
    devices: tuple[str, ...] = ()
    """For ingress and egress: the interfaces; None if unknown."""


class Table(NamedTuple):
    family: str
    """ip, ip6, inet, netdev, bridge or arp."""
    name: str
    chains: Mapping[str, Chain]
    tool: str = "nft"
    """The tool that shows it: nft, iptables or ip6tables, the latter two also with `-legacy`."""
    dormant: bool = False

    @property
    def label(self) -> str:
        return f"{self.family} {self.name}"


class RuleSet(NamedTuple):
    tables: tuple[Table, ...] = ()
    blind: tuple[str, ...] = ()
    """Why other rules of the node are missing here."""
    unseen: tuple[str, ...] = ()
    """The tables that iptables cannot show, but nft may."""

    @property
    def doubts(self) -> tuple[str, ...]:
        """Why rules of the node may be missing here. No packet is certain to be accepted then."""
        return (*self.blind, *(f"iptables cannot show table {label}" for label in self.unseen))

    @property
    def rules(self) -> tuple[Rule, ...]:
        return tuple(r for t in self.tables for c in t.chains.values() for r in c.rules)


def combined(*parts: RuleSet) -> RuleSet:
    """All the rules of a node, from all the tools that show any.

    nft sees the tables of iptables-nft, too, but only iptables-save shows them completely, so its
    version replaces nft's. Legacy tables are separate.
    """
    better = {
        table.label
        for part in parts
        for table in part.tables
        if table.tool in ("iptables", "ip6tables")
    }
    tables = tuple(
        table
        for part in parts
        for table in part.tables
        if table.tool != "nft" or table.label not in better
    )
    whole = {table.label for table in tables if table.tool == "nft"}
    unseen = tuple(label for part in parts for label in part.unseen if label not in whole)
    return RuleSet(tables, tuple(why for part in parts for why in part.blind), unseen)
