"""# RUN067 sbd-disk-not-watched

A node has no slot on a disk of SBD, so its sbd does not watch that disk.

## Why

Nobody can fence the node over this disk. Usually SBD_DEVICE differs between the nodes, or sbd was not restarted after
the disk was added or initialised again.

## When to ignore it

While you replace a disk.

## Bad

```facts two-nodes
{
  "Stack": {"processes": [{"name": "sbd", "pid": 7}, {"name": "pacemakerd", "pid": 9}]},
  "Identity": {"hostname": "node1"},
  "SbdDisks": {"disks": [{"path": "/dev/disk/by-id/one", "slots": [{"node": "node2", "message": "clear"}]}]}
}
```

## Good

```facts two-nodes
{
  "Stack": {"processes": [{"name": "sbd", "pid": 7}, {"name": "pacemakerd", "pid": 9}]},
  "Identity": {"hostname": "node1"},
  "SbdDisks": {"disks": [{"path": "/dev/disk/by-id/one", "slots": [
    {"node": "node1", "message": "clear"}, {"node": "node2", "message": "clear"}
  ]}]}
}
```

## Sources

* sbd(8); sbd 1.5.2 on real disks
* src/sbd-md.c of 1.5.2: servant_md, messenger
"""

from collections.abc import Iterator

from hadoctor import thing
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import after_plan
from hadoctor.rule import Condition, Findings, When, rule

from . import (
    is_sbd_watching,
    own_slot_name,
    sbd_list_evidence,
)


@rule(
    "RUN067",
    severity=Severity.ERROR,
    layer="fencing",
    when=When.NOW,
    causes=Condition.FENCING_BROKEN,
)
def sbd_disk_not_watched(
    disks: SbdDisks,
    stack: Stack,
    identity: Identity,
    settings: SbdFile | Unknown,
    cluster: ClusterState | Unknown,
    pacemaker: Pacemaker | Unknown,
) -> Findings:
    if not is_sbd_watching(stack):
        return
    own_slot = own_slot_name(settings, identity)
    others = tuple(name for name in _sbd_targets(cluster, pacemaker) if name.lower() != own_slot)
    for disk in disks.usable:
        if disk.slots is None:
            continue
        missing = [name for name in (own_slot, *others) if disk.slot(name) is None]
        if missing:
            names = " and ".join(f"'{name}'" for name in missing)
            yield Finding(
                f"'{disk.path}' has no slot for {names}",
                at=sbd_list_evidence(disk),
                why="sbd on that node does not watch the disk, so the disk cannot be used to"
                " fence the node",
                fix=guided(
                    after_plan(
                        "compare SBD_DEVICE on all nodes; then restart the cluster on that node"
                    )
                ),
                about=tuple(map(thing.node, missing)),
            )


def _sbd_targets(cluster: ClusterState | Unknown, pacemaker: Pacemaker | Unknown) -> Iterator[str]:
    """Yields the members that a fence device fences through the disks.

    Devices with a host map are skipped, because the map may give the slots other names."""
    if isinstance(cluster, Unknown) or isinstance(pacemaker, Unknown):
        return
    devices = fence_devices(pacemaker)
    device = next(
        (
            device
            for device in devices
            if device.is_sbd and not device.disabled and not device.host_map.ports
        ),
        None,
    )
    if device is None:
        return
    for node in cluster.nodes:
        is_member = node.online and not node.pending and node.type == "member"
        if is_member and (device.targets is None or node.name.lower() in device.targets):
            yield node.name
