"""# RES016 service-restarts-itself

A systemd unit runs the daemon of this resource and restarts it automatically.

## Why

For a resource of class systemd, Pacemaker tells systemd not to restart the unit. For an agent or an init script
it does not know about the unit. If the daemon dies, systemd restarts it before the next monitor. The cluster
then considers the service healthy although it keeps crashing, and never moves it. With `Restart=always` it even
returns after the cluster has stopped it, on a node where it should not run.

## When to ignore it

If that is intended, and the agent only monitors what systemd runs.

## Bad

```crm
node 1: alice
node 2: bob
primitive web nginx op monitor interval=10s
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts
{"Restarts": {"units": [{"unit": "nginx.service", "restart": "always", "path": "/lib/systemd/system/nginx.service"}]}}
```

## Good

```crm
node 1: alice
node 2: bob
primitive web systemd:nginx op monitor interval=10s
primitive db pgsql op monitor interval=10s
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts
{"Restarts": {"units": [{"unit": "nginx.service", "restart": "on-failure"}]}}
```

## Sources

* systemd.service(5): Restart
* lib/services/systemd.c of Pacemaker: its drop-in with `Restart=no`
"""

from hadoctor import thing
from hadoctor.command import sh
from hadoctor.facts.node.resource_units import Restarts
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import competing_units
from hadoctor.rule import Findings, rule


@rule("RES016", severity=Severity.WARNING)
def service_restarts_itself(pacemaker: Pacemaker, restarts: Restarts) -> Findings:
    for resource, unit in competing_units(pacemaker.services):
        policy = restarts.get(unit)
        if policy is not None:
            yield Finding(
                f"'{unit}' has Restart={policy.restart}, although the cluster manages it as"
                f" '{resource.id}'",
                at=resource.agent_at,
                notes=(
                    Note(
                        evidence(sh("systemctl show -- {}", unit), f"Restart={policy.restart}"),
                        "the unit",
                    ),
                ),
                why="systemd will restart the service without the cluster's knowledge",
                fix=guided(f"add a drop-in for {unit}: [Service] Restart=no"),
                about=(thing.unit(unit), *thing.resources(resource.id)),
            )
