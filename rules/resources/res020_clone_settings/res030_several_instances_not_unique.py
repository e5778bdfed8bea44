"""# RES030 several-instances-not-unique

A clone may run several instances on a node, but is not globally unique.

## Why

`clone-node-max` above 1 requires `globally-unique=true`: only then can the instances on a node differ. If
that is not set, Pacemaker 2.1 ignores `clone-node-max`. Pacemaker 3 makes the clone globally unique: the
instances get other names, and several run on a node.

## When to ignore it

Never: set `globally-unique`, or remove `clone-node-max`.

## Bad

```crm
primitive web apache
clone c web meta clone-node-max=2
```

## Good

```crm
primitive web apache
clone c web meta clone-node-max=1
```

## Sources
* crm_simulate of Pacemaker 2.1.5 and 3.0.2
"""

from hadoctor.finding import Finding, FindingKind, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Findings, Reach, rule

from . import clones, is_unique


@rule("RES030", severity=Severity.WARNING)
def several_instances_not_unique(pacemaker: Pacemaker) -> Findings:
    for clone in clones(pacemaker):
        per_node, unique = clone.meta("clone-node-max"), is_unique(clone)
        count = values.integer(setting_text(per_node) or "1", pacemaker.target)
        if per_node is None or count is None or count < 2 or unique:
            continue
        if any(is_agent(member, "ocf:linbit:drbd") for member in clone.walk()):
            continue  # DRBD allows only one instance per node, unique or not. RES026 reports that.
        if unique is not None:
            why = "each node runs only one instance"
        elif pacemaker.target.since("3.0"):
            why = "globally-unique is not set: Pacemaker 3 then assumes true"
        else:
            why = "globally-unique is not set: Pacemaker 2 assumes false, Pacemaker 3 true"
        yield Finding(
            f"'{clone.id}': clone-node-max '{per_node.value}' requires globally-unique=true",
            per_node.at,
            why=why,
            fix=None if unique is None else fix(f"remove {per_node.name}", remove_pair(per_node)),
            kind=FindingKind.MISTAKE
            if unique is False or not pacemaker.target.since("3.0")
            else FindingKind.ADVICE,
            reach=Reach.FILE if unique is None else Reach.REPORTED_STATEMENTS,
        )
