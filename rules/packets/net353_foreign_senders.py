"""# NET353 foreign-senders

Hosts outside the nodelist send to this cluster's multicast address or port.

## Why

Two clusters in one network need different multicast addresses or ports. With the same key, or none, they merge into one
ring, in which node IDs collide and foreign votes count. With different keys, each logs the other's packets as invalid.
The usual reason is a copied corosync.conf: corosync derives the address from `cluster_name`, unless `mcastaddr` is set.

With unicast, the sender is usually a node that was removed but still runs, or a new one that this node does not know yet.

An idle ring sends from only one of its nodes, so the other cluster may have more hosts than the finding names.

## When to ignore it

While a node is being added or removed.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left", "totem.transport": "udp", "totem.interface.0.mcastaddr": "239.255.1.1"}},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "flows": [{"source": "10.0.0.8", "source_port": 5405, "target": "239.255.1.1", "port": 5405, "packets": 3}],
    "passed": [{"source": "10.0.0.8", "port": 5405, "packets": 3}]}}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left", "totem.transport": "udp", "totem.interface.0.mcastaddr": "239.255.1.1"}},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "flows": [{"source": "10.0.0.2", "source_port": 5405, "target": "239.255.1.1", "port": 5405, "packets": 3}],
    "passed": [{"source": "10.0.0.2", "port": 5405, "packets": 3}]}}
}
```

## Sources

* corosync.conf(5): mcastaddr, mcastport
* the daemons of two clusters in one network
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.links import Ring
from hadoctor.facts.node.packet_paths import CAPTURE_ORIGIN, MIN_PACKETS, PacketPaths
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.nodelist_corrections import NodelistCorrections
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import listed, repair_step
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "NET353",
    severity=Severity.ERROR,
    when=When.NOW,
    explains=Condition.FOREIGN_PACKETS,
)
def foreign_senders(
    running: RunningMap, paths: PacketPaths, ring: Ring | Unknown, corrections: NodelistCorrections
) -> Findings:
    absent = [path.name for path in paths.trails if not (path.is_member or path.arrived)]
    flows = [flow for flow in paths.foreign_flows if flow.target == running.multicast_address]
    ids = {node.nodeid for node in running.nodes}
    # The addresses, on link 0, of members that are not in the nodelist. They can only be recognised if
    # every node in the nodelist has an ID (0 means that it has none). A foreign host may also have the ID
    # of a listed node, so that the ring looks complete.
    senders = {flow.source for flow in flows}
    joined = [
        member.addresses[0]
        for member in running.members
        if running.multicast_address and ids and 0 not in ids and 0 in member.addresses
        if member.status == "joined"
        if member.nodeid not in ids or member.addresses[0] in senders
    ]
    if hosts := sorted({*joined, *senders}):
        stuck = isinstance(ring, Ring) and (ring.firewall_suspected or ring.stuck(running))
        # The cluster is disrupted if foreign hosts have joined, the ring is stuck, or one of its own nodes is
        # missing.
        is_disrupted = bool(joined) or stuck or not running.member_ids >= ids - {0}
        yield Finding(
            f"another cluster uses the multicast address {running.multicast_address}: {listed(hosts)}",
            evidence(
                CAPTURE_ORIGIN,
                f"{flows[0].source} sends to {running.multicast_address} port {flows[0].port}",
            )
            if flows
            else evidence("corosync-cmapctl", f"{joined[0]} is a member"),
            why="these hosts are not in the nodelist, but "
            + ("have joined this ring" if joined else "their packets reach this corosync"),
            severity=None if is_disrupted else Severity.WARNING,
            fix=corrections.sender_fix(senders, absent)
            or guided(
                "give one cluster another mcastaddr, or correct the nodelist if these hosts belong here",
                repair_step("apply the change with"),
            ),
            causes=Condition.CUT_OFF | Condition.RING_UNSTABLE if is_disrupted else Condition.NONE,
        )
    other_flows = [
        flow
        for flow in paths.foreign_flows
        if flow.source not in hosts and flow.packets >= MIN_PACKETS
    ]
    if other_flows:
        yield Finding(
            f"hosts outside the nodelist send to corosync's port: {listed(sorted({flow.source for flow in other_flows}))}",
            evidence(
                CAPTURE_ORIGIN,
                f"{other_flows[0].source} sends to {other_flows[0].target} port {other_flows[0].port}",
            ),
            why="a removed or new node has this node in its nodelist, or a node sends from"
            " another address",
            severity=Severity.WARNING,
            fix=corrections.sender_fix([flow.source for flow in other_flows], absent)
            or guided("compare corosync.conf on these hosts and on this node"),
        )
