"""The node's firewall rules, as printed by the tools."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, Field, Topic, compared
from hadoctor.model.firewall import iptables, nft
from hadoctor.model.firewall.ruleset import RuleSet, Verb, combined


def _rules(firewall: Firewall) -> tuple[str, ...] | None:
    found = firewall.rules()
    if found.doubts:
        return None
    chains = ((table, chain) for table in found.tables for chain in table.chains.values())
    closed = (f"'policy drop' in {t.label} {c.name}" for t, c in chains if c.policy is Verb.DROP)
    return (*closed, *(f"'{rule.text}' in {rule.place}" for rule in found.rules))


@compared(
    topic=Topic.NETWORK | Topic.RESOURCES,
    whole=VARYING,
    rules=Field("firewall rule {}", read=_rules, moves=True),
)
class Firewall(NamedTuple):
    """The output of each tool; empty if a tool has no rules."""

    nft: str = ""
    """`nft -j list ruleset`"""
    iptables: str = ""
    """`iptables-save`"""
    ip6tables: str = ""
    legacy: str = ""
    """`iptables-legacy-save`: rules that neither nft nor the other iptables shows."""
    legacy6: str = ""
    blind: tuple[str, ...] = ()
    """Why some rules cannot be read; then no packet is certain to pass."""

    def rules(self) -> RuleSet:
        """All rules of the node."""
        return combined(
            nft.read(self.nft),
            iptables.read(self.iptables, 4),
            iptables.read(self.ip6tables, 6),
            iptables.read(self.legacy, 4),
            iptables.read(self.legacy6, 6),
            RuleSet(blind=self.blind),
        )
