"""# RUN031 node-unclean

A node has to be fenced.

## Why

Nobody knows what an unclean node is doing. Its resources are not recovered until it is certain that the node
is off.

## When to ignore it

Never. While fencing is under way it passes by itself.

## Bad

```facts
{
  "RunningMap": {"keys": {"runtime.members.1.status": "joined"}},
  "ClusterState": {"dc": "alice", "quorate": true, "nodes": [
    {"name": "alice", "id": "1", "online": true}, {"name": "bob", "id": "2", "online": false, "unclean": true}
  ]}
}
```

## Good

```facts
{
  "RunningMap": {"keys": {"runtime.members.1.status": "joined"}},
  "ClusterState": {"dc": "alice", "quorate": true, "nodes": [
    {"name": "alice", "id": "1", "online": true}, {"name": "bob", "id": "2", "online": false}
  ]}
}
```

## Sources

* Pacemaker Explained: Fencing
* the daemons, killed
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node

from .._status_evidence import crm_mon_evidence


@rule(
    "RUN031",
    severity=Severity.ERROR,
    when=When.NOW,
    shows=Condition.NODE_UNCLEAN,
    advice=in_order("see whether fencing makes progress", sh("stonith_admin --history '*'")),
)
def node_unclean(cluster: ClusterState) -> Findings:
    # Without quorum every other node counts as unclean, which says nothing about it.
    if not cluster.quorate or cluster.starting:
        return
    for member in cluster.nodes:
        if member.unclean:
            yield Finding(
                f"node '{member.name}' is unclean: it has to be fenced",
                at=crm_mon_evidence(f'name="{member.name}" unclean="true"'),
                why="the cluster will not recover its resources until the node is known to be off",
                about=(node(member.name),),
            )
