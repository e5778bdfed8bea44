"""# RUN281 held-back-by-cluster

A resource is stopped or not promoted, and the status shows that the cluster cannot start anything.

## Why

Pacemaker needs a designated controller, quorum and a node that is not in standby, and it fences lost nodes first. The
resource itself may be fine. This rule applies when only the status is known, without the configuration.

## When to ignore it

While the cluster is starting.

## Bad

```facts two-nodes
{"ClusterState": {"quorate": false, "resources": [{"id": "web", "agent": "ocf:heartbeat:nginx", "role": "Stopped"}]}}
```

## Good

```facts two-nodes
{"ClusterState": {"resources": [{"id": "web", "agent": "ocf:heartbeat:nginx", "role": "Started", "nodes": ["node1"]}]}}
```

## Sources

* crm_mon of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule

from .._status_evidence import crm_mon_evidence
from ._status_only import cluster_obstacle, find_idle


@rule(
    "RUN281",
    severity=Severity.ERROR,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_STOPPED,
    advice=in_order("correct that, and see whether it starts", sh("crm_mon -1 -r")),
)
def held_back_by_cluster(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> Findings:
    why = cluster_obstacle(cluster)
    if not why:
        return
    for resource in find_idle(cluster, pacemaker):
        yield Finding(
            f"{resource.description}: {why}",
            at=crm_mon_evidence(resource.line),
            about=resource.about,
        )
