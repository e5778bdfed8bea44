"""# RES029 vip-holds-others

When a virtual IP leaves this node, the kernel removes other addresses too.

## Why

If an interface has several IPv4 addresses in the same network, the first one is the primary. When it is
removed, the kernel removes the others as well, unless `promote_secondaries` is set. If the cluster's address
came first, its failover also removes the host's address, or another resource's, whose monitor then
fails. systemd sets `promote_secondaries`; a local sysctl file can unset it, and a host without systemd
does not set it.

## When to ignore it

If the other addresses belong to resources that always move together with this one.

## Bad

```corosync
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth0", "addr_info": [
  {"local": "10.0.0.100", "prefixlen": 24}, {"local": "10.0.0.1", "prefixlen": 24, "secondary": true}
]}]
```
```file vip.crm
node a
node b
primitive vip IPaddr2 params ip=10.0.0.100 cidr_netmask=24 op monitor interval=10s
property stonith-enabled=false
```
```facts
{"Sysctls": {"values": {
  "net.ipv4.conf.all.promote_secondaries": "0", "net.ipv4.conf.eth0.promote_secondaries": "0"
}}}
```

## Good

```corosync
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth0", "addr_info": [
  {"local": "10.0.0.1", "prefixlen": 24}, {"local": "10.0.0.100", "prefixlen": 24, "secondary": true}
]}]
```
```file vip.crm
node a
node b
primitive vip IPaddr2 params ip=10.0.0.100 cidr_netmask=24 op monitor interval=10s
property stonith-enabled=false
```
```facts
{"Sysctls": {"values": {
  "net.ipv4.conf.all.promote_secondaries": "0", "net.ipv4.conf.eth0.promote_secondaries": "0"
}}}
```

## Sources

* Documentation/networking/ip-sysctl.rst of the kernel: promote_secondaries
* the kernel, and the agent IPaddr2, with such addresses
"""

from collections.abc import Iterator

from hadoctor.facts.interfaces import HostAddress, Interfaces
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.floating_addresses import FloatingAddress, floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.rule import Findings, rule
from hadoctor.thing import option, resources

SYSCTL = "net.ipv4.conf.all.promote_secondaries"


@rule("RES029", severity=Severity.WARNING)
def vip_holds_others(interfaces: Interfaces, sysctls: Sysctls, pacemaker: Pacemaker) -> Findings:
    vips = {vip.literal: vip for vip in floating_addresses(pacemaker) if vip.literal is not None}
    for vip in vips.values():
        primary = interfaces.find_address(vip.literal)
        if (
            primary is None
            or primary.secondary
            or sysctls.promotes_secondaries(primary.interface) is not False
        ):
            continue
        secondaries = [
            address
            for address in _secondaries_of(interfaces, primary)
            if not _stops_earlier(vip, vips.get(address.literal))
        ]
        if not secondaries:
            continue
        static = [address for address in secondaries if address.literal not in vips]
        names = listed(str(address.literal) for address in static or secondaries)
        yield Finding(
            f"when '{vip.resource.id}' ({primary.literal}) moves away, {primary.interface} also loses {names}",
            at=evidence(
                "ip addr",
                f"inet {secondaries[0].literal}/{secondaries[0].prefix_length} secondary {primary.interface}",
            ),
            notes=(Note(vip.ip.at if vip.ip else vip.resource.span, "the address"),),
            why=f"{primary.literal} was the first address in {primary.network}, and {SYSCTL} is 0",
            severity=Severity.ERROR if static else None,
            fix=guided(f"set {SYSCTL}=1 on all nodes, with sysctl and in /etc/sysctl.d"),
            about=(option(SYSCTL), *resources(vip.resource.id)),
        )


def _secondaries_of(interfaces: Interfaces, primary: HostAddress) -> Iterator[HostAddress]:
    """Yields the secondary addresses that the kernel removes together with `primary`."""
    for address in interfaces.addresses:
        if address.secondary and (address.interface, address.network) == (
            primary.interface,
            primary.network,
        ):
            yield address


def _stops_earlier(vip: FloatingAddress, other: FloatingAddress | None) -> bool:
    """Returns whether another address of the cluster is always stopped before this one, because it comes
    later in their group."""
    group = vip.resource.parent
    if other is None or group is None or other.resource.parent is not group:
        return False
    return group.children.index(vip.resource) < group.children.index(other.resource)
