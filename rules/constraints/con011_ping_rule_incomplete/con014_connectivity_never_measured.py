"""# CON014 connectivity-never-measured

A rule uses a connectivity attribute that no resource sets.

## Why

`ocf:pacemaker:ping` counts the hosts that answer, and writes the number to a node attribute, which is `pingd`
unless `name` changes it. If the resource is missing or uses another name, nothing sets the attribute:
`not_defined pingd` and `pingd ne 1` are then true on every node and stop the resource. `pingd lte 0` is false
and has no effect.

## When to ignore it

If something else sets the attribute.

## Bad

```crm
node a
node b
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
* crm_simulate of 2.1.5: a comparison with an attribute that is not set is false, except for `ne`
"""

from hadoctor.finding import Finding, FindingKind, Note, Severity
from hadoctor.model.pacemaker.node_attributes import (
    attribute_readers,
    attributes_in_parameters,
    members_placed_by,
    ping_resources,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources


@rule("CON014", severity=Severity.WARNING, may_cause=Condition.RESOURCE_DOWN)
def connectivity_never_measured(pacemaker: Pacemaker) -> Findings:
    if not pacemaker.is_complete:
        return
    pings_by_attribute = ping_resources(pacemaker)
    for name, readers in attribute_readers(pacemaker).items():
        # Only the default name `pingd` certainly means connectivity. Another name that starts with `ping`
        # counts if there is no ping resource at all.
        if name in pings_by_attribute or not (
            name == "pingd" or (name.startswith("ping") and not pings_by_attribute)
        ):
            continue
        if any(name in attributes_in_parameters(service) for service in pacemaker.services):
            continue
        other_name = next(iter(pings_by_attribute), None)
        members = members_placed_by(pacemaker, readers)
        stops_resources = any(
            reader.get("operation") in ("not_defined", "ne") for reader in readers
        )
        yield Finding(
            f"a rule uses the node attribute '{name}', but "
            + (f"the ping resource sets '{other_name}'" if other_name else "no resource sets it"),
            readers[0].place("attribute"),
            (
                *(
                    Note(ping.id_at, "the ping resource")
                    for ping in list(pings_by_attribute.values())[:1]
                ),
                *(
                    Note(member.at, f"the rule applies to '{member.name}'")
                    for member in members
                    if stops_resources
                ),
            ),
            why="the attribute is never defined, so the rule is true on every node"
            if stops_resources
            else "the attribute is never defined, so the rule is never true",
            about=resources(*(member.name for member in members)),
            causes=Condition.RESOURCE_STOPPED if stops_resources else Condition.NONE,
            kind=FindingKind.MISTAKE if other_name else FindingKind.ADVICE,
        )
