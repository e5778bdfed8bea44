"""# OPS014 on-fail-impossible

The cluster cannot react to a failure as configured.

## Why

`standby`, `demote` and `stop` are not possible for stop. `demote` works only for promote and for monitors of the
promoted role, and `fence` only if fencing is enabled. In these cases Pacemaker uses another value.

## When to ignore it

Never.

## Bad

```crm
primitive web apache op monitor interval=10s on-fail=fence
property stonith-enabled=false
```

## Good

```crm
primitive web apache op monitor interval=10s on-fail=fence
property stonith-enabled=true
```

## Sources
* lib/pengine of Pacemaker 2.1.5; 3.0.2 has the same
"""

from hadoctor.finding import Finding, FindingKind, Severity
from hadoctor.model.pacemaker.completeness import is_numbered_step
from hadoctor.model.pacemaker.configured_operations import ConfiguredOperation
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.timing import cached_interval
from hadoctor.rule import Findings, Reach, rule

from . import operations_with_on_fail, remove_on_fail

INVALID_FOR_STOP = ("standby", "demote", "stop")


@rule("OPS014", severity=Severity.WARNING, reports=FindingKind.MISTAKE)
def on_fail_impossible(pacemaker: PacemakerResources) -> Findings:
    for resource, operation, text in operations_with_on_fail(pacemaker):
        value, name, reach = text.lower(), operation.name, Reach.STATEMENT
        if name == "stop" and value in INVALID_FOR_STOP:
            problem = "is not possible for stop"
            why = "Pacemaker uses the default instead: fence, or block without fencing"
        elif value == "demote" and not _may_demote(pacemaker, operation):
            problem = (
                f"is not possible for {name}, only for promote and monitors of the role Promoted"
            )
            why = "Pacemaker uses the default instead"
        elif value == "fence" and pacemaker.is_fencing_enabled is False:
            problem = f"of {name} requires fencing, which is off"
            why = "Pacemaker uses 'stop' instead, so the resource will stay stopped after a failure"
            # With a fence device, or in one step of several, a later step may well turn fencing on.
            if pacemaker.fence_devices or is_numbered_step(pacemaker.source.file.name):
                reach = Reach.FILE
        else:
            continue
        yield Finding(
            f"'{resource.id}': on-fail '{text}' {problem}",
            operation.place("on-fail"),
            why=why,
            fix=fix("remove on-fail", remove_on_fail(operation)),
            reach=reach,
        )


def _may_demote(pacemaker: Pacemaker, operation: ConfiguredOperation) -> bool:
    role = (operation.element.get("role") or "").lower()
    recurs = cached_interval(operation.interval, pacemaker.target)
    return operation.name == "promote" or (
        operation.name == "monitor" and role in PROMOTED_ROLES and bool(recurs)
    )
