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
from hadoctor.model.pacemaker.identities import LOCAL_DEVICE, shared_things
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, Trait, rule


@rule("RES035", severity=Severity.ERROR, traits=Trait.CONTRADICTION)
def device_mounted_twice(pacemaker: Pacemaker) -> Findings:
    for identity, ((first, first_device), *others) in pacemaker.cached(shared_things):
        for resource, device in others:
            if identity is LOCAL_DEVICE and resource.outermost is not first.outermost:
                yield Finding(
                    f"'{first.id}' and '{resource.id}' mount the same device '{device.value}'",
                    device.at,
                    (Note(first_device.at, f"'{first.id}'"),),
                    why="two nodes can mount it at the same time, which corrupts it",
                )
