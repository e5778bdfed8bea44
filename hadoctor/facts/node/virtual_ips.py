"""Finds the virtual IPs that a node holds, and says whether clients can use them without a listener there."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.interfaces import HostAddress, Interfaces
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.model.firewall.closed_ports import client_packet, client_sources
from hadoctor.model.firewall.evaluate import Undecided, chain_verdicts
from hadoctor.model.firewall.packets import Ports
from hadoctor.model.firewall.ruleset import RuleSet
from hadoctor.model.pacemaker.agent_info import may_serve_clients
from hadoctor.model.pacemaker.floating_addresses import floating_addresses_by_service
from hadoctor.model.pacemaker.pacemaker import Pacemaker

_ANY_PORT = Ports(1, 65535)


class VirtualIp(NamedTuple):
    """An address that the cluster has put on this node."""

    resource: str
    address: HostAddress
    services: frozenset[str]
    """The primitives in its group, or colocated with it, that may serve clients."""

    def __str__(self) -> str:
        return str(self.address.literal)

    def may_be_translated(self, rules: RuleSet) -> bool:
        """Returns whether a NAT rule may send its clients elsewhere."""
        literal = self.address.literal
        packets = (
            client_packet(source, literal, 0, self.address.interface)._replace(
                protocol=protocol, destination_port=_ANY_PORT
            )
            for source in client_sources(rules, literal.family)
            for protocol in ("tcp", "udp")
        )
        return any(
            step.chain.kind == "nat" and isinstance(result, Undecided)
            for packet in packets
            for step, result in chain_verdicts(rules, packet)
        )


def virtual_ips(pacemaker: Pacemaker, interfaces: Interfaces) -> list[VirtualIp]:
    """Returns the virtual IPs on a node's interfaces."""
    found: dict[str, VirtualIp] = {}
    for top, addresses in pacemaker.cached(floating_addresses_by_service).items():
        for floating in addresses:
            if held := interfaces.find_address(floating.literal):
                name = floating.resource.id
                earlier = found[name].services if name in found else frozenset()
                found[name] = VirtualIp(name, held, earlier.union(_services_in(pacemaker, top)))
    return list(found.values())


def _services_in(pacemaker: Pacemaker, top: str) -> Iterator[str]:
    for resource in pacemaker.resources[top].primitives():
        if resource.agent is None or may_serve_clients(resource.agent.original_name):
            yield resource.id


def is_router(addresses: list[VirtualIp], sysctls: Sysctls) -> bool:
    """Returns whether a node's virtual IPs look like gateways. Forwarding alone does not show that, because
    hosts of containers enable it too."""
    networks = {item.address.network for item in addresses}
    is_at_an_end = any(
        item.address.literal.value - 1 == net.value
        or (net.broadcast and item.address.literal.value + 1 == net.broadcast.value)
        for item in addresses
        for net in [item.address.network]
    )
    return sysctls.get("net.ipv4.ip_forward") == "1" and (is_at_an_end or len(networks) > 1)
