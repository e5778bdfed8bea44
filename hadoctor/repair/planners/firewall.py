"""Allows cluster traffic with the firewall's own tool. Repairs only add rules that accept other nodes."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterable, Iterator
from fnmatch import fnmatch
from functools import cache
from typing import NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.command import Command, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.firewall import BootFirewall, Firewall, FirewallContext, FirewallUnits
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import BOOT_FILES, EDITOR
from hadoctor.model.firewall import managers
from hadoctor.model.firewall.iptables import split_words
from hadoctor.model.firewall.managers import (
    FIREWALLD_SERVICE,
    TAG,
    AcceptRule,
    BlockingChain,
    Manager,
    PeerFlow,
    accept_rules,
    blocking_chains,
    group_flows,
    iptables_match,
    link_ports,
    manager_of,
    parse_zones,
    table_of,
    zone_differences,
    zone_of,
)
from hadoctor.model.firewall.obstacles import (
    ExposedPort,
    FirewallObstacle,
    Passage,
    exposed_ports,
    obstacles,
    obstacles_after_reboot,
)
from hadoctor.model.firewall.packets import Direction, Packet, packets
from hadoctor.model.firewall.ruleset import FirewallRule, RuleSet, Table
from hadoctor.repair.planners.script import fail_fast
from hadoctor.repair.procedure import Context, Procedure, Repairs, repairs
from hadoctor.repair.step import FILE_ARG, Argv, NftRule, Run, Step, WriteFile

_CERTAINLY_BLOCKED = (Passage.BLOCKED, Passage.ONLY_AS_REPLY)
_LINK_CODES = ("FW001", "FW003", "FW004")
_REBOOT_TITLE = "allow cluster traffic after a reboot, too"


class FinalRule(NamedTuple):
    """A blocking rule that no added rule can override."""

    place: BlockingChain
    rule: FirewallRule
    why: str


@repairs(*_LINK_CODES)
def open_for_peers(
    context: Context,
    corosync: Corosync,
    firewall: Firewall,
    network: FirewallContext,
    units: FirewallUnits | Unknown,
) -> Repairs:
    blockers = obstacles_of(network, corosync)
    yield from _unblock(context, network.rules, blockers, firewall, units, "allow cluster traffic")


@repairs("FW007", "FW100")
def open_for_helpers(
    context: Context, firewall: Firewall, network: FirewallContext, units: FirewallUnits | Unknown
) -> Repairs:
    """Opens the ports of pcsd, the quorum device, DLM and NTP."""
    blockers = [obstacle for obstacle, _ in context.with_data(FirewallObstacle)]
    title = f"allow traffic of {' and '.join(dict.fromkeys(item.service for item in blockers))}"
    yield from _unblock(context, network.rules, blockers, firewall, units, title)


def _unblock(
    context: Context,
    rules: RuleSet,
    blockers: Iterable[FirewallObstacle],
    firewall: Firewall,
    units: FirewallUnits | Unknown,
    title: str,
) -> Repairs:
    """Yields a repair that lets the blocked packets pass, and procedures where no added rule helps."""
    code = context.findings[0].code
    finder = _RuleFinder(rules, context.world, f"{TAG}:{'FW001' if code in _LINK_CODES else code}")
    passable: list[Packet] = []
    cured: list[FirewallObstacle] = []
    final: dict[tuple[str, int, str], tuple[FinalRule, list[Packet]]] = {}
    for blocker in blockers:
        if blocker.passage not in _CERTAINLY_BLOCKED:
            continue
        final_rules = [rule for packet in blocker.packets for rule in finder.final_rules(packet)]
        for rule in final_rules:
            key = rule.rule.place, rule.rule.number, rule.why
            final.setdefault(key, (rule, []))[1].extend(blocker.packets)
        if not final_rules:
            passable += blocker.packets
            cured.append(blocker)
    openings = finder.openings(passable)
    steps = [*_opening_steps(openings), *boot_file_steps(openings, context.world, firewall, units)]
    if steps:
        names = " and ".join(dict.fromkeys(new.place.rule_manager.tool for new in openings))
        # FW003 and FW004 report rules that miss these packets, so they are fixed once all packets pass.
        related = {"FW003", "FW004"} if not final else set()
        yield context.repair(
            f"{title} ({names})",
            *steps,
            cures=tuple(
                hit for hit in context.findings if hit.finding.data in cured or hit.code in related
            ),
            may_disconnect=True,
            risk=_risk(openings, steps),
            settle_seconds=15.0,
        )
    for rule, dropped in final.values():
        yield rule_procedure(
            context, title, rule.place, rule.rule, rule.why, group_flows(dropped), cured
        )


def _risk(openings: list[AcceptRule], steps: list[Step]) -> str:
    written = any(isinstance(step, WriteFile) for step in steps)
    lasting = written or all(
        rule.permanent or (rule.place.rule_manager.tool == "firewalld" and rule.check_command)
        for rule in openings
    )
    return "" if lasting else "the rules are lost at the next reboot"


class _RuleFinder:
    """Finds the rules with which the firewall's tools can allow packets, given the existing rules."""

    def __init__(self, rules: RuleSet, world: World, tag: str) -> None:
        self._rules = rules
        self._tag_prefix = tag
        self._world = world
        # firewall-cmd needs up to a second for each answer.
        self._run = cache(world.run)
        self._comments = {rule.comment for rule in rules.rules}

    def final_rules(self, packet: Packet) -> Iterator[FinalRule]:
        (flow,) = group_flows([packet])
        for place, rule in blocking_chains(self._rules, packet):
            why = place.rule_manager.why_impossible
            if not why and not self._opening(place, flow):
                why = f"no rule that {place.rule_manager.tool} can add would help"
            if why:
                yield FinalRule(place, rule, why)

    def openings(self, blocked: Iterable[Packet]) -> list[AcceptRule]:
        by_place: dict[BlockingChain, list[Packet]] = {}
        for packet in blocked:
            for place, _ in blocking_chains(self._rules, packet):
                by_place.setdefault(place, []).append(packet)
        rules = (
            rule
            for place, dropped in by_place.items()
            for flow in group_flows(dropped)
            for rule in self._opening(place, flow)
        )
        return list(dict.fromkeys(rules))

    def _opening(self, place: BlockingChain, flow: PeerFlow) -> tuple[AcceptRule, ...]:
        tool = place.rule_manager.tool
        if tool == "ufw":
            new_flow = self._new_to_ufw(flow)
            return accept_rules(place, new_flow, tag=self._tag(flow)) if new_flow else ()
        zone = self._zone(place, flow) if tool == "firewalld" else ""
        rules = accept_rules(place, flow, zone=zone, tag=self._tag(flow))
        if tool == "firewalld":
            return tuple(rule for rule in rules if not self._is_active(rule))
        return rules

    def _tag(self, flow: PeerFlow) -> str:
        """Returns a comment that no rule has yet: an existing rule that does not help stays as it is."""
        tag = f"{self._tag_prefix} {flow.direction.value} {flow.peer} {flow.interface} {flow.ports('-')}"
        unique, number = tag, 1
        while unique in self._comments:
            number += 1
            unique = f"{tag} {number}"
        return unique

    def _new_to_ufw(self, flow: PeerFlow) -> PeerFlow | None:
        read = [self._world.read(path) for path in managers.UFW_RULE_FILES]
        texts = [data.decode("latin-1") for data in read if not isinstance(data, Unknown)]
        variants = (flow, flow._replace(interface=""))
        return next(
            (variant for variant in variants if not managers.has_ufw_rule(texts, variant)), None
        )

    def _zone(self, place: BlockingChain, flow: PeerFlow) -> str:
        if place.rule_manager.scope:  # the zone or policy is already known
            return ""
        listed = self._run("firewall-cmd", "--list-all-zones")
        default = self._run("firewall-cmd", "--get-default-zone")
        if isinstance(listed, Unknown) or isinstance(default, Unknown):
            return ""
        zone = zone_of(parse_zones(listed.out, default.out.strip()), flow.interface, flow.peer)
        return zone.name if zone else ""

    def _is_active(self, rule: AcceptRule) -> bool:
        result = self._run(*rule.check_command)
        return not isinstance(result, Unknown) and result.ok


def _opening_steps(opened: list[AcceptRule]) -> Iterator[Step]:
    for rule in opened:
        if rule.place.rule_manager.tool == "nft":
            yield NftRule(rule.place.table, rule.place.chain, rule.rule, rule.tag)
        else:
            yield Run(rule.add_command, rule.undo, rule.check_command, tuple(_written_files(rule)))


def _written_files(rule: AcceptRule) -> Iterator[str]:
    tool = rule.place.rule_manager.tool
    if tool == "ufw":
        yield from managers.UFW_RULE_FILES
    elif tool == "firewalld" and rule.permanent:
        yield from _firewalld_files(rule.scope)


def _firewalld_files(scope: str) -> tuple[str, str]:
    """Returns the files that firewalld writes for `--zone=public` or `--policy=NAME`."""
    kind, _, name = scope.removeprefix("--").partition("=")
    path = f"/etc/firewalld/{'policies' if kind == 'policy' else 'zones'}/{name}.xml"
    return path, f"{path}.old"


@repairs("FW005")
def open_at_boot(
    context: Context,
    corosync: Corosync,
    network: FirewallContext,
    firewall: Firewall,
    boot: BootFirewall,
    units: FirewallUnits,
) -> Repairs:
    """Adds the missing rules to the file, and leaves the current rules as they are."""
    host = network.host
    if isinstance(host, Unknown):
        return
    boot_rules = boot.firewall.rules()
    finder = _RuleFinder(boot_rules, context.world, f"{TAG}:FW005")
    blockers = list(obstacles_after_reboot(network.rules, boot_rules, corosync, host))
    wanted = [packet for blocker in blockers for packet in blocker.packets]
    final = [rule for packet in wanted for rule in finder.final_rules(packet)]
    opened = [] if final else finder.openings(wanted)
    steps = list(boot_file_steps(opened, context.world, firewall, units))
    cures = tuple(cure for cure in context.findings if cure.finding.data in blockers)
    if cures and steps and {step.path for step in steps} <= set(boot.files):
        names = " and ".join(step.path for step in steps)
        yield context.repair(f"{_REBOOT_TITLE} ({names})", *steps, cures=cures)
    elif cures:
        yield context.procedure(
            _REBOOT_TITLE,
            f"hadoctor cannot safely change the rules that {boot.unit} loads",
            *(sh("$ {} -- {}", EDITOR, path) for path in boot.files),
            "These packets must be accepted:",
            *packet_lines(group_flows(wanted)),
            cures=cures,
        )


@repairs("FW005")
def make_permanent(context: Context, firewall: FirewallUnits, corosync: Corosync) -> Repairs:
    """Makes firewalld's current settings for the cluster permanent, and nothing else."""
    for setting in zone_differences(firewall.runtime, firewall.permanent, link_ports(corosync)):
        cures = tuple(cure for cure in context.findings if cure.finding.data == setting)
        if cures and setting.is_only_at_runtime:
            scope = f"--zone={setting.zone}"
            do, undo, query = (
                ("firewall-cmd", "--permanent", scope, setting.option(verb))
                for verb in ("add", "remove", "query")
            )
            yield context.repair(
                f"make {setting.entry} permanent in firewalld's zone {setting.zone}",
                Run(do, undo, query, _firewalld_files(scope)),
                cures=cures,
                may_disconnect=True,
            )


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
            after = managers.add_iptables_rules(text, rules)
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
        if any(managers.creates_chain(text, rule.place.table, rule.place.chain) for text in texts)
    )
    return managers.add_nft_rules(text, lasting)


def _with_includes(text: str, world: World, depth: int) -> Iterator[str]:
    yield text
    if not depth:
        return
    for pattern in managers.included_files(text):
        if pattern.startswith("/"):
            folder, wanted = os.path.split(pattern)
            names = world.names(folder)
            if isinstance(names, Unknown):
                continue
            for name in names:
                data = world.read(f"{folder}/{name}") if fnmatch(name, wanted) else None
                if isinstance(data, bytes):
                    yield from _with_includes(data.decode("latin-1"), world, depth - 1)


_AT_BOOT = "Make the same change in the file that is loaded at boot."
_PORTS = re.compile(r"dports? (\{[^}]*\}|\S+)")


def rule_procedure(
    context: Context,
    title: str,
    place: BlockingChain,
    rule: FirewallRule,
    why: str,
    flows: tuple[PeerFlow, ...],
    cured: Collection[FirewallObstacle],
) -> Procedure:
    """Returns a procedure for a rule that hadoctor cannot override. `cured` are obstacles with a repair."""
    return context.procedure(
        title,
        why,
        f"The blocking rule in {rule.place}: {rule.text}",
        *_manual_steps(place, rule, why, flows),
        "$ hadoctor diagnose",
        cures=tuple(cure for cure in context.findings if cure.finding.data not in cured),
    )


def _manual_steps(
    place: BlockingChain, rule: FirewallRule, why: str, flows: tuple[PeerFlow, ...]
) -> Iterator[str]:
    peers = list(dict.fromkeys(str(flow.peer) for flow in flows))
    tool = place.rule_manager.tool
    if "fail2ban" in why:
        yield "Add the nodes to ignoreip in /etc/fail2ban/jail.local. Then:"
        yield "$ fail2ban-client reload"
        yield from (sh("$ fail2ban-client unban -- {}", peer) for peer in peers)
    elif "crowdsec" in why:
        yield from (sh("$ cscli decisions delete --ip {}", peer) for peer in peers)
        yield "Then add the nodes to a CrowdSec allowlist."
    elif tool == "ufw" and place.rule_manager.why_impossible:
        path = "/etc/ufw/before.rules" if flows[0].peer.family == 4 else "/etc/ufw/before6.rules"
        yield f"Add to {path}, before that rule:"
        yield from (
            f"  -A {rule.chain} {' '.join(iptables_match(flow))} -j ACCEPT" for flow in flows
        )
        yield "$ ufw reload"
    elif tool == "ufw":
        yield "ufw already has these rules, but they come too late. Move them to the top:"
        yield "$ ufw status numbered"
        for flow in flows:
            manager = place.rule_manager._replace(must_insert_first=True)
            (accept,) = accept_rules(place._replace(rule_manager=manager), flow, tag=f"{TAG}:FW001")
            yield sh("$ {}", accept.undo)
            yield sh("$ {}", accept.add_command)
    elif tool == "firewalld" and "panic" in why:
        yield "$ firewall-cmd --panic-off"
    elif tool == "firewalld":
        yield "Find out what created this rule: zones, policies, direct rules or rp_filter."
        yield "$ firewall-cmd --list-all-zones"
        yield "$ firewall-cmd --list-all-policies"
        yield "$ firewall-cmd --direct --get-all-rules"
        yield "These packets must be accepted:"
        yield from packet_lines(flows)
    else:
        yield "Find out which program created this rule. These packets must be accepted before it:"
        yield from packet_lines(flows)


def packet_lines(flows: tuple[PeerFlow, ...]) -> Iterator[str]:
    for flow in flows:
        direction = "from" if flow.direction is Direction.IN else "to"
        on = f" on {flow.interface}" if flow.interface else ""
        yield f"  {flow.protocol}/{flow.ports('-')} {direction} {flow.peer}{on}"


def obstacles_of(network: FirewallContext, corosync: Corosync) -> list[FirewallObstacle]:
    rules, host = network.rules, network.host
    return [] if isinstance(host, Unknown) else list(obstacles(rules, corosync, host))


@repairs("FW001", "RUN004", "RUN005")
def check_uncertain_rules(
    context: Context, corosync: Corosync, network: FirewallContext
) -> Repairs:
    blockers = obstacles_of(network, corosync)
    if any(blocker.passage in (Passage.BLOCKED, Passage.ONLY_AS_REPLY) for blocker in blockers):
        return
    for blocker in blockers:
        if blocker.text:
            cures = tuple(cure for cure in context.findings if cure.finding.data == blocker)
            yield context.procedure(
                f"check whether the firewall drops {blocker.description}",
                f"the effect of a rule is uncertain: {blocker.why}",
                f"The rule in {blocker.place}: {blocker.text}",
                "Do its counters grow while a link is down?",
                "$ nft list ruleset",
                "$ iptables-save --counters",
                "If so, these packets must be accepted before it:",
                *packet_lines(group_flows(blocker.packets)),
                cures=cures or context.findings,
            )


@repairs("FW002")
def restrict_to_peers(
    context: Context, corosync: Corosync, network: FirewallContext, units: FirewallUnits | Unknown
) -> Repairs:
    host = network.host
    if isinstance(host, Unknown):
        return
    rules = network.rules
    incoming = [pkt for pkt in packets(corosync, host) if pkt.direction is Direction.IN]
    ports: dict[tuple[str, int], list[str]] = {}
    exposures = list(exposed_ports(rules, corosync, host))
    for exposed in exposures:
        ports.setdefault((exposed.rule.place, exposed.rule.number), []).append(exposed.description)
    for exposed in exposures:
        opened = ports.pop((exposed.rule.place, exposed.rule.number), [])
        table = table_of(rules, exposed.rule)
        allowed = [pkt for pkt in incoming if f"{pkt.protocol}/{pkt.destination_port}" in opened]
        if table and allowed:
            manager = manager_of(table, exposed.rule)
            by_service = _is_by_service(manager, units)
            allow_peers = _allow_service if by_service else _allow_ports
            numbers = {what.split("/")[1] for what in opened}
            other_ports = () if by_service else extra_ports(exposed.rule.text, numbers)
            removable = not other_ports or manager.tool == "nft"
            removal = (
                [*_remove_rule(manager, exposed.rule, other_ports, by_service)] if removable else []
            )
            note = (
                [f"It also allows port {', '.join(other_ports)}. That does not change."]
                if other_ports
                else []
            )
            cures = tuple(
                cure for hit, (cure,) in context.with_data(ExposedPort) if hit.description in opened
            )
            yield context.procedure(
                f"allow {' and '.join(opened)} only from the other nodes",
                "other hosts may rely on the rule that allows everyone",
                f"  The rule in {exposed.rule.place}: {exposed.rule.text}",
                *note,
                "Run this on every node. It allows the other nodes before it removes the old rule:"
                if removal
                else "Run this on every node. It allows the other nodes:",
                "$ " + fail_fast(*allow_peers(table, exposed.rule, group_flows(allowed)), *removal),
                *_next_steps(manager, other_ports, by_service),
                cures=cures,
            )


def extra_ports(text: str, opened: set[str]) -> tuple[str, ...]:
    match = _PORTS.search(text)
    ranges = re.findall(r"(\d+)(?:[:-](\d+))?", match[1]) if match else []
    others = []
    for low, high in ranges:
        first = int(low)
        for port in sorted(int(number) for number in opened):
            if first <= port <= int(high or low):
                others += [_range(first, port - 1)]
                first = port + 1
        others += [_range(first, int(high or low))]
    return tuple(filter(None, others))


def _range(low: int, high: int) -> str:
    return "" if high < low else f"{low}" if low == high else f"{low}-{high}"


def _allow_ports(
    table: Table, rule: FirewallRule, flows: tuple[PeerFlow, ...]
) -> Iterator[Command]:
    manager = manager_of(table, rule)._replace(why_impossible="", must_insert_first=False)
    place = BlockingChain(manager, rule.table, rule.chain)
    for flow in flows:
        for accept in accept_rules(place, flow, tag=f"{TAG}:FW002"):
            yield sh("{}", accept.add_command)


def _is_by_service(manager: Manager, units: FirewallUnits | Unknown) -> bool:
    """Returns whether firewalld's service for clusters allows the port, or this is unknown."""
    if manager.tool != "firewalld":
        return False
    known = () if isinstance(units, Unknown) else units.runtime
    matches = [zone for zone in known if manager.scope == f"--zone={zone.name}"]
    return not matches or FIREWALLD_SERVICE in matches[0].services


def _allow_service(
    table: Table, rule: FirewallRule, flows: tuple[PeerFlow, ...]
) -> Iterator[Command]:
    """Allows the whole service: otherwise pcsd, pacemaker_remote and DLM would be blocked, too."""
    where = manager_of(table, rule).scope
    for peer in dict.fromkeys(flow.peer for flow in flows):
        source = f'family="ipv{peer.family}" source address="{peer}"'
        rich = f'rule {source} service name="{FIREWALLD_SERVICE}" accept'
        for option in (["--permanent", where], [where]):
            yield sh("firewall-cmd {}", [*filter(None, option), f"--add-rich-rule={rich}"])


def _remove_rule(
    manager: Manager, rule: FirewallRule, other_ports: tuple[str, ...], by_service: bool
) -> Iterator[Command]:
    """Removes the rule, or the cluster's ports from it; nothing if a human must choose."""
    if manager.tool == "nft" and other_ports:
        text = _PORTS.sub(f"dport {{ {', '.join(other_ports)} }}", rule.text, count=1)
        yield sh("nft {}", f"replace rule {rule.place} handle {rule.number} {text}")
    elif manager.tool == "nft":
        yield sh("nft delete rule {} handle {}", rule.place.split(" ", 2), rule.number)
    elif manager.tool == "firewalld" and by_service:
        for option in (["--permanent", manager.scope], [manager.scope]):
            yield sh(
                "firewall-cmd {}", [*filter(None, option), f"--remove-service={FIREWALLD_SERVICE}"]
            )
    elif manager.tool not in ("ufw", "firewalld"):
        name = rule.table.partition(" ")[2]
        yield sh("{} -t {} -D {}", manager.tool, name, split_words(rule.text)[1:])


def _next_steps(manager: Manager, other_ports: tuple[str, ...], by_service: bool) -> Iterator[str]:
    if by_service:
        yield "Also allow other hosts that use pcsd, pacemaker_remote, DLM, booth or qnetd on this node."
    elif manager.tool == "ufw":
        yield "Then remove the rule: ufw status numbered; ufw delete NUMBER"
    elif manager.tool == "firewalld":
        remove = sh("firewall-cmd --permanent {} --remove-port=PORT/udp", manager.scope or [])
        yield f"Then remove the rule: {remove}; firewall-cmd --reload"
    elif other_ports and manager.tool != "nft":
        yield f"Then replace the rule with one that only allows port {', '.join(other_ports)}."
    if manager.tool not in ("ufw", "firewalld"):
        yield _AT_BOOT


@repairs("FW008")
def allow_neighbour_discovery(context: Context) -> Repairs:
    for reported in context.findings:
        place = reported.finding.at.source.name
        chain = place.rpartition(" ")[2]
        if chain.isupper():  # iptables names its chains in capitals
            command = sh("$ ip6tables -I {} -p ipv6-icmp -j ACCEPT    # or ip6tables-legacy", chain)
        else:
            kinds = "{ nd-neighbor-solicit, nd-neighbor-advert }"
            command = sh("$ nft insert rule {} icmpv6 type {} accept", place.split(" ", 2), kinds)
        yield context.procedure(
            "allow IPv6 neighbour discovery",
            "hadoctor can only open ports, and neighbour discovery has none",
            f"The blocking rule in {place}: {reported.finding.at.text}",
            command,
            _AT_BOOT,
            "$ ip -6 neigh    # the other nodes must be REACHABLE",
            cures=(reported,),
        )


@repairs("FW006")
def keep_one_manager(context: Context, firewall: FirewallUnits) -> Repairs:
    boots = [unit.name for unit in firewall.units if unit.starts_at_boot]
    off = {"ufw": "ufw disable", "firewalld": "systemctl disable --now firewalld"}
    yield context.procedure(
        "manage the firewall with only one program",
        "hadoctor cannot know which rules you want",
        f"Several are loaded at boot: {', '.join(boots)}. Choose one and move all rules to it:",
        *("$ " + _LIST_COMMANDS[name] for name in boots if name in _LIST_COMMANDS),
        "Then disable the other one, on one node at a time. Work at the console:",
        *("  " + off.get(name, sh("systemctl disable -- {}", name)) for name in boots),
        "After each node, all links must be connected: corosync-cfgtool -s",
    )


_LIST_COMMANDS = {
    "ufw": "ufw status verbose",
    "firewalld": "firewall-cmd --list-all-zones",
    "nftables": "nft list ruleset",
    # Reversed, so that a service for both families shows IPv4.
    **{
        boot_file.unit: f"{boot_file.tool}-save"
        for boot_file in reversed(BOOT_FILES)
        if boot_file.tool != "nft"
    },
}


@repairs("FW005")
def review_permanent(context: Context, firewall: FirewallUnits, corosync: Corosync) -> Repairs:
    for setting in zone_differences(firewall.runtime, firewall.permanent, link_ports(corosync)):
        cures = tuple(cure for cure in context.findings if cure.finding.data == setting)
        if cures and not setting.is_only_at_runtime:
            where = sh("firewall-cmd --zone={}", setting.zone)
            yield context.procedure(
                f"apply or remove firewalld's permanent {setting.entry}",
                "it may have been removed from the running firewall on purpose",
                "Either apply it now:",
                sh("  {} {}", where, setting.option("add")),
                "or remove it permanently:",
                sh("  {} --permanent {}", where, setting.option("remove")),
                cures=cures,
            )
