"""# FEN038 sbd-ignores-pacemaker

SBD does not watch Pacemaker.

## Why

With `SBD_PACEMAKER=yes` SBD resets its node if the node loses the cluster and the disks. With `no` the node
keeps running its resources.

## When to ignore it

Never.

## Bad

```crm
node a
node b
primitive fence stonith:external/sbd params pcmk_delay_max=30s
property stonith-enabled=true have-watchdog=true
```
```file sysconfig/sbd
SBD_DEVICE="/dev/disk/by-id/scsi-1"
SBD_PACEMAKER=no
```

## Good

```crm
node a
node b
primitive fence stonith:external/sbd params pcmk_delay_max=30s
property stonith-enabled=true have-watchdog=true
```
```file sysconfig/sbd
SBD_DEVICE="/dev/disk/by-id/scsi-1"
SBD_PACEMAKER=yes
```

## Sources
* sbd(8); the comments of /etc/sysconfig/sbd
"""

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.finding import Finding, FindingKind, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule

from . import sbd_devices


# `corosync` is not used. The rule requests corosync.conf only because the SBD settings are often read from
# the same folder.
@rule(
    "FEN038",
    severity=Severity.ERROR,
    reports=FindingKind.ADVICE,
    advice="set SBD_PACEMAKER=yes on all nodes",
)
def sbd_ignores_pacemaker(
    pacemaker: Pacemaker, corosync: Corosync | Unknown, settings: SbdFile
) -> Findings:
    variable = settings.sbd.get("SBD_PACEMAKER")
    if variable is None or values.boolean(variable.value) is not False:
        return
    if settings.sbd.get("SBD_DEVICE") is not None or sbd_devices(pacemaker):
        yield Finding(
            f"SBD_PACEMAKER is '{variable.value}'",
            variable.at,
            why="SBD does not monitor Pacemaker, so a node that is cut off from the cluster will not be reset",
        )
