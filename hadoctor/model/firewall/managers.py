"""Finds out which tool manages a firewall rule, from the traces that each tool leaves in the tables."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.model.firewall.ruleset import Action, FirewallRule, RuleSet, Table

_FIREWALLD_DISPATCH_CHAINS = ("INPUT_ZONES", "INPUT_POLICIES", "INPUT_dispatch")
"""The chain in which firewalld chooses the zone, in releases 1.3, 2.3 and 2.5."""
_UFW_CHAINS = ("ufw-before-input", "ufw6-before-input")
_RULE_GENERATORS = {
    # Each program, with the name prefixes of its tables and chains.
    "docker": ("DOCKER", "docker-"),
    "libvirt": ("LIBVIRT_", "libvirt_network"),
    "kubernetes": ("KUBE-", "kube-proxy", "cali-", "CILIUM_"),
    "fail2ban": ("f2b-",),
    "crowdsec": ("crowdsec", "CROWDSEC_CHAIN"),
    "shorewall": ("shorewall",),
    "pve-firewall": ("PVEFW-", "proxmox-firewall"),
}
"""Programs that regenerate their rules and insert them before other rules."""


_FIREWALLD_CHAIN = re.compile(
    r"(?:filter_)?(IN|OUT)_(policy_)?(.+?)(_pre|_log|_deny|_allow|_post|_to_HOST)?"
)
"""Matches the chains of a zone or policy. The groups are: 1 the direction, 2 `policy_` for a policy, 3 the
name of the zone or policy, 4 the part of it that the chain holds. firewalld has `_to_HOST` since 2.5.0."""
_RICH_RULE_PRIORITIES = {"_pre": -32768, "_deny": -1}
"""The priority that a rich rule needs to take effect before a blocking rule, by the suffix of that rule's
chain: firewalld.richlanguage(5)."""


class Manager(NamedTuple):
    """The tool that manages a blocking rule, and how to override the rule with that tool."""

    tool: str
    """ufw, firewalld, nft, iptables, ip6tables, iptables-legacy or ip6tables-legacy."""
    must_insert_first: bool = False
    """Whether a new rule has to be inserted first, because an explicit rule blocks."""
    why_impossible: str = ""
    """Why no rule of this manager can override the blocking rule; empty if one can."""
    scope: str = ""
    """firewalld: the zone or policy that blocks, if the rule tells: `--zone=public` or
    `--policy=NAME`."""
    priority: int = 0
    """firewalld: the priority that a rich rule needs to come before the blocking one."""


def table_of(node_rules: RuleSet, rule: FirewallRule) -> Table | None:
    """Returns the table that contains this very rule object. The name is not enough: both backends of
    iptables have a table `ip filter`, and may have the same rule in it."""
    rules = (
        (table, candidate)
        for table in node_rules.tables
        for chain in table.chains.values()
        for candidate in chain.rules
    )
    return next((table for table, candidate in rules if candidate is rule), None)


def manager_of(table: Table, rule: FirewallRule) -> Manager:
    """Returns the manager that has to accept a packet which this rule or chain policy blocks."""
    program = _rule_generator(table, rule)
    if program:
        return Manager(
            table.tool, why_impossible=f"{program} manages this rule and would restore it"
        )
    # firewalld's normal table is called `firewalld`; those with a suffix only hold rules that drop
    # everything.
    if table.name.startswith("firewalld_"):
        return Manager(
            "firewalld",
            why_impossible="firewalld blocks everything (panic mode, or still starting)",
        )
    if table.name == "firewalld" or any(
        name in table.chains for name in _FIREWALLD_DISPATCH_CHAINS
    ):
        firewalld = _firewalld_manager(table, rule)
        if firewalld:
            return firewalld
    if any(name.startswith(_UFW_CHAINS) for name in table.chains):
        # ufw checks its `before` chains, the rules of `ufw allow` (`user`), its `after` and `reject`
        # chains, and last the policy (number 0). So a new rule overrides the later stages, and has to come
        # first among the user's rules, but cannot override the `before` chains.
        if rule.number == 0 or rule.chain.startswith(("ufw-user", "ufw6-user", "ufw-skip")):
            return Manager("ufw", must_insert_first=rule.number != 0)
        if rule.chain.startswith(("ufw-reject", "ufw6-reject", "ufw-after", "ufw6-after")):
            return Manager("ufw")
        if rule.chain.startswith(("ufw", "ufw6")):
            return Manager(
                "ufw", why_impossible="it takes precedence over the rules of 'ufw allow'"
            )
    return Manager(table.tool, must_insert_first=True)


def _firewalld_manager(table: Table, rule: FirewallRule) -> Manager | None:
    """Returns how to override a rule of firewalld, or None if the rule is not firewalld's. With its
    iptables backend, the same tables may contain rules of other programs."""
    match = _FIREWALLD_CHAIN.fullmatch(rule.chain)
    # The chain belongs to a policy, or to a zone; zones only filter incoming packets.
    if match and (match[2] or match[1] == "IN"):
        scope = f"--{'policy' if match[2] else 'zone'}={match[3]}"
        return Manager("firewalld", scope=scope, priority=_RICH_RULE_PRIORITIES.get(match[4], 0))
    # In firewalld 2.0 to 2.4, the rule for a zone's target (such as a final reject) is not in the zone's
    # own chains, but follows the jump to them. So that jump tells the zone.
    if rule.chain == "filter_INPUT_POLICIES":
        return Manager("firewalld", scope=_zone_before(table, rule))
    if rule.chain == "INPUT_POLICIES":
        # With the iptables backend, the chains of zones and policies look alike. So `scope` stays empty,
        # and the caller of `accept_rules` has to get the zone from firewalld.
        return Manager("firewalld")
    # A `rule.number` of 0 stands for the policy of a chain.
    is_final_reject = rule.chain in ("filter_INPUT", "INPUT") and "reject" in rule.text.lower()
    if is_final_reject or rule.number == 0:
        return Manager("firewalld")
    if table.name == "firewalld":
        return Manager(
            "firewalld", why_impossible="it takes precedence over the zones, or belongs to none"
        )
    return None


def _zone_before(table: Table, rule: FirewallRule) -> str:
    """Returns the `--zone` option for the last zone that the chain jumps to before this rule."""
    scope = ""
    for earlier in table.chains[rule.chain].rules:
        if earlier is rule:
            break
        match = isinstance(earlier.action, Action) and _FIREWALLD_CHAIN.fullmatch(
            earlier.action.target
        )
        # A chain without `policy_` (group 2) belongs to the zone in group 3.
        if match and not match[2]:
            scope = f"--zone={match[3]}"
    return scope


def _rule_generator(table: Table, rule: FirewallRule) -> str:
    """Returns the program that created the rule and its chain, if that program regenerates them regularly;
    otherwise an empty string."""
    for program, prefixes in _RULE_GENERATORS.items():
        if table.name.startswith(prefixes) or rule.chain.startswith(prefixes):
            return program
    return ""
