"""# PCM280 resource-never-starts

Pacemaker's scheduler does not start or promote a resource, although all nodes are online. This rule needs
`check --verdict`.

## Why

Constraints that are each valid can together leave no node for a resource. Pacemaker accepts the configuration
and reports no failure; the resource just stays stopped, and so does everything that needs it.

Nothing is reported if the cause is a resource that is disabled, unmanaged or in maintenance, or a node on
standby. If the result depends on a node attribute or the date, the resource is listed as not checked.

## When to ignore it

If the resource is a spare that must only start when others do not. To disable a resource,
`target-role=Stopped` is clearer.

## Bad

```crm
node a
node b
primitive queue Dummy
primitive cache Dummy
primitive app Dummy
location queue-home queue inf: a
location cache-home cache inf: b
colocation app-with-queue inf: app queue
colocation app-with-cache inf: app cache
property stonith-enabled=false
```
```facts
{"Simulation": {"never_started": [{"resource": "app", "why": "it must run with 'queue' and with 'cache'"}]}}
```

## Good

```crm
node a
node b
primitive queue Dummy
primitive cache Dummy
primitive app Dummy
location queue-home queue inf: a
colocation cache-with-queue inf: cache queue
colocation app-with-cache inf: app cache
property stonith-enabled=false
```
```facts
{"Simulation": {}}
```

## Sources
crm_simulate of Pacemaker 2.1.5
"""

from hadoctor.facts.simulation import Outage, Simulation
from hadoctor.finding import Finding, Severity, Unchecked
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources


@rule(
    "PCM280",
    severity=Severity.ERROR,
    since="0.4",
    layer="resources",
    finds=Condition.NEVER_STARTS,
    advice="change or remove one of the constraints or settings that keep it down",
)
def resource_never_starts(pacemaker: Pacemaker, simulation: Simulation) -> Findings:
    for name, why, promoted, doubt, banned_member in simulation.never_started:
        at = pacemaker.resources[name].id_at
        claim = f"'{name}' {'is never promoted' if promoted else 'never starts'}"
        if doubt:
            yield Unchecked(f"{claim} in the simulation, but {doubt}", at)
        else:
            yield Finding(
                f"{claim}: {why}",
                at,
                why="the scheduler finds no node that can run it, even with all nodes online",
                about=resources(banned_member or name),
                data=Outage("", (name,), why),
            )
