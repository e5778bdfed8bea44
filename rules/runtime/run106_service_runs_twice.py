"""# RUN106 service-runs-twice

A systemd unit is active on this node, but the cluster runs it on another one.

## Why

Pacemaker monitors a resource only where it has started it. It does not notice a second copy that a person or a
package upgrade has started, and both may work on the same data.

## When to ignore it

If the service may run on several nodes. A clone says so to the cluster.

## Bad

```facts two-nodes
{"UnitFiles": {"states": {}, "active": ["shop.service"]},
 "ClusterState": {"resources": [{"id": "shop", "agent": "systemd:shop", "role": "Started", "nodes": ["node2"]}]}}
```

## Good

```facts two-nodes
{"UnitFiles": {"states": {}, "active": ["shop.service"]},
 "ClusterState": {"resources": [{"id": "shop", "agent": "systemd:shop", "role": "Started", "nodes": ["node1"]}]}}
```

## Sources

* crm_mon of 2.1.5, after `systemctl start` on the passive node
"""

from hadoctor.command import instruction, sh
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.resource_units import UnitFiles
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.services import UNIT_CLASSES
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources


@rule(
    "RUN106",
    severity=Severity.WARNING,
    finds=Condition.RUNS_TWICE,
    layer="resources",
    when=When.NOW,
)
def service_runs_twice(units: UnitFiles, cluster: ClusterState, running: RunningMap) -> Findings:
    own_name = cluster.name_of(running.local_node.nodeid) if running.local_node else None
    if own_name not in cluster.online_names or cluster.maintenance or cluster.in_transition:
        return
    expected = {_unit_of(resource) for resource in cluster.resources if own_name in resource.nodes}
    for resource in cluster.resources:
        unit = _unit_of(resource)
        elsewhere = (
            resource.role == "Started"
            and resource.managed
            and cluster.online_names.intersection(resource.nodes)
        )
        if (
            elsewhere
            and not resource.is_clone_instance
            and unit in units.active
            and unit not in expected
        ):
            step = instruction(
                "", sh("systemctl stop -- {}", unit), condition="if nothing here needs it"
            )
            yield Finding(
                f"{unit} is active on this node, but the cluster runs '{resource.id}' on {resource.nodes[0]}",
                at=evidence("systemctl list-units", f"{unit} active"),
                why="the service is running twice, and the cluster does not notice",
                fix=guided(step),
                about=resources(resource.id),
            )


def _unit_of(resource: ResourceState) -> str:
    kind, _, name = resource.agent.partition(":")
    return f"{name.removesuffix('.service')}.service" if kind in UNIT_CLASSES else ""
