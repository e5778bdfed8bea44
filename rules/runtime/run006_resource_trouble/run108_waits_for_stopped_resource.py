"""# RUN108 waits-for-stopped-resource

A resource should run, but depends on one that somebody has stopped.

## Why

Stopping a resource also stops those behind it in its group, and those that a mandatory order or colocation binds to
it. The cluster reports no failure for them.

## When to ignore it

While all of them should be down.

## Bad

```crm
primitive data Dummy meta target-role=Stopped
primitive web Dummy
order data-first Mandatory: data web
```
```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "data", "agent": "ocf:heartbeat:Dummy", "role": "Stopped", "target_role": "Stopped"},
  {"id": "web", "agent": "ocf:heartbeat:Dummy", "role": "Stopped"}
]}}
```

## Good

```crm
primitive data Dummy
primitive web Dummy
order data-first Mandatory: data web
```
```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "data", "agent": "ocf:heartbeat:Dummy", "role": "Started", "nodes": ["node1"]},
  {"id": "web", "agent": "ocf:heartbeat:Dummy", "role": "Started", "nodes": ["node1"]}
]}}
```

## Sources

* crm_mon of 2.1.5, with such constraints
"""

from hadoctor.facts.down_explainer import DownExplainer
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from .._status_evidence import crm_mon_evidence


@rule(
    "RUN108",
    severity=Severity.WARNING,
    finds=Condition.WAITS_FOR_RESOURCE,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
)
def waits_for_stopped_resource(
    cluster: ClusterState, pacemaker: Pacemaker, reasons: Reasons
) -> Findings:
    down = {instances.id: instances for instances in by_resource(cluster) if not instances.nodes}
    if cluster.in_transition or not any(instances.stopped for instances in down.values()):
        return
    waiting: dict[str, list[str]] = {}
    explanation = DownExplainer(pacemaker, cluster, reasons)
    # A resource is `stopped` only if somebody has disabled it.
    for name, root in explanation.waiting.root_blockers(down).items():
        if down[name].should_run and down[root].stopped:
            waiting.setdefault(root, []).append(name)
    for root, names in waiting.items():
        yield Finding(
            f"{quoted(names)} cannot run while '{root}' is stopped",
            at=crm_mon_evidence(f'id="{names[0]}" role="Stopped"'),
            why="; ".join(
                f"{name}: {explanation.why(WhyDownQuestion(name))}" for name in names[:3]
            ),
            fix=guided(f"start '{root}' by removing its target-role"),
            about=resources(root, *down[root].first.parents),
        )
