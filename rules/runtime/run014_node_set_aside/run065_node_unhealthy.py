"""# RUN065 node-unhealthy

The cluster runs no resources on a node, because its health attributes are red or yellow.

## Why

Agents such as `ocf:heartbeat:HealthSMART`, or a person, set attributes whose names begin with `#health`. With
`node-health-strategy` the cluster moves everything away from a node that is red, and with `only-green` also from one
that is yellow. `crm_mon` hides these attributes; `cibadmin --query` shows them.

The agent is moved away too, unless it has `allow-unhealthy-nodes`. Nothing measures the node then, so the attribute stays
as it is after a repair.

## When to ignore it

Until the node is repaired.

## Bad

```crm
node 1: node1
node 2: node2
property node-health-strategy=only-green cluster-infrastructure=corosync
```
```facts two-nodes
{"ClusterState": {"nodes": [
  {"name": "node1", "id": "1", "online": true, "health": "green"},
  {"name": "node2", "id": "2", "online": true, "health": "yellow"}
]}}
```

## Good

```crm
node 1: node1
node 2: node2
property node-health-strategy=only-green cluster-infrastructure=corosync
```
```facts two-nodes
{"ClusterState": {"nodes": [
  {"name": "node1", "id": "1", "online": true, "health": "green"},
  {"name": "node2", "id": "2", "online": true, "health": "green"}
]}}
```

## Sources

* Pacemaker Explained: Tracking Node Health
* Pacemaker's scheduler, with each colour and node-health-strategy
"""

import re

from hadoctor import thing
from hadoctor.command import in_order, instruction, joined, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, NodeState
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

from . import count_usable_nodes, health_strategy, unhealthy_nodes


@rule(
    "RUN065", severity=Severity.WARNING, layer="resources", when=When.NOW, shows=Condition.STANDBY
)
def node_unhealthy(
    cluster: ClusterState, pacemaker: Pacemaker, file: PacemakerFile | Unknown
) -> Findings:
    excluded = unhealthy_nodes(cluster, pacemaker)
    usable, usable_text = count_usable_nodes(cluster, pacemaker)
    for node in cluster.nodes:
        if node.is_steady_member and node.name in excluded:
            names = _health_attributes(file, node)
            source = f" ({listed(names)})" if names else ""
            yield Finding(
                f"the cluster runs no resources on '{node.name}', whose health is {node.health}{source}: {usable_text}",
                at=evidence(
                    "crm_mon -1 -r --output-as=xml", f'name="{node.name}" health="{node.health}"'
                ),
                why=f"node-health-strategy is '{health_strategy(pacemaker)}'",
                severity=None if usable else Severity.ERROR,
                fix=guided(_advice(cluster, pacemaker, node, names)),
                about=(thing.node(node.name),),
            )


def _advice(cluster: ClusterState, pacemaker: Pacemaker, node: NodeState, names: list[str]) -> str:
    """Says what has set the attributes, and whether that still measures the node."""
    if not names:
        return in_order("see which attribute is set", sh("cibadmin --query | grep '#health'"))
    reset = joined(
        " && ",
        (sh("attrd_updater --node={} --name={} --update=green", node.name, name) for name in names),
    )
    setters = [resource.id for resource in pacemaker.primitives if _may_set_health(resource, names)]
    if not setters:
        return in_order(
            "no health agent is configured, so a person or a script has set it",
            instruction("", reset, condition="if the node is healthy"),
        )
    running = [
        item.id for item in by_resource(cluster) if item.id in setters and node.name in item.nodes
    ]
    if running:
        shown = sh("crm_resource --resource={} --query-xml", running[0])
        return in_order(
            f"{listed(map(repr, running))} still measures {node.name}, and will reset the value"
            " when the node is within its limits. To see the limits",
            shown,
        )
    return in_order(
        f"{listed(map(repr, setters))} no longer runs on {node.name}, so the value may be"
        " outdated; to have it measured again",
        reset,
    )


def _may_set_health(resource: Resource, names: list[str]) -> bool:
    """Returns whether a resource is a health agent by its name, or has an attribute as a parameter."""
    values = {setting.value for setting in resource.own_params.all}
    is_named = resource.agent and re.search(r"(?i)health|sysinfo", resource.agent.type)
    return bool(is_named) or not values.isdisjoint(names)


def _health_attributes(file: PacemakerFile | Unknown, node: NodeState) -> list[str]:
    """Returns the names of the node's transient attributes that have the colour of its health."""
    cib = None if isinstance(file, Unknown) else file.cib
    status = None if cib is None else cib.first("status")
    if status is None:
        return []
    return [
        name
        for state in status.all("node_state")
        if state.get("uname") == node.name
        for attributes in state.all("transient_attributes")
        for pair in attributes.walk()
        if (name := pair.get("name") or "").startswith("#health")
        and (pair.get("value") or "").lower() == node.health
    ]
