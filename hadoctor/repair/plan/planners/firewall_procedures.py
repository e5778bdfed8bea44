"""Plans the changes of a firewall that a human must make, as adding a rule for the other nodes is not
enough."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator

from hadoctor.command import Command, in_order, instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.firewall import FirewallUnits
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import BOOT_FILES
from hadoctor.model.firewall.accept_rules import (
    TAG,
    BlockingChain,
    PeerFlow,
    accept_rules,
    group_flows,
    iptables_match,
)
from hadoctor.model.firewall.corosync_traffic import packets
from hadoctor.model.firewall.exposed_ports import ExposedPort, exposed_ports
from hadoctor.model.firewall.firewalld_zones import FIREWALLD_SERVICE, link_ports, zone_differences
from hadoctor.model.firewall.iptables import split_words
from hadoctor.model.firewall.managers import Manager, manager_of, table_of
from hadoctor.model.firewall.obstacles import FirewallObstacle, obstacles
from hadoctor.model.firewall.packets import Direction
from hadoctor.model.firewall.passage import Passage
from hadoctor.model.firewall.ruleset import FirewallRule, Table
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.work.procedure import Procedure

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
        sh("hadoctor diagnose"),
        cures=tuple(cure for cure in context.findings if cure.finding.data not in cured),
    )


def _manual_steps(
    place: BlockingChain, rule: FirewallRule, why: str, flows: tuple[PeerFlow, ...]
) -> Iterator[str]:
    peers = list(dict.fromkeys(str(flow.peer) for flow in flows))
    tool = place.rule_manager.tool
    if "fail2ban" in why:
        yield "Add the nodes to ignoreip in /etc/fail2ban/jail.local. Then:"
        yield sh("fail2ban-client reload")
        yield from (sh("fail2ban-client unban -- {}", peer) for peer in peers)
    elif "crowdsec" in why:
        yield from (sh("cscli decisions delete --ip {}", peer) for peer in peers)
        yield "Then add the nodes to a CrowdSec allowlist."
    elif tool == "ufw" and place.rule_manager.why_impossible:
        path = "/etc/ufw/before.rules" if flows[0].peer.family == 4 else "/etc/ufw/before6.rules"
        yield f"Add to {path}, before that rule:"
        yield from (
            f"  -A {rule.chain} {' '.join(iptables_match(flow))} -j ACCEPT" for flow in flows
        )
        yield sh("ufw reload")
    elif tool == "ufw":
        yield "ufw already has these rules, but they come too late. Move them to the top:"
        yield sh("ufw status numbered")
        for flow in flows:
            manager = place.rule_manager._replace(must_insert_first=True)
            (accept,) = accept_rules(place._replace(rule_manager=manager), flow, tag=f"{TAG}:FW001")
            yield sh("{}", accept.undo)
            yield sh("{}", accept.add_command)
    elif tool == "firewalld" and "panic" in why:
        yield sh("firewall-cmd --panic-off")
    elif tool == "firewalld":
        yield "Find out what created this rule: zones, policies, direct rules or rp_filter."
        yield sh("firewall-cmd --list-all-zones")
        yield sh("firewall-cmd --list-all-policies")
        yield sh("firewall-cmd --direct --get-all-rules")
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
                sh("nft list ruleset"),
                sh("iptables-save --counters"),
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
                "Do this on every node. First allow the other nodes:",
                *allow_peers(table, exposed.rule, group_flows(allowed)),
                *(
                    [
                        instruction(
                            "remove the old rule", *removal, condition="Only if that has worked"
                        )
                    ]
                    if removal
                    else []
                ),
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
        yield instruction(
            "Then remove the rule", sh("ufw status numbered"), sh("ufw delete NUMBER")
        )
    elif manager.tool == "firewalld":
        remove = sh("firewall-cmd --permanent {} --remove-port=PORT/udp", manager.scope or [])
        yield in_order("Then remove the rule", remove, sh("firewall-cmd --reload"))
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
            command = sh("ip6tables -I {} -p ipv6-icmp -j ACCEPT    # or ip6tables-legacy", chain)
        else:
            kinds = "{ nd-neighbor-solicit, nd-neighbor-advert }"
            command = sh("nft insert rule {} icmpv6 type {} accept", place.split(" ", 2), kinds)
        yield context.procedure(
            "allow IPv6 neighbour discovery",
            "hadoctor can only open ports, and neighbour discovery has none",
            f"The blocking rule in {place}: {reported.finding.at.text}",
            command,
            _AT_BOOT,
            sh("ip -6 neigh    # the other nodes must be REACHABLE"),
            cures=(reported,),
        )


@repairs("FW006")
def keep_one_manager(context: Context, firewall: FirewallUnits) -> Repairs:
    boots = [unit.name for unit in firewall.units if unit.starts_at_boot]
    off = {"ufw": sh("ufw disable"), "firewalld": sh("systemctl disable --now firewalld")}
    yield context.procedure(
        "manage the firewall with only one program",
        "hadoctor cannot know which rules you want",
        f"Several are loaded at boot: {', '.join(boots)}. Choose one and move all rules to it:",
        *(_LIST_COMMANDS[name] for name in boots if name in _LIST_COMMANDS),
        "Then disable the other one, on one node at a time. Work at the console:",
        *(instruction("", off.get(name, sh("systemctl disable -- {}", name))) for name in boots),
        in_order("After each node, all links must be connected", sh("corosync-cfgtool -s")),
    )


_LIST_COMMANDS = {
    "ufw": sh("ufw status verbose"),
    "firewalld": sh("firewall-cmd --list-all-zones"),
    "nftables": sh("nft list ruleset"),
    # Reversed, so that a service for both families shows IPv4.
    **{
        boot_file.unit: sh("{}-save", boot_file.tool)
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
                instruction("Either apply it now", sh("{} {}", where, setting.option("add"))),
                instruction(
                    "or remove it permanently",
                    sh("{} --permanent {}", where, setting.option("remove")),
                ),
                cures=cures,
            )
