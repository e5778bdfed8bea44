"""Checks whether the agent IPaddr2 finds a network and an interface for its address on this node.

The logic follows the agent's findif.sh (resource-agents 4.12, tested with `ip route list match`)."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.routing import NetworkRoutes
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.networks import ADDRESS_BITS, Network, network
from hadoctor.model.pacemaker.floating_addresses import FloatingAddress
from hadoctor.model.pacemaker.settings import setting_text


class VipFault(NamedTuple):
    """The reason why IPaddr2 cannot start an address on this node."""

    message: str
    line: str
    """The command output that shows the fault."""


def find_vip_fault(
    vip: FloatingAddress, interfaces: Interfaces, routes: NetworkRoutes
) -> VipFault | None:
    """Returns what prevents the agent from starting the address here, or None if nothing does or that is
    unknown."""
    literal, nic = vip.literal, setting_text(vip.nic).partition(":")[0]
    # If this node already has the address, there is evidently an interface for it.
    if literal is None or literal.loopback or interfaces.find_address(literal) is not None:
        return None
    # Maps each name of an interface, including its alternative names, to its main name.
    names: dict[str, str] = {}
    if nic:
        names = {interface.name: interface.name for interface in interfaces.interfaces}
        names |= {
            alias: interface.name
            for interface in interfaces.interfaces
            for alias in interface.altnames
        }
    if nic and nic not in names:
        return VipFault(f"this node has no interface '{nic}'", ", ".join(names.values()))
    has_mask = setting_text(vip.mask) != ""
    # With both nic and a netmask, the agent needs no route. RES005 reports an unreadable netmask.
    if (nic and has_mask) or (has_mask and vip.length is None):
        return None
    max_length = vip.length if vip.length is not None else ADDRESS_BITS[literal.family]
    networks = _routed_networks(routes, literal.family)
    for subnet, device in networks:
        if (
            subnet.length <= max_length
            and subnet.holds(literal)
            and (not nic or device == names[nic])
        ):
            return None
    shown = f"{literal}/{vip.length}" if vip.length is not None else str(literal)
    on_nic = f" on '{nic}'" if nic else ""
    line = ", ".join(f"{subnet} ({device})" for subnet, device in networks) or "none"
    return VipFault(f"this node has no network{on_nic} that contains {shown}", line)


@lru_cache(maxsize=64)
def _routed_networks(routes: NetworkRoutes, family: int) -> tuple[tuple[Network, str], ...]:
    """Returns the routed networks of one address family, each with its interface."""
    networks = []
    for route in routes.routes:
        text, _, length = route.network.partition("/")
        literal = parse(text)
        prefix = int(length) if length.isdecimal() and len(length) < 4 else None
        if not isinstance(literal, IpLiteral) or literal.family != family:
            continue
        if prefix is not None and prefix <= ADDRESS_BITS[family]:
            networks.append((network(literal, prefix), route.interface))
    return tuple(networks)
