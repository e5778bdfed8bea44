"""# CON010 discovery-limited

A constraint disables the check for a running resource where it may run, or limits the resource to nodes that
ban it.

## Why

Before the cluster starts a resource, it asks each node whether the resource is already running there. With
`resource-discovery=never` it does not ask that node, so it may start a second instance. That is harmless only
if the same constraint bans the resource from the node. With `exclusive` the resource runs only on the nodes of
such constraints: with -INFINITY it runs nowhere.

## When to ignore it

If the service cannot exist on that node, and the score is only a preference.

## Bad

```crm
primitive web nginx
location no-probe web resource-discovery=never 100: a
```

## Good

```crm
primitive web nginx
location no-probe web resource-discovery=never -inf: a
location only-here web resource-discovery=exclusive 100: b
```

## Sources
* Pacemaker Explained, "Limiting Resource Discovery to a Subset of Nodes"
* crm_simulate of 2.1.5
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.constraints import INFINITY
from hadoctor.model.pacemaker.edits import fix, remove_attribute
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("CON010", severity=Severity.WARNING)
def discovery_limited(pacemaker: Pacemaker) -> Findings:
    # For each resource, the number of its `exclusive` locations that are not bans.
    allowed_counts: dict[str, int] = {}
    for location in pacemaker.locations:
        if (location.element.get("resource-discovery") or "") == "exclusive":
            for member in location.members():
                allowed_counts[member.name] = allowed_counts.get(member.name, 0) + (
                    location.score != -INFINITY
                )
    for location in pacemaker.locations:
        discovery = location.element.get("resource-discovery")
        if (
            location.node is None
            or location.score is None
            or discovery not in ("never", "exclusive")
        ):
            continue
        names = [member.name for member in location.members()]
        subject = f"'{names[0]}'" if names else "resources"
        at = location.element.place("resource-discovery")
        if discovery == "never" and location.score != -INFINITY:
            yield Finding(
                f"{subject} can run on '{location.node}', but resource-discovery is 'never' there",
                at,
                why="the cluster will miss an instance that is already running there, and start a second one",
                fix=fix(
                    "remove resource-discovery",
                    remove_attribute(location.element, "resource-discovery"),
                ),
            )
        elif discovery == "exclusive" and names and not any(allowed_counts[name] for name in names):
            yield Finding(
                f"{subject} can run only on '{location.node}', but is banned there",
                at,
                why="the resource cannot run on any node",
                severity=Severity.ERROR,
            )
