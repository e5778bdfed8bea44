"""# FEN009 node-without-fencing

Every fence device has a fixed list of nodes, and one node is in none of them.

## Why

When that node is lost, the cluster has to fence it but cannot. It waits, and does not restart the node's
resources. The node has been missing since it was added, or its name differs.

## When to ignore it

If a device outside this configuration fences it.

## Bad

```crm
node a
node b
node c
primitive fence stonith:fence_virsh params pcmk_host_map="a:vm-a;b:vm-b" op monitor interval=60s
property stonith-enabled=true
```

## Good

```crm
node a
node b
node c
primitive fence stonith:fence_virsh params pcmk_host_map="a:vm-a;b:vm-b;C:vm-c" op monitor interval=60s
property stonith-enabled=true
```

## Sources
daemons/fenced/fenced_commands.c of Pacemaker 2.1.5
"""

from hadoctor.facts import Unknown
from hadoctor.finding import Finding, Note, Occurrence, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.fencing import fence_devices, only_fenceable_nodes
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import node


@rule(
    "FEN009",
    severity=Severity.ERROR,
    finds=Condition.NODE_UNFENCEABLE,
    causes=Condition.NO_FENCE_DEVICE | Condition.FENCING_FAILED,
    advice="add the node to the pcmk_host_list or pcmk_host_map of a fence device, or create a new device",
)
def node_without_fencing(pacemaker: Pacemaker, corosync: Corosync | Unknown) -> Findings:
    nodes = NodeNames(pacemaker, corosync if isinstance(corosync, Corosync) else None)
    devices = fence_devices(pacemaker)
    covered = only_fenceable_nodes(pacemaker)
    if covered is None or not nodes.knows_all_nodes:
        return
    # FEN010 reports the nodes that a device lists under a wrong name.
    misnamed = {nodes.similar_name(name) for name in covered if not nodes.has(name)}
    # The only node of a cluster needs no fence device.
    to_fence = {key: name for key, name in nodes.members.items() if len(nodes.members) > 1}
    # Remote nodes that are not guests are fenced like members.
    to_fence.update(nodes.remote_without_guests)
    missing = [
        name for key, name in to_fence.items() if key not in covered and name not in misnamed
    ]
    if missing:
        places = {cib_node.name: cib_node.name_at for cib_node in pacemaker.nodes}
        places.update(
            {
                primitive.id: primitive.id_at
                for primitive in pacemaker.primitives
                if primitive.id in missing
            }
        )
        spans = [places[name] for name in missing if name in places]
        yield Finding(
            f"no fence device for {quoted(missing, 6)}",
            spans[0] if spans else devices[0].resource.id_at,
            (
                *(Occurrence(place, "this one, too") for place in spans[1:]),
                *(
                    Note(
                        device.resource.id_at,
                        f"'{device.id}' fences only {quoted(sorted(device.targets), 6)}",
                    )
                    for device in devices[:4]
                    if device.targets
                ),
            ),
            why="if a lost node cannot be fenced, its resources will not be started on another node",
            about=tuple(map(node, missing)),
        )
