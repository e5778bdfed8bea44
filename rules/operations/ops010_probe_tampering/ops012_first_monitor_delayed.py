"""# OPS012 first-monitor-delayed

A monitor starts some time after its resource.

## Why

With `start-delay` the cluster notices only after that time that a start was unsuccessful.

## When to ignore it

If the agent reports a successful start too early.

## Bad

```crm
primitive web apache op monitor interval=10s timeout=20s start-delay=60s
```

## Good

```crm
primitive web apache op monitor interval=10s timeout=20s
```

## Sources
* Pacemaker Explained: start-delay
"""

from hadoctor.finding import Finding, Occurrence, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.phrase import quoted
from hadoctor.rule import Findings, rule


@rule("OPS012", severity=Severity.INFO)
def first_monitor_delayed(pacemaker: PacemakerResources) -> Findings:
    delayed = {
        id(operation.element): (resource, operation)
        for resource in pacemaker.services
        for operation in resource.operations
        if operation.name == "monitor"
        and not operation.is_added_by_shell
        and values.milliseconds(operation.get("start-delay") or "0", pacemaker.target)
    }
    if delayed:
        (resource, operation), *others = delayed.values()
        names = quoted([*dict.fromkeys((resource.id, *(owner.id for owner, _ in others)))])
        yield Finding(
            f"{names}: start-delay '{operation.get('start-delay')}' postpones the first monitor",
            operation.place("start-delay"),
            tuple(
                Occurrence(monitor.place("start-delay"), f"'{owner.id}'")
                for owner, monitor in others
            ),
            why="if the service does not come up, the cluster will only notice after this delay",
        )
