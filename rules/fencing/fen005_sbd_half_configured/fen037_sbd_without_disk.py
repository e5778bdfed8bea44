"""# FEN037 sbd-without-disk

The cluster has an SBD fence device, but SBD on the node has no disk.

## Why

The fence device writes messages to a disk. The service reads them only from the disks in SBD_DEVICE. If that
is not set, SBD uses only the watchdog, and the node does not read the message that fences it.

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
SBD_PACEMAKER=yes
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
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule

from . import sbd_devices

DISK_PARAMETERS = ("devices", "sbd_device", "sbd_devices")
"""The parameters of SBD fence devices that name disks."""


# `corosync` is not used. The rule requests corosync.conf only because the SBD settings are often read from
# the same folder.
@rule("FEN037", severity=Severity.ERROR, advice="set SBD_DEVICE to the shared disks on all nodes")
def sbd_without_disk(
    pacemaker: Pacemaker, corosync: Corosync | Unknown, settings: SbdFile
) -> Findings:
    devices = sbd_devices(pacemaker)
    if devices and not settings.sbd.devices:
        disk_setting = next(
            (
                param
                for device in devices
                for name in DISK_PARAMETERS
                if (param := device.param(name)) is not None
            ),
            None,
        )
        yield Finding(
            f"'{devices[0].id}' is an SBD device, but SBD_DEVICE is not set"
            + (
                f" (the fence device uses '{disk_setting.value}')"
                if disk_setting is not None
                else ""
            ),
            devices[0].resource.id_at,
            () if disk_setting is None else (Note(disk_setting.at, "here"),),
            why="the sbd service does not watch any disk, so it will not receive fencing messages",
        )
