"""# RUN283 node-offline

Pacemaker shows a node as offline, and corosync's view of it is not known.

## Why

The node runs no resources. It may be powered off, its cluster services may be stopped, or it may be cut off from the
others. Only the node itself can tell which. Where corosync's members are known, RUN029 and RUN032 say more.

If two pasted lists of members have no node in common, both sides run, but cannot hear each other. The lists may come
from Pacemaker's status or from corosync's tools. A node that is both online and offline in one status has a second entry.

Lists that are more than 30 minutes apart are not compared.

## When to ignore it

If the node was stopped on purpose.

## Bad

```facts
{"ClusterState": {"dc": "alice", "nodes": [{"name": "bob", "online": false}]}}
```

## Good

```facts
{"ClusterState": {"dc": "alice", "nodes": [{"name": "bob", "online": true}]}}
```

## Sources

* crm_mon of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.command import in_order, instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, OtherPartitions
from hadoctor.facts.node.membership import Membership
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.host_name import short_name
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node

from .._fence_device_blame import unfenceable_nodes
from .._status_evidence import crm_mon_evidence


@rule(
    "RUN283",
    severity=Severity.ERROR,
    finds=Condition.NODE_LOST,
    when=When.NOW,
    shows=Condition.NODE_ABSENT,
    explains=Condition.NODE_LOST,
)
def node_offline(
    cluster: ClusterState | Unknown,
    membership: Membership | Unknown,
    running: RunningMap | Unknown,
    partitions: OtherPartitions | Unknown,
) -> Findings:
    apart = partitions.nodes if isinstance(partitions, OtherPartitions) else ()
    if isinstance(partitions, OtherPartitions):
        yield _separate_partitions(partitions)
    # Before there is a DC, all nodes count as offline.
    if isinstance(cluster, Unknown) or not (cluster.dc or "dc" in cluster.missing_parts):
        return
    if isinstance(membership, Membership) and not cluster.is_pasted:
        return
    leftovers = cluster.leftover_nodes
    for member in leftovers:
        yield Finding(
            f"Pacemaker has two entries for '{member.name}', and one of them is offline",
            at=crm_mon_evidence(f'name="{member.name}" online="false"'),
            why="that entry is left over from another node ID",
            fix=guided(
                in_order("remove it by its ID", sh("crm_node --force --remove {}", member.id))
                if member.id.isdecimal()
                else in_order(
                    "compare the IDs of both entries with the nodelist",
                    sh("crm_mon -1 --show-detail"),
                )
            ),
            about=(node(member.name),),
            causes=Condition.NODE_UNCLEAN,
        )
    # RUN029 reports the nodes that corosync misses, and RUN032 those that are only in its ring.
    if isinstance(membership, Membership) and (membership.absent or membership.unattributed_votes):
        return
    in_ring = () if isinstance(running, Unknown) else set(map(str, running.member_ids))
    reported = {*apart, *(short_name(member.name) for member in leftovers)}
    absent = [
        member.name
        for member in cluster.nodes
        if member.type == "member" and not member.online
        if member.id not in in_ring and short_name(member.name) not in reported
    ]
    # A cluster is meant to survive the loss of a node. If it cannot fence the node, that is the error.
    unclean = {member.name for member in cluster.nodes if member.unclean}
    harmless = cluster.quorate and unclean.issubset(unfenceable_nodes(cluster))
    if absent:
        yield Finding(
            f"node {quoted(absent)} is offline"
            if len(absent) == 1
            else f"nodes {quoted(absent, 8)} are offline",
            at=crm_mon_evidence(f'name="{absent[0]}" online="false"'),
            why="the status does not show whether it is off, stopped or cut off",
            fix=guided(
                instruction(
                    "",
                    sh("systemctl status corosync pacemaker"),
                    sh("corosync-quorumtool -s"),
                    node=absent[0],
                )
            ),
            severity=Severity.WARNING if harmless else None,
            about=tuple(map(node, absent)),
        )


def _separate_partitions(partitions: OtherPartitions) -> Finding:
    # Both sides get the same finding, so that the report has it once.
    first, second = sorted((partitions.own, partitions.nodes))
    return Finding(
        f"{quoted(first)} and {quoted(second)} cannot reach each other: both are running, and each"
        " shows the other as offline",
        at=evidence("the lists of members"),
        why="the usual reasons are a firewall that blocks UDP port 5405, a name that resolves to a loopback"
        " address in /etc/hosts, and different keys in /etc/corosync/authkey",
        fix=guided(f"on {first[0]} and {second[0]}", sh("journalctl -u corosync -n 50")),
        layer="corosync",
        about=tuple(map(node, (*first, *second))),
    )
