"""# RUN052 drbd-not-connected

A DRBD resource has no connection to its peer.

## Why

New data is only on one node. If that node fails, it is lost or not available. DRBD keeps trying to connect: the peer
is down, its DRBD resource is not started, or the network or a firewall blocks the port.

## When to ignore it

While the other node is down on purpose.

## Bad

```facts
{"Drbd": {"resources": [
  {"name": "data", "role": "Primary", "disks": ["UpToDate"],
   "peers": [{"name": "node2", "connection": "Connecting"}]}
]}}
```

## Good

```facts
{"Drbd": {"resources": [
  {"name": "data", "role": "Primary", "disks": ["UpToDate"],
   "peers": [{"name": "node2", "connection": "Connected"}]}
]}}
```

## Sources

* drbdsetup(8), DRBD 8.4 and 9 User's Guide
"""

from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN052",
    severity=Severity.WARNING,
    finds=Condition.DRBD_FAULTY,
    layer="resources",
    when=When.NOW,
    shows=Condition.DIVERGING | Condition.RESOURCE_FAULTY,
    advice="check the replication link, and on the peer: drbdadm status",
)
def drbd_not_connected(drbd: Drbd) -> Findings:
    for resource in drbd.resources:
        for peer in resource.peers:
            if not peer.is_connected and peer.connection != "StandAlone":
                to = f" to {peer.name}" if peer.name else ""
                yield Finding(
                    f"DRBD resource '{resource.name}' is not connected{to} ({peer.connection})",
                    at=evidence(drbd.command, peer.connection),
                    why="new data is only on one node",
                )
