"""# NET022 path-mtu-small

A link of the cluster loses packets that its interface can send.

## Why

All interfaces of a network, and the switch between them, need the same MTU. Otherwise small packets arrive, but large
ones are silently lost. The nodes see each other until something large is sent.

knet finds out which size arrives and then sends smaller packets, but that can take minutes. `udp` and `udpu` can't do
that, so the cluster hangs (RUN013). Other programs in the same network, such as DRBD, NFS or live migration, hang too.

The problem shows on the node with the larger MTU. The node with the smaller one drops the packets; with `udp` and
`udpu` it is reported there while the interface counts drops, or if its MTU is below 1280.

## When to ignore it

In the first minutes after the MTU was raised on all nodes, or if only corosync uses the network.

## Bad

```corosync two-nodes
totem {
    version: 2
}
```
```facts two-nodes
{
  "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": true, "mtu": 885}]}
}
```
```file ip-addr.json
[{"ifname": "eth0", "mtu": 1500, "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]
```

## Good

```corosync two-nodes
totem {
    version: 2
}
```
```facts two-nodes
{
  "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": true, "mtu": 1446}]}
}
```
```file ip-addr.json
[{"ifname": "eth0", "mtu": 1500, "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]
```

## Sources

* corosync.conf(5): knet_mtu, knet_pmtud_interval; cmap_keys(7): stats.knet
* the daemon, with a smaller MTU on one interface, and with a switch that drops large packets
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.interface_health import Carriers
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._path_mtu import NarrowLink, find_narrow_links, find_small_interfaces

ADVICE = "set the same MTU on all interfaces of the link and on the switch"


@rule(
    "NET022",
    severity=Severity.WARNING,
    finds=Condition.PATH_MTU_SMALL,
    when=When.NOW,
    shows=Condition.LARGE_PACKETS_LOST,
)
def path_mtu_small(
    running: RunningMap,
    interfaces: Interfaces,
    knet: KnetLinks | Unknown,
    routes: Routes | Unknown,
    log: Log | Unknown,
    carriers: Carriers | Unknown,
) -> Findings:
    if not isinstance(knet, Unknown):
        known_routes = None if isinstance(routes, Unknown) else routes
        known_log = None if isinstance(log, Unknown) else log
        for link in find_narrow_links(running, interfaces, knet, known_routes, known_log):
            yield _narrow_link_finding(link, running.name(link.nodeid))
    elif not isinstance(carriers, Unknown):
        for interface, longest, count in find_small_interfaces(running, interfaces, carriers):
            yield Finding(
                f"the MTU of {interface.name} is {interface.mtu}, but corosync sends packets of up to"
                f" {longest} bytes"
                + (f" ({count} dropped within {carriers.seconds:.1f} s)" if count else ""),
                at=evidence("ip -s link", f"{interface.name}: mtu {interface.mtu}"),
                why="packets from the other nodes are probably too large for this interface",
                fix=guided(ADVICE),
            )


def _narrow_link_finding(link: NarrowLink, name: str) -> Finding:
    interface, size = (
        link.interface,
        f"more than {link.max_size}" if link.max_size else str(link.lost_size),
    )
    key = f"stats.knet.node{link.nodeid}.link{link.link}.mtu = {link.data_mtu}"
    return Finding(
        f"packets of {size} bytes to {name} are lost on link {link.link}, but {interface.name} sends up"
        f" to {interface.mtu}",
        at=evidence(link.symptom.origin, link.symptom.line)
        if link.symptom is not None
        else evidence("corosync-cmapctl -m stats", key),
        why=f"{name}'s interface or the switch has a smaller MTU and silently drops larger packets",
        # ping's size excludes the 28 bytes of the IPv4 and ICMP headers.
        fix=guided(ADVICE, "to test", sh("ping -M do -s {} -- {}", interface.mtu - 28, name)),
    )
