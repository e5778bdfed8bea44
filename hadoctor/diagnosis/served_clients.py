"""Finds the running resources for which a diagnosis has no evidence that clients are served.

A request that was answered is evidence. So is a socket on a node that was examined, if its firewall lets some
client in. Each virtual IP needs that at its own address, whether or not a constraint ties it to a service."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from hadoctor.diagnosis.member_view import best_member_view, pacemaker_name
from hadoctor.engine import Unproven
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.instances import Instances, with_bundles_merged
from hadoctor.facts.node.requests import Requests, combined_requests
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.virtual_ips import VirtualIp, virtual_ips
from hadoctor.model.firewall.closed_ports import why_no_client_gets_in
from hadoctor.model.pacemaker.agent_info import ADDRESS_AGENTS, may_serve_clients
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots

NOT_EXAMINED = "its node was not examined"
NO_SOCKET = "no listening socket was found"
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
    for resource in with_bundles_merged(state):
        if resource.id in answering or not _needs_evidence(resource):
            continue
        gaps = {
            node: _why_unproven(resource, nodes.get(node)) for node in _serving(resource, state)
        }
        # Clients may use any instance of a clone. Its virtual IPs are judged by themselves.
        if all(gaps.values()):
            yield from _with_reasons(resource.id, gaps, snapshots)


def _with_reasons(
    resource: str, gaps: Mapping[str, str], snapshots: Snapshots
) -> Iterator[Unproven]:
    for node, why in gaps.items():
        yield Unproven(resource, node, why, why == NOT_EXAMINED and snapshots.is_local_only)


def _addresses_named(pacemaker: Pacemaker | Unknown, addresses: set[str]) -> Iterator[str]:
    """Yields the resources that manage these addresses."""
    if isinstance(pacemaker, Unknown):
        return
    for floating in floating_addresses(pacemaker):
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


def _why_unproven(resource: Instances, facts: Facts | None) -> str:
    """Returns why a node does not show that a resource serves clients; nothing if it does."""
    if facts is None:
        return NOT_EXAMINED
    running = facts.get(RunningServices)
    if isinstance(running, Unknown):
        return running.why
    if _is_address(resource):
        return _why_address_unproven(resource.id, running, facts)
    service = next((item for item in running.services if item.resource == resource.id), None)
    if service is None or not (service.listeners or service.is_worker):
        return NO_SOCKET
    firewall = facts.get(FirewallContext)
    return firewall.why if service.listeners and isinstance(firewall, Unknown) else ""


def _why_address_unproven(name: str, running: RunningServices, facts: Facts) -> str:
    pacemaker, interfaces = facts.get(Pacemaker), facts.get(Interfaces)
    if isinstance(pacemaker, Unknown):
        return pacemaker.why
    if isinstance(interfaces, Unknown):
        return interfaces.why
    address = next((ip for ip in virtual_ips(pacemaker, interfaces) if ip.resource == name), None)
    return _why_unreachable(address, running, facts.get(FirewallContext)) if address else ""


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
    ports = {(socket.protocol, socket.port) for socket in sockets}
    held = address.address
    return why_no_client_gets_in(firewall.rules, held.literal, held.interface, sorted(ports))
