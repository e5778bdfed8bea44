"""# OPS004 duplicate-operation

A resource has two operations with the same name and interval.

## Why

Pacemaker identifies operations only by name and interval, in milliseconds; role and depth do not count. It
runs **neither** of two recurring operations with the same name and interval. So a promotable resource whose
two monitors have the same interval is not monitored at all. Of two operations that do not recur, the first
applies.

## When to ignore it

Never.

## Bad

```crm
primitive state ocf:pacemaker:Stateful op monitor interval=10s role=Promoted op monitor interval=10 role=Unpromoted
```

## Good

```crm
primitive state ocf:pacemaker:Stateful op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
```

## Sources
* crm_simulate of Pacemaker 2.1.5 on two online nodes: no such monitor is scheduled
"""

from hadoctor.finding import Finding, FindingKind, Note, Reach, Severity
from hadoctor.model.pacemaker.configured_operations import ConfiguredOperation
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.timing import cached_interval
from hadoctor.rule import Findings, Trait, rule

ONE_TIME_ACTIONS = ("start", "stop", "promote", "demote")
"""Actions that a resource needs once, without an interval."""


@rule(
    "OPS004", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT, traits=Trait.CONTRADICTION
)
def duplicate_operation(pacemaker: PacemakerResources) -> Findings:
    seen: set[int] = set()
    for resource in pacemaker.primitives:
        first_seen: dict[tuple[str, int], ConfiguredOperation] = {}
        for operation in resource.operations:
            interval_ms = cached_interval(operation.interval, pacemaker.target) or 0
            first = first_seen.setdefault((operation.name, interval_ms), operation)
            if first is operation or id(operation.element) in seen:
                continue
            seen.add(id(operation.element))
            if interval_ms or operation.name in ONE_TIME_ACTIONS:
                yield _duplicate_finding(pacemaker, resource, first, operation, interval_ms)


def _duplicate_finding(
    pacemaker: Pacemaker,
    resource: Resource,
    first: ConfiguredOperation,
    second: ConfiguredOperation,
    interval_ms: int,
) -> Finding:
    """Returns the finding for two equal operations. `interval_ms` is the interval of both."""
    notes = (Note(first.place("interval"), "the first one"),)
    if not interval_ms:
        return Finding(
            f"'{resource.id}' has two {second.name} operations",
            second.span,
            notes,
            why="Pacemaker ignores the second one",
            severity=Severity.WARNING,
            kind=FindingKind.MISTAKE
            if first.get("timeout") != second.get("timeout")
            else FindingKind.ADVICE,
        )
    free = _free_interval(pacemaker, resource, interval_ms)
    return Finding(
        f"'{resource.id}' has two {second.name} operations with the same interval:"
        f" '{first.interval}' and '{second.interval}'",
        second.place("interval"),
        notes,
        why="Pacemaker will not run either of them",
        fix=fix(f"set interval={free}", set_value(second.element, "interval", free)),
    )


def _free_interval(pacemaker: Pacemaker, resource: Resource, interval_ms: int) -> str:
    """Returns the next longer interval that no operation of the resource has."""
    used = {
        cached_interval(operation.interval, pacemaker.target) for operation in resource.operations
    }
    while interval_ms in used:
        interval_ms += 1000
    return f"{interval_ms // 1000}s" if interval_ms % 1000 == 0 else f"{interval_ms}ms"
