"""# RUN102 split-brain-possible

A node was lost and not fenced, and may run the same resources as this one.

## Why

With `two_node: 1` or `no-quorum-policy=ignore`, each side of a broken network carries on. Without fencing nothing
stops the other side: both answer for the same addresses, and both write to shared storage.

This node cannot tell a broken network from a crash. A node that left with a clean shutdown is not reported.

It is an error if pasted outputs of `corosync-quorumtool -s` show two partitions that both have quorum.

## When to ignore it

If you have seen that the other node is off.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left", "quorum.two_node": "1"}},
  "ClusterState": {"fencing": false, "resources": [
    {"id": "vip", "agent": "ocf:heartbeat:IPaddr2", "role": "Started", "nodes": ["node1"]}
  ]},
  "Log": {"symptoms": [{"kind": "node-lost", "times": 1, "origin": "journalctl", "line": "A processor failed, forming new configuration"}]}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left", "quorum.two_node": "1"}},
  "ClusterState": {"fencing": true, "resources": [
    {"id": "vip", "agent": "ocf:heartbeat:IPaddr2", "role": "Started", "nodes": ["node1"]}
  ]},
  "Log": {"symptoms": [{"kind": "node-lost", "times": 1, "origin": "journalctl", "line": "A processor failed, forming new configuration"}]}
}
```

## Sources

* votequorum(5): two_node
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.membership import Membership
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES, UNPROMOTED_ROLES
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links, node

_KEEP_WRITES = (
    "each side may have a primary with the only copy of recent writes, so back up the data on all sides and"
    " choose the primary to keep before you stop anything or repair the connection"
)


@rule(
    "RUN102",
    severity=Severity.WARNING,
    finds=Condition.SPLIT_BRAIN_POSSIBLE,
    layer="resources",
    when=When.NOW,
)
def split_brain_possible(
    membership: Membership,
    quorum: QuorumState | Unknown,
    running: RunningMap | Unknown,
    cluster: ClusterState | Unknown,
    log: Log | Unknown,
) -> Findings:
    if isinstance(quorum, QuorumState) and quorum.rival_ids:
        sides = sorted((sorted(quorum.quorate_ids), list(quorum.rival_ids)))
        ids = "; ".join(listed(map(str, side)) for side in sides)
        advice = "stop the cluster in all partitions but one, then repair the connection"
        yield Finding(
            f"split brain: separate partitions have quorum (node IDs {ids})",
            at=evidence("corosync-quorumtool -s", "Quorate: Yes"),
            why="each partition may run the resources and change shared data",
            severity=Severity.ERROR,
            fix=guided(_KEEP_WRITES if _has_replicas(cluster) else advice),
            layer="quorum",
            causes=Condition.NODE_ABSENT,
        )
    elif isinstance(running, Unknown) or isinstance(cluster, Unknown) or isinstance(log, Unknown):
        gap = next(fact for fact in (running, cluster, log) if isinstance(fact, Unknown))
        if membership.absent:
            yield Unchecked(gap.why, evidence(membership.origin))
    else:
        yield from _unfenced_loss(membership, running, cluster, log)


def _unfenced_loss(
    membership: Membership, running: RunningMap, cluster: ClusterState, log: Log
) -> Findings:
    runs_alone = running.keys.get("quorum.two_node") == "1" or cluster.no_quorum_policy == "ignore"
    lost = next((symptom for symptom in log.symptoms if symptom.kind == "node-lost"), None)
    absent = [peer.name for peer in membership.absent]
    if cluster.fencing_enabled or cluster.maintenance or not (runs_alone and lost and absent):
        return
    if any(
        resource.active and not resource.agent.startswith("stonith:")
        for resource in cluster.resources
    ):
        advice = f"stop the resources on {listed(absent)}, or cut the power there"
        yield Finding(
            f"possible split brain: fencing is disabled, so {listed(absent)} might also be running"
            " the resources",
            at=evidence(lost.origin, lost.line),
            why="if two nodes use the same address or file system, connections will break and data will"
            " be corrupted",
            fix=guided(_KEEP_WRITES if _has_replicas(cluster) else advice),
            about=(*map(node, absent), *links(*running.links)),
        )


def _has_replicas(cluster: ClusterState | Unknown) -> bool:
    resources = () if isinstance(cluster, Unknown) else cluster.resources
    return any(item.role.lower() in (*PROMOTED_ROLES, *UNPROMOTED_ROLES) for item in resources)
