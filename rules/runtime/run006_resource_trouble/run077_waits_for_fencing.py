"""# RUN077 waits-for-fencing

Resources stay down, as their node is lost but not fenced yet.

## Why

The node may still be running them. So the cluster does not start them elsewhere before a fence device has confirmed
that the node is off. `crm_mon` still shows them as started, on a node that is UNCLEAN.

If fencing does not work, check manually that the node is off, for example at its power supply. Then tell the
cluster: `stonith_admin --confirm NODE`. If the node is still running, that damages your data.

## When to ignore it

While fencing is in progress.

## Bad

```facts two-nodes
{"ClusterState": {
  "nodes": [{"name": "node1", "id": "1", "online": true},
            {"name": "node2", "id": "2", "online": false, "unclean": true}],
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node2"]}]
}}
```

## Good

```facts two-nodes
{"ClusterState": {
  "nodes": [{"name": "node1", "id": "1", "online": true}, {"name": "node2", "id": "2", "online": false}],
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}]
}}
```

## Sources

* Pacemaker Explained: Fencing; stonith_admin(8)
* the daemons, killed on a node whose fence device fails
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import by_resource
from hadoctor.finding import Finding, Severity
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node, resources

from .._status_evidence import crm_mon_evidence


@rule(
    "RUN077",
    severity=Severity.ERROR,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_STOPPED,
    advice=in_order("see whether fencing makes progress", sh("stonith_admin --history '*'")),
)
def waits_for_fencing(cluster: ClusterState) -> Findings:
    # Without quorum every other node counts as unclean.
    if not cluster.quorate:
        return
    for lost in cluster.nodes:
        if lost.online or not lost.unclean:
            continue
        waiting = [
            instances.id
            for instances in by_resource(cluster)
            if instances.nodes == (lost.name,) and instances.should_run and not instances.is_fencing
        ]
        if waiting:
            are = "is" if len(waiting) == 1 else "are"
            them = "it" if len(waiting) == 1 else "them"
            yield Finding(
                f"{listed(waiting)} {are} down until '{lost.name}' is fenced",
                at=crm_mon_evidence(f'node name="{lost.name}" unclean="true"'),
                why=f"'{lost.name}' may still be running {them}, so the cluster must not start"
                f" {them} elsewhere",
                about=(node(lost.name), *resources(*waiting)),
            )
