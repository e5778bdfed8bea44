"""# NET350 packets-dropped-here

Corosync's packets arrive at an interface of this node, but do not reach the daemon.

## Why

The other node and the network have done their part. Something on this node drops the packets: a firewall rule, a tc
filter, a BPF program, the reverse path filter, or a full socket. hadoctor counts the packets at the interface and behind
the firewall, so it sees the loss even if it cannot read what causes it.

If they arrive on another interface than the route back uses, or with wrong checksums, the fault may also be on the other
node's side. It is if the packets of a third node get through.

## When to ignore it

Never.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "flows": [{"source": "10.0.0.2", "source_port": 5405, "target": "10.0.0.1", "port": 5405, "packets": 3}]}}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "flows": [{"source": "10.0.0.2", "source_port": 5405, "target": "10.0.0.1", "port": 5405, "packets": 3}],
    "passed": [{"source": "10.0.0.2", "port": 5405, "packets": 3}]}}
}
```

## Sources

* packet(7), raw(7), nstat(8)
* the daemon, behind tc filters, firewall rules and the reverse path filter
"""

from hadoctor.command import sh
from hadoctor.facts.node.packet_paths import REPEATED, Trail, Trails
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._shared import Affected, affected

CROSSED, FIREWALL, SOCKET = "on another interface", "before the socket", "at the socket"
DAMAGED = "with wrong checksums"
SHARE = 0.1


@rule(
    "NET350",
    severity=Severity.ERROR,
    when=When.NOW,
    shows=Condition.CUT_OFF,
    causes=Condition.CUT_OFF,
)
def packets_dropped_here(trails: Trails) -> Findings:
    for some in affected(trails, lambda one: _stage(one, trails)):
        one = some.first
        if _stage(one, trails) == CROSSED and one.incoming:
            yield _crossed(some, one.incoming.interface, trails)
            continue
        if _stage(one, trails) == DAMAGED:
            yield _damaged(some, trails)
            continue
        interface = one.incoming.interface if one.incoming else one.route.interface
        why, step = _reason(one, trails, interface)
        part = "some of " if one.dropped and one.passed else ""
        yield Finding(
            f"{part}corosync's packets from {some.names} arrive on {interface}, but this node drops them",
            some.seen(
                f"{one.arrived} from {one.route.peer} to port {one.port} arrived,"
                f" {one.passed} passed the firewall"
            ),
            why=why,
            severity=some.severity,
            fix=guided(step),
            about=some.about,
            data=some.first,
        )


def _stage(one: Trail, trails: Trails) -> str:
    if one.dropped >= max(REPEATED + bool(one.passed), SHARE * one.arrived):
        elsewhere = one.incoming and one.route.interface not in ("", one.incoming.interface)
        filtered = trails.counters.get("TcpExtIPReversePathFilter", 0) >= REPEATED
        return CROSSED if elsewhere and filtered else FIREWALL
    if not (one.rejected and trails.at_socket):
        return ""
    return DAMAGED if _grew(trails, "UdpInCsumErrors", "Udp6InCsumErrors") else SOCKET


def _grew(trails: Trails, *counters: str) -> bool:
    return any(trails.counters.get(name, 0) >= REPEATED for name in counters)


def _side(some: Affected, trails: Trails) -> tuple[str, Trail]:
    """The end that differs from the rest is at fault: in words, and as the data of the finding."""
    one, names = some.first, {trail.name for trail in some.trails}
    others = (
        trail
        for trail in trails.trails
        if trail.name not in names and trail.route.link == one.route.link
    )
    if any(t.passed and not t.rejected for t in others):
        return f"on {some.names}", one._replace(at_fault=True)
    return "on this node" if len(names) > 1 else f"here or on {one.name}", one


def _damaged(some: Affected, trails: Trails) -> Finding:
    where, one = _side(some, trails)
    return Finding(
        f"corosync's packets from {some.names} arrive with wrong checksums",
        some.seen(f"{one.arrived} from {one.route.peer} arrived, none was accepted"),
        why="the kernel drops them; the usual cause is checksum offloading in a virtual network",
        severity=some.severity,
        fix=guided(f"switch off checksum offloading {where}, and check the devices on the way"),
        about=some.about,
        data=one,
    )


def _crossed(some: Affected, interface: str, trails: Trails) -> Finding:
    """The reverse path filter only does its job."""
    where, one = _side(some, trails)
    return Finding(
        f"corosync's packets from {some.names} arrive on {interface} instead of"
        f" {one.route.interface}: cables, addresses or routes are probably mixed up {where}",
        some.seen(f"{one.arrived} from {one.route.peer} arrived, {one.passed} were let in"),
        why=f"the reverse path filter drops them: the route to {one.route.peer} does not use {interface}",
        severity=some.severity,
        fix=guided(
            f"check which network each interface is connected to, {where}: ip address; ip route"
        ),
        about=some.about,
        data=one,
    )


def _reason(one: Trail, trails: Trails, interface: str) -> tuple[str, str]:
    if one.dropped and _grew(trails, "TcpExtIPReversePathFilter"):
        return (
            f"the reverse path filter drops them: the route to {one.route.peer} does not use {interface}",
            sh("correct the route or the cabling; check: ip route get {}", one.route.peer),
        )
    if one.dropped and _grew(trails, "IpReasmFails", "Ip6ReasmFails"):
        return "their fragments cannot be put together", "compare the MTU of all nodes and switches"
    if one.dropped:
        return (
            "a firewall rule, tc filter or BPF program on this node drops or redirects them",
            sh("look for it: nft list ruleset; tc filter show dev {} ingress", interface),
        )
    if _grew(trails, "UdpRcvbufErrors", "Udp6RcvbufErrors"):
        return "corosync's socket is full", "find out what floods the port, or slows corosync down"
    return (
        "corosync's socket drops them, as it does for IPAddressDeny= or another BPF filter",
        "look for it: systemctl cat corosync",
    )
