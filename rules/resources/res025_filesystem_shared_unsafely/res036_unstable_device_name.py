"""# RES036 unstable-device-name

A file system resource uses a device name that can change.

## Why

The kernel names disks in the order in which it finds them. After a reboot or on another node `/dev/sdb` can be
a different disk, and the cluster mounts the wrong one, or none. The names in `/dev/disk/by-id` and
`/dev/disk/by-uuid` do not change.

## When to ignore it

For disks of a virtual machine that always appear in the same order.

## Bad

```crm
primitive fs Filesystem params device=/dev/sdb1 directory=/srv fstype=ext4
```

## Good

```crm
primitive fs Filesystem params device=/dev/disk/by-uuid/0b1c-77 directory=/srv fstype=ext4
```

## Sources
* Arch Linux wiki: Persistent block device naming
"""

import re

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Findings, rule

from . import file_systems

UNSTABLE_DISK = re.compile(r"/dev/sd[a-z]+[0-9]*", re.ASCII)


@rule("RES036", severity=Severity.WARNING)
def unstable_device_name(pacemaker: Pacemaker) -> Findings:
    seen: set[str] = set()
    for resource in file_systems(pacemaker):
        device = resource.param("device")
        if (
            device is not None
            and UNSTABLE_DISK.fullmatch(setting_text(device))
            and setting_text(device) not in seen
        ):
            seen.add(setting_text(device))
            yield Finding(
                f"'{resource.id}': '{device.value}' may refer to a different disk after a reboot",
                device.at,
                why="the kernel names disks in the order it detects them. The names in /dev/disk/by-id are stable",
            )
