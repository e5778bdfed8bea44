"""# NET014 address-is-network-or-broadcast

A node's address is the network address or the broadcast address of a network.

## Why

No host can have the broadcast address, and the kernel does not send unicast packets to it: the link to that
node never works. The first address identifies the network itself; only recent kernels allow a host to use it.
To give hadoctor the netmasks, save the output of `ip -j addr` as ip-addr.json next to the configuration.

## When to ignore it

If a host really uses the first address of its network.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.33
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.63
        name: node2
        nodeid: 2
    }
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.33", "prefixlen": 27}]}]
```

## Good

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.33
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.63
        name: node2
        nodeid: 2
    }
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.33", "prefixlen": 24}]}]
```

## Sources

* corosync.conf(5): ringX_addr
* RFC 1122, 3.2.1.3
"""

from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.nodelist_corrections import NodelistCorrections
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule


@rule("NET014", severity=Severity.ERROR, causes=Condition.CUT_OFF)
def address_is_network_or_broadcast(
    corosync: Corosync, interfaces: Interfaces, corrections: NodelistCorrections
) -> Findings:
    for node in corosync.nodes:
        for entry in node.addresses.values():
            literal = parse(entry.text)
            if (
                not isinstance(literal, IpLiteral)
                or interfaces.find_address(literal)
                or literal.family == 6
            ):
                continue
            # The smallest network of this host that contains the address.
            network = interfaces.network_containing(literal)
            if network is None or network.broadcast is None or literal.loopback:
                continue
            # The address of this host whose network has `literal` as its broadcast address, if any.
            local = interfaces.broadcast_of(literal)
            if local or literal == network.first:
                kind = (
                    f"broadcast address of {local.network}"
                    if local
                    else f"address of network {network}"
                )
                yield Finding(
                    f"{entry.pair.key} '{entry.text}' is the {kind}, not a host address",
                    at=entry.span,
                    why="the link to that node cannot come up",
                    severity=None if local else Severity.WARNING,
                    fix=corrections.address_fix(entry) or guided("use the host's own address"),
                )
