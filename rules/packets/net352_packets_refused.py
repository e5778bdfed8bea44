"""# NET352 packets-refused

Another host answers corosync's packets with an ICMP error.

## Why

The error names the host that stops the packets. "Prohibited" comes from a firewall. So does "port unreachable" from a node
whose own packets arrive, because its corosync evidently runs. "Time exceeded" means that routers pass the packets in a circle.

"Port unreachable" from a silent node usually means that corosync is down there: RUN029 reports that.

## When to ignore it

Never.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "refusals": [{"kind": "prohibited", "sender": "10.0.0.2", "target": "10.0.0.2", "port": 5405}]}}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "refusals": [{"kind": "closed", "sender": "10.0.0.2", "target": "10.0.0.2", "port": 5405}]}}
}
```

## Sources

* RFC 792, RFC 1812, RFC 4443
* the daemon, with a firewall on the other node that rejects its packets
"""

from hadoctor.facts.node.packet_paths import MIN_PACKETS, PacketPath, PacketPaths
from hadoctor.facts.node.traffic import CLOSED, LOOP, PROHIBITED
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._shared import group_paths

ICMP_NAMES = {CLOSED: "port unreachable", PROHIBITED: "prohibited", LOOP: "time exceeded"}


@rule(
    "NET352",
    severity=Severity.ERROR,
    when=When.NOW,
    shows=Condition.LINK_DOWN,
    causes=Condition.CUT_OFF,
    explains=Condition.LINK_LOST,
)
def packets_refused(paths: PacketPaths) -> Findings:
    for group in group_paths(paths, _icmp_error):
        path = group.first
        kind, sender = _icmp_error(path)
        host = sender or group.names
        yield Finding(
            f"corosync's packets to {group.names} are caught in a routing loop at {host}"
            if kind == LOOP
            else f"a firewall on {host} rejects corosync's packets"
            + (f" to {group.names}" if sender else " from this node"),
            group.capture_evidence(
                f"ICMP '{ICMP_NAMES[kind]}' from {sender or path.route.peer} for port {path.port}"
            ),
            why="they never reach corosync there"
            + (", although its packets arrive here" if path.arrived else ""),
            severity=group.severity,
            fix=guided(
                f"correct the routes to {path.route.peer}"
                if kind == LOOP
                else f"allow UDP port {path.port} from {path.route.source} on {host}"
            ),
            about=group.about,
            data=group.first,
        )


def _icmp_error(path: PacketPath) -> tuple[str, ...]:
    """Returns the kind of the ICMP error and its sender, or () if there is no error to report.

    The sender is empty if it is the peer itself."""
    refusal = path.refusal
    if refusal is None or refusal.kind not in ICMP_NAMES:
        return ()
    sender = "" if refusal.sender == path.route.peer else refusal.sender
    # A corosync that is just starting or stopping also sends packets and has a closed port. So a closed
    # port on the peer only indicates a firewall if the peer's packets arrived both before and after the
    # error.
    if (
        refusal.kind == CLOSED
        and not sender
        and (path.arrived < MIN_PACKETS or not refusal.sender_was_sending)
    ):
        return ()
    return refusal.kind, sender
