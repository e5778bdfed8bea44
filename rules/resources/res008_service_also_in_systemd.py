"""# RES008 service-also-in-systemd

A service that the cluster manages also starts at boot.

## Why

After a boot it runs on this node although the cluster runs it elsewhere. Pacemaker finds it active on two nodes
and, by default, stops all instances and starts one again: each reboot causes an outage. If the service writes
to shared data, two instances will do so until then.

A socket, timer or path unit of the same name can also start the unit.

## When to ignore it

For a clone that runs on every node, this is only untidy: at boot, services do not start in the order that the
cluster uses.

An OCF agent may run a different instance than the unit does. Unless the resource names the unit, a repair
disables it only if you select or confirm that repair.

## Bad

```crm
node 1: alice
node 2: bob
primitive web systemd:nginx op monitor interval=10s
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts
{"UnitFiles": {"states": {"nginx.service": "enabled"}}}
```

## Good

```crm
node 1: alice
node 2: bob
primitive web systemd:nginx op monitor interval=10s
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts
{"UnitFiles": {"states": {"nginx.service": "disabled", "haproxy.service": "enabled"}}}
```

## Sources

* Pacemaker Explained: multiple-active, systemd resources
* the units of the distributions
"""

from hadoctor.command import sh
from hadoctor.facts.node.resource_units import UnitFiles
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.agent_info import is_passive
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import service_units
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources


@rule(
    "RES008",
    severity=Severity.ERROR,
    explains=Condition.RUNS_TWICE,
    finds=Condition.STARTS_OUTSIDE_CLUSTER,
)
def service_also_in_systemd(pacemaker: Pacemaker, unit_files: UnitFiles) -> Findings:
    for resource in pacemaker.services:
        starters = [
            starter for unit in service_units(resource) for starter in unit_files.at_boot(unit)
        ]
        if not starters or is_passive(resource):
            continue
        name = starters[0]
        yield Finding(
            f"'{name}' is enabled at boot, although the cluster manages it as '{resource.id}'",
            at=resource.agent_at,
            notes=tuple(
                Note(
                    evidence(
                        "systemctl list-unit-files", f"{starter} {unit_files.states[starter]}"
                    ),
                    "starts it",
                )
                for starter in starters
            ),
            why="after a reboot, the service will start here even if the cluster is running it on another node",
            severity=Severity.WARNING if resource.clone else None,
            fix=guided("on every node", sh("systemctl disable -- {}", starters), "(without --now)"),
            about=resources(resource.id),
        )
