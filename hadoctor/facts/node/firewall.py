"""Defines the facts about the firewall rules of a node, now and after a reboot, and about the services
that load them."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import (
    AT_BOOT,
    NOT_COMPARED,
    Field,
    Nature,
    SymptomTopic,
    compared,
)
from hadoctor.facts.stored_names import stored_as
from hadoctor.model.firewall import iptables, nft
from hadoctor.model.firewall.firewalld_zones import Zone
from hadoctor.model.firewall.ruleset import RuleSet, Verb, combine_rulesets


def _comparable_rules(firewall: Firewall) -> tuple[str, ...] | None:
    """Returns the rules and drop policies as texts to compare; None if some rules may be missing."""
    ruleset = firewall.rules()
    if ruleset.why_incomplete:
        return None
    chains = ((table, chain) for table in ruleset.tables for chain in table.chains.values())
    closed = (
        f"'policy drop' in {table.label} {chain.name}"
        for table, chain in chains
        if chain.policy is Verb.DROP
    )
    return (*closed, *(f"'{rule.text}' in {rule.place}" for rule in ruleset.rules))


@compared(
    topic=SymptomTopic.NETWORK | SymptomTopic.RESOURCES,
    other_fields=NOT_COMPARED,
    rules=Field("firewall rule {}", convert=_comparable_rules, moves_with_resources=True),
)
@stored_as(why_unreadable="blind")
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
    why_unreadable: tuple[str, ...] = ()
    """Why some rules cannot be read; then no packet is certain to pass."""

    def rules(self) -> RuleSet:
        """Parses the output of all tools, and returns the rules as one set."""
        return combine_rulesets(
            nft.read(self.nft),
            iptables.read(self.iptables, 4),
            iptables.read(self.ip6tables, 6),
            iptables.read(self.legacy, 4),
            iptables.read(self.legacy6, 6),
            RuleSet(why_unreadable=self.why_unreadable),
        )


@compared(
    "firewall at boot",
    SymptomTopic.NONE,
    files="file {}",
    firewall=Field(nature=Nature.NODE_SPECIFIC),
)
class BootFirewall(NamedTuple):
    """The firewall rules after the next reboot. The fact is Unknown if they cannot be determined, e.g.
    because a tool generates its rules when it starts."""

    unit: str
    """The service that loads them: nftables, netfilter-persistent, iptables or ip6tables."""
    files: tuple[str, ...]
    """The files that it loads."""
    firewall: Firewall
    """The rules as the tools would show them after the reboot."""


@compared(
    "unit {name}",
    starts_at_boot=AT_BOOT,
    conflicts=NOT_COMPARED,
    flushes_ruleset="deletes all rules",
)
@stored_as(starts_at_boot="boots", flushes_ruleset="flushes")
class FirewallUnit(NamedTuple):
    """An installed service that loads rules."""

    name: str
    """ufw, firewalld, nftables, netfilter-persistent, iptables or ip6tables."""
    active: bool
    """Whether systemd reports it as active. ufw also needs ENABLED in ufw.conf, without which its service
    does nothing."""
    starts_at_boot: bool | None
    """Whether it loads rules at boot; None if unknown (static, generated …)."""
    conflicts: tuple[str, ...] = ()
    """The units that systemd never runs together with it, e.g. `nftables.service`."""
    flushes_ruleset: bool = False
    """nftables: its file begins by deleting all rules, including those of other programs."""
    failed: bool = False
    """Whether the unit is in the state `failed`."""


@compared(
    topic=SymptomTopic.NETWORK | SymptomTopic.RESOURCES,
    zones="active firewalld zone {}",
    runtime="firewalld",
    permanent=Field("firewalld at boot", topic=SymptomTopic.NONE),
)
class FirewallUnits(NamedTuple):
    """The services that load firewall rules, now and at boot."""

    units: tuple[FirewallUnit, ...] = ()
    zones: tuple[str, ...] = ()
    """firewalld: the zones with an interface or source."""
    runtime: tuple[Zone, ...] = ()
    """firewalld: the runtime configuration of all zones, `firewall-cmd --list-all-zones`."""
    permanent: tuple[Zone, ...] = ()
    """firewalld: their permanent configuration, `firewall-cmd --permanent --list-all-zones`."""
