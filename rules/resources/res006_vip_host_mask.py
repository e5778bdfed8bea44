"""# RES006 vip-host-mask

A virtual IP has the prefix of a single host, and no interface is set.

## Why

With `cidr_netmask` 32 (128 for IPv6) the address does not define its network. The agent then uses the
interface that has a route to the address. So each node needs another, static address in the same network.
Otherwise the start fails there with "Unable to find nic or netmask". The node never uses such an address as
the source of its own connections.

## When to ignore it

If every node has a static address in that network. That works, and many guides do it.

## Bad

```crm
primitive vip IPaddr2 params ip=10.0.0.9 cidr_netmask=32
```

## Good

```crm
primitive vip IPaddr2 params ip=10.0.0.9 cidr_netmask=24
primitive cloud IPaddr2 params ip=10.0.0.8 cidr_netmask=32 nic=eth0
```

## Sources
* findif.sh of resource-agents 4.12
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("RES006", severity=Severity.INFO)
def vip_host_mask(pacemaker: Pacemaker) -> Findings:
    for address in floating_addresses(pacemaker):
        if (
            address.literal is None
            or address.mask is None
            or address.nic
            or address.is_lvs_real_server
        ):
            continue
        if address.length == (32 if address.literal.family == 4 else 128):
            yield Finding(
                f"'{address.resource.id}': {address.mask.name} '{address.mask.value}' without nic",
                address.mask.at,
                why="the agent can only find an interface if the node has another address in that network",
            )
