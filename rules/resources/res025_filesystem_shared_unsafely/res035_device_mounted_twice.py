"""# RES035 device-mounted-twice

Two resources mount the same device, and may run on different nodes.

## Why

ext4, xfs and similar file systems keep the state of the disk in memory. If two nodes mount one at once, they
corrupt it. The agent does not notice that another resource has the same device.

## When to ignore it

If constraints keep the two resources on the same node.

## Bad

```crm
primitive fs1 Filesystem params device=/dev/vg/data directory=/srv/a fstype=ext4
primitive fs2 Filesystem params device=/dev/vg/data directory=/srv/b fstype=ext4
```

## Good

```crm
primitive fs1 Filesystem params device=/dev/vg/a directory=/srv/a fstype=ext4
primitive fs2 Filesystem params device=/dev/vg/b directory=/srv/b fstype=ext4
```

## Sources
* ocf:heartbeat:Filesystem of resource-agents 4.12
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.agent_info import is_passive
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.storage import LOCAL_FILE_SYSTEMS
from hadoctor.rule import Findings, rule

from . import file_systems, fstype_of, mount_options


@rule("RES035", severity=Severity.ERROR)
def device_mounted_twice(pacemaker: Pacemaker) -> Findings:
    by_device: dict[str, Resource] = {}
    for resource in file_systems(pacemaker):
        device = resource.param("device")
        name = setting_text(device)
        if (
            not name.startswith("/dev/")
            or fstype_of(resource) not in LOCAL_FILE_SYSTEMS
            or resource.clone
            or is_passive(resource)
        ):
            continue
        if mount_options(resource) & {"bind", "ro"} or any(
            "subvol" in word for word in mount_options(resource)
        ):
            continue
        other = by_device.setdefault(name, resource)
        if other is resource or other.outermost.id == resource.outermost.id or device is None:
            continue
        other_device = other.param("device")
        yield Finding(
            f"'{other.id}' and '{resource.id}' mount the same device '{name}'",
            device.at,
            () if other_device is None else (Note(other_device.at, f"'{other.id}'"),),
            why="two nodes can mount it at the same time, which corrupts it",
        )
