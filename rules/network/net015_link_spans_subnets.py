"""# NET015 link-spans-subnets

The nodes of one link are in different networks.

## Why

Multicast with `ttl` 1 and broadcasts end at the first router, so with udp the nodes never see each other.
knet and udpu work if the routers allow their ports and are fast enough. To give hadoctor the netmasks, save the
output of `ip -j addr` as ip-addr.json next to the configuration.

## When to ignore it

With knet or udpu, if you want a routed link.

## Bad

```corosync
totem {
    version: 2
    transport: udp
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.1.2
        name: node2
        nodeid: 2
    }
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]}]
```

## Good

```corosync
totem {
    version: 2
    transport: udp
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.1.2
        name: node2
        nodeid: 2
    }
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 16}]}]
```

## Sources

* corosync.conf(5): ttl, broadcast, transport
"""

from hadoctor.facts.interfaces import Interfaces
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.networks import ADDRESS_BITS
from hadoctor.rule import Findings, rule


@rule("NET015", severity=Severity.ERROR)
def link_spans_subnets(corosync: Corosync, interfaces: Interfaces) -> Findings:
    for link in corosync.links:
        own_addresses = [
            (member.entry, local)
            for member in link.members
            if (local := interfaces.find_address(member.address))
        ]
        # The first own address gives the link's network. With a host mask (/31 or /32; /127 or /128 for
        # IPv6), which some clouds assign, every other address is behind a router anyway.
        if (
            not own_addresses
            or own_addresses[0][1].prefix_length
            >= ADDRESS_BITS[own_addresses[0][1].literal.family] - 1
        ):
            continue
        entry, local = own_addresses[0]
        own_networks = {own_address.network for _, own_address in own_addresses}
        outside = [
            member.entry
            for member in link.members
            if isinstance(address := member.address, IpLiteral)
            and address.family == local.literal.family
            and not address.loopback
            and not any(network.holds(address) for network in own_networks)
        ]
        if outside:
            unroutable = corosync.transport == "udp" and (link.ttl == 1 or link.broadcast)
            # If this host is in those networks too, two links are mixed up, and no router is involved.
            swapped = all(interfaces.network_containing(_parse_literal(other)) for other in outside)
            yield Finding(
                f"{outside[0].pair.key} '{outside[0].text}' is not in {local.network},"
                f" the network of '{entry.text}'",
                at=outside[0].span,
                notes=(
                    Note(entry.span, f"{local} on this host"),
                    *repetition_notes([other.span for other in outside], "here too"),
                ),
                why="routers do not forward multicast and broadcast, so the nodes will never see each other"
                if unroutable
                else "this host uses that network for a different address, so two links are mixed up"
                if swapped
                else "the link depends on routers, which must be fast and allow its ports",
                severity=None if unroutable else Severity.WARNING if swapped else Severity.INFO,
            )


def _parse_literal(entry: Entry) -> IpLiteral:
    literal = parse(entry.text)
    assert isinstance(literal, IpLiteral)
    return literal
