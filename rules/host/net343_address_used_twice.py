"""# NET343 address-used-twice

A second host answers for an address of the nodelist.

## Why

The other nodes send their packets to whichever host answered last, so the link goes up and down at random,
and SSH may reach the wrong host. Often it is a copy of a virtual machine, or a device that got the address by DHCP.

`--probe`, `--all` and `--on` send ARP probes for the IPv4 addresses in this node's networks. A router that answers for
all addresses is not reported, nor is any answer in a cloud. Two answers for another node may come from two of its
interfaces, so they are only an info finding while its link works.

At most 31 virtual IPs are probed on each node. A host that takes the address of a dead node looks like that
node.

## When to ignore it

If both hardware addresses belong to the node, or a router answers for it on purpose.

## Bad

```corosync n1-n2
totem {
    version: 2
}
```
```facts
{"Pings": {"pings": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "size": 1500, "answered": true}],
           "rivals": [{"address": "10.0.0.1", "interface": "eth0", "mac": "52:54:00:00:00:99"}]}}
```

## Good

```corosync n1-n2
totem {
    version: 2
}
```
```facts
{"Pings": {"pings": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "size": 1500, "answered": true}],
           "rivals": []}}
```

## Sources

* RFC 5227; ip-sysctl of Linux: arp_ignore
"""

from collections.abc import Collection, Iterator

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.links import KnetLinks, Ring
from hadoctor.facts.node.measured_paths import MeasuredPaths, OnPath
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import address, links, node

from ._dead_routes import dead_routes
from ._measured import BAD_PATH_EFFECTS

WHY = "packets for {} go to whichever host answered last"


@rule(
    "NET343",
    severity=Severity.ERROR,
    finds=Condition.ADDRESS_USED_TWICE,
    when=When.NOW,
    always_in_overview=True,
    causes=BAD_PATH_EFFECTS,
    explains=Condition.PATH_IMPAIRED,
)
def address_used_twice(
    measured: MeasuredPaths,
    routes: Routes | Unknown,
    running: RunningMap | Unknown,
    knet: KnetLinks | Unknown,
    ring: Ring | Unknown,
    identity: Identity | Unknown,
) -> Findings:
    # In a cloud the network itself may answer for any address, so the answers prove nothing.
    if isinstance(identity, Unknown) or not identity.cloud:
        known_routes = Routes(()) if isinstance(routes, Unknown) else routes
        failing = {route.peer for route, _ in dead_routes(known_routes, running, knet, ring)}
        failing |= {ping.peer for ping in measured.pings.pings if ping.lossy}
        yield from _check_own_addresses(measured.pings, failing)
        yield from _check_peer_addresses(measured.pings, failing)


def _check_own_addresses(pings: Pings, failing: Collection[str]) -> Iterator[Finding]:
    for ip, interface, mac in pings.address_rivals:
        paths = [ping for ping in pings.pings if ping.source == ip]
        # A host that also answers for the addresses of all other nodes is a router (proxy ARP), and is not
        # reported.
        if not all(mac in (path.answering_macs or ()) for path in paths):
            yield Finding(
                f"another host ({mac}) answers for {ip}, the address of {pings.name}",
                evidence(sh("arping -D -I {} -- {}", interface, ip), mac),
                why=WHY.format(pings.name),
                severity=None if any(path.peer in failing for path in paths) else Severity.WARNING,
                fix=guided(f"remove {ip} from the host with {mac}"),
                about=(*links(paths[0].link), address(ip)),
                data=OnPath(),
            )


def _check_peer_addresses(pings: Pings, failing: Collection[str]) -> Iterator[Finding]:
    # A host that also answers for this node's own address is taken for a router.
    routers = {rival.mac for rival in pings.address_rivals}
    for ping in (ping for ping in pings.pings if ping.has_several_macs):
        # If two links share a switch, both interfaces of a node answer for both of its addresses.
        other_links = (
            other for other in pings.pings if other.node == ping.node and other is not ping
        )
        harmless = routers.union(*(other.answering_macs or () for other in other_links))
        macs = [mac for mac in ping.answering_macs or () if mac not in harmless]
        if macs[1:]:
            yield Finding(
                f"{listed(macs)} {'all' if macs[2:] else 'both'} answer for {ping.peer},"
                f" the address of {ping.name}",
                evidence(sh("arping -D -- {}", ping.peer), ", ".join(macs)),
                why=WHY.format(ping.name),
                severity=None if ping.peer in failing else Severity.INFO,
                fix=guided(
                    f"compare them with 'ip link' on the console of {ping.name},"
                    f" and if one belongs to another host, remove {ping.peer} there"
                ),
                about=(*links(ping.link), node(ping.name), address(ping.peer)),
                # The diagnosis prefers the named node's own check of its address, which is more reliable.
                data=OnPath(is_about_address_owner=True),
            )
