"""Allows cluster traffic with the firewall's own tool. Without a person, it only accepts other nodes.

It never flushes a firewall. It does not open a service's own port either, as hadoctor does not know which
clients may connect. Blocked IGMP is left to a person too."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import cache, partial
from typing import NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.firewall import BootFirewall, Firewall, FirewallUnits
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import EDITOR
from hadoctor.model.firewall.accept_rules import (
    TAG,
    UFW_RULE_FILES,
    AcceptRule,
    BlockingChain,
    PeerFlow,
    accept_rules,
    blocking_chains,
    group_flows,
    has_ufw_rule,
)
from hadoctor.model.firewall.firewalld_zones import (
    FIREWALLD_SERVICE,
    link_ports,
    parse_zones,
    zone_differences,
    zone_of,
)
from hadoctor.model.firewall.obstacles import FirewallObstacle, obstacles_after_reboot
from hadoctor.model.firewall.packets import ConnectionState, Packet
from hadoctor.model.firewall.passage import Passage
from hadoctor.model.firewall.ruleset import FirewallRule, RuleSet
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.planners.clock import forbidding_steps
from hadoctor.repair.plan.planners.firewall_boot_files import boot_file_steps
from hadoctor.repair.plan.planners.firewall_procedures import (
    obstacles_of,
    packet_lines,
    rule_procedure,
)
from hadoctor.repair.work.step import (
    FINDS_TIME,
    JOINS,
    NO_EVENT,
    ClusterEvent,
    Events,
    NftRule,
    Run,
    Step,
    WriteFile,
)

_CERTAINLY_BLOCKED = (Passage.BLOCKED, Passage.ONLY_AS_REPLY)
BLOCKED_LINK_CODES = ("FW001", "FW003", "FW004")
_OUTLASTS_REBOOT = (
    "the entry does not just open corosync's ports, and will then survive every reboot, even if it was only"
    " meant for a test"
)
_REBOOT_TITLE = "allow cluster traffic after a reboot, too"


class FinalRule(NamedTuple):
    """A blocking rule that no added rule can override."""

    place: BlockingChain
    rule: FirewallRule
    why: str


@repairs(*BLOCKED_LINK_CODES, "FW007")
def restore_firewalld_service(context: Context, network: FirewallContext) -> Repairs:
    """Adds the service that pcs's guides set up, if a zone blocks pcsd as well as corosync. That opens more
    than the rules below, so a person must agree."""
    obstacles = [obstacle for obstacle, _ in context.with_data(FirewallObstacle)]
    blocks_pcsd = any(obstacle.service == "pcsd" for obstacle in obstacles)
    if not (blocks_pcsd and context.with_code("FW001")):
        return
    if any(obstacle.passage not in _CERTAINLY_BLOCKED for obstacle in obstacles):
        return
    packets = [packet for obstacle in obstacles for packet in obstacle.packets]
    zones = _zones_without_service(_RuleFinder(network.rules, context.world, TAG), packets)
    if not zones or not _service_accepts(context.world, packets):
        return
    yield context.repair(
        f"allow the service {FIREWALLD_SERVICE} in firewalld",
        *(step for zone in zones for step in _service_steps(context.world, zone)),
        may_disconnect=True,
        risk="this opens the cluster's ports to the whole zone",
        settle_seconds=15.0,
        is_proposed=True,
    )


def _zones_without_service(finder: _RuleFinder, packets: list[Packet]) -> list[str]:
    """Returns the zones, as `--zone=NAME`, if they only lack an entry for these packets."""
    if any(rule for packet in packets for rule in finder.final_rules(packet)):
        return []
    openings = finder.openings(packets)
    for rule in openings:
        # A priority is needed to get ahead of a rule that rejects the packets.
        if not rule.scope.startswith("--zone") or rule.place.rule_manager.priority:
            return []
    return sorted({rule.scope for rule in openings})


def _service_accepts(world: World, packets: list[Packet]) -> bool:
    service = world.run("firewall-cmd", f"--info-service={FIREWALLD_SERVICE}")
    if isinstance(service, Unknown):
        return False
    accepted = set()
    for first, last, protocol in re.findall(r"(\d{1,5})(?:-(\d{1,5}))?/(\w+)", service.out):
        accepted |= {(protocol, port) for port in range(int(first), int(last or first) + 1)}
    for packet in packets:
        low, high = packet.destination_port
        if any((packet.protocol, port) not in accepted for port in range(low, high + 1)):
            return False
    return True


def _service_steps(world: World, zone: str) -> Iterator[Run]:
    for options in (("--permanent", zone), (zone,)):
        add, remove, query = (
            ("firewall-cmd", *options, f"--{verb}-service={FIREWALLD_SERVICE}")
            for verb in ("add", "remove", "query")
        )
        present = world.run(*query)
        if isinstance(present, Unknown) or not present.ok:
            written = _firewalld_files(zone) if "--permanent" in options else ()
            yield Run(add, JOINS, remove, query, written)


@repairs(*BLOCKED_LINK_CODES)
def open_for_peers(
    context: Context,
    corosync: Corosync,
    firewall: Firewall,
    network: FirewallContext,
    units: FirewallUnits | Unknown,
) -> Repairs:
    """The usual repair of a closed port: accepts corosync's packets from each peer."""
    # FW003 and FW004 only name a rule that misses the packets, so the findings may lack an obstacle.
    blockers = obstacles_of(network, corosync)
    yield from _unblock(context, network.rules, blockers, firewall, units, "allow cluster traffic")


@repairs("FW001")
def exempt_from_uncertain_rules(
    context: Context, firewall: Firewall, network: FirewallContext, units: FirewallUnits | Unknown
) -> Repairs:
    """Accepts the cluster's packets before a rule such as a rate limit, if it was seen to drop them."""
    suspects = [
        (obstacle, cure)
        for obstacle, (cure,) in context.with_data(FirewallObstacle)
        if obstacle.passage is Passage.UNKNOWN and cure.severity is Severity.ERROR
    ]
    finder = _RuleFinder(network.rules, context.world, f"{TAG}:FW001", uncertain=True)
    dropped = [packet for obstacle, _ in suspects for packet in obstacle.packets]
    if any(rule for packet in dropped for rule in finder.final_rules(packet)):
        return
    openings = finder.openings(dropped)
    steps = [
        *_opening_steps(openings, JOINS),
        *boot_file_steps(openings, context.world, firewall, units),
    ]
    yield context.repair(
        "exempt cluster traffic from the rule that drops it",
        *steps,
        cures=tuple(cure for _, cure in suspects),
        may_disconnect=True,
        risk=_risk(openings, steps),
        is_temporary=not _outlasts_reboot(openings, steps),
        settle_seconds=15.0,
        is_proposed=True,
    )


@repairs("FW001")
def end_panic_mode(context: Context, network: FirewallContext) -> Repairs:
    if not any(table.name.startswith("firewalld_") for table in network.rules.tables):
        return
    panic = context.world.run("firewall-cmd", "--query-panic")
    if not isinstance(panic, Unknown) and panic.ok:
        yield context.repair(
            "end firewalld's panic mode",
            *forbidding_steps(context.world),
            Run(
                ("firewall-cmd", "--panic-off"),
                (*JOINS, *FINDS_TIME),
                ("firewall-cmd", "--panic-on"),
            ),
            risk="somebody may have cut this host off because of an attack",
            settle_seconds=15.0,
            is_proposed=True,
        )


@repairs("FW007", "FW100")
def open_for_helpers(
    context: Context, firewall: Firewall, network: FirewallContext, units: FirewallUnits | Unknown
) -> Repairs:
    """Opens the ports of pcsd, the quorum device, DLM and NTP."""
    blockers = [obstacle for obstacle, _ in context.with_data(FirewallObstacle)]
    replies = [item for item in blockers if _are_replies(item.packets)]
    for group in ([item for item in blockers if item not in replies], replies):
        title = f"allow traffic of {' and '.join(dict.fromkeys(item.service for item in group))}"
        yield from _unblock(context, network.rules, group, firewall, units, title)


def _helper_events(obstacles: Iterable[FirewallObstacle]) -> Events:
    by_service = {"NTP": ClusterEvent.TIME_SOURCE, "qnetd": ClusterEvent.QUORUM_GAIN}
    services = {obstacle.service for obstacle in obstacles}
    return tuple(event for service, event in by_service.items() if service in services)


def _are_replies(packets: Iterable[Packet]) -> bool:
    return any(packet.state is ConnectionState.ESTABLISHED for packet in packets)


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
    finder = _RuleFinder(
        rules, context.world, f"{TAG}:{'FW001' if code in BLOCKED_LINK_CODES else code}"
    )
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
    events = JOINS if code in BLOCKED_LINK_CODES else _helper_events(cured)
    steps = [
        *_opening_steps(openings, events),
        *boot_file_steps(openings, context.world, firewall, units),
    ]
    if steps:
        names = " and ".join(dict.fromkeys(new.place.rule_manager.tool for new in openings))
        # FW003 and FW004 report rules that miss these packets, so they are fixed once all packets pass.
        related = {"FW003", "FW004"} if not final else set()
        yield context.repair(
            f"{title} ({names})",
            *(forbidding_steps(context.world) if ClusterEvent.TIME_SOURCE in events else ()),
            *steps,
            cures=tuple(
                hit for hit in context.findings if hit.finding.data in cured or hit.code in related
            ),
            may_disconnect=True,
            risk=_risk(openings, steps),
            is_temporary=not _outlasts_reboot(openings, steps),
            settle_seconds=15.0,
            # A rule for replies opens all the ports from which a request may have come.
            is_proposed=_are_replies(passable),
        )
    for rule, dropped in final.values():
        yield rule_procedure(
            context, title, rule.place, rule.rule, rule.why, group_flows(dropped), cured
        )


def _risk(openings: list[AcceptRule], steps: list[Step]) -> str:
    return "" if _outlasts_reboot(openings, steps) else "the rules will be lost at the next reboot"


def _outlasts_reboot(openings: list[AcceptRule], steps: list[Step]) -> bool:
    written = any(isinstance(step, WriteFile) for step in steps)
    return written or all(
        rule.permanent or (rule.place.rule_manager.tool == "firewalld" and rule.check_command)
        for rule in openings
    )


class _RuleFinder:
    """Finds the rules with which the firewall's tools can allow packets, given the existing rules."""

    def __init__(self, rules: RuleSet, world: World, tag: str, *, uncertain: bool = False) -> None:
        self._blocking_chains = partial(blocking_chains, rules, uncertain=uncertain)
        self._tag_prefix = tag
        self._world = world
        # firewall-cmd needs up to a second for each answer.
        self._run = cache(world.run)
        self._comments = {rule.comment for rule in rules.rules}

    def final_rules(self, packet: Packet) -> Iterator[FinalRule]:
        (flow,) = group_flows([packet])
        for place, rule in self._blocking_chains(packet):
            why = place.rule_manager.why_impossible
            if not why and not self._opening(place, flow):
                why = f"no rule that {place.rule_manager.tool} can add would help"
            if why:
                yield FinalRule(place, rule, why)

    def openings(self, blocked: Iterable[Packet]) -> list[AcceptRule]:
        by_place: dict[BlockingChain, list[Packet]] = {}
        for packet in blocked:
            for place, _ in self._blocking_chains(packet):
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
        read = [self._world.read(path) for path in UFW_RULE_FILES]
        texts = [data.decode("latin-1") for data in read if not isinstance(data, Unknown)]
        variants = (flow, flow._replace(interface=""))
        return next((variant for variant in variants if not has_ufw_rule(texts, variant)), None)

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


def _opening_steps(opened: list[AcceptRule], events: Events) -> Iterator[Step]:
    for rule in opened:
        if rule.place.rule_manager.tool == "nft":
            yield NftRule(rule.place.table, rule.place.chain, rule.rule, rule.tag, events)
        else:
            yield Run(
                rule.add_command, events, rule.undo, rule.check_command, tuple(_written_files(rule))
            )


def _written_files(rule: AcceptRule) -> Iterator[str]:
    tool = rule.place.rule_manager.tool
    if tool == "ufw":
        yield from UFW_RULE_FILES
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
            *(sh("{} -- {}", EDITOR, path) for path in boot.files),
            "These packets must be accepted:",
            *packet_lines(group_flows(wanted)),
            cures=cures,
        )


@repairs("FW005")
def make_permanent(context: Context, firewall: FirewallUnits, corosync: Corosync) -> Repairs:
    """Makes firewalld's current settings for the cluster's ports permanent, and nothing else."""
    ports = link_ports(corosync)
    for setting in zone_differences(firewall.runtime, firewall.permanent, ports):
        cures = tuple(cure for cure in context.findings if cure.finding.data == setting)
        if cures and setting.is_only_at_runtime:
            scope = f"--zone={setting.zone}"
            do, undo, query = (
                ("firewall-cmd", "--permanent", scope, setting.option(verb))
                for verb in ("add", "remove", "query")
            )
            yield context.repair(
                f"make {setting.entry} permanent in firewalld's zone {setting.zone}",
                Run(do, NO_EVENT, undo, query, _firewalld_files(scope)),
                cures=cures,
                may_disconnect=True,
                is_proposed=setting.is_wide_range,
                later_effect="" if setting.opens_only(ports) else _OUTLASTS_REBOOT,
            )
