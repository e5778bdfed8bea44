"""Allows cluster traffic, with the tool that manages the firewall. Only adds rules, and only for
the other nodes."""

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
from hadoctor.facts.node.firewall import BootFirewall, Crossing, Firewall, FirewallUnits
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import BOOT_FILES, EDITOR
from hadoctor.model.firewall import managers
from hadoctor.model.firewall import obstacles as blocked
from hadoctor.model.firewall.iptables import words
from hadoctor.model.firewall.managers import (
    SERVICE,
    TAG,
    Gate,
    Keeper,
    Opening,
    Place,
    gates,
    keeper,
    obstacles,
    opening,
    passing,
    plain,
    ports_of,
    table_of,
    zone_of,
    zones,
)
from hadoctor.model.firewall.obstacles import Standing, worse
from hadoctor.model.firewall.packets import Direction, Packet, packets
from hadoctor.model.firewall.ruleset import Rule, RuleSet, Table
from hadoctor.repair.planners.script import all_or_nothing
from hadoctor.repair.procedure import Context, Procedure, Repairs, repairs
from hadoctor.repair.step import FILE, Argv, NftRule, Run, Step, WriteFile

_CERTAIN = (Standing.SHUT, Standing.LUCK)
_CORE = ("FW001", "FW003", "FW004")
_REBOOT = "allow cluster traffic after a reboot, too"


class Stuck(NamedTuple):
    """A blocking rule that no added rule can override."""

    place: Place
    rule: Rule
    why: str


@repairs(*_CORE)
def open_for_the_peers(
    context: Context,
    corosync: Corosync,
    firewall: Firewall,
    crossing: Crossing,
    units: FirewallUnits | Unknown,
) -> Repairs:
    found = obstacles_of(crossing, corosync)
    yield from _opened(context, crossing.rules, found, firewall, units, "allow cluster traffic")


@repairs("FW007", "FW100")
def open_for_helpers(
    context: Context, firewall: Firewall, crossing: Crossing, units: FirewallUnits | Unknown
) -> Repairs:
    """Opens the ports of pcsd, the quorum device, DLM and NTP."""
    found = [obstacle for obstacle, _ in context.each(blocked.Obstacle)]
    title = f"allow traffic of {' and '.join(dict.fromkeys(one.service for one in found))}"
    yield from _opened(context, crossing.rules, found, firewall, units, title)


def _opened(
    context: Context,
    rules: RuleSet,
    found: Iterable[blocked.Obstacle],
    firewall: Firewall,
    units: FirewallUnits | Unknown,
    title: str,
) -> Repairs:
    """`found`: what blocks the packets."""
    code = context.found[0].code
    tools = _Tools(rules, context.world, f"{TAG}:{'FW001' if code in _CORE else code}")
    packets: list[Packet] = []
    cured: list[blocked.Obstacle] = []
    stuck: dict[tuple[str, int, str], tuple[Stuck, list[Packet]]] = {}
    for one in found:
        if one.standing not in _CERTAIN:
            continue
        why = [rule for packet in one.packets for rule in tools.stuck(packet)]
        for rule in why:
            key = rule.rule.place, rule.rule.number, rule.why
            stuck.setdefault(key, (rule, []))[1].extend(one.packets)
        if not why:
            packets += one.packets
            cured.append(one)
    opened = tools.openings(packets)
    steps = [*_steps(opened), *persistence(opened, context.world, firewall, units)]
    if steps:
        names = " and ".join(dict.fromkeys(one.place.keeper.tool for one in opened))
        near = {"FW003", "FW004"} if not stuck else set()
        yield context.repair(
            f"{title} ({names})",
            *steps,
            cures=tuple(r for r in context.found if r.finding.data in cured or r.code in near),
            cuts_off=True,
            risk=_risk(opened, steps),
            settle=15.0,
        )
    for rule, theirs in stuck.values():
        yield by_hand(context, title, rule.place, rule.rule, rule.why, gates(theirs), cured)


def _risk(opened: list[Opening], steps: list[Step]) -> str:
    written = any(isinstance(step, WriteFile) for step in steps)
    lasting = written or all(
        one.lasts or (one.place.keeper.tool == "firewalld" and one.done) for one in opened
    )
    return "" if lasting else "the rules are lost at the next reboot"


class _Tools:
    """What the tools can do about packets, given the existing rules."""

    def __init__(self, rules: RuleSet, world: World, tag: str) -> None:
        self._rules = rules
        self._begins = tag
        self._world = world
        # firewall-cmd needs up to a second for each answer.
        self._run = cache(world.run)
        self._comments = {rule.comment for rule in rules.rules}

    def stuck(self, packet: Packet) -> Iterator[Stuck]:
        (gate,) = gates([packet])
        for place, rule in obstacles(self._rules, packet):
            why = place.keeper.hopeless
            if not why and not self._opening(place, gate):
                why = f"no rule that {place.keeper.tool} can add would help"
            if why:
                yield Stuck(place, rule, why)

    def openings(self, packets: Iterable[Packet]) -> list[Opening]:
        """The rules that open each blocking base chain."""
        by_place: dict[Place, list[Packet]] = {}
        for packet in packets:
            for place, _ in obstacles(self._rules, packet):
                by_place.setdefault(place, []).append(packet)
        found = (
            one
            for place, theirs in by_place.items()
            for gate in gates(theirs)
            for one in self._opening(place, gate)
        )
        return list(dict.fromkeys(found))

    def _opening(self, place: Place, gate: Gate) -> tuple[Opening, ...]:
        tool = place.keeper.tool
        if tool == "ufw":
            gate_ = self._new_to_ufw(gate)
            return opening(place, gate_, tag=self._tag(gate)) if gate_ else ()
        zone = self._zone(place, gate) if tool == "firewalld" else ""
        found = opening(place, gate, zone=zone, tag=self._tag(gate))
        if tool == "firewalld":
            return tuple(one for one in found if not self._in_force(one))
        return found

    def _tag(self, gate: Gate) -> str:
        """A comment that no rule has yet: an existing rule that does not help stays as it is."""
        tag = (
            f"{self._begins} {gate.direction.value} {gate.peer} {gate.interface} {gate.ports('-')}"
        )
        found, number = tag, 1
        while found in self._comments:
            number += 1
            found = f"{tag} {number}"
        return found

    def _new_to_ufw(self, gate: Gate) -> Gate | None:
        read = [self._world.read(path) for path in managers.FILES]
        texts = [data.decode("latin-1") for data in read if not isinstance(data, Unknown)]
        ways = (gate, gate._replace(interface=""))
        return next((way for way in ways if not managers.known(texts, way)), None)

    def _zone(self, place: Place, gate: Gate) -> str:
        if place.keeper.scope:
            return ""
        listed = self._run("firewall-cmd", "--list-all-zones")
        default = self._run("firewall-cmd", "--get-default-zone")
        if isinstance(listed, Unknown) or isinstance(default, Unknown):
            return ""
        found = zone_of(zones(listed.out, default.out.strip()), gate.interface, gate.peer)
        return found.name if found else ""

    def _in_force(self, one: Opening) -> bool:
        ran = self._run(*one.done)
        return not isinstance(ran, Unknown) and ran.ok


def _steps(opened: list[Opening]) -> Iterator[Step]:
    for one in opened:
        if one.place.keeper.tool == "nft":
            yield NftRule(one.place.table, one.place.chain, one.rule, one.tag)
        else:
            yield Run(one.do, one.undo, one.done, tuple(_touched(one)))


def _touched(one: Opening) -> Iterator[str]:
    tool = one.place.keeper.tool
    if tool == "ufw":
        yield from managers.FILES
    elif tool == "firewalld" and one.lasts:
        yield from _files(one.scope)


def _files(scope: str) -> tuple[str, str]:
    """The files that firewalld writes for `--zone=public` or `--policy=NAME`."""
    kind, _, name = scope.removeprefix("--").partition("=")
    path = f"/etc/firewalld/{'policies' if kind == 'policy' else 'zones'}/{name}.xml"
    return path, f"{path}.old"


@repairs("FW005")
def open_after_the_next_boot(
    context: Context,
    corosync: Corosync,
    crossing: Crossing,
    firewall: Firewall,
    boot: BootFirewall,
    units: FirewallUnits,
) -> Repairs:
    """Adds the missing rules to the file, and leaves the current rules as they are."""
    host = crossing.host
    if isinstance(host, Unknown):
        return
    then = boot.firewall.rules()
    tools = _Tools(then, context.world, f"{TAG}:FW005")
    closed = list(worse(crossing.rules, then, corosync, host))
    wanted = [packet for one in closed for packet in one.packets]
    stuck = [found for packet in wanted for found in tools.stuck(packet)]
    opened = [] if stuck else tools.openings(wanted)
    steps = list(persistence(opened, context.world, firewall, units))
    cures = tuple(r for r in context.found if r.finding.data in closed)
    if cures and steps and {step.path for step in steps} <= set(boot.files):
        names = " and ".join(step.path for step in steps)
        yield context.repair(f"{_REBOOT} ({names})", *steps, cures=cures)
    elif cures:
        yield context.procedure(
            _REBOOT,
            f"hadoctor cannot safely change the rules that {boot.unit} loads",
            *(sh("$ {} -- {}", EDITOR, path) for path in boot.files),
            "These packets must be accepted:",
            *lines_of(gates(wanted)),
            cures=cures,
        )


@repairs("FW005")
def made_to_last(context: Context, firewall: FirewallUnits, corosync: Corosync) -> Repairs:
    """Makes firewalld's current settings for the cluster permanent, and nothing else."""
    for one in passing(firewall.runtime, firewall.permanent, ports_of(corosync)):
        cures = tuple(r for r in context.found if r.finding.data == one)
        if cures and one.now:
            scope = f"--zone={one.zone}"
            do, undo, done = (
                ("firewall-cmd", "--permanent", scope, one.option(verb))
                for verb in ("add", "remove", "query")
            )
            yield context.repair(
                f"make {one.what} permanent in firewalld's zone {one.zone}",
                Run(do, undo, done, _files(scope)),
                cures=cures,
                cuts_off=True,
            )


# Adds rules to the files that are loaded at boot, for tools that do not write these files themselves.

_DEPTH = 4
"""How deep nested includes are followed."""


def persistence(
    opened: list[Opening], world: World, firewall: Firewall, units: FirewallUnits | Unknown
) -> Iterator[WriteFile]:
    """The same rules in the files that are loaded at boot. A file that does not create the chain
    stays as it is: then the rules come from somewhere else."""
    if isinstance(units, Unknown):
        return
    # For an active unit that is not enabled, the repair of FW005 enables it.
    loads = {unit.name for unit in units.units if unit.boots or unit.active}
    for store in BOOT_FILES:
        ours = [one for one in opened if _of(one, firewall) == store.tool]
        data = world.read(store.path)
        if not ours or store.unit not in loads or isinstance(data, Unknown):
            continue
        text = data.decode("latin-1")
        check: Argv
        if store.tool == "nft":
            after, check = _nft(text, ours, world, store.path), ("nft", "-c", "-f", FILE)
        else:
            after = managers.with_iptables(text, ours)
            check = (f"{store.tool}-restore", "--test", FILE)
        if after != text:
            yield WriteFile(store.path, data, after.encode("latin-1"), check=check)


def _of(one: Opening, firewall: Firewall) -> str:
    """The name of the tool that restores the rules at boot: of the two variants of iptables, the
    one that is installed without a suffix."""
    tool = one.place.keeper.tool
    shown = firewall.iptables or firewall.ip6tables
    if tool.endswith("-legacy") and shown and "(nf_tables)" not in shown[:200]:
        return tool.removesuffix("-legacy")
    return tool


def _nft(text: str, ours: list[Opening], world: World, path: str) -> str:
    whole = world.run("nft", "-c", "-f", path)
    if isinstance(whole, Unknown) or not whole.ok:
        return text
    texts = list(_texts(text, world, _DEPTH))
    lasting = (
        one
        for one in ours
        if any(managers.makes(text, one.place.table, one.place.chain) for text in texts)
    )
    return managers.with_nft(text, lasting)


def _texts(text: str, world: World, depth: int) -> Iterator[str]:
    yield text
    for pattern in managers.includes(text) if depth else ():
        if pattern.startswith("/"):
            folder, wanted = os.path.split(pattern)
            names = world.names(folder)
            for name in () if isinstance(names, Unknown) else names:
                data = world.read(f"{folder}/{name}") if fnmatch(name, wanted) else None
                if isinstance(data, bytes):
                    yield from _texts(data.decode("latin-1"), world, depth - 1)


# Procedures for firewall rules that hadoctor cannot or must not change.

_AT_BOOT = "Make the same change in the file that is loaded at boot."
_PORTS = re.compile(r"dports? (\{[^}]*\}|\S+)")


def by_hand(
    context: Context,
    title: str,
    place: Place,
    rule: Rule,
    why: str,
    through: tuple[Gate, ...],
    cured: Collection[blocked.Obstacle],
) -> Procedure:
    """`cured`: obstacles that other repairs remove."""
    return context.procedure(
        title,
        why,
        f"The blocking rule in {rule.place}: {rule.text}",
        *_orders(place, rule, why, through),
        "$ hadoctor diagnose",
        cures=tuple(r for r in context.found if r.finding.data not in cured),
    )


def _orders(place: Place, rule: Rule, why: str, through: tuple[Gate, ...]) -> Iterator[str]:
    peers = list(dict.fromkeys(str(gate.peer) for gate in through))
    tool = place.keeper.tool
    if "fail2ban" in why:
        yield "Add the nodes to ignoreip in /etc/fail2ban/jail.local. Then:"
        yield "$ fail2ban-client reload"
        yield from (sh("$ fail2ban-client unban -- {}", peer) for peer in peers)
    elif "crowdsec" in why:
        yield from (sh("$ cscli decisions delete --ip {}", peer) for peer in peers)
        yield "Then add the nodes to a CrowdSec allowlist."
    elif tool == "ufw" and place.keeper.hopeless:
        path = "/etc/ufw/before.rules" if through[0].peer.family == 4 else "/etc/ufw/before6.rules"
        yield f"Add to {path}, before that rule:"
        yield from (f"  -A {rule.chain} {' '.join(plain(gate))} -j ACCEPT" for gate in through)
        yield "$ ufw reload"
    elif tool == "ufw":
        yield "ufw already has these rules, but they come too late. Move them to the top:"
        yield "$ ufw status numbered"
        for gate in through:
            (one,) = opening(
                place._replace(keeper=place.keeper._replace(first=True)), gate, tag=f"{TAG}:FW001"
            )
            yield sh("$ {}", one.undo)
            yield sh("$ {}", one.do)
    elif tool == "firewalld" and "panic" in why:
        yield "$ firewall-cmd --panic-off"
    elif tool == "firewalld":
        yield "Find out what created this rule: zones, policies, direct rules or rp_filter."
        yield "$ firewall-cmd --list-all-zones"
        yield "$ firewall-cmd --list-all-policies"
        yield "$ firewall-cmd --direct --get-all-rules"
        yield "These packets must be accepted:"
        yield from lines_of(through)
    else:
        yield "Find out which program created this rule. These packets must be accepted before it:"
        yield from lines_of(through)


def lines_of(through: tuple[Gate, ...]) -> Iterator[str]:
    """The packets, for people."""
    for gate in through:
        way = "from" if gate.direction is Direction.IN else "to"
        on = f" on {gate.interface}" if gate.interface else ""
        yield f"  {gate.protocol}/{gate.ports('-')} {way} {gate.peer}{on}"


def obstacles_of(crossing: Crossing, corosync: Corosync) -> list[blocked.Obstacle]:
    rules, host = crossing.rules, crossing.host
    return [] if isinstance(host, Unknown) else list(blocked.obstacles(rules, corosync, host))


@repairs("FW001", "RUN004", "RUN005")
def perhaps_blocked(context: Context, corosync: Corosync, crossing: Crossing) -> Repairs:
    """Links are down, and a rule with unknown effect may be the cause."""
    found = obstacles_of(crossing, corosync)
    if any(one.standing in (Standing.SHUT, Standing.LUCK) for one in found):
        return
    for one in found:
        if one.text:
            own = tuple(r for r in context.found if r.finding.data == one)
            yield context.procedure(
                f"check whether the firewall drops {one.what}",
                f"the effect of a rule is uncertain: {one.why}",
                f"The rule in {one.place}: {one.text}",
                "Do its counters grow while a link is down?",
                "$ nft list ruleset",
                "$ iptables-save --counters",
                "If so, these packets must be accepted before it:",
                *lines_of(gates(one.packets)),
                cures=own or context.found,
            )


@repairs("FW002")
def narrower(
    context: Context,
    corosync: Corosync,
    crossing: Crossing,
    units: FirewallUnits | Unknown,
) -> Repairs:
    host = crossing.host
    if isinstance(host, Unknown):
        return
    rules = crossing.rules
    incoming = [p for p in packets(corosync, host) if p.direction is Direction.IN]
    ports: dict[tuple[str, int], list[str]] = {}
    doors = list(blocked.doors(rules, corosync, host))
    for door in doors:
        ports.setdefault((door.rule.place, door.rule.number), []).append(door.what)
    for door in doors:
        opened = ports.pop((door.rule.place, door.rule.number), [])
        table = table_of(rules, door.rule)
        theirs = [p for p in incoming if f"{p.protocol}/{p.destination_port}" in opened]
        if table and theirs:
            found = keeper(table, door.rule)
            by_service = _by_service(found, units)
            narrow = _serve if by_service else _narrow
            numbers = {what.split("/")[1] for what in opened}
            more = () if by_service else more_ports(door.rule.text, numbers)
            removable = not more or found.tool == "nft"
            away = [*_away(found, door.rule, more, by_service)] if removable else []
            also = [f"It also allows port {', '.join(more)}. That does not change."] if more else []
            cures = tuple(cure for hit, (cure,) in context.each(blocked.Door) if hit.what in opened)
            yield context.procedure(
                f"allow {' and '.join(opened)} only from the other nodes",
                "other hosts may rely on the rule that allows everyone",
                f"  The rule in {door.rule.place}: {door.rule.text}",
                *also,
                "Run this on every node. It allows the other nodes before it removes the old rule:"
                if away
                else "Run this on every node. It allows the other nodes:",
                "$ " + all_or_nothing(*narrow(table, door.rule, gates(theirs)), *away),
                *_rest(found, more, by_service),
                cures=cures,
            )


def more_ports(text: str, opened: set[str]) -> tuple[str, ...]:
    """The other ports that a rule allows, as in its text."""
    found = _PORTS.search(text)
    ranges = re.findall(r"(\d+)(?:[:-](\d+))?", found[1]) if found else []
    more = []
    for low, high in ranges:
        first = int(low)
        for port in sorted(int(one) for one in opened):
            if first <= port <= int(high or low):
                more += [_range(first, port - 1)]
                first = port + 1
        more += [_range(first, int(high or low))]
    return tuple(filter(None, more))


def _range(low: int, high: int) -> str:
    return "" if high < low else f"{low}" if low == high else f"{low}-{high}"


def _narrow(table: Table, rule: Rule, through: tuple[Gate, ...]) -> Iterator[Command]:
    place = Place(keeper(table, rule), rule.table, rule.chain)
    place = place._replace(keeper=place.keeper._replace(hopeless="", first=False))
    for gate in through:
        for one in opening(place, gate, tag=f"{TAG}:FW002"):
            yield sh("{}", one.do)


def _by_service(found: Keeper, units: FirewallUnits | Unknown) -> bool:
    """Returns whether firewalld's service for clusters allows the port, or this is unknown."""
    if found.tool != "firewalld":
        return False
    known = () if isinstance(units, Unknown) else units.runtime
    theirs = [zone for zone in known if found.scope == f"--zone={zone.name}"]
    return not theirs or SERVICE in theirs[0].services


def _serve(table: Table, rule: Rule, through: tuple[Gate, ...]) -> Iterator[Command]:
    """Allows the whole service: otherwise pcsd, pacemaker_remote and DLM would be blocked, too."""
    where = keeper(table, rule).scope
    for peer in dict.fromkeys(gate.peer for gate in through):
        rich = f'rule family="ipv{peer.family}" source address="{peer}" service name="{SERVICE}" accept'
        for option in (["--permanent", where], [where]):
            yield sh("firewall-cmd {}", [*filter(None, option), f"--add-rich-rule={rich}"])


def _away(found: Keeper, rule: Rule, more: tuple[str, ...], by_service: bool) -> Iterator[Command]:
    """Removes the rule, or the cluster's ports from it; nothing if a human must choose."""
    if found.tool == "nft" and more:
        text = _PORTS.sub(f"dport {{ {', '.join(more)} }}", rule.text, count=1)
        yield sh("nft {}", f"replace rule {rule.place} handle {rule.number} {text}")
    elif found.tool == "nft":
        yield sh("nft delete rule {} handle {}", rule.place.split(" ", 2), rule.number)
    elif found.tool == "firewalld" and by_service:
        for option in (["--permanent", found.scope], [found.scope]):
            yield sh("firewall-cmd {}", [*filter(None, option), f"--remove-service={SERVICE}"])
    elif found.tool not in ("ufw", "firewalld"):
        name = rule.table.partition(" ")[2]
        yield sh("{} -t {} -D {}", found.tool, name, words(rule.text)[1:])


def _rest(found: Keeper, more: tuple[str, ...], by_service: bool) -> Iterator[str]:
    """The remaining steps."""
    if by_service:
        yield "Also allow other hosts that use pcsd, pacemaker_remote, DLM, booth or qnetd on this node."
    elif found.tool == "ufw":
        yield "Then remove the rule: ufw status numbered; ufw delete NUMBER"
    elif found.tool == "firewalld":
        remove = sh("firewall-cmd --permanent {} --remove-port=PORT/udp", found.scope or [])
        yield f"Then remove the rule: {remove}; firewall-cmd --reload"
    elif more and found.tool != "nft":
        yield f"Then replace the rule with one that only allows port {', '.join(more)}."
    if found.tool not in ("ufw", "firewalld"):
        yield _AT_BOOT


@repairs("FW008")
def neighbours(context: Context) -> Repairs:
    for one in context.found:
        place = one.finding.at.source.name
        chain = place.rpartition(" ")[2]
        if chain.isupper():
            order = sh("$ ip6tables -I {} -p ipv6-icmp -j ACCEPT    # or ip6tables-legacy", chain)
        else:
            kinds = "{ nd-neighbor-solicit, nd-neighbor-advert }"
            order = sh("$ nft insert rule {} icmpv6 type {} accept", place.split(" ", 2), kinds)
        yield context.procedure(
            "allow IPv6 neighbour discovery",
            "hadoctor can only open ports, and neighbour discovery has none",
            f"The blocking rule in {place}: {one.finding.at.text}",
            order,
            _AT_BOOT,
            "$ ip -6 neigh    # the other nodes must be REACHABLE",
            cures=(one,),
        )


@repairs("FW006")
def one_manager(context: Context, firewall: FirewallUnits) -> Repairs:
    boots = [unit.name for unit in firewall.units if unit.boots]
    off = {"ufw": "ufw disable", "firewalld": "systemctl disable --now firewalld"}
    yield context.procedure(
        "manage the firewall with only one program",
        "hadoctor cannot know which rules you want",
        f"Several are loaded at boot: {', '.join(boots)}. Choose one and move all rules to it:",
        *("$ " + _SHOWN[name] for name in boots if name in _SHOWN),
        "Then disable the other one, on one node at a time. Work at the console:",
        *("  " + off.get(name, sh("systemctl disable -- {}", name)) for name in boots),
        "After each node, all links must be connected: corosync-cfgtool -s",
    )


_SHOWN = {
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
def begins_with_the_next_start(
    context: Context, firewall: FirewallUnits, corosync: Corosync
) -> Repairs:
    for one in passing(firewall.runtime, firewall.permanent, ports_of(corosync)):
        cures = tuple(r for r in context.found if r.finding.data == one)
        if cures and not one.now:
            where = sh("firewall-cmd --zone={}", one.zone)
            yield context.procedure(
                f"apply or remove firewalld's permanent {one.what}",
                "it may have been removed from the running firewall on purpose",
                "Either apply it now:",
                sh("  {} {}", where, one.option("add")),
                "or remove it permanently:",
                sh("  {} --permanent {}", where, one.option("remove")),
                cures=cures,
            )
