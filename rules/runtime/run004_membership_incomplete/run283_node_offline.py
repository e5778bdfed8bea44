"""# RUN283 node-offline

Pacemaker shows a node as offline, and corosync's view of it is not known.

## Why

The node runs no resources. It may be switched off, its cluster services may be stopped, or it may be cut off from the
others. Only the node itself can tell which. Where corosync's members are known, RUN029 and RUN032 say more.

If the pasted status of that node shows it as online and the others as offline, both sides run, but cannot hear each other.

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

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, OtherPartitions, is_real_name
from hadoctor.facts.node.membership import Membership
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
)
def node_offline(
    cluster: ClusterState, membership: Membership | Unknown, partitions: OtherPartitions | Unknown
) -> Findings:
    # If corosync's membership is known, RUN029 reports missing nodes. Before there is a DC, all nodes count
    # as offline.
    if isinstance(membership, Membership) or not (cluster.dc or "dc" in cluster.missing_parts):
        return
    offline = [member for member in cluster.nodes if member.type == "member" and not member.online]
    # In a pasted status, the author may have replaced the names of different nodes with the same placeholder.
    # Such a name does not show that one node has two entries.
    online = {
        member.name
        for member in cluster.nodes
        if member.online and (is_real_name(member.name) or not cluster.is_pasted)
    }
    for member in offline:
        if member.name in online:
            yield Finding(
                f"Pacemaker has two entries for '{member.name}', and one of them is offline",
                at=crm_mon_evidence(f'name="{member.name}" online="false"'),
                why="that entry is left from another node ID",
                fix=guided(
                    sh("remove it by its ID: crm_node --force --remove {}", member.id or "ID")
                ),
                about=(node(member.name),),
                causes=Condition.NODE_UNCLEAN,
            )
    absent = [member.name for member in offline if member.name not in online]
    if isinstance(partitions, OtherPartitions):
        apart = [name for name in absent if short_name(name) in partitions.nodes]
        absent = [name for name in absent if name not in apart]
        if apart and online:
            yield _separate_partitions(sorted(online), sorted(apart))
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
                f"on {absent[0]}: systemctl status corosync pacemaker; corosync-quorumtool -s"
            ),
            severity=Severity.WARNING if harmless else None,
            about=tuple(map(node, absent)),
        )


def _separate_partitions(own: list[str], others: list[str]) -> Finding:
    # Both sides get the same finding, so that the report has it once.
    first, second = sorted((own, others))
    return Finding(
        f"{quoted(first)} and {quoted(second)} cannot hear each other: both run, and each shows the other as offline",
        at=crm_mon_evidence(f'name="{second[0]}" online="false"'),
        why="the usual reasons are a firewall that blocks UDP port 5405, a name that resolves to a loopback"
        " address in /etc/hosts, and different files /etc/corosync/authkey",
        fix=guided(f"on {first[0]} and {second[0]}: journalctl -u corosync -n 50"),
        about=tuple(map(node, (*first, *second))),
    )
