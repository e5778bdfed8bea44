"""Adds firewall rules to the files that are loaded at boot."""

from __future__ import annotations

import os
from collections.abc import Iterator
from fnmatch import fnmatch

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.firewall import Firewall, FirewallUnits
from hadoctor.model.distributions import BOOT_FILES
from hadoctor.model.firewall.accept_rules import AcceptRule
from hadoctor.model.firewall.boot_rules import (
    add_iptables_rules,
    add_nft_rules,
    creates_chain,
    included_files,
)
from hadoctor.repair.work.step import FILE_ARG, Argv, WriteFile

_MAX_INCLUDE_DEPTH = 4


def boot_file_steps(
    opened: list[AcceptRule], world: World, firewall: Firewall, units: FirewallUnits | Unknown
) -> Iterator[WriteFile]:
    """Adds rules to the boot files, for tools that do not write these themselves. A file that does not
    create the chain stays as it is: then the rules come from somewhere else."""
    if isinstance(units, Unknown):
        return
    # For an active unit that is not enabled, the repair of FW005 enables it.
    loads = {unit.name for unit in units.units if unit.starts_at_boot or unit.active}
    for boot_file in BOOT_FILES:
        rules = [rule for rule in opened if _boot_tool(rule, firewall) == boot_file.tool]
        data = world.read(boot_file.path)
        if not rules or boot_file.unit not in loads or isinstance(data, Unknown):
            continue
        text = data.decode("latin-1")
        check: Argv
        if boot_file.tool == "nft":
            after, check = (
                _add_nft(text, rules, world, boot_file.path),
                ("nft", "-c", "-f", FILE_ARG),
            )
        else:
            after = add_iptables_rules(text, rules)
            check = (f"{boot_file.tool}-restore", "--test", FILE_ARG)
        if after != text:
            yield WriteFile(boot_file.path, data, after.encode("latin-1"), check=check)


def _boot_tool(rule: AcceptRule, firewall: Firewall) -> str:
    """Returns the tool that restores a rule at boot: without `-legacy` if plain iptables is that variant."""
    tool = rule.place.rule_manager.tool
    shown = firewall.iptables or firewall.ip6tables
    if tool.endswith("-legacy") and shown and "(nf_tables)" not in shown[:200]:
        return tool.removesuffix("-legacy")
    return tool


def _add_nft(text: str, rules: list[AcceptRule], world: World, path: str) -> str:
    check = world.run("nft", "-c", "-f", path)
    if isinstance(check, Unknown) or not check.ok:
        return text
    texts = list(_with_includes(text, world, _MAX_INCLUDE_DEPTH))
    lasting = (
        rule
        for rule in rules
        if any(creates_chain(text, rule.place.table, rule.place.chain) for text in texts)
    )
    return add_nft_rules(text, lasting)


def _with_includes(text: str, world: World, depth: int) -> Iterator[str]:
    yield text
    if not depth:
        return
    for pattern in included_files(text):
        if pattern.startswith("/"):
            folder, wanted = os.path.split(pattern)
            names = world.names(folder)
            if isinstance(names, Unknown):
                continue
            for name in names:
                data = world.read(f"{folder}/{name}") if fnmatch(name, wanted) else None
                if isinstance(data, bytes):
                    yield from _with_includes(data.decode("latin-1"), world, depth - 1)
