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
from hadoctor.model.pacemaker.agent_info import passive, plain
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import LOCAL
from hadoctor.rule import Findings, rule

from . import file_systems, kind, options


@rule("RES035", severity=Severity.ERROR)
def device_mounted_twice(pacemaker: Pacemaker) -> Findings:
    found: dict[str, Resource] = {}
    for one in file_systems(pacemaker):
        device = one.param("device")
        name = plain(device)
        if not name.startswith("/dev/") or kind(one) not in LOCAL or one.clone or passive(one):
            continue
        if options(one) & {"bind", "ro"} or any("subvol" in word for word in options(one)):
            continue
        other = found.setdefault(name, one)
        if other is one or other.top.id == one.top.id or device is None:
            continue
        at = other.param("device")
        yield Finding(
            f"'{other.id}' and '{one.id}' mount the same device '{name}'",
            device.at,
            () if at is None else (Note(at.at, f"'{other.id}'"),),
            why="two nodes can mount it at the same time, which corrupts it",
        )
