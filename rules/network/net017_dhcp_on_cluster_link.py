"""# NET017 dhcp-on-cluster-link

This host got the address of a link from DHCP.

## Why

When the lease ends, or the server assigns another address, the node is cut off, because its address in
corosync.conf is fixed. At boot the address may also arrive after corosync has started.

## When to ignore it

If the server has a reservation for the host. In clouds the address never changes.

## Bad

```corosync shop-one-node
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24, "dynamic": true}]}]
```

## Good

```corosync shop-one-node
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]}]
```

## Sources

* ip-address(8): the flag dynamic
"""

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.finding import Finding, Severity
from hadoctor.model.address import parse
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

CLOUDS = ("amazon", "google")
"""The virtualization types that only a cloud has. Facts from old releases do not name the cloud itself."""


@rule(
    "NET017",
    severity=Severity.WARNING,
    advice="configure it as a static address, or reserve it on the DHCP server",
    finds=Condition.CHANGES_AT_BOOT,
)
def dhcp_on_cluster_link(
    corosync: Corosync, interfaces: Interfaces, identity: Identity | Unknown
) -> Findings:
    reserved = isinstance(identity, Identity) and (
        identity.cloud or identity.virtualization in CLOUDS
    )
    for node in corosync.nodes:
        for entry in node.addresses.values():
            local = interfaces.find_address(parse(entry.text))
            # A dynamic IPv6 address often comes from router advertisements (SLAAC), not from DHCP.
            if local is not None and local.dynamic and local.literal.family == 4:
                yield Finding(
                    f"{entry.pair.key} '{entry.text}' was assigned by DHCP on {local.interface}",
                    at=entry.span,
                    why="the node will be cut off if it gets a different address",
                    severity=Severity.INFO if reserved else Severity.WARNING,
                    data=local,
                )
