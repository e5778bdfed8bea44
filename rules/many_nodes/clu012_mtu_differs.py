"""# CLU012 mtu-differs

The interfaces of a link have different MTUs.

## Why

A node sends packets up to the MTU of its own interface. A peer with a smaller MTU silently drops the larger
ones. Small packets arrive, so the nodes see each other until a large message is sent, such as the CIB.

`udp` and `udpu` do not detect this. knet tests every 30 seconds which packet size arrives and adapts; in a
test this took four minutes. After that corosync works, but other programs on the link (DRBD, live migration)
may not.

## When to ignore it

If a router between the nodes handles the difference.

## Bad

```peers n1-n2
{
  "n1": {"ip-addr.json": [{"ifname": "eth0", "mtu": 9000, "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]},
  "n2": {"ip-addr.json": [{"ifname": "ens3", "mtu": 1500, "addr_info": [{"local": "10.0.0.2", "prefixlen": 24}]}]}
}
```

## Good

```peers n1-n2
{
  "n1": {"ip-addr.json": [{"ifname": "eth0", "mtu": 9000, "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]},
  "n2": {"ip-addr.json": [{"ifname": "ens3", "mtu": 9000, "addr_info": [{"local": "10.0.0.2", "prefixlen": 24}]}]}
}
```

## Sources

* ip-link(8); corosync.conf(5): netmtu, knet_pmtud_interval
"""

from hadoctor.facts.interfaces import Interface, Interfaces
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import links

from ._sides import (
    format_groups,
    group_by_value,
    group_locations,
    is_tied,
    minority_nodes,
    node_things,
)

FIX = guided("set the same MTU on the interfaces and on the switch between them")


@rule("CLU012", severity=Severity.WARNING, layer="network", causes=Condition.LARGE_PACKETS_LOST)
def mtu_differs(peers: Peers) -> Findings:
    yield from peers.unchecked_without(Interfaces)
    by_link: dict[int, dict[Peer, Interface]] = {}
    for peer in peers.members:
        for link, interface in peer.interfaces():
            if interface.mtu:
                by_link.setdefault(link, {})[peer] = interface
    for link, by_peer in sorted(by_link.items()):
        groups = group_by_value((peer, interface.mtu) for peer, interface in by_peer.items())
        if not groups:
            continue
        spans = {
            peer: peer.evidence("ip addr", f"{interface.name}: mtu {interface.mtu}")
            for peer, interface in by_peer.items()
        }
        at, notes = group_locations(groups, spans.__getitem__)
        # Without a majority, blame the nodes that drop the packets.
        min_mtu = min(interface.mtu for interface in by_peer.values())
        smallest = node_things(
            peer for peer, interface in by_peer.items() if interface.mtu == min_mtu
        )
        yield Finding(
            f"link {link} has different MTUs: {format_groups(groups)}",
            at,
            notes,
            why="larger packets are silently dropped",
            fix=FIX,
            about=(*(smallest if is_tied(groups) else minority_nodes(groups)), *links(link)),
        )
