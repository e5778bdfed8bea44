"""Which tool manages the rules of a node, according to firewalld itself and to traces in the
rules."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.model.address import Literal
from hadoctor.model.firewall import words
from hadoctor.model.firewall.ruleset import Action, Rule, RuleSet, Table

_DISPATCH = ("INPUT_ZONES", "INPUT_POLICIES", "INPUT_dispatch")
"""The chain in which firewalld chooses the zone, in releases 1.3, 2.3 and 2.5."""
_UFW = ("ufw-before-input", "ufw6-before-input")
_ENGINES = {
    # program: the prefixes of its tables and chains
    "docker": ("DOCKER", "docker-"),
    "libvirt": ("LIBVIRT_", "libvirt_network"),
    "kubernetes": ("KUBE-", "kube-proxy", "cali-", "CILIUM_"),
    "fail2ban": ("f2b-",),
    "crowdsec": ("crowdsec", "CROWDSEC_CHAIN"),
    "shorewall": ("shorewall",),
    "pve-firewall": ("PVEFW-", "proxmox-firewall"),
}
"""They regenerate their rules and insert them before others."""


_SCOPE = re.compile(r"(?:filter_)?(IN|OUT)_(policy_)?(.+?)(_pre|_log|_deny|_allow|_post|_to_HOST)?")
"""The chains of a zone or policy; firewalld has `_to_HOST` since 2.5.0."""
_PRIORITY = {"_pre": -32768, "_deny": -1}
"""The priority for a rich rule that takes effect before this part of a zone:
firewalld.richlanguage(5)."""


class Keeper(NamedTuple):
    """How to override a rule that blocks."""

    tool: str
    """ufw, firewalld, nft, iptables, ip6tables, iptables-legacy or ip6tables-legacy."""
    first: bool = False
    """An explicit rule blocks, so a new one has to come before it."""
    hopeless: str = ""
    """Why no rule of this manager can help."""
    scope: str = ""
    """firewalld: the zone or policy that blocks, if the rule tells: `--zone=public` or
    `--policy=NAME`."""
    priority: int = 0
    """firewalld: the priority that a rich rule needs to come before the blocking one."""


def table_of(ruleset: RuleSet, rule: Rule) -> Table | None:
    """The table of a rule. Both backends of iptables have a table `ip filter`, and may have the
    same rule in it."""
    rules = ((t, r) for t in ruleset.tables for c in t.chains.values() for r in c.rules)
    return next((table for table, one in rules if one is rule), None)


def keeper(table: Table, rule: Rule) -> Keeper:
    """The tool that has to accept a packet which this rule or chain policy blocks."""
    engine = _engine(table, rule)
    if engine:
        return Keeper(table.tool, hopeless=f"{engine} manages this rule and would restore it")
    if table.name.startswith("firewalld_"):
        return Keeper(
            "firewalld", hopeless="firewalld blocks everything (panic mode, or still starting)"
        )
    if table.name == "firewalld" or any(name in table.chains for name in _DISPATCH):
        found = _firewalld(table, rule)
        if found:
            return found
    if any(name.startswith(_UFW) for name in table.chains):
        if rule.number == 0 or rule.chain.startswith(("ufw-user", "ufw6-user", "ufw-skip")):
            return Keeper("ufw", first=rule.number != 0)
        if rule.chain.startswith(("ufw-reject", "ufw6-reject", "ufw-after", "ufw6-after")):
            return Keeper("ufw")
        if rule.chain.startswith(("ufw", "ufw6")):
            return Keeper("ufw", hopeless="it takes precedence over the rules of 'ufw allow'")
    return Keeper(table.tool, first=True)


def _firewalld(table: Table, rule: Rule) -> Keeper | None:
    """None if the rule is not firewalld's: with its iptables backend, the same tables may contain
    others' rules."""
    found = _SCOPE.fullmatch(rule.chain)
    if found and (found[2] or found[1] == "IN"):
        scope = f"--{'policy' if found[2] else 'zone'}={found[3]}"
        return Keeper("firewalld", scope=scope, priority=_PRIORITY.get(found[4], 0))
    # From 2.0 to 2.4 the target of a zone follows the jump to it, outside the zone's own chains.
    if rule.chain == "filter_INPUT_POLICIES":
        return Keeper("firewalld", scope=_zone_before(table, rule))
    if rule.chain == "INPUT_POLICIES":
        # With iptables, the chains of zones and policies look alike: firewalld has to be asked.
        return Keeper("firewalld")
    last = rule.chain in ("filter_INPUT", "INPUT") and "reject" in rule.text.lower()
    if last or rule.number == 0:
        return Keeper("firewalld")
    if table.name == "firewalld":
        return Keeper(
            "firewalld", hopeless="it takes precedence over the zones, or belongs to none"
        )
    return None


def _zone_before(table: Table, rule: Rule) -> str:
    """The option for the last zone that the chain jumps to before this rule."""
    scope = ""
    for one in table.chains[rule.chain].rules:
        if one is rule:
            break
        found = isinstance(one.action, Action) and _SCOPE.fullmatch(one.action.target)
        if found and not found[2]:
            scope = f"--zone={found[3]}"
    return scope


def _engine(table: Table, rule: Rule) -> str:
    """The program that created a rule and its chain, if it regenerates them regularly."""
    for engine, prefixes in _ENGINES.items():
        if table.name.startswith(prefixes) or rule.chain.startswith(prefixes):
            return engine
    return ""


class Zone(NamedTuple):
    """A zone in the output of `firewall-cmd --list-all-zones`."""

    name: str
    target: str = "default"
    interfaces: tuple[str, ...] = ()
    sources: tuple[str, ...] = ()
    services: tuple[str, ...] = ()
    ports: tuple[str, ...] = ()
    rich: tuple[str, ...] = ()
    default: bool = False


def zones(text: str, default: str = "") -> tuple[Zone, ...]:
    """`default`: the output of `firewall-cmd --get-default-zone`; newer releases also mark it in
    the list."""
    found: list[Zone] = []
    in_rich = False
    for line in text.split("\n"):
        if line and not line[0].isspace():
            name, _, marks = line.partition(" ")
            found.append(Zone(name, default=name == default or "default" in marks))
        elif found:
            key, _, value = line.strip().partition(":")
            if in_rich and line.strip().startswith("rule "):
                found[-1] = found[-1]._replace(rich=(*found[-1].rich, line.strip()))
                continue
            in_rich = key == "rich rules"
            found[-1] = _with(found[-1], key, value.strip())
    return tuple(found)


def _with(zone: Zone, key: str, value: str) -> Zone:
    several = tuple(value.split())
    if key == "target":
        return zone._replace(target=value)
    if key == "interfaces":
        return zone._replace(interfaces=several)
    if key == "sources":
        return zone._replace(sources=several)
    if key == "services":
        return zone._replace(services=several)
    return zone._replace(ports=several) if key == "ports" else zone


def zone_of(known: Sequence[Zone], interface: str, source: Literal) -> Zone | None:
    """The zone that applies to a packet: by its source first, then by its interface, otherwise the
    default.

    None if a zone has sources other than addresses (sets, MAC addresses), as the result is then
    uncertain.
    """
    for zone in known:
        for text in zone.sources:
            spans = {family: words.cidr(text, family) for family in (4, 6)}
            span = spans[source.family]
            if spans[4] is None and spans[6] is None:
                return None
            if span and span[0] <= source.value <= span[1]:
                return zone
    by_interface = next((z for z in known if interface in z.interfaces), None)
    return by_interface or next((z for z in known if z.default), None)
