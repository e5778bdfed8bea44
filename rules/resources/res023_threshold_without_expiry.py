"""# RES023 threshold-without-expiry

Failures never expire: `migration-threshold` is set without `failure-timeout`.

## Why

When the threshold is reached, the resource leaves the node and cannot return until somebody runs a cleanup.
Failures add up over years. One node after the other becomes unavailable, and after the last one the resource
stops.

## When to ignore it

If somebody should check a node before it is used again, as with many databases. Thresholds of 100 or more and
promotable resources are not reported.

## Bad

```crm
node a
primitive web apache op monitor interval=10s
rsc_defaults migration-threshold=3
property no-quorum-policy=stop
```

## Good

```crm
node a
primitive web apache op monitor interval=10s
rsc_defaults migration-threshold=3 failure-timeout=1h
property no-quorum-policy=stop
```

## Sources
* Pacemaker Explained: migration-threshold, failure-timeout
"""

from hadoctor.finding import Finding, Occurrence, Severity
from hadoctor.model.pacemaker.edits import add_pair, fix
from hadoctor.model.pacemaker.failure_limits import failure_timeout, thresholds
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.rule import Findings, rule


@rule("RES023", severity=Severity.INFO)
def threshold_without_expiry(pacemaker: PacemakerResources) -> Findings:
    unexpiring = [
        (threshold.setting, affected)
        for threshold in thresholds(pacemaker)
        # A fragment may lack the rsc_defaults, which can set failure-timeout. So it is only checked if the
        # threshold itself is in rsc_defaults.
        if pacemaker.is_complete or threshold.setting in tuple(pacemaker.rsc_defaults)
        if (
            affected := [
                resource
                for resource in threshold.resources
                if _failures_never_expire(pacemaker, resource)
            ]
        )
    ]
    if unexpiring:
        (setting, affected), *others = unexpiring
        names = f"'{affected[0].id}'" + (f" and {len(affected) - 1} more" if affected[1:] else "")
        edits = (add_pair(setting.set, "failure-timeout", "1h") for setting, _ in unexpiring)
        yield Finding(
            f"migration-threshold '{setting.value}' without failure-timeout for {names}",
            setting.at,
            tuple(
                Occurrence(other_setting.at, f"'{other_resources[0].id}'")
                for other_setting, other_resources in others
            ),
            why="failures never expire, so a node that reaches the threshold will stay banned until"
            " someone runs a cleanup",
            fix=fix("add failure-timeout=1h", *edits),
        )


def _failures_never_expire(pacemaker: Pacemaker, resource: Resource) -> bool:
    return resource.promotable is False and failure_timeout(pacemaker, resource) == 0
