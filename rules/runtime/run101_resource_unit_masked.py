"""# RUN101 resource-unit-masked

The systemd unit of a resource is masked on this node.

## Why

A service of the cluster must not start at boot, so its unit should be disabled. A masked unit cannot be started at all,
and Pacemaker reports only "Unable to invoke systemd DBus method".

## When to ignore it

If a rule keeps the resource away from this node.

## Bad

```crm
primitive shop systemd:shop op monitor interval=60s timeout=100s
```
```facts two-nodes
{"UnitFiles": {"states": {"shop.service": "masked"}}}
```

## Good

```crm
primitive shop systemd:shop op monitor interval=60s timeout=100s
```
```facts two-nodes
{"UnitFiles": {"states": {"shop.service": "disabled"}}}
```

## Sources

* systemctl(1): mask
"""

from hadoctor.command import sh
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.resource_units import UnitFiles
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.bans import make_exclusion_test
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import service_units
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources


@rule(
    "RUN101",
    severity=Severity.ERROR,
    layer="resources",
    when=When.NOW,
    causes=Condition.RESOURCE_DOWN,
)
def resource_unit_masked(
    pacemaker: Pacemaker, files: UnitFiles, cluster: ClusterState, running: RunningMap
) -> Findings:
    own_name = cluster.name_of(running.local_nodeid)
    masked = {unit for unit, state in files.states.items() if state.startswith("masked")}
    if own_name is None or not masked:
        return
    for resource in pacemaker.services:
        # A masked unit does not affect an OCF agent, which starts the program itself.
        if resource.agent is None or resource.agent.class_ != "systemd":
            continue
        (unit,) = service_units(resource)
        if unit in masked and not make_exclusion_test(pacemaker, {own_name.lower()})(resource):
            failed = any(count.resource == resource.id for count in cluster.fail_counts)
            yield Finding(
                f"the unit {unit} of resource '{resource.id}' is masked on this node",
                at=evidence(sh("systemctl is-enabled -- {}", unit), files.states[unit]),
                why="the cluster cannot start it here",
                severity=None if failed else Severity.WARNING,
                fix=guided(sh("systemctl unmask -- {}", unit)),
                about=resources(resource.id),
            )
