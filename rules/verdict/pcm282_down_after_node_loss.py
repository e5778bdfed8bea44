"""# PCM282 down-after-node-loss

A resource that runs with all nodes online is down after the loss of one. This rule needs `check --verdict`.

## Why

The cluster does not keep this service available. Typical reasons are a ban from the other nodes, a lack of
quorum, and a node that cannot be fenced.

## When to ignore it

If the resource belongs to that node, or has to give way to a more important one.

## Bad

```crm
node a
node b
node c
primitive app Dummy
location app-only-on-a app rule -inf: #uname ne a
property stonith-enabled=false
```
```facts
{"Simulation": {"outages": [{"lost_node": "a", "resources": ["app"], "why": "it is banned from b and c"}]}}
```

## Good

```crm
node a
node b
node c
primitive app Dummy
location app-prefers-a app 100: a
property stonith-enabled=false
```
```facts
{"Simulation": {}}
```

## Sources
crm_simulate of Pacemaker 2.1.5
"""

from hadoctor.facts.simulation import Simulation
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import quoted
from hadoctor.rule import Findings, rule
from hadoctor.thing import node, resources


@rule("PCM282", severity=Severity.INFO, since="0.4", layer="resources")
def down_after_node_loss(pacemaker: Pacemaker, simulation: Simulation) -> Findings:
    for outage in simulation.outages:
        lost, names, why = outage
        yield Finding(
            f"{quoted(names)} will be down after the loss of '{lost}': {why}",
            pacemaker.resources[names[0]].id_at,
            why="the failure of a single node will cause an outage",
            about=(*resources(*names), node(lost)),
            data=outage,
        )
