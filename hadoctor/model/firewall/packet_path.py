"""The path of a packet through a node: which chains see it, in which order, and what they know about
it.

Source: Linux, net/netfilter (nf_hooks, nf_conntrack, nft_meta, nft_ct)."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.firewall.packets import (
    ConnectionState,
    DestinationKind,
    Direction,
    Packet,
    Ports,
)
from hadoctor.model.firewall.ruleset import Chain, FieldValues, PacketField, RuleSet, Table
from hadoctor.model.firewall.value_notation import PROTOCOLS

CONNTRACK_PRIORITY = -200
"""The priority at which connection tracking looks at packets."""
NEIGHBOUR_DISCOVERY = "icmpv6"
"""The only ICMPv6 messages considered here are those of neighbour discovery, which are never
tracked."""
_NO_PORTS = Ports(-1, -1)
"""Stands for ports or an ICMPv6 type that a packet does not have: no number in a rule matches it."""
_HOOKS = {
    Direction.IN: ("ingress", "prerouting", "input"),
    Direction.OUT: ("output", "postrouting", "egress"),
}
"""The netfilter hooks that a packet passes, in order."""
_TABLE_FAMILIES = {4: ("ip", "inet"), 6: ("ip6", "inet")}
"""The families of the tables that see a packet, by IP version."""


class PathStep(NamedTuple):
    """A base chain on the path of a packet."""

    table: Table
    chain: Chain
    is_certain: bool
    """Whether the packet certainly passes through the chain. For chains of an interface or a bridge this
    can be unknown."""
    why_uncertain: str = ""
    """Why it is uncertain whether the packet passes through the chain."""


def path_steps(ruleset: RuleSet, packet: Packet) -> Iterator[PathStep]:
    """Yields the base chains on the packet's path, in the kernel's order."""
    hooks = _HOOKS[packet.direction]
    path = []
    for table in ruleset.tables:
        if table.dormant:
            continue
        for chain in table.chains.values():
            path_step = _path_step(table, chain, packet) if chain.hook in hooks else None
            if path_step:
                path.append(path_step)
    yield from sorted(path, key=lambda step: (hooks.index(step.chain.hook), step.chain.priority))


def _path_step(table: Table, chain: Chain, packet: Packet) -> PathStep | None:
    """Returns the chain as a step on the packet's path, or None if the chain never sees the packet."""
    if table.family == "bridge":
        return PathStep(table, chain, False, "it only applies to bridges")
    if chain.hook in ("ingress", "egress"):
        if table.family not in ("netdev", "inet"):
            return None
        if chain.devices and packet.interface:
            # The underlying devices (of a bond, a VLAN, a bridge) are not known here.
            return PathStep(table, chain, True) if packet.interface in chain.devices else None
        return PathStep(table, chain, False, "its interfaces are unknown")
    return PathStep(table, chain, True) if table.family in _TABLE_FAMILIES[packet.family] else None


def field_values(packet: Packet, step: PathStep, is_untracked: bool | None) -> FieldValues:
    """Returns the values of the packet's fields as a rule in this chain sees them.

    `is_untracked` says whether a rule has disabled connection tracking for the packet; None if
    uncertain."""
    incoming = packet.direction is Direction.IN
    state: str | None = None
    ct_direction: str | None = None
    if step.table.family in ("netdev", "bridge") or step.chain.hook in ("ingress", "egress"):
        # Connection tracking works differently in these tables and hooks, so the state stays unknown.
        pass
    elif is_untracked:
        state = "untracked"
    elif step.chain.priority <= CONNTRACK_PRIORITY and step.chain.hook in ("prerouting", "output"):
        # Not looked up yet: the state is invalid, unless a rule has disabled tracking.
        state = "invalid" if is_untracked is False else None
    elif packet.protocol == NEIGHBOUR_DISCOVERY:
        state = "untracked"
    elif is_untracked is False:
        state = packet.state.value
        # In an established connection, either end may have sent the first packet.
        ct_direction = "original" if packet.state is ConnectionState.NEW else None
    interface = packet.interface or None
    ports = packet.source_port, packet.destination_port
    icmp_type = _NO_PORTS
    if packet.protocol == NEIGHBOUR_DISCOVERY:
        # An ICMPv6 `Packet` keeps its message type in `destination_port`.
        ports, icmp_type = (_NO_PORTS, _NO_PORTS), packet.destination_port
    knows_interface = step.table.family != "bridge"
    return {
        PacketField.FAMILY: (packet.family, packet.family),
        PacketField.PROTOCOL: (PROTOCOLS[packet.protocol], PROTOCOLS[packet.protocol]),
        PacketField.SADDR: (packet.source.value, packet.source.value),
        PacketField.DADDR: (packet.destination.value, packet.destination.value),
        PacketField.SPORT: (ports[0].low, ports[0].high),
        PacketField.DPORT: (ports[1].low, ports[1].high),
        PacketField.ICMPV6_TYPE: (icmp_type.low, icmp_type.high),
        PacketField.IIF: (interface if incoming else "") if knows_interface else None,
        PacketField.OIF: ("" if incoming else interface) if knows_interface else None,
        PacketField.STATE: state,
        # The packet is assumed not to be rewritten by NAT. If a NAT rule does match it, that rule has the
        # action UNKNOWN and so makes the verdict uncertain anyway.
        PacketField.STATUS: "none",
        PacketField.CT_DIRECTION: ct_direction,
        PacketField.DESTINATION_KIND: _packet_type(packet),
        PacketField.SOURCE_TYPE: _source_type(packet),
        PacketField.DESTINATION_TYPE: _destination_type(packet),
        PacketField.SYMMETRIC_ROUTE: _return_route(packet),
    }


def _packet_type(packet: Packet) -> str | None:
    """Returns nft's `pkttype` of an incoming packet; None (unknown) for an outgoing one."""
    if packet.direction is Direction.OUT:
        return None
    return (
        "host"
        if packet.destination_kind is DestinationKind.UNICAST
        else packet.destination_kind.value
    )


def _source_type(packet: Packet) -> str | None:
    """Returns the type of the source address according to the routing table; None if unknown."""
    if packet.direction is Direction.OUT or packet.is_sent_to_itself:
        return "local"
    # In IPv6, a sender to which there is no route has the type unreachable, not unicast. So the type is
    # unknown if no route back leads through this interface.
    return "unicast" if packet.family == 4 or packet.has_symmetric_route is not False else None


def _destination_type(packet: Packet) -> str:
    if packet.destination_kind is not DestinationKind.UNICAST:
        return "multicast" if packet.destination_kind is DestinationKind.MULTICAST else "broadcast"
    return "local" if packet.direction is Direction.IN or packet.is_sent_to_itself else "unicast"


def _return_route(packet: Packet) -> str | None:
    if packet.has_symmetric_route is None or packet.direction is Direction.OUT:
        return None
    return "found" if packet.has_symmetric_route else "missing"
