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

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.running import RunningMap
from hadoctor.finding import Finding, Fix, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node

from .._trouble import shown


@rule("RUN032", severity=Severity.ERROR, when=When.NOW, shows=Condition.NOT_JOINED)
def not_joined(running: RunningMap | Unknown, cluster: ClusterState) -> Findings:
    ring = {str(nodeid) for nodeid in (() if isinstance(running, Unknown) else running.joined)}
    for one in cluster.nodes if not cluster.starting else ():
        if one.type != "member" or (one.unclean and cluster.quorate):
            continue
        if one.pending:
            yield Finding(
                f"node '{one.name}' is pending: it has not joined Pacemaker's cluster yet",
                at=shown(f'name="{one.name}" pending="true"'),
                why="Pacemaker is starting there, or not running: the node runs no resources",
                fix=_look_there(one.name),
                severity=Severity.WARNING,
                about=(node(one.name),),
            )
        elif not one.online and one.id in ring:
            yield Finding(
                f"node '{one.name}' is in corosync's ring, but its Pacemaker is not in the cluster",
                at=shown(f'name="{one.name}" online="false"'),
                why="Pacemaker is not running there or cannot join: the node runs no resources",
                fix=_look_there(one.name),
                about=(node(one.name),),
            )


def _look_there(name: str) -> Fix:
    """Only the node itself can tell more."""
    return guided(f"on {name}: hadoctor diagnose")
