"""# RUN291 address-on-dead-link

A virtual IP is on an interface that has no carrier.

## Why

Clients do not reach the address. IPaddr2 before mid-2025 only checks that the address is assigned, so the cluster sees
no failure and leaves it on this node. A clone of ethmonitor or ping, with a location rule for its attribute, moves the
address away from a node whose link is down.

## When to ignore it

While somebody works on the network.

## Bad

```corosync
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth1", "flags": ["NO-CARRIER", "UP"], "addr_info": [{"local": "10.0.0.100", "prefixlen": 24}]}]
```
```file vip.crm
primitive vip IPaddr2 params ip=10.0.0.100 op monitor interval=10s
```
```facts
{}
```

## Good

```corosync
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth1", "flags": ["LOWER_UP", "UP"], "addr_info": [{"local": "10.0.0.100", "prefixlen": 24}]}]
```
```file vip.crm
primitive vip IPaddr2 params ip=10.0.0.100 op monitor interval=10s
```
```facts
{}
```

## Sources

* the agents ocf:heartbeat:IPaddr2 and ocf:heartbeat:ethmonitor
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.interface_health import SomeInterfaces
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import interface, resources


@rule("RUN291", severity=Severity.ERROR, layer="network", when=When.NOW)
def address_on_dead_link(host: SomeInterfaces, pacemaker: Pacemaker | Unknown) -> Findings:
    vips = () if isinstance(pacemaker, Unknown) else floating_addresses(pacemaker)
    owners = {vip.literal: vip.resource.id for vip in vips}
    for local in (
        address for nic in host.interfaces if "NO-CARRIER" in nic.flags for address in nic.addresses
    ):
        at, dead_interface = (
            evidence("ip addr", f"{local.interface}: NO-CARRIER"),
            interface(local.interface),
        )
        if owner := owners.get(local.literal):
            yield Finding(
                f"address {local.literal} of resource '{owner}' stays on {local.interface}, which has no carrier",
                at=at,
                why="IPaddr2 before mid-2025 only checks that the address is assigned, not the link",
                fix=guided(
                    "check the cable; to move the address in such a case, add a clone of ethmonitor or"
                    " ping with a location rule"
                ),
                about=(dead_interface, *resources(owner)),
            )
        elif local.secondary and isinstance(pacemaker, Unknown):
            yield Finding(
                f"the additional address {local.literal} is on {local.interface}, which has no carrier",
                at=at,
                why="the address is unreachable, and a cluster will only move it if the link is"
                " monitored",
                fix=guided("check the cable and the switch port"),
                about=(dead_interface,),
            )
