"""# FEN052 sbd-disk-name-unstable

SBD_DEVICE contains a name that can mean another disk after a reboot.

## Why

The kernel assigns names like `/dev/sdb` or `/dev/dm-3` in the order in which it finds the disks. SBD may then not start,
or write to a wrong disk. Names in `/dev/disk/by-id` don't change.

## When to ignore it

If the platform keeps the names stable.

## Bad

```file sysconfig/sbd with=two-nodes
SBD_DEVICE=/dev/sdb
```

## Good

```file sysconfig/sbd with=two-nodes
SBD_DEVICE=/dev/disk/by-id/wwn-0x6001405a
```

## Sources

* sbd(8)
"""

import re

from hadoctor.facts.input_facts import SbdFile
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, rule

UNSTABLE_NAME = r"/dev/(?:[sv]d[a-z]+|xvd[a-z]+|dm-|nvme)\w*|/dev/mapper/mpath[a-z]+\w*"


@rule(
    "FEN052",
    severity=Severity.WARNING,
    advice="use the name of the disk in /dev/disk/by-id",
    finds=Condition.CHANGES_AT_BOOT,
)
def sbd_disk_name_unstable(file: SbdFile) -> Findings:
    setting = file.sbd.get("SBD_DEVICE")
    if setting is None:
        return
    # SBD supports at most three disks; FEN051 reports more.
    for device in file.sbd.devices[:3]:
        if re.fullmatch(UNSTABLE_NAME, device):
            yield Finding(
                f"'{device}' in SBD_DEVICE can refer to a different disk after a reboot",
                setting.at,
                why="SBD might fail to start, or might write to the wrong disk; use a name in /dev/disk/by-id",
            )
