"""# FEN036 sbd-without-fence-device

SBD has a disk on the node, but the cluster has no fence device that uses it.

## Why

The service only reads messages from the disk. A fence device with the agent external/sbd or fence_sbd writes
them. Without such a device no node is fenced by SBD.

## When to ignore it

While you set up SBD.

## Bad

```crm
node a
node b
primitive web nginx
property stonith-enabled=true have-watchdog=true
```
```file sysconfig/sbd
SBD_DEVICE="/dev/disk/by-id/scsi-1"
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
```

## Sources
* sbd(8); the comments of /etc/sysconfig/sbd
"""

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.finding import Finding, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


# `corosync` is not used. The rule requests corosync.conf only because the SBD settings are often read from
# the same folder.
@rule("FEN036", severity=Severity.ERROR, advice="create a fence device with the agent fence_sbd")
def sbd_without_fence_device(
    pacemaker: Pacemaker, corosync: Corosync | Unknown, settings: SbdFile
) -> Findings:
    disks = settings.sbd.get("SBD_DEVICE")
    if disks is None or not pacemaker.is_complete or pacemaker.is_fencing_enabled is None:
        return
    if not any(device.is_sbd for device in fence_devices(pacemaker)):
        remark = " and fencing is off" if pacemaker.is_fencing_enabled is False else ""
        yield Finding(
            f"SBD_DEVICE is set, but the cluster has no SBD fence device{remark}",
            disks.at,
            why="nothing will write fencing messages to the SBD disk. Add a device with external/sbd or fence_sbd",
        )
