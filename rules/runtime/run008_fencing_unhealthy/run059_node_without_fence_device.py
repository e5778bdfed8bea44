"""# RUN059 node-without-fence-device

No fence device can fence a node.

## Why

If that node fails, none of its resources is started elsewhere: the cluster waits until it is certain that the node
is off. Usually `pcmk_host_list` or `pcmk_host_map` does not name the node, or names it differently.

## When to ignore it

Never.

## Bad

```crm
node 1: node1
node 2: node2
primitive fence-node1 stonith:fence_ipmilan params pcmk_host_list=node1
property stonith-enabled=true cluster-infrastructure=corosync
```
```facts two-nodes
{"FenceDevices": {"registered": ["fence-node1"], "coverage": [
  {"node": "node1", "devices": ["fence-node1"]}, {"node": "node2", "devices": []}
]}}
```

## Good

```crm
node 1: node1
node 2: node2
primitive fence-both stonith:fence_apc params pcmk_host_list="node1 node2"
property stonith-enabled=true cluster-infrastructure=corosync
```
```facts two-nodes
{"FenceDevices": {"registered": ["fence-both"], "coverage": [
  {"node": "node1", "devices": ["fence-both"]}, {"node": "node2", "devices": ["fence-both"]}
]}}
```

## Sources

* stonith_admin(8): --list
* the fencer of 2.1.5
"""

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceDevices
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node

from . import list_devices


@rule(
    "RUN059",
    severity=Severity.ERROR,
    layer="fencing",
    when=When.NOW,
    shows=Condition.NO_FENCE_DEVICE,
    advice="add the node to the pcmk_host_list or pcmk_host_map of a fence device, or create a new device",
)
def node_without_fence_device(
    devices: FenceDevices, cluster: ClusterState, pacemaker: Pacemaker, running: RunningMap
) -> Findings:
    own_name = cluster.name_of(running.local_nodeid)
    if not cluster.fencing_enabled or not pacemaker.is_complete or own_name is None:
        return
    # A fencer does not know the devices that a constraint bans from its node, as is usual for the device that
    # fences that very node. So it can answer only if it knows all devices, and never for its own node.
    usable = {device.id for device in fence_devices(pacemaker) if not device.disabled}
    if not usable or not usable.issubset(devices.registered):
        return
    members = {member.name for member in cluster.nodes if member.type == "member"}
    for coverage in devices.coverage:
        if coverage.node in members and coverage.node != own_name and not coverage.devices:
            yield Finding(
                f"no fence device can fence '{coverage.node}'",
                at=evidence(
                    list_devices(coverage.node),
                    '<list name="registered fence devices" count="0"/>',
                ),
                why="if that node fails, its resources will not start elsewhere",
                about=(node(coverage.node),),
            )
