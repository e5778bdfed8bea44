"""# RUN415 resource-not-in-its-role

A resource does not run as configured, and no other rule says why.

## Why

In a healthy cluster, every resource runs unless somebody has disabled it. A clone has an instance on each node that may run
one, and a promotable clone has as many promoted instances as `promoted-max` says.

## When to ignore it

If the agent refuses a second promotion on purpose. To keep a clone off a node, add a location constraint.

## Bad

```crm
node 1: node1
node 2: node2
primitive web apache
clone web-clone web
property cluster-infrastructure=corosync stonith-enabled=false
```
```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"], "around": "clone"},
  {"id": "web", "agent": "ocf:heartbeat:apache", "role": "Stopped", "around": "clone"}
]}}
```

## Good

```crm
node 1: node1
node 2: node2
primitive web apache
clone web-clone web
property cluster-infrastructure=corosync stonith-enabled=false
```
```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"], "around": "clone"},
  {"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node2"], "around": "clone"}
]}}
```

## Sources

* Pacemaker Explained, "Clones"; crm_mon of Pacemaker 2.1.5
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.invariants import Health, Invariant
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN415",
    severity=Severity.ERROR,
    since="0.3",
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_STOPPED,
    advice=in_order("read the scheduler's scores", sh("crm_simulate --live-check --show-scores")),
)
def resource_not_in_its_role(health: Health) -> Findings:
    yield from health.findings(
        Invariant.RESOURCES, "its service is down, or has less redundancy than configured"
    )
