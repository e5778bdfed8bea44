"""# FEN051 sbd-disk-count

SBD_DEVICE has two disks, more than three, or the same one twice.

## Why

To fence a node, more than half of the disks must accept the message. With two disks that means both: if one fails, no
node can be fenced. SBD doesn't start with more than three.

## When to ignore it

If only two disks are available, for example the two sides of a mirror.

## Bad

```file sysconfig/sbd with=two-nodes
SBD_DEVICE="/dev/disk/by-id/one;/dev/disk/by-id/two"
```

## Good

```file sysconfig/sbd with=two-nodes
SBD_DEVICE="/dev/disk/by-id/one;/dev/disk/by-id/two;/dev/disk/by-id/three"
```

## Sources

* sbd(8): "Two devices"
* sbd 1.5.2 with one of two disks: messages fail
"""

from hadoctor.facts.input_facts import SbdFile
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, rule

from . import has_wrong_separator

MAX_DISKS = 3


@rule("FEN051", severity=Severity.ERROR)
def sbd_disk_count(file: SbdFile) -> Findings:
    setting, devices = file.sbd.get("SBD_DEVICE"), file.sbd.devices
    if setting is None or has_wrong_separator(file):
        return
    repeated = next((device for device in devices if devices.count(device) > 1), None)
    if repeated is not None:
        yield Finding(
            f"SBD_DEVICE contains '{repeated}' twice",
            setting.at,
            why="it is still only one disk, so it adds no redundancy",
            fix=guided("list each disk once"),
        )
    elif len(devices) > MAX_DISKS:
        yield Finding(
            f"SBD_DEVICE has {len(devices)} disks; the maximum is {MAX_DISKS}",
            setting.at,
            why="SBD will not start",
            fix=guided("keep three of them"),
        )
    elif len(devices) == 2:
        yield Finding(
            "SBD_DEVICE has two disks",
            setting.at,
            why="if one of them fails, no node can be fenced",
            severity=Severity.WARNING,
            fix=guided("add a third disk"),
        )
