"""# RES027 stickiness-unset

Resources have no preference to stay where they run.

## Why

`resource-stickiness` defaults to 0 (1 for instances of a clone). When a node returns, the cluster
redistributes the resources or follows a preference, and each move is a short, needless outage. Guides for SAP
set 1000, the bootstrap of crmsh sets 1.

## When to ignore it

If resources should return to their node at once.

## Bad

```crm
node a
node b
primitive web apache op monitor interval=10s
property no-quorum-policy=stop
```

## Good

```crm
node a
node b
primitive web apache op monitor interval=10s
property no-quorum-policy=stop
rsc_defaults resource-stickiness=1
```

## Sources
* Pacemaker Explained: resource-stickiness
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.edits import add_default, fix
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule

STICKINESS = "resource-stickiness"


@rule("RES027", severity=Severity.INFO)
def stickiness_unset(pacemaker: Pacemaker) -> Findings:
    if not pacemaker.is_complete or len(pacemaker.nodes) == 1:
        return
    movable = [service for service in pacemaker.services if service.clone is None]
    # An upgrade moves the old property to rsc_defaults.
    has_old_default = f"default-{STICKINESS}" in pacemaker.properties
    if not movable or has_old_default or STICKINESS in pacemaker.rsc_defaults:
        return
    if any(STICKINESS in resource.own_meta for resource in pacemaker.resources.values()):
        return
    yield Finding(
        f"{STICKINESS} is not set",
        movable[0].id_at,
        why="resources may move again when a node rejoins, which causes unnecessary downtime",
        fix=fix(f"set {STICKINESS}=1", add_default(pacemaker, "rsc_defaults", STICKINESS, "1")),
    )
