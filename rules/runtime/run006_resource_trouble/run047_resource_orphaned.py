"""# RUN047 resource-orphaned

A resource still runs, but is no longer configured.

## Why

By default the cluster stops a resource that was deleted from the configuration. With `stop-orphan-resources=false`,
or if the stop does not work, it keeps running: nothing monitors it, and nothing stops it when it starts elsewhere.

## When to ignore it

While you replace the configuration of running services.

## Bad

```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"], "orphaned": true}
]}}
```

## Good

```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}
]}}
```

## Sources

* Pacemaker Explained: stop-orphan-resources
"""

from itertools import chain

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

from .._trouble import TroubleKind, find_troubles
from .._trouble_wording import trouble_finding


@rule(
    "RUN047",
    severity=Severity.WARNING,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    advice="configure the resource again, or stop it manually",
)
def resource_orphaned(cluster: ClusterState) -> Findings:
    if cluster.in_transition:
        return
    orphans = (
        find_troubles(cluster, TroubleKind.ORPHANED, of_fence_devices=fencing)
        for fencing in (False, True)
    )
    for trouble in chain.from_iterable(orphans):
        yield trouble_finding(
            trouble,
            f"resource '{trouble.instances.id}' is running on {listed(trouble.instances.nodes)} but is no"
            " longer configured",
            "the cluster will not monitor or stop it",
        )
