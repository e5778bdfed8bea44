"""# NET010 hosts-conflict

The hosts file maps a cluster name to two addresses, or to the address of another node.

## Why

Of two addresses, the host uses the one that is closest to its own networks. So each node may use a different
one, and the links do not match. If a name has the address of another node, ssh, the cluster tools and
corosync's search for itself find the wrong host.

## When to ignore it

Never.

## Bad

```file hosts with=shop-two-nodes
127.0.0.1 localhost
10.0.0.1 node2
10.0.0.2 node1
```

## Good

```corosync no-nodes
nodelist {
    node {
        ring0_addr: node1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        name: node2
        nodeid: 2
    }
}
```
```file hosts
127.0.0.1 localhost
10.0.0.1 node1
fd00::1 node1
192.168.0.2 node2
```

## Sources

* corosync.conf(5): ringX_addr, name
* getaddrinfo(3), tried
"""

from collections.abc import Iterable

from hadoctor.command import sh
from hadoctor.defect import WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.networks import ADDRESS_BITS
from hadoctor.model.nodelist import NodelistNode
from hadoctor.rule import Condition, Findings, rule


@rule("NET010", severity=Severity.ERROR, finds=Condition.NAMES_CONFLICT, layer="names")
def hosts_conflict(
    corosync: Corosync,
    hosts: Hosts,
    interfaces: Interfaces | Unknown,
    identity: Identity | Unknown,
    names: Names | Unknown,
) -> Findings:
    local = None
    if isinstance(interfaces, Interfaces) and not isinstance(identity, Unknown):
        local = (
            None
            if isinstance(names, Unknown)
            else LocalNodeFinder(interfaces, identity, names).node(corosync)
        )
    # For each address, the node that it belongs to and the entry that says so.
    owners: dict[IpLiteral, tuple[NodelistNode, Entry]] = {}
    for node in corosync.nodes:
        for literal, entry in _nodelist_addresses(node, interfaces, local).items():
            owners.setdefault(literal, (node, entry))
    advice = guided("correct the hosts file on every node")
    seen: set[str] = set()
    for node in corosync.nodes:
        for entry in (*node.addresses.values(), *((node.name,) if node.name else ())):
            text = entry.text
            first = hosts.resolve(text, corosync.families)
            if text in seen or not isinstance(parse(text), HostName) or not first:
                continue
            seen.add(text)
            if first.literal.loopback:
                continue  # NET004 reports this.
            family = first.literal.family
            lines = [line for line in hosts.mappings(text) if line.literal.family == family]
            second = next((line for line in lines if line.literal != first.literal), None)
            addresses = _nodelist_addresses(node, interfaces, local)
            owner, place = owners.setdefault(first.literal, (node, entry))
            if second and entry is not node.name:
                yield Finding(
                    f"{entry.pair.key} '{text}' has two addresses in the hosts file:"
                    f" {first.literal} and {second.literal}",
                    at=entry.span,
                    notes=(Note(first.address, "the first"), Note(second.address, "the second")),
                    why="corosync may use a different one on each host",
                    fix=advice,
                    data=WrongHosts((text,), twice=True),
                )
            elif owner is not node and first.literal not in addresses:
                yield Finding(
                    f"'{text}' is {first.literal} in the hosts file, which is an address of node '{owner.label}'",
                    at=entry.span,
                    notes=(Note(first.address, "this line"), Note(place.span, "the other node")),
                    why="the name points to the wrong node",
                    fix=advice,
                    data=WrongHosts((text,)),
                )
            elif isinstance(interfaces, Interfaces) and entry is node.name:
                nodelist_address = _address_in_same_network(first.literal, addresses, interfaces)
                if nodelist_address is not None:
                    yield Finding(
                        f"'{text}' is {first.literal} in the hosts file, but {nodelist_address} in corosync.conf",
                        at=entry.span,
                        notes=(Note(first.address, "this line"),),
                        why="one of the addresses is wrong or outdated, unless the node has both",
                        severity=Severity.WARNING,
                        fix=guided(
                            "check which one answers",
                            sh("ping -- {}", str(first.literal)),
                            sh("ping -- {}", str(nodelist_address)),
                            "then correct the other one on every node",
                        ),
                        data=WrongHosts((text,)),
                    )


def _nodelist_addresses(
    node: NodelistNode, interfaces: Interfaces | Unknown, local: NodelistNode | Unknown | None
) -> dict[IpLiteral, Entry]:
    """Returns the addresses that the nodelist gives a node.

    Addresses that this host's interfaces prove wrong are left out: they are mistakes of the nodelist, not of
    the hosts file. `local` is the node that this host is."""
    parsed = {parse(entry.text): entry for entry in node.addresses.values()}
    return {
        literal: entry
        for literal, entry in parsed.items()
        if isinstance(literal, IpLiteral)
        and not (
            isinstance(interfaces, Interfaces) and interfaces.contradicts(node, literal, local)
        )
    }


def _address_in_same_network(
    resolved: IpLiteral, addresses: Iterable[IpLiteral], interfaces: Interfaces
) -> IpLiteral | None:
    """Returns another address of the node that is in the same network of this host as `resolved`, the
    address from the hosts file."""
    if resolved in addresses:
        return None
    networks = [
        local.network
        for local in interfaces.in_network_of(resolved)
        if local.prefix_length < ADDRESS_BITS[resolved.family]
    ]
    return next(
        (address for address in addresses if any(network.holds(address) for network in networks)),
        None,
    )
