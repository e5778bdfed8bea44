"""# RES024 requires-weakened

A resource may start before a lost node is fenced, or requires fencing that is off.

## Why

`requires=nothing` starts a resource in every partition of a split cluster, and `requires=quorum` starts it
while the lost node may still run it. With data on a shared disk, two nodes then write to it.
`requires=fencing` has no effect if fencing is off.

## When to ignore it

For resources that may run twice: a local monitor, a read-only service.

## Bad

```crm
primitive web apache meta requires=nothing
property stonith-enabled=true
```

## Good

```crm
primitive web apache meta requires=fencing
property stonith-enabled=true
```

## Sources
* Pacemaker Explained: requires
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.agent_info import loses_data_if_run_twice
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule

WHY_UNSAFE = "the resource may start while it is still running on a lost node"


@rule("RES024", severity=Severity.WARNING)
def requires_weakened(pacemaker: Pacemaker) -> Findings:
    seen: set[int] = set()
    fencing, fencing_setting = pacemaker.is_fencing_enabled, pacemaker.fencing_enabled_setting
    for resource in pacemaker.services:
        setting = resource.meta("requires")
        if setting is None or resource.meta_depends_on_rule("requires") or id(setting.pair) in seen:
            continue
        value = (setting.value or "").lower()
        repair = fix("remove requires", remove_pair(setting))
        if value in ("nothing", "quorum") and fencing is not False:
            if value == "quorum" and not (fencing and loses_data_if_run_twice(resource)):
                continue
            seen.add(id(setting.pair))
            message = f"'{resource.id}' does not wait for fencing: requires is '{setting.value}'"
            yield Finding(message, setting.at, why=WHY_UNSAFE, fix=repair)
        elif value in ("fencing", "unfencing") and fencing is False and fencing_setting is not None:
            seen.add(id(setting.pair))
            message = (
                f"'{resource.id}': requires '{setting.value}' has no effect while fencing is off"
            )
            yield Finding(
                message,
                setting.at,
                (Note(fencing_setting.at, "fencing is off"),),
                why="the resource starts without waiting for fencing",
                severity=Severity.INFO,
            )
