"""The tools that manage a firewall, and the commands and files with which each accepts packets."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.model.address import Literal
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall import ruleset
from hadoctor.model.firewall.evaluate import Blocked, walked
from hadoctor.model.firewall.packets import SERVICES, Direction, Packet, State
from hadoctor.model.firewall.ruleset import Action, Rule, RuleSet, Table

# Which tool manages the rules of a node, according to firewalld itself and to traces in the
# rules.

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
    rules = (
        (table, rule) for table in ruleset.tables for c in table.chains.values() for rule in c.rules
    )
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
        found = _managers_firewalld(table, rule)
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


def _managers_firewalld(table: Table, rule: Rule) -> Keeper | None:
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
            spans = {family: ruleset.cidr(text, family) for family in (4, 6)}
            span = spans[source.family]
            if spans[4] is None and spans[6] is None:
                return None
            if span and span[0] <= source.value <= span[1]:
                return zone
    by_interface = next((z for z in known if interface in z.interfaces), None)
    return by_interface or next((z for z in known if z.default), None)


# Differences between firewalld's runtime and permanent configuration that matter to a cluster.
#
# Only what a cluster needs is compared: there may be many temporary rules, for good reasons (e.g.
# from fail2ban).

SERVICE = "high-availability"
"""firewalld's service for the ports of a cluster."""
HELPERS = frozenset(service.port for service in SERVICES)
_PORTS = re.compile(r"(?<![\d.])(\d{2,5})(?:-(\d{2,5}))?(?![\d.])")


class Passing(NamedTuple):
    zone: str
    what: str
    """`service high-availability`, `port 5405/udp`, or a rich rule."""
    now: bool
    """True if it is only in the runtime configuration, False if only in the permanent one."""

    def option(self, verb: str) -> str:
        """The option of firewall-cmd to `add`, `remove` or `query` it."""
        kind, _, rest = self.what.partition(" ")
        return f"--{verb}-rich-rule={self.what}" if kind == "rule" else f"--{verb}-{kind}={rest}"


def ports_of(corosync: Corosync) -> set[int]:
    """The ports that the links may use."""
    return {port for link in corosync.links for port in (link.port, link.port - 1)} or {5405}


def passing(
    runtime: Sequence[Zone], permanent: Sequence[Zone], ports: Collection[int]
) -> Iterator[Passing]:
    """`ports`: the ports of corosync's links."""
    wanted = HELPERS | set(ports)
    lasting = {zone.name: zone for zone in permanent}
    for zone in runtime:
        other = lasting.get(zone.name)
        if other is None:
            continue
        now, then = set(_entries(zone, wanted)), set(_entries(other, wanted))
        for what in sorted(now ^ then):
            yield Passing(zone.name, what, what in now)


def _entries(zone: Zone, wanted: Collection[int]) -> Iterator[str]:
    if SERVICE in zone.services:
        yield f"service {SERVICE}"
    for port in zone.ports:
        if _about(port, wanted):
            yield f"port {port}"
    for rich in zone.rich:
        if SERVICE in rich or _about(rich, wanted):
            yield rich


def _about(text: str, wanted: Collection[int]) -> bool:
    spans = ((int(low), int(high or low)) for low, high in _PORTS.findall(text))
    return any(low <= port <= high for low, high in spans for port in wanted)


# Whether a service loads a certain file of firewall rules at boot.


def names(text: str, path: str) -> bool:
    """Returns whether a text, such as the ExecStart of a service, contains exactly this path and not just a
    longer one."""
    return re.search(rf"(?<![\w./-]){re.escape(path)}(?![\w./-])", text) is not None


# Commands that accept packets from peers, and that revert this, for the tool that manages the
# rules.
#
# Commands are lists of words; nothing is run here. They only add rules, and only for peers, never for
# everybody.

Argv = tuple[str, ...]
TAG = "hadoctor"
"""The prefix of the comments on our own rules."""


class Gate(NamedTuple):
    """Packets of one peer on one interface, with consecutive ports."""

    direction: Direction
    protocol: str
    peer: Literal
    """The sender of incoming packets, or the receiver of outgoing ones."""
    interface: str
    low: int
    high: int
    """The destination ports."""

    def ports(self, dash: str) -> str:
        return f"{self.low}" if self.low == self.high else f"{self.low}{dash}{self.high}"


class Place(NamedTuple):
    """Where packets are blocked."""

    keeper: Keeper
    table: str
    chain: str
    """The base chain; a rule at its head takes precedence."""


class Opening(NamedTuple):
    """A rule that accepts packets. nft deletes rules by a handle that it assigns itself, so there
    is no `undo` for it; `tag`, the rule's comment, identifies the rule."""

    place: Place
    rule: Argv
    """The words of the rule, without its comment if that is `tag`."""
    tag: str
    do: Argv = ()
    undo: Argv = ()
    done: Argv = ()
    """A command that exits with 0 if the rule exists; empty if the tool has no such command."""
    lasts: bool = False
    """Whether the rule survives a reboot."""
    scope: str = ""
    """firewalld: the zone or policy with the rule, `--zone=public` or `--policy=NAME`."""


def obstacles(ruleset: RuleSet, packet: Packet) -> Iterator[tuple[Place, Rule]]:
    """Every base chain that blocks a packet, with the blocking rule: each has to be opened. A
    packet that can be a reply must also be accepted as one."""
    states = (State.NEW, State.ESTABLISHED) if packet.replies else (packet.state,)
    for state in states:
        for stop, verdict in walked(ruleset, packet._replace(state=state)):
            if isinstance(verdict, Blocked):
                found = keeper(stop.table, verdict.rule)
                yield Place(found, stop.table.label, stop.chain.name), verdict.rule


def gates(packets: Iterable[Packet]) -> tuple[Gate, ...]:
    """The packets by peer and interface, with consecutive ports combined."""
    ports: dict[tuple[Direction, str, Literal, str], set[int]] = {}
    for packet in packets:
        key = packet.direction, packet.protocol, packet.other, packet.interface
        to = packet.destination_port
        ports.setdefault(key, set()).update(range(to.low, to.high + 1))
    found = []
    for (direction, protocol, peer, interface), numbers in ports.items():
        for low, high in _runs(sorted(numbers)):
            found.append(Gate(direction, protocol, peer, interface, low, high))
    return tuple(found)


def _runs(numbers: list[int]) -> Iterator[tuple[int, int]]:
    start = 0
    for at in range(1, len(numbers) + 1):
        if at == len(numbers) or numbers[at] != numbers[at - 1] + 1:
            yield numbers[start], numbers[at - 1]
            start = at


def opening(place: Place, gate: Gate, *, zone: str = "", tag: str = TAG) -> tuple[Opening, ...]:
    """The rules that accept a gate's packets there. Empty if no rule of that tool can do it, or if
    firewalld's zone is unknown. `zone`: the zone that applies to the packets, for blocking rules
    that do not tell their zone or policy."""
    tool = place.keeper.tool
    if place.keeper.hopeless:
        return ()
    if tool == "ufw":
        return (_ufw(gate, place, tag),)
    if tool == "firewalld":
        scope = place.keeper.scope or (f"--zone={zone}" if zone else "")
        return tuple(_opening_firewalld(gate, place, scope, tag)) if scope else ()
    if tool == "nft":
        rule = _nft(gate)
        do = ("nft", "insert", "rule", *place.table.split(" ", 1), place.chain, *rule)
        return (Opening(place, rule, tag, (*do, "comment", f'"{tag}"')),)
    return (_iptables(gate, place, tag),) if tool else ()


def _ufw(gate: Gate, place: Place, tag: str) -> Opening:
    incoming = gate.direction is Direction.IN
    on = ("on", gate.interface) if gate.interface else ()
    ends = (
        ("from", str(gate.peer), "to", "any") if incoming else ("from", "any", "to", str(gate.peer))
    )
    rule: Argv = ("allow", gate.direction.value, *on, "proto", gate.protocol)
    rule = (*rule, *ends, "port", gate.ports(":"))
    before = ("prepend",) if place.keeper.first else ()
    do = ("ufw", *before, *rule, "comment", tag)
    return Opening(place, rule, tag, do, ("ufw", "delete", *rule), lasts=True)


def _opening_firewalld(gate: Gate, place: Place, scope: str, tag: str) -> Iterator[Opening]:
    """The rule for the runtime and for the permanent configuration, because a reload would drop
    temporary rules of other services. Outgoing packets need policies; zones are for incoming ones.
    """
    incoming = gate.direction is Direction.IN
    if not incoming and scope.startswith("--zone"):
        return
    priority = f' priority="{place.keeper.priority}"' if place.keeper.priority else ""
    rule = (
        f'rule{priority} family="ipv{gate.peer.family}"'
        f' {"source" if incoming else "destination"} address="{gate.peer}"'
        f' port port="{gate.ports("-")}" protocol="{gate.protocol}" accept'
    )
    for when in (("--permanent",), ()):
        command = ("firewall-cmd", *when, scope)
        add, remove, ask = (
            (*command, f"--{verb}-rich-rule={rule}") for verb in ("add", "remove", "query")
        )
        yield Opening(place, (rule,), tag, add, remove, ask, bool(when), scope)


def _nft(gate: Gate) -> Argv:
    incoming = gate.direction is Direction.IN
    words: list[str] = []
    if gate.interface:
        words += ["iifname" if incoming else "oifname", f'"{gate.interface}"']
    words += ["ip" if gate.peer.family == 4 else "ip6", "saddr" if incoming else "daddr"]
    return (*words, str(gate.peer), gate.protocol, "dport", gate.ports("-"), "accept")


def plain(gate: Gate) -> Argv:
    """The match for a gate's packets in iptables syntax, in the order in which iptables prints it."""
    incoming = gate.direction is Direction.IN
    on = (("-i" if incoming else "-o"), gate.interface) if gate.interface else ()
    to = ("-p", gate.protocol, "-m", gate.protocol, "--dport", gate.ports(":"))
    return ("-s" if incoming else "-d", str(gate.peer), *on, *to)


def _iptables(gate: Gate, place: Place, tag: str) -> Opening:
    command = (place.keeper.tool, "-w", "-t", place.table.partition(" ")[2])
    rule = (*plain(gate), "-m", "comment", "--comment", tag, "-j", "ACCEPT")
    do, undo, done = ((*command, verb, place.chain, *rule) for verb in ("-I", "-D", "-C"))
    return Opening(place, rule, tag, do, undo, done)


# The files with the firewall rules for the next boot, and how to add rules to them.

_WORDLESS = re.compile(r'"[^"\n]*"|#[^\n]*')
_INCLUDE = re.compile(r'^\s*include\s+"([^"\n]+)"', re.MULTILINE)


def includes(text: str) -> list[str]:
    """The files, or file patterns, that an nft rules file includes."""
    return _INCLUDE.findall(text)


def makes(text: str, table: str, chain: str) -> bool:
    """Returns whether an nft rules file creates a chain. `table`: with its family."""
    family, _, name = table.partition(" ")
    text = _WORDLESS.sub("", text)
    kind = rf"(?:{family}\s+)?" if family == "ip" else rf"{family}\s+"
    for found in re.finditer(rf"\btable\s+{kind}{re.escape(name)}\s*\{{", text):
        if re.search(rf"\bchain\s+{re.escape(chain)}\s*\{{", _block(text, found.end())):
            return True
    return bool(re.search(rf"\badd\s+chain\s+{kind}{re.escape(name)}\s+{re.escape(chain)}\b", text))


def _block(text: str, start: int) -> str:
    depth = 1
    for brace in re.finditer(r"[{}]", text[start:]):
        depth += 1 if brace[0] == "{" else -1
        if depth == 0:
            return text[start : start + brace.start()]
    return text[start:]


def with_nft(text: str, opened: Iterable[Opening]) -> str:
    """Appends rules to an nft rules file: each goes to the head of its chain, after all chains are
    created."""
    lines = []
    for one in opened:
        words = ("insert", "rule", one.place.table, one.place.chain, *one.rule)
        line = f'{" ".join(words)} comment "{one.tag}"'
        if line not in text.split("\n"):
            lines.append(line)
    joint = "" if not text or text.endswith("\n") else "\n"
    return text + joint + "".join(f"{line}\n" for line in lines) if lines else text


def with_iptables(text: str, opened: Iterable[Opening]) -> str:
    """Adds rules to a file for iptables-restore: at the head of their chain, after the table's
    other content."""
    lines = text.split("\n")
    for one in opened:
        table = one.place.table.partition(" ")[2]
        head = next((n for n, line in enumerate(lines) if line.strip() == f"*{table}"), None)
        if head is None:
            continue
        end = next((n for n in range(head, len(lines)) if lines[n].strip() == "COMMIT"), None)
        line = " ".join(("-I", one.place.chain, *map(_quoted, one.rule)))
        if end is not None and line not in lines[head:end]:
            lines.insert(end, line)
    return "\n".join(lines)


def _quoted(word: str) -> str:
    return f'"{word}"' if " " in word else word


# The rules of ufw, from the files in which it stores them.
#
# Source: ufw/common.py, match. For ufw, rules that differ only in action and comment are the same. It
# then does not add a new one, and deleting that would remove the old one.

FILES = ("/etc/ufw/user.rules", "/etc/ufw/user6.rules")
_MARK = "### tuple ### "


def known(texts: list[str], gate: Gate) -> bool:
    """Returns whether ufw already has a rule for a gate, whatever its action."""
    lines = (line for text in texts for line in text.splitlines() if line.startswith(_MARK))
    return any(line.removeprefix(_MARK).split()[1:7] == _words(gate) for line in lines)


def _words(gate: Gate) -> list[str]:
    """Protocol, port and address to, port and address from, direction and interface."""
    anywhere = "0.0.0.0/0" if gate.peer.family == 4 else "::/0"
    way = gate.direction.value + (f"_{gate.interface}" if gate.interface else "")
    ends = (
        (anywhere, str(gate.peer)) if gate.direction is Direction.IN else (str(gate.peer), anywhere)
    )
    return [gate.protocol, gate.ports(":"), ends[0], "any", ends[1], way]
