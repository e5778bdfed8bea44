"""# RUN410 node-not-in-service

A node is not a working member of the cluster, and no other rule says why.

## Why

In a healthy cluster, all nodes are members of corosync and of Pacemaker, and every remote or guest node that should run is
connected. A node that is stopping Pacemaker can hang there for as long as one of its resources does not stop.

## When to ignore it

While you shut the node down.

## Bad

```facts two-nodes
{"ClusterState": {"nodes": [
  {"name": "node1", "id": "1", "online": true},
  {"name": "node2", "id": "2", "online": true, "leaving": true}
]}}
```

## Good

```facts two-nodes
{}
```

## Sources

* crm_mon of Pacemaker 2.1.5
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.invariants import Health, Invariant
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN410",
    severity=Severity.ERROR,
    since="0.3",
    layer="pacemaker",
    when=When.NOW,
    shows=Condition.NOT_JOINED,
    advice=in_order("on that node", sh("journalctl -u pacemaker -u pacemaker_remote -n 50")),
)
def node_not_in_service(health: Health) -> Findings:
    yield from health.findings(Invariant.MEMBERS, "no resource can fail over to such a node")
