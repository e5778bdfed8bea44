"""# NET351 packets-never-leave

Corosync sends packets to another node, but they do not leave this node, or leave it with another address.

## Why

Something on this node drops or redirects them: a firewall rule, a tc filter, a queue or a BPF program. If NAT gives them
another source address, the other node rejects them, because that address is not in its nodelist.

## When to ignore it

Never.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Routes": {"routes": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "interface": "eth0"}]},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0},
    "exchanges": [{"nodeid": 2, "link": 0, "sent": 3, "accepted": 0}]}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Routes": {"routes": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "interface": "eth0"}]},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "flows": [{"source": "10.0.0.1", "source_port": 5405, "target": "10.0.0.2", "port": 5405, "packets": 3, "outgoing": true}]},
    "exchanges": [{"nodeid": 2, "link": 0, "sent": 3, "accepted": 0}]}
}
```

## Sources

* packet(7)
* the daemon, behind tc filters and NAT rules
"""

from hadoctor.command import sh
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._shared import group_paths


@rule(
    "NET351",
    severity=Severity.ERROR,
    when=When.NOW,
    shows=Condition.CUT_OFF,
    causes=Condition.CUT_OFF,
)
def packets_never_leave(paths: PacketPaths) -> Findings:
    for group in group_paths(paths, lambda path: path.left_host == 0):
        route = group.first.route
        yield Finding(
            f"corosync's packets to {group.names} never leave this node",
            group.capture_evidence(
                f"none to {route.peer} port {group.first.port} on any interface"
            ),
            why="a firewall rule, tc filter, queue or BPF program on this node drops or redirects them",
            severity=group.severity,
            fix=guided(
                "look for it",
                sh("nft list ruleset"),
                sh("tc filter show dev {} egress", route.interface),
            ),
            about=group.about,
            data=group.first,
        )
    for group in group_paths(paths, lambda path: not path.is_member and path.rewritten_source):
        path = group.first
        yield Finding(
            f"corosync's packets to {group.names} leave this node with the source address {path.rewritten_source}",
            group.capture_evidence(
                f"{path.left_host} from {path.rewritten_source} to {path.route.peer}"
            ),
            why=f"NAT on this node rewrites them, but the other nodes expect {path.route.source}",
            fix=guided("exempt corosync's packets from the SNAT or masquerade rule"),
            about=group.about,
            data=group.first,
        )
