"""# CON015 connectivity-unused

A ping resource measures the connectivity of the nodes, but no rule uses the result.

## Why

`ocf:pacemaker:ping` only writes a node attribute. Resources leave a node that has lost its network only if a
location rule reads that attribute.

## When to ignore it

If something else reads the attribute.

## Bad

```crm
node a
node b
primitive gateway ocf:pacemaker:ping params host_list="10.0.0.1 10.0.0.254"
clone gateways gateway
primitive web nginx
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

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.node_attributes import attribute_readers, ping_resources
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("CON015", severity=Severity.INFO)
def connectivity_unused(pacemaker: Pacemaker) -> Findings:
    if not pacemaker.is_complete:
        return
    uses = attribute_readers(pacemaker)
    for name, resource in ping_resources(pacemaker).items():
        if not uses.get(name):
            yield Finding(
                f"'{resource.id}' sets the node attribute '{name}', but no rule uses it",
                resource.id_at,
                why="no resource will move when a node loses its network",
            )
