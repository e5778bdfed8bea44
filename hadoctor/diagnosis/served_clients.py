"""Finds the running resources for which a diagnosis has no evidence that clients are served.

A request that was answered is evidence. So is a socket on a node that was examined, if its firewall lets some
client in. Each virtual IP needs that at its own address, whether or not a constraint ties it to a service."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import TYPE_CHECKING

from hadoctor.diagnosis.member_view import best_member_view, pacemaker_name
from hadoctor.engine import Unproven
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.interfaces import HostAddress, Interfaces
from hadoctor.facts.logs.quoting import quote_line
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.instances import Instances, with_bundles_merged
from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.node.requests import Requests, combined_requests
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.facts.node.virtual_ips import VirtualIp, virtual_ips
from hadoctor.model.firewall.closed_ports import why_no_client_gets_in
from hadoctor.model.pacemaker.agent_info import ADDRESS_AGENTS, may_serve_clients
from hadoctor.model.pacemaker.floating_addresses import addresses_of_any_agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots

NOT_EXAMINED = "its node was not examined"
NO_SOCKET = "no listening socket was found"
ONLY_LOCAL = "it only listens on loopback or on a Unix socket"
NO_LISTENER = "no service of the cluster is known to listen there"


def unproven_services(snapshots: Snapshots) -> Iterator[Unproven]:
    view = best_member_view(snapshots)
    if view is None:
        return
    state = view.state
    nodes = {pacemaker_name(member, state): member.facts for member in snapshots.members}
    requests = combined_requests(facts.get(Requests) for facts in nodes.values())
    served = [result for result in requests.of_clients if result.resource in requests.answering]
    answering = {
        *requests.answering,
        *_addresses_named(view.facts.get(Pacemaker), {result.address for result in served}),
    }
    evidence = {name: _NodeEvidence(facts) for name, facts in nodes.items()}
    for resource in with_bundles_merged(state):
        if resource.id in answering or not _needs_evidence(resource):
            continue
        gaps = {
            node: evidence[node].why_unproven(resource) if node in evidence else NOT_EXAMINED
            for node in _serving(resource, state)
        }
        # Clients may use any instance of a clone. Its virtual IPs are judged by themselves.
        if all(gaps.values()):
            for node, why in gaps.items():
                needs_all = node not in evidence and snapshots.is_local_only
                has_turned_away = node in evidence and evidence[node].has_rejection(resource.id)
                yield Unproven(resource.id, node, why, needs_all, has_turned_away)


def _addresses_named(pacemaker: Pacemaker | Unknown, addresses: set[str]) -> Iterator[str]:
    """Yields the resources that manage these addresses."""
    if isinstance(pacemaker, Unknown):
        return
    for floating in addresses_of_any_agent(pacemaker):
        if str(floating.literal) in addresses:
            yield floating.resource.id


def _is_address(resource: Instances) -> bool:
    return resource.first.agent.rpartition(":")[2] in ADDRESS_AGENTS


def _needs_evidence(resource: Instances) -> bool:
    is_bundle = resource.first.parent_kind == "bundle"
    return is_bundle or _is_address(resource) or may_serve_clients(resource.first.agent)


def _serving(resource: Instances, state: ClusterState) -> Sequence[str]:
    """Returns the nodes on which clients use a resource: those of its primaries, if it has any."""
    primaries = [item for item in resource.instances if item.role in ("Promoted", "Master")]
    nodes = [node for item in primaries for node in item.nodes] or resource.nodes
    members = {node.name for node in state.nodes if node.type == "member"}
    # A bundle is named for the host of its container, and not for the node inside it.
    return [node for node in nodes if node in members] or nodes


class _NodeEvidence:
    """What the sockets, addresses and firewall of one node show about its resources."""

    def __init__(self, facts: Facts) -> None:
        self._running, self._firewall = facts.get(RunningServices), facts.get(FirewallContext)
        self._pacemaker, self._interfaces = facts.get(Pacemaker), facts.get(Interfaces)

    def has_rejection(self, resource: str) -> bool:
        services = () if isinstance(self._running, Unknown) else self._running.services
        return any(item.resource == resource and item.rejection for item in services)

    def why_unproven(self, resource: Instances) -> str:
        """Returns why the node does not show that a resource serves clients; nothing if it does."""
        if isinstance(self._running, Unknown):
            return self._running.why
        if _is_address(resource):
            return self._why_address_unproven(resource.id, self._running)
        services = self._running.services
        service = next((item for item in services if item.resource == resource.id), None)
        if service is None or not (service.listeners or service.is_worker):
            return NO_SOCKET
        if service.rejection:
            return f"it has just logged {quote_line(service.rejection)}"
        if service.listeners and isinstance(self._firewall, Unknown):
            return self._firewall.why
        # Its virtual IPs are judged by themselves.
        if service.is_worker or service.addresses:
            return ""
        why = self._why_unreachable_on_node(service)
        # Clients may reach it through another service, as they reach PHP through a web server.
        fronts = (item for item in services if item.is_front_end or item.unit)
        has_front = why == ONLY_LOCAL and not all(map(self._why_unreachable_on_node, fronts))
        return "" if has_front else why

    def _why_unreachable_on_node(self, service: RunningService) -> str:
        """Returns nothing if a client can reach a service at any address of the node."""
        if isinstance(self._interfaces, Unknown):
            return self._interfaces.why
        if isinstance(self._firewall, Unknown):
            return self._firewall.why
        why = ONLY_LOCAL
        for own in self._interfaces.addresses:
            sockets = service.sockets_at(str(own.literal))
            if sockets and not (own.literal.loopback or own.literal.link_local):
                why = _why_blocked(own, sockets, self._firewall)
                if not why:
                    break
        return why

    @cached_property
    def _virtual_ips(self) -> dict[str, VirtualIp] | Unknown:
        if isinstance(self._pacemaker, Unknown):
            return self._pacemaker
        if isinstance(self._interfaces, Unknown):
            return self._interfaces
        return {ip.resource: ip for ip in virtual_ips(self._pacemaker, self._interfaces)}

    def _why_address_unproven(self, name: str, running: RunningServices) -> str:
        if isinstance(self._virtual_ips, Unknown):
            return self._virtual_ips.why
        address = self._virtual_ips.get(name)
        return _why_unreachable(address, running, self._firewall) if address else NO_LISTENER


def _why_unreachable(
    address: VirtualIp, running: RunningServices, firewall: FirewallContext | Unknown
) -> str:
    """Returns nothing if a client can reach a service there, or if the cluster has none for that address."""
    # A database that listens on all addresses does not serve the clients of a web server's address.
    services = [
        service
        for service in running.services
        if service.resource in address.services or service.is_front_end or not address.services
    ]
    # Nor does the open port of a helper show that clients reach the server beside it.
    servers = [item for item in services if item.is_server and item.sockets_at(str(address))]
    sockets = [item for service in servers or services for item in service.sockets_at(str(address))]
    if not sockets:
        has_untied = any(item.network_sockets and not item.addresses for item in running.services)
        return NO_LISTENER if address.services or has_untied else ""
    if isinstance(firewall, Unknown):
        return firewall.why
    return _why_blocked(address.address, sockets, firewall)


def _why_blocked(
    address: HostAddress, sockets: Sequence[Listener], firewall: FirewallContext
) -> str:
    ports = sorted({(socket.protocol, socket.port) for socket in sockets})
    return why_no_client_gets_in(firewall.rules, address.literal, address.interface, ports)
