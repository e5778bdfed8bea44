"""# CON004 banned-everywhere

Location constraints ban a resource from every node.

## Why

Nothing can outweigh a score of -INFINITY. If every node has such a ban, often because somebody moved the
resource away from each in turn, the resource stays stopped, and nothing reports the reason.

## When to ignore it

If you disabled the resource in this way. `target-role=Stopped` is clearer.

## Bad

```crm
node a
node b
primitive web nginx
location cli-ban-web-on-a web role=Started -inf: a
location cli-ban-web-on-b web role=Started -inf: b
property stonith-enabled=true
```

## Good

```crm
node a
node b
primitive web nginx
location cli-ban-web-on-a web role=Started -inf: a
location web-on-b web -1000: b
property stonith-enabled=true
```

## Sources
Pacemaker Explained, "Location constraints"; crm_simulate of 2.1.5
"""

from hadoctor.defect import KeptFromRunning
from hadoctor.facts import Unknown
from hadoctor.finding import Finding, Occurrence, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.agent_info import is_passive
from hadoctor.model.pacemaker.bans import banned_from, bans
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.node_names import NodeNames, is_connection
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources


@rule(
    "CON004", severity=Severity.ERROR, causes=Condition.RESOURCE_DOWN, covers=Condition.NEVER_STARTS
)
def banned_everywhere(pacemaker: Pacemaker, corosync: Corosync | Unknown) -> Findings:
    nodes = NodeNames(pacemaker, corosync if isinstance(corosync, Corosync) else None)
    if not nodes.knows_all_nodes:
        return
    all_bans = bans(pacemaker, nodes.all)
    reported: set[str] = set()

    def is_banned_everywhere(resource: Resource) -> bool:
        primitive = resource if resource.kind == "primitive" else None
        # The connection to a remote node can run only on a cluster node.
        possible_nodes = (
            nodes.members if primitive is not None and is_connection(primitive) else nodes.all
        )
        return set(possible_nodes) <= banned_from(resource, all_bans).keys()

    for resource in pacemaker.resources.values():
        if resource.id not in all_bans or resource.is_fencing or is_passive(resource):
            continue
        if any(
            ancestor.id in reported for ancestor in resource.self_and_ancestors
        ) or not is_banned_everywhere(resource):
            continue
        reported.add(resource.id)
        banned = banned_from(resource, all_bans)
        places = list(dict.fromkeys(location.span for location in banned.values()))
        names = quoted([nodes.members.get(name, name) for name in banned if nodes.has(name)], 8)
        yield Finding(
            f"constraints ban '{resource.id}' from all nodes: {names}",
            places[-1],
            tuple(Occurrence(at, "this one, too") for at in places[:-1]),
            why="the resource will stay stopped as long as these constraints exist",
            fix=fix("remove the constraint for a node that may run it"),
            about=resources(*(part.id for part in resource.walk())),
            # This data tells repairs that the resource is not broken, but only prevented from running.
            data=KeptFromRunning(),
        )
