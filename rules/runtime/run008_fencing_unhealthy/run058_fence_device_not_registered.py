"""# RUN058 fence-device-not-registered

A fence device is configured, but the fencer of this node does not know it.

## Why

This node then cannot use the device. The fencer registers each device of the configuration that is enabled and may
run on the node. It rejects a device whose agent is missing or reports invalid metadata; its log tells the reason.

## When to ignore it

Never.

## Bad

```crm
node 1: node1
node 2: node2
primitive fence-node2 stonith:fence_ipmilan params pcmk_host_list=node2
property stonith-enabled=true cluster-infrastructure=corosync
```
```facts two-nodes
{"FenceDevices": {"registered": []}}
```

## Good

```crm
node 1: node1
node 2: node2
primitive fence-node2 stonith:fence_ipmilan params pcmk_host_list=node2
property stonith-enabled=true cluster-infrastructure=corosync
```
```facts two-nodes
{"FenceDevices": {"registered": ["fence-node2"]}}
```

## Sources

* stonith_admin(8): --list-registered
* the fencer of 2.1.5
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceDevices
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources


@rule(
    "RUN058",
    severity=Severity.WARNING,
    layer="fencing",
    when=When.NOW,
    shows=Condition.FENCE_DEVICE_FAILED,
    advice=in_order("find out why", sh("journalctl -u pacemaker | grep pacemaker-fenced")),
)
def fence_device_not_registered(
    devices: FenceDevices, cluster: ClusterState, pacemaker: Pacemaker
) -> Findings:
    if not cluster.fencing_enabled or not pacemaker.is_complete:
        return
    # The fencer leaves out devices that a constraint bans from this node, or that are stopped on purpose.
    # So devices that any location constraint may name are skipped.
    located = {member.name for location in pacemaker.locations for member in location.members()}
    if any(location.pattern for location in pacemaker.locations):
        return
    for device in fence_devices(pacemaker):
        names = {holder.id for holder in device.resource.self_and_ancestors}
        unsure = device.resource.meta_depends_on_rule("target-role") or device.resource.clone
        if not (names & located or device.disabled or unsure or device.id in devices.registered):
            yield Finding(
                f"fence device '{device.id}' is configured, but is not registered with this node's"
                " fencer",
                at=evidence("stonith_admin --list-registered", device.id),
                why="this node cannot use the device",
                about=resources(device.id),
            )
