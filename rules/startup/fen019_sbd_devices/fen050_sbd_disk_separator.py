"""# FEN050 sbd-disk-separator

The disks in SBD_DEVICE are not separated by semicolons.

## Why

SBD then looks for one disk with that long name, and doesn't start.

## When to ignore it

Never.

## Bad

```file sysconfig/sbd with=two-nodes
SBD_DEVICE="/dev/disk/by-id/one,/dev/disk/by-id/two,/dev/disk/by-id/three"
```

## Good

```file sysconfig/sbd with=two-nodes
SBD_DEVICE="/dev/disk/by-id/one;/dev/disk/by-id/two;/dev/disk/by-id/three"
```

## Sources

* the comments in /etc/sysconfig/sbd
"""

from hadoctor.facts.input_facts import SbdFile
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Findings, rule

from . import has_wrong_separator


@rule("FEN050", severity=Severity.ERROR, advice="separate the disks with ';'")
def sbd_disk_separator(file: SbdFile) -> Findings:
    setting = file.sbd.get("SBD_DEVICE")
    if setting is not None and has_wrong_separator(file):
        yield Finding(
            f"the disks in SBD_DEVICE must be separated by ';': '{setting.value}'",
            setting.at,
            why="SBD looks for one disk with that name, and will not start",
        )
