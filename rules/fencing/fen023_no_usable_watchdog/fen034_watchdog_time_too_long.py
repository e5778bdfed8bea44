"""# FEN034 watchdog-time-too-long

The watchdog of this node does not support the timeout that SBD wants to set.

## Why

Many watchdogs have an upper limit, 63 seconds for example. If SBD cannot set its timeout, it does not start,
and Pacemaker does not start without SBD. With disks, the timeout in their headers applies, otherwise
SBD_WATCHDOG_TIMEOUT.

## When to ignore it

Never.

## Bad

```crm
node 1: alice
property have-watchdog=true stonith-watchdog-timeout=10s cluster-infrastructure=corosync
```
```file default/sbd
SBD_WATCHDOG_TIMEOUT=90
```
```facts
{
  "Services": {"services": [{"name": "sbd", "enabled": true}]},
  "Watchdogs": {"found": [{"name": "watchdog0", "identity": "iTCO_wdt", "longest": 63}]}
}
```

## Good

```crm
node 1: alice
property have-watchdog=true stonith-watchdog-timeout=10s cluster-infrastructure=corosync
```
```file default/sbd
SBD_WATCHDOG_TIMEOUT=15
```
```facts
{
  "Services": {"services": [{"name": "sbd", "enabled": true}]},
  "Watchdogs": {"found": [{"name": "watchdog0", "identity": "iTCO_wdt", "longest": 63}]}
}
```

## Sources
* sbd(8); the watchdog drivers of Linux: /sys/class/watchdog
"""

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.watchdog import Watchdogs
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, rule

from . import (
    WATCHDOG_FOLDER,
    no_watchdog_setting,
    sbd_starts_at_boot,
)


@rule(
    "FEN034",
    severity=Severity.ERROR,
    causes=Condition.SBD_DOWN | Condition.PACEMAKER_DOWN,
    advice="lower the timeout to one that the watchdog supports",
)
def watchdog_time_too_long(
    watchdogs: Watchdogs,
    services: Services,
    settings: SbdFile | Unknown,
    disks: SbdDisks | Unknown,
) -> Findings:
    if (
        not sbd_starts_at_boot(services)
        or no_watchdog_setting(settings) is not None
        or len(watchdogs.devices) != 1
    ):
        return
    watchdog, disk = (
        watchdogs.devices[0],
        disks.first_readable if isinstance(disks, SbdDisks) else None,
    )
    # With a disk, SBD takes the timeout from its header, not from SBD_WATCHDOG_TIMEOUT.
    if disk is not None:
        name, wanted = f"the watchdog timeout of '{disk.path}'", disk.watchdog
    elif isinstance(settings, SbdFile) and not settings.sbd.devices:
        name, wanted = "SBD_WATCHDOG_TIMEOUT", settings.sbd.watchdog_timeout // 1000
    else:
        return
    if watchdog.max_timeout and wanted > watchdog.max_timeout:
        yield Finding(
            f"{name} is {wanted} s, but {watchdog.name} ({watchdog.identity}) supports {watchdog.max_timeout} s at most",
            at=evidence(
                f"{WATCHDOG_FOLDER}/{watchdog.name}/max_timeout", str(watchdog.max_timeout)
            ),
            why="sbd cannot set this timeout",
        )
