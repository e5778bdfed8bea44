"""# CON160 colocated-with-any-instance

A resource is colocated with a promotable clone instead of its promoted instance.

## Why

Without a role, every node that runs an instance satisfies the colocation. A virtual IP then leads clients to
a secondary, and a file system is mounted where DRBD is not writable. It may work by chance until the first
takeover.

## When to ignore it

If any instance will do, as for an address that only readers use.

## Bad

```crm
primitive ag ocf:mssql:ag params ag_name=orders
clone ags ag meta promotable=true notify=true
primitive vip IPaddr2 params ip=10.0.0.9
colocation with-primary inf: vip ags
```

## Good

```crm
primitive ag ocf:mssql:ag params ag_name=orders
clone ags ag meta promotable=true notify=true
primitive vip IPaddr2 params ip=10.0.0.9
colocation with-primary inf: vip ags:Promoted
```

## Sources

* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.facts.understood import Understood
from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker.constraint_graphs import waits_for_promotion
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.node_attributes import placed_by_service_state
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import (
    ColocatedResources,
    colocation_pairs,
    has_one_primary,
)
from hadoctor.model.pacemaker.storage import needs_storage
from hadoctor.rule import Findings, rule


@rule("CON160", severity=Severity.WARNING, depends_only_on=Reach.REPORTED_STATEMENTS)
def colocated_with_any_instance(pacemaker: Pacemaker, understood: Understood) -> Findings:
    yield from understood.unchecked()
    if not any(top.promotable for top in pacemaker.top_level_resources):
        return
    for pair in pacemaker.cached(colocation_pairs):
        follower, clone = pair.follower, pair.leader.outermost
        if pair.score <= 0 or follower.clone or not has_one_primary(clone):
            continue
        if not understood.covers(follower, clone):
            continue
        # The resource is placed correctly if another colocation names a role of the clone, or if its location
        # depends on a node attribute in which the service may publish its state.
        roles = pacemaker.cached(ColocatedResources).roles(follower, clone)
        if any(roles) or follower.outermost.id in pacemaker.cached(placed_by_service_state):
            continue
        needs_primary = needs_storage(pacemaker, follower, clone) or waits_for_promotion(
            pacemaker, follower, clone
        )
        yield Finding(
            f"'{follower.id}' is colocated with any instance of '{clone.id}', not with the promoted one",
            pair.leader_member.at,
            why="the resource can run on a secondary, and will not follow the primary after a takeover",
            fix=fix(f"use the role Promoted for '{pair.leader.id}'"),
            kind=FindingKind.MISTAKE if needs_primary else FindingKind.ADVICE,
        )
