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
    "flows": [{"source": "10.0.0.2", "source_port": 5405, "target": "10.0.0.1", "port": 5405, "packets": 3,
               "interface": "eth0"}]}}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "flows": [{"source": "10.0.0.2", "source_port": 5405, "target": "10.0.0.1", "port": 5405, "packets": 3,
               "interface": "eth0"}],
    "passed": [{"source": "10.0.0.2", "port": 5405, "packets": 3}]}}
}
```

## Sources

* packet(7), raw(7), nstat(8)
* the daemon, behind tc filters, firewall rules and the reverse path filter
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.packet_paths import MIN_PACKETS, PacketPath, PacketPaths
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._shared import AffectedPaths, group_paths

# The stages at which this node can drop a packet. The texts only serve as keys for grouping.
WRONG_INTERFACE, FIREWALL, SOCKET = "on another interface", "before the socket", "at the socket"
BAD_CHECKSUM = "with wrong checksums"


@rule(
    "NET350",
    severity=Severity.ERROR,
    when=When.NOW,
    shows=Condition.CUT_OFF,
    causes=Condition.CUT_OFF,
)
def packets_dropped_here(paths: PacketPaths) -> Findings:
    for group in group_paths(paths, lambda path: _drop_stage(path, paths)):
        path = group.first
        if _drop_stage(path, paths) == WRONG_INTERFACE and path.incoming:
            yield _wrong_interface_finding(group, path.incoming.interface, paths)
            continue
        if _drop_stage(path, paths) == BAD_CHECKSUM:
            yield _checksum_finding(group, paths)
            continue
        interface = path.incoming.interface if path.incoming else path.route.interface
        why, step = _cause_and_remedy(path, paths, interface)
        prefix = "some of " if path.dropped and path.passed_firewall else ""
        yield Finding(
            f"{prefix}corosync's packets from {group.names} arrive on {interface}, but this node drops them",
            group.capture_evidence(
                f"{path.arrived} from {path.route.peer} to port {path.port} arrived,"
                f" {path.passed_firewall} passed the firewall"
            ),
            why=why,
            severity=group.severity,
            fix=guided(step),
            about=group.about,
            data=group.first,
        )


def _drop_stage(path: PacketPath, paths: PacketPaths) -> str:
    """Returns where this node drops the packets of a path, or an empty string if it drops none or too few."""
    if path.is_filtered:
        on_other_interface = path.incoming and path.route.interface not in (
            "",
            path.incoming.interface,
        )
        filtered = paths.counters.get("TcpExtIPReversePathFilter", 0) >= MIN_PACKETS
        return WRONG_INTERFACE if on_other_interface and filtered else FIREWALL
    if not (path.is_rejected_by_knet and paths.has_socket_drops):
        return ""
    return BAD_CHECKSUM if _counter_grew(paths, "UdpInCsumErrors", "Udp6InCsumErrors") else SOCKET


def _counter_grew(paths: PacketPaths, *counters: str) -> bool:
    """Returns whether one of these kernel counters grew repeatedly during the capture."""
    return any(paths.counters.get(name, 0) >= MIN_PACKETS for name in counters)


def _faulty_side(group: AffectedPaths, paths: PacketPaths) -> tuple[str, PacketPath]:
    """Returns which end is probably at fault, as text and as the data of the finding.

    If the packets of other nodes pass on the same link, the senders are at fault."""
    path, names = group.first, {member.name for member in group.paths}
    others = (
        other
        for other in paths.trails
        if other.name not in names and other.route.link == path.route.link
    )
    if any(other.passed_firewall and not other.is_rejected_by_knet for other in others):
        return f"on {group.names}", path._replace(peer_at_fault=True)
    return "on this node" if len(names) > 1 else f"here or on {path.name}", path


def _checksum_finding(group: AffectedPaths, paths: PacketPaths) -> Finding:
    where, path = _faulty_side(group, paths)
    return Finding(
        f"corosync's packets from {group.names} arrive with wrong checksums",
        group.capture_evidence(f"{path.arrived} from {path.route.peer} arrived, none was accepted"),
        why="the kernel drops them; the usual cause is checksum offloading in a virtual network",
        severity=group.severity,
        fix=guided(f"disable checksum offloading {where}, and check the devices on the way"),
        about=group.about,
        data=path,
    )


def _wrong_interface_finding(group: AffectedPaths, interface: str, paths: PacketPaths) -> Finding:
    """Returns the finding for packets that arrive on the wrong interface.

    The reverse path filter drops them, but it is not the cause."""
    where, path = _faulty_side(group, paths)
    return Finding(
        f"corosync's packets from {group.names} arrive on {interface} instead of"
        f" {path.route.interface}: cables, addresses or routes are probably mixed up {where}",
        group.capture_evidence(
            f"{path.arrived} from {path.route.peer} arrived, {path.passed_firewall} were let in"
        ),
        why=f"the reverse path filter drops them: the route to {path.route.peer} does not use {interface}",
        severity=group.severity,
        fix=guided(
            f"check which network each interface is connected to, {where}: ip address; ip route"
        ),
        about=group.about,
        data=path,
    )


def _cause_and_remedy(path: PacketPath, paths: PacketPaths, interface: str) -> tuple[str, str]:
    """Returns why the packets are dropped, and what to do about it."""
    if path.dropped and _counter_grew(paths, "TcpExtIPReversePathFilter"):
        return (
            f"the reverse path filter drops them: the route to {path.route.peer} does not use {interface}",
            in_order(
                "correct the route or the cabling; check", sh("ip route get {}", path.route.peer)
            ),
        )
    if path.dropped and _counter_grew(paths, "IpReasmFails", "Ip6ReasmFails"):
        return "their fragments cannot be reassembled", "compare the MTU of all nodes and switches"
    if path.dropped:
        return (
            "a firewall rule, tc filter or BPF program on this node drops or redirects them",
            in_order(
                "look for it",
                sh("nft list ruleset"),
                sh("tc filter show dev {} ingress", interface),
            ),
        )
    if _counter_grew(paths, "UdpRcvbufErrors", "Udp6RcvbufErrors"):
        return "corosync's socket is full", "find out what floods the port, or slows corosync down"
    return (
        "corosync's socket drops them, as it does for IPAddressDeny= or another BPF filter",
        in_order("look for it", sh("systemctl cat corosync")),
    )
