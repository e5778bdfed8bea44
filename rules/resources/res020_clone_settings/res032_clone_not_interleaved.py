"""# RES032 clone-not-interleaved

A clone starts after another clone, but is not interleaved.

## Why

Without `interleave=true` the clone waits for the other one on *all* nodes. If one instance of the other clone
restarts, or a node comes back, this clone restarts everywhere.

## When to ignore it

If the second clone really needs all instances of the first.

## Bad

```crm
primitive dlm ocf:pacemaker:controld
primitive fs Filesystem params device=/dev/vg/data directory=/srv fstype=gfs2
clone dlm-clone dlm meta interleave=true
clone fs-clone fs
order dlm-then-fs Mandatory: dlm-clone fs-clone
```

## Good

```crm
primitive dlm ocf:pacemaker:controld
primitive fs Filesystem params device=/dev/vg/data directory=/srv fstype=gfs2
clone dlm-clone dlm meta interleave=true
clone fs-clone fs meta interleave=true
order dlm-then-fs Mandatory: dlm-clone fs-clone
```

## Sources
* crm_simulate of Pacemaker 2.1.5
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.clone_requirements import set_meta
from hadoctor.model.pacemaker.constraints import Constraint
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import order_pairs
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Findings, rule


@rule("RES032", severity=Severity.WARNING)
def clone_not_interleaved(pacemaker: Pacemaker) -> Findings:
    seen: set[str] = set()
    for order, follower, leader, *_ in pacemaker.cached(order_pairs):
        earlier, later = leader.outermost, follower.outermost
        if order.is_mandatory and later.id not in seen and _waits_for_all_instances(earlier, later):
            seen.add(later.id)
            yield _interleave_finding(earlier, later, order)


def _waits_for_all_instances(earlier: Resource, later: Resource) -> bool:
    return (
        {earlier.kind, later.kind} <= {"clone", "master"}
        and not later.meta_depends_on_rule("interleave")
        and values.boolean(setting_text(later.meta("interleave")) or "false") is not True
        and values.integer(setting_text(later.meta("clone-max"))) != 1
    )


def _interleave_finding(earlier: Resource, later: Resource, order: Constraint) -> Finding:
    setting = later.own_meta.get("interleave")
    return Finding(
        f"'{later.id}' starts after clone '{earlier.id}' but is not interleaved",
        later.id_at if setting is None else setting.at,
        (Note(order.id_at, "the order constraint"),),
        why=f"it waits for '{earlier.id}' on all nodes, and restarts everywhere when one instance of it does",
        fix=set_meta(later, "interleave", "true"),
    )
