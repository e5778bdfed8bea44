"""Allows cluster traffic, with the tool that manages the firewall. Only adds rules, and only for
the other nodes."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from fnmatch import fnmatch
from functools import cache
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.boot_firewall import BootFirewall
from hadoctor.facts.node.cluster_host import Crossing
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.firewall_units import FirewallUnits
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import BOOT_FILES, EDITOR
from hadoctor.model.firewall import obstacles as blocked
from hadoctor.model.firewall import stored, ufw_rules
from hadoctor.model.firewall.after_boot import worse
from hadoctor.model.firewall.judge import Standing
from hadoctor.model.firewall.lasting import passing, ports_of
from hadoctor.model.firewall.managers import zone_of, zones
from hadoctor.model.firewall.opening import TAG, Gate, Opening, Place, gates, obstacles, opening
from hadoctor.model.firewall.packet import Packet
from hadoctor.model.firewall.ruleset import Rule, RuleSet
from hadoctor.probe.world import World
from hadoctor.repair.planners.firewall_procedures import by_hand, lines_of, obstacles_of
from hadoctor.repair.procedure import Context, Repairs, repairs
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
        read = [self._world.read(path) for path in ufw_rules.FILES]
        texts = [data.decode("latin-1") for data in read if not isinstance(data, Unknown)]
        ways = (gate, gate._replace(interface=""))
        return next((one for one in ways if not ufw_rules.known(texts, one)), None)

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
        yield from ufw_rules.FILES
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
            after = stored.with_iptables(text, ours)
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
        one for one in ours if any(stored.makes(t, one.place.table, one.place.chain) for t in texts)
    )
    return stored.with_nft(text, lasting)


def _texts(text: str, world: World, depth: int) -> Iterator[str]:
    yield text
    for pattern in stored.includes(text) if depth else ():
        if pattern.startswith("/"):
            folder, wanted = os.path.split(pattern)
            names = world.names(folder)
            for name in () if isinstance(names, Unknown) else names:
                data = world.read(f"{folder}/{name}") if fnmatch(name, wanted) else None
                if isinstance(data, bytes):
                    yield from _texts(data.decode("latin-1"), world, depth - 1)
