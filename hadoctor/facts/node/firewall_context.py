"""Describes this host as the cluster's packets see it, with the firewall rules that apply to them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder, preferred_address
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.routing import Routes
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.corosync_traffic import Host
from hadoctor.model.firewall.ruleset import RuleSet


class FirewallContext(NamedTuple):
    """What is needed to trace the cluster's packets through this node's firewall: its rules, and the
    addresses of the host."""

    rules: RuleSet
    host: Host | Unknown
    """Unknown if corosync uses an address or name here that cannot be matched to this node."""

    @staticmethod
    def derived(facts: Facts) -> FirewallContext | Unknown:
        """Computes the fact once for all rules, because it takes a while to parse a large rule set."""
        corosync, firewall = facts.get(Corosync), facts.get(Firewall)
        interfaces, identity = facts.get(Interfaces), facts.get(Identity)
        names = facts.get(Names)
        if isinstance(corosync, Unknown):
            return corosync
        if isinstance(firewall, Unknown):
            return firewall
        if isinstance(interfaces, Unknown):
            return interfaces
        if isinstance(identity, Unknown):
            return identity
        if isinstance(names, Unknown):
            return names
        host = cluster_host(corosync, interfaces, identity, names, facts.get(Routes))
        return FirewallContext(firewall.rules(), host)


def cluster_host(
    corosync: Corosync,
    interfaces: Interfaces,
    identity: Identity,
    names: Names,
    routes: Routes | Unknown,
) -> Host | Unknown:
    """Returns this host as the firewall model needs it: its node, its addresses, the resolved names and the
    interface to each peer."""
    lookup = LocalNodeFinder(interfaces, identity, names)
    node = lookup.node(corosync)
    if node is None:
        return Unknown("which node this is")
    if isinstance(node, Unknown):
        return node
    resolved = {}
    for name in _nodelist_names(corosync):
        literals = lookup.resolved(name.text)
        chosen = (
            None
            if isinstance(literals, Unknown)
            else preferred_address(literals, corosync.families)
        )
        if chosen is not None:
            resolved[name.text] = chosen
    server = corosync.text("quorum.device.net.host") or ""
    server_addresses = lookup.resolved(server) if isinstance(parse(server), HostName) else ()
    if not isinstance(server_addresses, Unknown) and server_addresses:
        # corosync-qdevice uses the first address of any family.
        resolved.setdefault(server, server_addresses[0])
    return Host(
        node,
        {address.literal: address.interface for address in interfaces.addresses},
        resolved,
        {} if isinstance(routes, Unknown) else dict(_peer_interfaces(routes)),
    )


def unresolved_names(corosync: Corosync, host: Host) -> tuple[str, ...]:
    """Returns the names in the nodelist whose addresses are unknown. Packets to them are not checked."""
    return tuple(
        dict.fromkeys(
            name.text for name in _nodelist_names(corosync) if name.text not in host.names
        )
    )


def nodelist_addresses(
    corosync: Corosync, names: Mapping[str, IpLiteral] | None = None
) -> set[IpLiteral]:
    """Returns the addresses of all nodes. `names` are the resolved names of the nodelist."""
    members = (member.address for link in corosync.links for member in link.members)
    return {address for address in members if isinstance(address, IpLiteral)} | {
        *(names or {}).values()
    }


def _nodelist_names(corosync: Corosync) -> Iterator[HostName]:
    for link in corosync.links:
        for member in link.members:
            if isinstance(member.address, HostName):
                yield member.address


def _peer_interfaces(routes: Routes) -> Iterator[tuple[tuple[IpLiteral, IpLiteral], str]]:
    """Yields each pair of this node's and a peer's address, with the interface that leads to the peer."""
    for route in routes.routes:
        local, peer = parse(route.source), parse(route.peer)
        if route.interface and isinstance(local, IpLiteral) and isinstance(peer, IpLiteral):
            yield (local, peer), route.interface
