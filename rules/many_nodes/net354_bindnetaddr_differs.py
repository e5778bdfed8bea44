"""# NET354 bindnetaddr-differs

`bindnetaddr` names different networks on the nodes.

## Why

For a ring without addresses in the nodelist, corosync 2 uses the interface in that network, so the nodes
call each other in different networks. With such addresses, as always in corosync 3,
the value has no effect, but misleads readers.
Different addresses within one network are the same to corosync, and are not reported.

## When to ignore it

If the nodes are in different networks, with a router in between.

## Bad

```corosync n1-n2
totem {
    cluster_name: shop
    interface {
        bindnetaddr: 10.0.0.0
    }
}
```
```peers
{
  "n1": {"ip-addr.json": [{"ifname": "eth0", "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]},
  "n2": {"corosync.conf": "totem {\\ncluster_name: shop\\ninterface {\\nbindnetaddr: 10.0.5.0\\n}\\n}\\n\
nodelist {\\nnode {\\nring0_addr: 10.0.0.2\\nname: n2\\n}\\n}\\n",
         "ip-addr.json": [{"ifname": "eth0", "addr_info": [{"local": "10.0.0.2", "prefixlen": 24}]}]}
}
```

## Good

```corosync n1-n2
totem {
    cluster_name: shop
    interface {
        bindnetaddr: 10.0.0.0
    }
}
```
```peers
{
  "n1": {"ip-addr.json": [{"ifname": "eth0", "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]},
  "n2": {"corosync.conf": "totem {\\ncluster_name: shop\\ninterface {\\nbindnetaddr: 10.0.0.2\\n}\\n}\\n\
nodelist {\\nnode {\\nring0_addr: 10.0.0.2\\nname: n2\\n}\\n}\\n",
         "ip-addr.json": [{"ifname": "eth0", "addr_info": [{"local": "10.0.0.2", "prefixlen": 24}]}]}
}
```

## Sources

* corosync.conf(5): bindnetaddr
"""

from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.address_uses import is_bindnetaddr_overridden
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Span
from hadoctor.thing import links

from ._sides import format_groups, group_by_value, group_locations, minority_nodes


@rule("NET354", severity=Severity.WARNING, clues=Condition.BAD_BINDNETADDR)
def bindnetaddr_differs(peers: Peers) -> Findings:
    by_peer = dict(peers.with_fact(Interfaces))
    for link in sorted({number for peer in by_peer for number in peer.corosync.interfaces}):
        networks: dict[Peer, str] = {}
        spans: dict[Peer, Span] = {}
        for peer, interfaces in by_peer.items():
            entry = peer.corosync.interfaces.get(link, {}).get("bindnetaddr")
            if entry and isinstance(bind := parse(entry.text), IpLiteral):
                networks[peer], spans[peer] = (
                    str(interfaces.network_containing(bind) or bind),
                    entry.span,
                )
        groups = group_by_value(networks.items())
        local_networks = (
            set(map(str, (address.network for address in by_peer[peer].addresses)))
            for peer in networks
        )
        # Nodes on different sites need different networks. So this is reported only if all nodes are in one
        # of the networks that are named.
        if not groups or set.intersection(*local_networks).isdisjoint(networks.values()):
            continue
        ignored = all(is_bindnetaddr_overridden(peer.corosync, link) for peer in networks)
        yield Finding(
            f"bindnetaddr specifies different networks: {format_groups(groups)}",
            *group_locations(groups, spans.__getitem__),
            why="corosync uses the nodelist instead, so this has no effect"
            if ignored
            else "the nodes look for each other in different networks",
            severity=Severity.INFO if ignored else None,
            fix=guided("remove it" if ignored else "use the same network on all nodes"),
            about=(*minority_nodes(groups), *links(link)),
            causes=Condition.NONE if ignored else Condition.CUT_OFF,
        )
