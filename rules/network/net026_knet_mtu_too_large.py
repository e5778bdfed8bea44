"""# NET026 knet-mtu-too-large

With this `knet_mtu`, knet sends packets that are too large for the interface of a link.

## Why

With `knet_mtu`, knet does not test which packet size works, but splits its packets to this length. The kernel
does not split them further, and drops those that are too large for the interface. Small packets arrive, so
the nodes see each other and form a ring. But the first large message, such as the CIB when Pacemaker starts,
never arrives, and corosync resends it forever.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
    knet_mtu: 8000
}
```
```file ip-addr.json
[{"ifname": "eth0", "mtu": 1500, "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]
```

## Good

```corosync one-node
totem {
    version: 2
    knet_mtu: 8000
}
```
```file ip-addr.json
[{"ifname": "eth0", "mtu": 9000, "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]
```

## Sources

* corosync.conf(5): knet_mtu
* the daemon with Pacemaker, with a knet_mtu of 8000 on interfaces of 1500
"""

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.model.address import parse
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

CIPHER_BLOCK = 16
"""The block size of the ciphers in bytes. With encryption, knet rounds its payload down so that whole
blocks fit into knet_mtu. Its largest packets can thus be up to this much smaller than knet_mtu, and still
fit the interface."""


@rule("NET026", severity=Severity.ERROR, causes=Condition.CUT_OFF, explains=Condition.MESSAGE_STUCK)
def knet_mtu_too_large(corosync: Corosync, interfaces: Interfaces | Unknown) -> Findings:
    entry = corosync.entry("totem.knet_mtu")
    if entry is None or not entry.number or corosync.transport != "knet":
        return
    if isinstance(interfaces, Unknown):
        yield Unchecked(interfaces.why, entry.span)
        return
    nodes = interfaces.nodes_here(corosync)
    if len(nodes) != 1:
        return
    by_name = {interface.name: interface for interface in interfaces.interfaces}
    addresses = (
        interfaces.find_address(parse(address.text)) for address in nodes[0].addresses.values()
    )
    used = [
        by_name[local.interface]
        for local in addresses
        if local is not None and local.interface in by_name
    ]
    smallest = min(
        (interface for interface in used if interface.mtu),
        key=lambda interface: interface.mtu,
        default=None,
    )
    if smallest is None or entry.number <= smallest.mtu + CIPHER_BLOCK:
        return
    yield Finding(
        f"knet_mtu is {entry.number}, but {smallest.name} on this node supports only {smallest.mtu}",
        at=entry.span,
        why="larger packets are silently lost, so the cluster can hang although the nodes see each other",
        fix=guided("remove knet_mtu on all nodes, because knet detects the MTU automatically"),
    )
