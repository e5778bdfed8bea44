"""# RES031 clone-without-instances

A clone has no instances.

## Why

With `clone-max=0` Pacemaker starts the resource on no node.

## When to ignore it

If you stopped the clone in this way on purpose. `target-role=Stopped` shows that more clearly.

## Bad

```crm
primitive web apache
clone c web meta clone-max=0
```

## Good

```crm
primitive web apache
clone c web meta clone-max=2
```

## Sources
* crm_simulate of Pacemaker 2.1.5
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Findings, rule

from . import clones


@rule("RES031", severity=Severity.WARNING)
def clone_without_instances(pacemaker: Pacemaker) -> Findings:
    for clone in clones(pacemaker):
        clone_max = clone.meta("clone-max")
        number = values.integer(setting_text(clone_max) or "1", pacemaker.target)
        if (
            clone_max is None
            or number is None
            or number > 0
            or clone.meta_depends_on_rule("clone-max")
        ):
            continue
        yield Finding(
            f"'{clone.id}' has no instances: clone-max is '{clone_max.value}'",
            clone_max.at,
            why="the resource cannot run on any node",
        )
