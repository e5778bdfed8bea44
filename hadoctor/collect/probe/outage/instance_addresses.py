"""Finds the address at which a node reaches an instance of a service."""

from __future__ import annotations

from collections.abc import Iterable
from functools import cached_property

from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.tasks.web_ports import ANY_ADDRESS, ANY_IPV4, ANY_IPV6, WebPort
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.request_targets import RequestTarget
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.pacemaker.floating_addresses import floating_addresses


class InstanceAddresses:
    """The addresses of a cluster's nodes and services, as the node of `world` knows them."""

    def __init__(self, world: World, local: LocalCluster) -> None:
        self._world, self._local = world, local

    def of(self, target: RequestTarget) -> IpLiteral | Unknown:
        """Returns the floating address if it leads to the instance. Otherwise returns an address of its node,
        in the network of the floating one if there is such a network."""
        if target.floating and not target.is_standby:
            return target.floating
        candidates = self._of_node(target.node)
        interfaces = self._interfaces if target.floating else None
        if target.floating and isinstance(interfaces, Interfaces):
            near = set(interfaces.in_network_of(target.floating))
            if near:
                own = [item.literal for item in near] if target.node == self._local.node else []
                candidates = [
                    address
                    for address in (*candidates, *sorted(own))
                    if near.intersection(interfaces.in_network_of(address))
                    if address not in self._floating_nodes
                ]
        if not candidates:
            return Unknown(f"hadoctor cannot tell at which address clients reach {target.node}")
        return candidates[0]

    def of_ports(
        self, target: RequestTarget, address: IpLiteral, ports: Iterable[WebPort]
    ) -> dict[tuple[str, int], WebPort]:
        """Returns the ports that clients can reach, by address and number, the usual ones first. `address`
        is that of the instance."""
        wildcards = ANY_ADDRESS, ANY_IPV4 if address.family == 4 else ANY_IPV6
        reached: dict[tuple[str, int], WebPort] = {}
        at_floating = set()
        for port in sorted(ports, key=lambda item: item.port not in (80, 443)):
            if port.address in wildcards:
                reached.setdefault((str(address), port.port), port)
                continue
            for literal in self._resolve(port.address):
                is_here = self._floating_nodes.get(literal) == target.node and not target.is_standby
                if literal == address or is_here:
                    reached[str(literal), port.port] = port
                elif literal == target.floating:
                    at_floating.add(port.port)
        # On a standby, such a port leads to another virtual server than the one that clients will get.
        return {key: port for key, port in reached.items() if port.port not in at_floating}

    def _of_node(self, name: str) -> list[IpLiteral]:
        """Returns the ring addresses of a node, or for a remote node those of its name."""
        state = next((node for node in self._local.cluster.nodes if node.name == name), None)
        running = self._running
        if state and state.id.isdecimal() and isinstance(running, RunningMap):
            member = running.member(int(state.id))
            hosts = list(member.addresses.values()) if member else []
        else:
            hosts = [name]
        return [literal for host in hosts for literal in self._resolve(host)]

    def _resolve(self, host: str) -> list[IpLiteral]:
        parsed = parse(host)
        if parsed is None or isinstance(parsed, IpLiteral):
            return [parsed] if parsed else []
        answers = self._world.resolve(host)
        literals = () if isinstance(answers, Unknown) else map(parse, answers)
        return [literal for literal in literals if isinstance(literal, IpLiteral)]

    @cached_property
    def _floating_nodes(self) -> dict[IpLiteral | None, str]:
        """Returns the node of each floating address; an empty name if it does not run."""
        nodes = {item.id: item.nodes[0] for item in self._local.cluster.resources if item.nodes}
        floating = floating_addresses(self._local.pacemaker)
        return {ip.literal: nodes.get(ip.resource.id, "") for ip in floating}

    @cached_property
    def _interfaces(self) -> Interfaces | Unknown:
        return own_interfaces(self._world)

    @cached_property
    def _running(self) -> RunningMap | Unknown:
        return running_map(self._world)
