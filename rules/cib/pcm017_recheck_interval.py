"""# PCM017 recheck-interval

The cluster never checks time-based settings, or checks them very often.

## Why

Pacemaker evaluates rules with dates and expired failures when something happens, and at least once per
`cluster-recheck-interval`. With 0, there is no periodic check: a resource stays banned long after its
failure-timeout, and a rule for the night waits for the next event. An interval below a minute only adds load,
because Pacemaker 2.0.3 and later schedule a check for the time when the next failure expires.

## When to ignore it

With 0, if nothing depends on time.

## Bad

```crm
property cluster-recheck-interval=0
```

## Good

```crm
property cluster-recheck-interval=2min
```

## Sources
Pacemaker Explained, "Cluster Options"; the timer of the controller in 2.1.5 and 3.0.2
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.values import interval
from hadoctor.phrase import use_default
from hadoctor.rule import Findings, rule

MINUTE_MS = 60_000


@rule("PCM017", severity=Severity.WARNING)
def recheck_interval(pacemaker: Pacemaker) -> Findings:
    setting = pacemaker.property("cluster-recheck-interval")
    interval_ms = interval(setting.value or "", pacemaker.target) if setting is not None else None
    if setting is None or interval_ms is None or interval_ms >= MINUTE_MS:
        return
    if interval_ms == 0:
        message = (
            f"cluster-recheck-interval is '{setting.value}', which disables the periodic recheck"
        )
        why = "failures expire and date rules take effect only when another event triggers the scheduler"
    else:
        message = f"cluster-recheck-interval is '{setting.value}', less than a minute"
        why = (
            "this adds unnecessary load, because failures expire on time without frequent rechecks"
        )
    yield Finding(
        message,
        setting.at,
        why=why,
        severity=None if interval_ms == 0 else Severity.INFO,
        fix=fix(use_default("cluster-recheck-interval"), remove_pair(setting)),
    )
