"""This host as the cluster's packets see it, and the firewall rules that apply to them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.here import Here, preferred
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.names import Names
from hadoctor.facts.node.routes import Routes
from hadoctor.model.address import Literal, Name, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.ruleset import RuleSet
from hadoctor.model.firewall.traffic import Host


class Crossing(NamedTuple):
    """The cluster's packets and the firewall of this node."""

    rules: RuleSet
    host: Host | Unknown
    """Unknown if corosync uses an address or name here that nothing on this node explains."""

    @staticmethod
    def derived(facts: Facts) -> Crossing | Unknown:
        """Shared, because it takes a while to read a large set of rules."""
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
        return Crossing(firewall.rules(), host)


def cluster_host(
    corosync: Corosync,
    interfaces: Interfaces,
    identity: Identity,
    names: Names,
    routes: Routes | Unknown,
) -> Host | Unknown:
    here = Here(interfaces, identity, names)
    node = here.node(corosync)
    if node is None:
        return Unknown("which node this is")
    if isinstance(node, Unknown):
        return node
    resolved = {}
    for name in _names(corosync):
        literals = here.resolved(name.text)
        found = None if isinstance(literals, Unknown) else preferred(literals, corosync.families)
        if found is not None:
            resolved[name.text] = found
    server = corosync.text("quorum.device.net.host") or ""
    told = here.resolved(server) if isinstance(parse(server), Name) else ()
    if not isinstance(told, Unknown) and told:
        # corosync-qdevice uses the first address of any family.
        resolved.setdefault(server, told[0])
    return Host(
        node,
        {a.literal: a.interface for a in interfaces.addresses},
        resolved,
        {} if isinstance(routes, Unknown) else dict(_returns(routes)),
    )


def nameless(corosync: Corosync, host: Host) -> tuple[str, ...]:
    """The names in the nodelist with unknown addresses: packets to them are not checked."""
    return tuple(dict.fromkeys(e.text for e in _names(corosync) if e.text not in host.names))


def _names(corosync: Corosync) -> Iterator[Name]:
    for link in corosync.links:
        for member in link.members:
            if isinstance(member.address, Name):
                yield member.address


def _returns(routes: Routes) -> Iterator[tuple[tuple[Literal, Literal], str]]:
    for route in routes.routes:
        own, peer = parse(route.own), parse(route.peer)
        if route.interface and isinstance(own, Literal) and isinstance(peer, Literal):
            yield (own, peer), route.interface
