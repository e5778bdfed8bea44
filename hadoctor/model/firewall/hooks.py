"""The path of a packet through a node: which chains see it, in which order, and what they know
about it.

Source: Linux, net/netfilter (nf_hooks, nf_conntrack, nft_meta, nft_ct).
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.firewall.packet import Cast, Direction, Packet, Ports, State
from hadoctor.model.firewall.ruleset import Chain, Field, RuleSet, Table, Values
from hadoctor.model.firewall.words import PROTOCOLS

TRACKING = -200
"""The priority at which connection tracking looks at packets."""
DISCOVERY = "icmpv6"
"""The only ICMPv6 messages considered here are those of neighbour discovery, which are never
tracked."""
_NONE = Ports(-1, -1)
_WAYS = {
    Direction.IN: ("ingress", "prerouting", "input"),
    Direction.OUT: ("output", "postrouting", "egress"),
}
_FAMILIES = {4: ("ip", "inet"), 6: ("ip6", "inet")}


class Stop(NamedTuple):
    """A base chain on the path."""

    table: Table
    chain: Chain
    surely: bool
    """Whether the packet certainly passes it. For chains of an interface or a bridge this is
    unknown."""
    doubt: str = ""


def stops(ruleset: RuleSet, packet: Packet) -> Iterator[Stop]:
    """The base chains on the packet's path, in the kernel's order."""
    way = _WAYS[packet.direction]
    found = []
    for table in ruleset.tables:
        if table.dormant:
            continue
        for chain in table.chains.values():
            stop = _stop(table, chain, packet) if chain.hook in way else None
            if stop:
                found.append(stop)
    yield from sorted(found, key=lambda s: (way.index(s.chain.hook), s.chain.priority))


def _stop(table: Table, chain: Chain, packet: Packet) -> Stop | None:
    if table.family == "bridge":
        return Stop(table, chain, False, "it only applies to bridges")
    if chain.hook in ("ingress", "egress"):
        if table.family not in ("netdev", "inet"):
            return None
        if chain.devices and packet.interface:
            # The underlying devices (of a bond, a VLAN, a bridge) are not known here.
            return Stop(table, chain, True) if packet.interface in chain.devices else None
        return Stop(table, chain, False, "its interfaces are unknown")
    return Stop(table, chain, True) if table.family in _FAMILIES[packet.family] else None


def values(packet: Packet, stop: Stop, untracked: bool | None) -> Values:
    """The values that a rule in this chain sees. `untracked`: whether a rule has disabled
    connection tracking for the packet; None if uncertain."""
    incoming = packet.direction is Direction.IN
    state: str | None = None
    way: str | None = None
    if stop.table.family in ("netdev", "bridge") or stop.chain.hook in ("ingress", "egress"):
        # Connection tracking works differently there.
        pass
    elif untracked:
        state = "untracked"
    elif stop.chain.priority <= TRACKING and stop.chain.hook in ("prerouting", "output"):
        # Not looked up yet: the state is invalid, unless a rule has disabled tracking.
        state = "invalid" if untracked is False else None
    elif packet.protocol == DISCOVERY:
        state = "untracked"
    elif untracked is False:
        state = packet.state.value
        way = "original" if packet.state is State.NEW else None
    interface = packet.interface or None
    ports = packet.source_port, packet.destination_port
    message = _NONE
    if packet.protocol == DISCOVERY:
        ports, message = (_NONE, _NONE), packet.destination_port
    known = stop.table.family != "bridge"
    return {
        Field.FAMILY: (packet.family, packet.family),
        Field.PROTOCOL: (PROTOCOLS[packet.protocol], PROTOCOLS[packet.protocol]),
        Field.SADDR: (packet.source.value, packet.source.value),
        Field.DADDR: (packet.destination.value, packet.destination.value),
        Field.SPORT: (ports[0].low, ports[0].high),
        Field.DPORT: (ports[1].low, ports[1].high),
        Field.MESSAGE: (message.low, message.high),
        Field.IIF: (interface if incoming else "") if known else None,
        Field.OIF: ("" if incoming else interface) if known else None,
        Field.STATE: state,
        # Rules that rewrite addresses are on the path, too, and make the result uncertain.
        Field.STATUS: "none",
        Field.WAY: way,
        Field.CAST: _cast(packet),
        Field.SOURCE_TYPE: _source(packet),
        Field.DESTINATION_TYPE: _type(packet),
        Field.RETURN: _return(packet),
    }


def _cast(packet: Packet) -> str | None:
    if packet.direction is Direction.OUT:
        return None
    return "host" if packet.cast is Cast.UNICAST else packet.cast.value


def _source(packet: Packet) -> str | None:
    if packet.direction is Direction.OUT or packet.itself:
        return "local"
    # An IPv6 address without a route has the type unreachable, not unicast.
    return "unicast" if packet.family == 4 or packet.returns is not False else None


def _type(packet: Packet) -> str:
    if packet.cast is not Cast.UNICAST:
        return "multicast" if packet.cast is Cast.MULTICAST else "broadcast"
    return "local" if packet.direction is Direction.IN or packet.itself else "unicast"


def _return(packet: Packet) -> str | None:
    if packet.returns is None or packet.direction is Direction.OUT:
        return None
    return "found" if packet.returns else "missing"
