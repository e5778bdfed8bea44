"""# RUN046 failure-not-cleaned-up

A resource failed earlier and has recovered.

## Why

The cluster has dealt with the failure, but still counts it: further ones can ban the resource from the node
(`migration-threshold`). Clean it up when you know the cause.

## When to ignore it

If the failure expires by itself (`failure-timeout`).

## Bad

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}],
  "failures": [{"resource": "web", "task": "monitor", "node": "node1", "code": 7, "meaning": "not running"}]
}}
```

## Good

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}]
}}
```

## Sources

* Pacemaker Explained: migration-threshold, failure-timeout
"""

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule

from .._trouble import TroubleKind, find_troubles


@rule(
    "RUN046",
    severity=Severity.INFO,
    layer="resources",
    when=When.PAST,
    shows=Condition.RESOURCE_FAULTY,
)
def failure_not_cleaned_up(cluster: ClusterState) -> Findings:
    for trouble in find_troubles(cluster, TroubleKind.RECOVERED):
        yield trouble.finding(
            f"resource '{trouble.instances.id}' failed earlier", "the cluster has recovered it"
        )
