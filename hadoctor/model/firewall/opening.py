"""Commands that accept packets from peers, and that revert this, for the tool that manages the
rules.

Commands are lists of words; nothing is run here. They only add rules, and only for peers, never for
everybody.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.address import Literal
from hadoctor.model.firewall.evaluate import Blocked, walked
from hadoctor.model.firewall.managers import Keeper, keeper
from hadoctor.model.firewall.packet import Direction, Packet, State
from hadoctor.model.firewall.ruleset import Rule, RuleSet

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
        return tuple(_firewalld(gate, place, scope, tag)) if scope else ()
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


def _firewalld(gate: Gate, place: Place, scope: str, tag: str) -> Iterator[Opening]:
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
