"""# RUN052 drbd-not-connected

A DRBD resource has no connection to its peer.

## Why

New data is only on one node. If that node fails, it is lost or not available. DRBD keeps trying to connect: the peer
is down, its DRBD resource is not started, or the network or a firewall blocks the port.

hadoctor takes the ports from DRBD's configuration, and judges this node's firewall for each peer's address. It also does
so while a resource of the cluster is down: a node that joins with that port closed can be promoted with old data.
The fix opens the port for that peer alone. `diagnose --fix` never opens it.
Before it lets a node join with that port closed, it names the risk and the command, and asks. `--yes` does not make
that join.

The ports are not judged while DRBD is connected, or if it uses a proxy. If `/etc/drbd.conf` was not read, as in facts
that hadoctor 0.8 has saved, the facts of all nodes are needed. hadoctor then takes a port from 7000 to 7999 on which the
waiting node listens.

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

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.drbd_ports import ClosedDrbdPort, closed_drbd_ports
from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.firewall import Firewall, FirewallUnits
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.model.firewall.passage import Passage
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN052",
    severity=Severity.WARNING,
    finds=Condition.DRBD_FAULTY,
    layer="resources",
    when=When.NOW,
    shows=Condition.DIVERGING | Condition.RESOURCE_FAULTY,
    advice=in_order("check the replication link, and on the peer", sh("drbdadm status")),
)
def drbd_not_connected(
    drbd: Drbd,
    firewall: Firewall | Unknown,
    interfaces: Interfaces | Unknown,
    units: FirewallUnits | Unknown,
    pacemaker: Pacemaker | Unknown,
) -> Findings:
    if isinstance(firewall, Firewall) and isinstance(interfaces, Interfaces):
        yield from map(_closed, closed_drbd_ports(drbd, firewall, interfaces, units, pacemaker))
    for resource in drbd.resources:
        for peer in resource.peers:
            if not peer.is_connected and peer.connection != "StandAlone":
                to = f" to {peer.name}" if peer.name else ""
                yield Finding(
                    f"DRBD resource '{resource.name}' is not connected{to} ({peer.connection})",
                    at=evidence(drbd.command, peer.connection),
                    why="new data is only on one node",
                )


def _closed(port: ClosedDrbdPort) -> Finding | Unchecked:
    obstacle = port.obstacle
    at = evidence(obstacle.place or "nft list ruleset", obstacle.text)
    if obstacle.passage is Passage.UNKNOWN:
        return Unchecked(f"whether a rule blocks {obstacle.description}: {obstacle.why}", at)
    return Finding(
        port.text,
        at,
        why="while DRBD is not connected, writes can be lost if the resource fails over or a node"
        " rejoins",
        fix=guided(port.advice),
        layer="firewall",
        # Both together make it a cause, which no other fault explains.
        shows=Condition.DIVERGING,
        causes=Condition.DIVERGING,
    )
