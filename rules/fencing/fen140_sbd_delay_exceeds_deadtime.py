"""# FEN140 sbd-delay-exceeds-deadtime

In a two-node cluster, SBD delays Pacemaker's start for longer than the other node waits for it.

## Why

SBD_DELAY_START delays Pacemaker, but not corosync. If the nodes are not started together, the corosync of the
later one gives the first node quorum. That node waits at most `dc-deadtime` for another Pacemaker, then fences
the node that is still starting. With `yes`, the delay is the `msgwait` of the SBD disk, usually 30 s or more.

## When to ignore it

If you always start both nodes together, or with a `crm cluster start` that skips the delay. The delay itself is
useful where nodes reboot faster than they are fenced. A number of seconds has been chosen for that purpose, and
is only reported as info.

## Bad

```crm
node a
node b
primitive fence stonith:external/sbd params pcmk_delay_max=15
property have-watchdog=true
```
```file sysconfig/sbd
SBD_DEVICE=/dev/disk/by-id/wwn-0x600140a
SBD_DELAY_START=yes
```

## Good

```crm
node a
node b
primitive fence stonith:external/sbd params pcmk_delay_max=15
property have-watchdog=true dc-deadtime=120s
```
```file sysconfig/sbd
SBD_DEVICE=/dev/disk/by-id/wwn-0x600140a
SBD_DELAY_START=yes
```

## Sources

* sbd(8)
* <https://github.com/ClusterLabs/crmsh/pull/1092>
"""

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.watchdog_fencing import is_sbd_running
from hadoctor.rule import Findings, rule
from hadoctor.thing import option

# Pacemaker's default for dc-deadtime, and the msgwait that is assumed if the disk's header is unknown.
DEFAULT_DEADTIME = 20  # seconds
USUAL_MSGWAIT = 30  # seconds


@rule(
    "FEN140",
    severity=Severity.WARNING,
    advice="start both nodes together, and set dc-deadtime above the delay",
)
def sbd_delay_exceeds_deadtime(
    pacemaker: Pacemaker, sbd: SbdFile | Unknown, disks: SbdDisks | Unknown
) -> Findings:
    if isinstance(sbd, Unknown) or not pacemaker.is_complete or len(pacemaker.members) != 2:
        return
    delay, startup = sbd.sbd.get("SBD_DELAY_START"), pacemaker.property("startup-fencing")
    if delay is None or not pacemaker.is_fencing_enabled or is_sbd_running(pacemaker) is False:
        return
    if startup is not None and values.boolean(startup.value or "") is False:
        return
    setting = pacemaker.property("dc-deadtime")
    deadtime_ms = values.milliseconds(setting.value or "", pacemaker.target) if setting else None
    deadtime = deadtime_ms // 1000 if deadtime_ms else DEFAULT_DEADTIME
    disk = None if isinstance(disks, Unknown) else disks.first_readable
    # The delay is unknown if it is the msgwait of a disk that was not read.
    delay_seconds = sbd.sbd.start_delay(disk.msgwait if disk else None)
    if (USUAL_MSGWAIT if delay_seconds is None else delay_seconds) > deadtime:
        duration = (
            f"{delay_seconds} s"
            if delay_seconds
            else f"msgwait (usually {USUAL_MSGWAIT} s or more)"
        )
        yield Finding(
            f"SBD_DELAY_START '{delay.value}' delays Pacemaker by {duration}, but dc-deadtime is {deadtime} s",
            delay.at,
            why="if the two nodes are not started together, the node that starts later will be fenced",
            severity=None if values.boolean(delay.value) else Severity.INFO,
            about=(option("dc-deadtime"),),
        )
