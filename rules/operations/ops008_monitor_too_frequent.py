"""# OPS008 monitor-too-frequent

A monitor runs every few seconds.

## Why

Each run starts the agent's script and its programs, on every node that runs the resource. Under load they do
not finish in time, and the cluster restarts a working service. Agents recommend 10 seconds or more.

## When to ignore it

If you must detect a failure within seconds, and the agent is known to be cheap.

## Bad

```crm
primitive web apache op monitor interval=2s timeout=20s
```

## Good

```crm
primitive web apache op monitor interval=10s timeout=20s
```

## Sources
* the advice in the agents' meta-data
"""

from hadoctor.finding import Finding, Occurrence, Reach, Severity
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.timing import recurring_monitors
from hadoctor.phrase import quoted
from hadoctor.rule import Findings, rule

SHORT_INTERVAL = 5000
"""The shortest interval that agents advise, in milliseconds."""
VERY_SHORT_INTERVAL = 1000
"""An interval below this many milliseconds is a warning. Guides for databases and addresses use 1 or 2
seconds."""


@rule("OPS008", severity=Severity.WARNING, depends_only_on=Reach.STATEMENT)
def monitor_too_frequent(pacemaker: PacemakerResources) -> Findings:
    seen: set[int] = set()
    frequent = []
    for resource in pacemaker.services:
        for operation, interval_ms in recurring_monitors(pacemaker, resource):
            if (
                interval_ms < SHORT_INTERVAL
                and not operation.is_added_by_shell
                and id(operation.element) not in seen
            ):
                seen.add(id(operation.element))
                frequent.append((interval_ms, resource, operation))
    if frequent:
        interval_ms, resource, operation = min(frequent, key=lambda monitor: monitor[0])
        others = [
            (owner, monitor)
            for _, owner, monitor in frequent
            if monitor.element is not operation.element
        ]
        names = quoted([*dict.fromkeys((resource.id, *(owner.id for owner, _ in others)))])
        yield Finding(
            f"{names}: monitor interval '{operation.interval}' is very short",
            operation.place("interval"),
            tuple(
                Occurrence(monitor.place("interval"), f"'{owner.id}'") for owner, monitor in others
            ),
            why="under load, monitors can time out even though the service is working",
            severity=None if interval_ms < VERY_SHORT_INTERVAL else Severity.INFO,
        )
