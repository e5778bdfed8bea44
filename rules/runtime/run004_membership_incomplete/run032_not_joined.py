"""# RUN032 not-joined

A node is in corosync's ring, but its Pacemaker has not joined the cluster.

## Why

Pacemaker is not running there, or hangs while it joins. The node has a vote, but runs no resources.

## When to ignore it

In the first half minute after the node was started.

## Bad

```facts
{
  "RunningMap": {"keys": {
    "runtime.members.1.status": "joined", "runtime.members.2.status": "joined"
  }},
  "ClusterState": {"dc": "alice", "nodes": [
    {"name": "alice", "id": "1", "online": true}, {"name": "bob", "id": "2", "online": false}
  ]}
}
```

## Good

```facts
{
  "RunningMap": {"keys": {
    "runtime.members.1.status": "joined", "runtime.members.2.status": "joined"
  }},
  "ClusterState": {"dc": "alice", "nodes": [
    {"name": "alice", "id": "1", "online": true},
    {"name": "bob", "id": "2", "online": true, "standby": true}
  ]}
}
```

## Sources

* Pacemaker Administration
* the daemons, stopped and killed
"""

from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.finding import Finding, Fix, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node

from .._status_evidence import crm_mon_evidence


@rule("RUN032", severity=Severity.ERROR, when=When.NOW, shows=Condition.NOT_JOINED)
def not_joined(running: RunningMap | Unknown, cluster: ClusterState) -> Findings:
    if cluster.starting:
        return
    ring_ids = set() if isinstance(running, Unknown) else set(map(str, running.member_ids))
    for member in cluster.nodes:
        if member.type != "member" or (member.unclean and cluster.quorate):
            continue
        if member.pending:
            yield Finding(
                f"node '{member.name}' is pending: it has not joined Pacemaker's cluster yet",
                at=crm_mon_evidence(f'name="{member.name}" pending="true"'),
                why="Pacemaker is still starting or is not running on that node, so the node runs"
                " no resources",
                fix=_diagnose_on_node(member.name),
                severity=Severity.WARNING,
                about=(node(member.name),),
            )
        elif not member.online and member.id in ring_ids:
            yield Finding(
                f"node '{member.name}' is in corosync's ring, but its Pacemaker is not in the cluster",
                at=crm_mon_evidence(f'name="{member.name}" online="false"'),
                why="Pacemaker is not running there or cannot join, so the node cannot run resources",
                fix=_diagnose_on_node(member.name),
                about=(node(member.name),),
            )


def _diagnose_on_node(name: str) -> Fix:
    """Returns the advice to run a diagnosis on the node itself, as only that can tell more."""
    return guided(instruction("", sh("hadoctor diagnose"), node=name))
