"""# FEN029 sbd-msgwait-short

`msgwait` of an SBD disk is less than twice its watchdog timeout.

## Why

To fence a node, another node writes a message to the disk, waits for `msgwait` and then starts the services. A node
that can't read its disk is reset by its watchdog, but only after the watchdog timeout. If `msgwait` isn't longer, its
services run twice until then.

## When to ignore it

Never.

## Bad

```facts
{"SbdDisks": {"disks": [{"path": "/dev/disk/by-id/one", "watchdog": 15, "msgwait": 20}]}}
```

## Good

```facts
{"SbdDisks": {"disks": [{"path": "/dev/disk/by-id/one", "watchdog": 15, "msgwait": 30}]}}
```

## Sources

* sbd(8): "msgwait … should be twice the watchdog timeout"
"""

from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.finding import Finding, Note, Severity
from hadoctor.rule import Findings, rule

from . import WHY_RUNS_TWICE, differing_timeouts, timeout_evidence


@rule(
    "FEN029",
    severity=Severity.ERROR,
    advice="stop the cluster, then initialize the disk with a msgwait of twice the watchdog timeout",
)
def sbd_msgwait_short(disks: SbdDisks) -> Findings:
    for disk in disks.usable:
        if (
            disks.first_readable is None
            or differing_timeouts(disk, disks.first_readable)
            or not disk.watchdog
        ):
            continue  # FEN028 reports different disks.
        if disk.msgwait < 2 * disk.watchdog:
            may_run_twice = disk.msgwait <= disk.watchdog
            yield Finding(
                f"msgwait of SBD disk '{disk.path}' is {disk.msgwait} s, but the watchdog timeout is"
                f" {disk.watchdog} s",
                at=timeout_evidence(disk, "msgwait"),
                notes=(
                    Note(
                        timeout_evidence(disk, "watchdog"), "the watchdog resets a node after this"
                    ),
                ),
                why=WHY_RUNS_TWICE
                if may_run_twice
                else "the margin is too small. msgwait should be at least twice the watchdog timeout",
                severity=None if may_run_twice else Severity.WARNING,
            )
