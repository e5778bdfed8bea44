"""# OPS013 failure-ignored

The cluster ignores the failure of an operation.

## Why

With `on-fail=ignore` for stop, the cluster assumes that a resource has stopped although it may still be
running, and starts it on another node: two databases on one disk. For start and monitor, the cluster continues
as if the resource worked.

## When to ignore it

For monitors of something whose failure does not matter.

## Bad

```crm
primitive db pgsql op stop interval=0 timeout=120s on-fail=ignore
```

## Good

```crm
primitive db pgsql op stop interval=0 timeout=120s op monitor interval=30s on-fail=fence
property stonith-enabled=true
```

## Sources
* lib/pengine of Pacemaker 2.1.5; 3.0.2 has the same
"""

from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker.agent_info import loses_data_if_run_twice
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.rule import Findings, rule
from hadoctor.thing import option, resources

from . import (
    IGNORE_VALUES,
    operations_with_on_fail,
    remove_on_fail,
)

HARMLESS_AGENTS = frozenset(
    "ping pingd Dummy Stateful ClusterMon SysInfo MailTo ethmonitor HealthCPU HealthSMART diskd".split()
)
"""Agents whose resource may run twice without harm."""
WHY_HIDDEN_STOP = (
    "a failed stop is treated as successful,"
    " so the resource will start on another node while it is still running here"
)


# The rule `covers` itself: the report lists related findings of this rule under one of them, instead of
# separately.
@rule(
    "OPS013",
    severity=Severity.ERROR,
    reports=FindingKind.ADVICE,
    covers=("OPS013",),
    depends_only_on=Reach.REPORTED_STATEMENTS,
)
def failure_ignored(pacemaker: PacemakerResources) -> Findings:
    default = pacemaker.op_defaults.get("on-fail")
    if default is not None and (default.value or "").lower() in IGNORE_VALUES:
        message = (
            f"op_defaults: on-fail '{default.value}' hides every failure, including a failed stop"
        )
        yield Finding(message, default.at, why=WHY_HIDDEN_STOP)
    for resource, operation, text in operations_with_on_fail(pacemaker):
        name, severity, why = operation.name, Severity.WARNING, WHY_HIDDEN_STOP
        if text.lower() not in IGNORE_VALUES:
            continue
        if name == "stop":
            if resource.agent is not None and resource.agent.type not in HARMLESS_AGENTS:
                severity = Severity.ERROR
        elif name in ("start", "monitor") and loses_data_if_run_twice(resource):
            why = "the cluster will continue as if the operation had succeeded"
        else:
            continue
        yield Finding(
            f"'{resource.id}': on-fail '{text}' hides a failed {name}",
            operation.place("on-fail"),
            why=why,
            severity=severity,
            fix=fix("remove on-fail", remove_on_fail(operation)),
            about=(*resources(resource.id), option(f"op.{name}.on-fail")),
        )
