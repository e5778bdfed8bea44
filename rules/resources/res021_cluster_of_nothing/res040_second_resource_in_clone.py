"""# RES040 second-resource-in-clone

A clone is given two resources, but takes only the first.

## Why

A clone contains one resource. In `clone c A B` the crm shell stores `B` as a parameter without a value, and does
not clone `B`.

## When to ignore it

Never. To clone several resources together, put them in a group and clone the group.

## Bad

```crm
primitive web apache
primitive proxy nginx
clone c web proxy
```

## Good

```crm
primitive web apache
primitive proxy nginx
group both web proxy
clone c both
```

## Sources
* crmsh 4.4.1 and 5.1.0
"""

from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("RES040", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def second_resource_in_clone(pacemaker: Pacemaker) -> Findings:
    for clone in pacemaker.top_level_resources:
        if clone.kind not in ("clone", "master"):
            continue
        for setting in clone.own_params.all:
            if setting.value is None and setting.name in pacemaker.resources:
                yield Finding(
                    f"'{setting.name}' is read as a parameter of '{clone.id}', not as a resource in it",
                    setting.span,
                    why="a clone contains one resource; to clone several, put them in a group",
                )
