"""# CON016 ping-not-cloned

A ping resource runs on one node only.

## Why

Each instance of `ocf:pacemaker:ping` measures the connectivity of its own node. Without a clone the attribute is
defined on one node only, so a rule with `not_defined` keeps the resource away from all other nodes.

## When to ignore it

Never.

## Bad

```crm
node a
node b
primitive gateway ocf:pacemaker:ping params host_list="10.0.0.1 10.0.0.254"
primitive web nginx
location web-connected web rule -inf: not_defined pingd or pingd lte 0
property stonith-enabled=true
```

## Good

```crm
node a
node b
primitive gateway ocf:pacemaker:ping params host_list="10.0.0.1 10.0.0.254"
clone gateways gateway
primitive web nginx
location web-connected web rule -inf: not_defined pingd or pingd lte 0
property stonith-enabled=true
```

## Sources
* Pacemaker Explained, "Moving Resources Due to Connectivity Changes"
"""

from hadoctor.finding import Finding, FindingKind, Note, Severity
from hadoctor.model.pacemaker.node_attributes import (
    attribute_readers,
    members_placed_by,
    ping_resources,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources


@rule(
    "CON016",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    may_cause=Condition.RESOURCE_DOWN,
)
def ping_not_cloned(pacemaker: Pacemaker) -> Findings:
    if not pacemaker.is_complete:
        return
    uses = attribute_readers(pacemaker)
    for name, resource in ping_resources(pacemaker).items():
        readers = uses.get(name)
        if readers and resource.clone is None:
            yield Finding(
                f"'{resource.id}' is not cloned, so it sets '{name}' on one node only",
                resource.id_at,
                (Note(readers[0].place("attribute"), "the rule"),),
                why="the attribute is not defined on the other nodes",
                about=resources(*(member.name for member in members_placed_by(pacemaker, readers))),
            )
