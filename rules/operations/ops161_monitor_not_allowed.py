"""# OPS161 monitor-not-allowed

A resource has a recurring monitor although its agent must not have one.

## Why

SAPStartSrv comes before the SAP instance in their group. If a monitor finds that sapstartsrv has died, the
cluster restarts everything after it, including an enqueue server that was working. SAPInstance restarts
sapstartsrv without that.

## When to ignore it

Never. With pcs, which adds a monitor automatically, write `op monitor interval=0 enabled=false`.

## Bad

```crm
primitive service ocf:suse:SAPStartSrv params InstanceName=EN2_ASCS00_sapascs op monitor interval=60
```

## Good

```crm
primitive service ocf:suse:SAPStartSrv params InstanceName=EN2_ASCS00_sapascs
```

## Sources

* ocf_suse_SAPStartSrv(7)
* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.edits import add_attribute, fix, set_value
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.timing import recurring_monitors
from hadoctor.rule import Findings, rule


@rule("OPS161", severity=Severity.WARNING)
def monitor_not_allowed(pacemaker: PacemakerResources) -> Findings:
    for service in pacemaker.services:
        if service.agent_metadata is None or service.agent_traits.monitor != "forbidden":
            continue
        for operation, _ in recurring_monitors(pacemaker, service):
            if operation.get("on-fail") != "ignore":
                yield Finding(
                    f"'{service.id}' has a recurring monitor, but {service.agent_metadata.label} must not have one",
                    operation.span,
                    why="if the monitor fails, the cluster will also restart the later resources in the group",
                    fix=fix(
                        "disable the monitor",
                        set_value(operation.element, "enabled", "false")
                        or add_attribute(operation.element, "enabled", "false"),
                    ),
                )
