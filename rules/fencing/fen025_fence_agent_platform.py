"""# FEN025 fence-agent-platform

A fence device is cloned, or in a group with services.

## Why

Every node can use a device that is not banned from it, wherever the device "runs". So a clone only adds more
monitors. In a group with services the device depends on them: if they stop or move, or fail before it, it
stops as well, and the fencer does not use devices that may not run on its node.

## When to ignore it

A cloned device does no harm.

## Bad

```crm
primitive fence stonith:fence_virsh params pcmk_host_map="a:x;b:y" op monitor interval=60s
primitive web nginx
group service web fence
```

## Good

```crm
primitive fence stonith:fence_virsh params pcmk_host_map="a:x;b:y" op monitor interval=60s
primitive web nginx
```

## Sources
* daemons/fenced/pacemaker-fenced.c of 2.1.5: the score of the device and of its group
* Pacemaker Explained, "Fencing"
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("FEN025", severity=Severity.WARNING)
def fence_agent_platform(pacemaker: Pacemaker) -> Findings:
    for device in fence_devices(pacemaker):
        resource = device.resource
        group = next(
            (holder for holder in resource.self_and_ancestors if holder.kind == "group"), None
        )
        services = (
            []
            if group is None
            else [member for member in group.primitives() if not member.is_fencing]
        )
        if group is not None and services:
            yield Finding(
                f"fence device '{device.id}' is in group '{group.id}' with '{services[0].id}'",
                resource.id_at,
                (Note(group.id_at, "the group"),),
                why="the device cannot be used on nodes where the group cannot run",
            )
        elif resource.clone is not None:
            yield Finding(
                f"fence device '{device.id}' is cloned",
                resource.clone.id_at,
                why="all nodes can already use a single device, so the clone only adds more monitor operations",
                severity=Severity.INFO,
            )
