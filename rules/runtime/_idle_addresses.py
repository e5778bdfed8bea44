"""Finds the virtual IPs at which no service of the cluster listens, although one listens next to them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import in_order, instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.node.requests import Requests, is_refusing_here
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.facts.node.virtual_ips import VirtualIp, is_router, virtual_ips
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import parse
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.thing import resources


class IdleAddress(NamedTuple):
    """A virtual IP without a listener, and a service with `sockets` at the node's own address in its subnet."""

    address: VirtualIp
    service: RunningService
    sockets: tuple[Listener, ...]

    def finding(
        self, pacemaker: Pacemaker, cluster: ClusterState, requests: Requests | Unknown
    ) -> Finding:
        name = self.service.resource
        places = [*dict.fromkeys(f"{item.address} port {item.port}" for item in self.sockets)]
        return Finding(
            f"no service of the cluster listens on the virtual IP {self.address},"
            f" although '{name}' listens on {listed(places, 3)}",
            at=evidence("ss -lntup", ", ".join(places)),
            why=f"clients of '{name}' that use the virtual IP are refused, although the monitors succeed",
            fix=guided(self._advice(pacemaker, cluster)),
            severity=None if is_refusing_here(requests, name) else Severity.WARNING,
            about=resources(name, self.address.resource),
        )

    def _advice(self, pacemaker: Pacemaker, cluster: ClusterState) -> str:
        name = self.service.resource
        lasting = f"configure '{name}' to listen on all addresses, and restart it"
        resource = pacemaker.resources.get(name)
        holders = (item.nodes for item in cluster.resources if item.id == self.address.resource)
        nodes = next(holders, ())
        # Any other restart could move the service, or promote a replica.
        if not (resource and resource.clone and resource.promotable is False and len(nodes) == 1):
            return lasting
        restart = instruction(
            "restart it, with the resources that depend on it",
            sh("crm_resource --restart --resource {} --node {}", resource.clone.id, nodes[0]),
            condition=f"if '{name}' only binds to the addresses that exist when it starts",
        )
        return in_order(restart, f"to correct it for good, {lasting}")


def idle_addresses(
    running: RunningServices,
    pacemaker: Pacemaker,
    interfaces: Interfaces,
    firewall: FirewallContext | Unknown,
    sysctls: Sysctls | Unknown,
) -> Iterator[IdleAddress]:
    """Yields nothing if it is unknown whether the node passes the clients on."""
    if running.has_ipvs or isinstance(firewall, Unknown) or isinstance(sysctls, Unknown):
        return
    addresses = virtual_ips(pacemaker, interfaces) if running.services else []
    if is_router(addresses, sysctls):
        return
    floating = {item.address.literal for item in addresses}
    # A service that is down or starting has its own finding, and one that was not seen may listen there.
    listening = {service.resource for service in running.services if service.network_sockets}
    for address in addresses:
        is_served = any(service.sockets_at(str(address)) for service in running.services)
        if is_served or not address.services <= listening:
            continue
        own = {
            item.literal for item in interfaces.in_network_of(address.address.literal)
        } - floating
        for service in running.services:
            sockets = tuple(
                item
                for item in service.network_sockets
                if parse(item.address.removeprefix("::ffff:")) in own
            )
            if sockets and not address.may_be_translated(firewall.rules):
                yield IdleAddress(address, service, sockets)
                break
