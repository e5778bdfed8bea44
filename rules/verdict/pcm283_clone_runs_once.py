"""# PCM283 clone-runs-once

A clone runs on only one node, although several are available. This rule needs `check --verdict`.

## Why

A clone is meant to be running on the other nodes before they have to take over. A colocation with a resource
that is not cloned, a ban or `clone-max=1` limits it to one node.

## When to ignore it

If one instance is intended, or if a node attribute that is set at run time allows the other nodes.

## Bad

```crm
node a
node b
primitive vip Dummy
primitive web Dummy
clone webs web
colocation together inf: webs vip
property stonith-enabled=false
```
```facts
{"Simulation": {"single_instances": [["webs", "a"]]}}
```

## Good

```crm
node a
node b
primitive vip Dummy
primitive web Dummy
clone webs web
colocation together inf: vip webs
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
from hadoctor.rule import Findings, rule
from hadoctor.thing import resources


@rule("PCM283", severity=Severity.INFO, since="0.4", layer="resources")
def clone_runs_once(pacemaker: Pacemaker, simulation: Simulation) -> Findings:
    for name, node in simulation.single_instances:
        yield Finding(
            f"the clone '{name}' runs only on '{node}', even with all nodes online",
            pacemaker.resources[name].id_at,
            why="no second instance is ready to take over",
            about=resources(name),
        )
