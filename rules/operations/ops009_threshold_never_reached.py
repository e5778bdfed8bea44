"""# OPS009 threshold-never-reached

Failures expire before a second one can occur, so `migration-threshold` is never reached.

## Why

Two failures of a resource are at least one monitor interval apart. If `failure-timeout` is not longer than
that, each failure counts as the first one. The cluster restarts the resource in place forever, and never
moves it to a node where it would work.

## When to ignore it

If you want it to be restarted in place forever.

## Bad

```crm
primitive web apache op monitor interval=60s timeout=20s meta migration-threshold=2 failure-timeout=60s
```

## Good

```crm
primitive web apache op monitor interval=60s timeout=20s meta migration-threshold=2 failure-timeout=10min
```

## Sources
* Pacemaker Explained: migration-threshold, failure-timeout
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.failure_limits import expiries, thresholds
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.timing import recurring_monitors
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources


@rule("OPS009", severity=Severity.WARNING, finds=Condition.THRESHOLD_UNREACHABLE)
def threshold_never_reached(pacemaker: PacemakerResources) -> Findings:
    by_resource = {
        resource.id: threshold
        for threshold in thresholds(pacemaker)
        for resource in threshold.resources
        if threshold.failures > 1
    }
    for expiry in expiries(pacemaker):
        for resource in expiry.resources:
            monitors = recurring_monitors(pacemaker, resource)
            fastest = min(monitors, key=lambda monitor: monitor[1], default=None)
            threshold = by_resource.get(resource.id)
            if fastest is None or threshold is None:
                continue
            operation, interval_ms = fastest
            if interval_ms < expiry.milliseconds:
                continue
            yield Finding(
                f"'{resource.id}': failure-timeout '{expiry.setting.value}' is not longer than the"
                f" monitor interval '{operation.interval}'",
                expiry.setting.at,
                (
                    Note(operation.place("interval"), "the monitor"),
                    Note(threshold.setting.at, f"migration-threshold '{threshold.setting.value}'"),
                ),
                why="each failure expires before the next one is detected, so the resource will never move",
                about=resources(resource.id),
                fix=fix("set failure-timeout=1h", set_value(expiry.setting.pair, "value", "1h")),
            )
            break  # One finding for each failure-timeout.
