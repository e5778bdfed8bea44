"""# PCM281 cluster-never-settles

Pacemaker's scheduler always has actions left, with all nodes online or after the loss of one. This rule needs
`check --verdict`.

## Why

If actions wait for each other in a circle, none of them ever runs, and Pacemaker logs "An invalid transition
was produced". If each transition changes what the next one depends on, resources start and stop forever.

## When to ignore it

If an agent or a script ends the loop by setting a node attribute. No agent runs in the simulation.

## Bad

```crm
node a
node b
primitive db Dummy
primitive app Dummy
order db-first Mandatory: db app
order app-first Mandatory: app db
property stonith-enabled=false
```
```facts
{"Simulation": {"unsettled": [{"resource": "app"}]}}
```

## Good

```crm
node a
node b
primitive db Dummy
primitive app Dummy
order db-first Mandatory: db app
property stonith-enabled=false
```
```facts
{"Simulation": {}}
```

## Sources
crm_simulate of Pacemaker 2.1.5
"""

from hadoctor.facts.simulation import Simulation
from hadoctor.finding import Finding, Severity, Unchecked
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import either
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources


@rule(
    "PCM281",
    severity=Severity.ERROR,
    since="0.4",
    layer="resources",
    finds=Condition.NEVER_SETTLES,
    covers=Condition.NEVER_STARTS,
    advice="look for order constraints that form a cycle, and for resources that change their own"
    " location rules",
)
def cluster_never_settles(pacemaker: Pacemaker, simulation: Simulation) -> Findings:
    if not simulation.unsettled:
        return
    first = simulation.unsettled[0]
    lost = either([f"'{state.lost_node}'" for state in simulation.unsettled])
    when = f"after the loss of {lost}" if first.lost_node else "with all nodes online"
    resource = pacemaker.resources.get(first.resource) or pacemaker.top_level_resources[0]
    if first.doubt:
        yield Unchecked(f"the simulation never settles, but {first.doubt}", resource.id_at)
        return
    yield Finding(
        f"the cluster never settles {when}",
        resource.id_at,
        why="actions wait for each other, or each transition leads to another",
        about=resources(resource.id),
    )
