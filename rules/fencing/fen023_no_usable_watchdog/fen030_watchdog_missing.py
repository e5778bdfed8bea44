"""# FEN030 watchdog-missing

SBD is enabled on this node, but the machine has no watchdog.

## Why

SBD fences a node by letting its watchdog expire. Without a watchdog SBD does not start, and Pacemaker does not
start without SBD.

## When to ignore it

Never. If the machine has no hardware watchdog, load the module softdog.

## Bad

```crm
node 1: alice
property have-watchdog=true stonith-watchdog-timeout=10s cluster-infrastructure=corosync
```
```facts
{
  "Services": {"services": [{"name": "sbd", "enabled": true}]},
  "Watchdogs": {"found": []}
}
```

## Good

```crm
node 1: alice
property have-watchdog=true stonith-watchdog-timeout=10s cluster-infrastructure=corosync
```
```facts
{
  "Services": {"services": [{"name": "sbd", "enabled": true}]},
  "Watchdogs": {"found": [{"name": "watchdog0", "identity": "iTCO_wdt", "longest": 613}]}
}
```

## Sources
* sbd(8); the watchdog drivers of Linux: /sys/class/watchdog
"""

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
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
    "FEN030",
    severity=Severity.ERROR,
    causes=Condition.SBD_DOWN | Condition.PACEMAKER_DOWN,
    advice="load this machine's watchdog driver, now and at boot",
)
def watchdog_missing(
    watchdogs: Watchdogs, services: Services, settings: SbdFile | Unknown
) -> Findings:
    if (
        sbd_starts_at_boot(services)
        and not watchdogs.devices
        and no_watchdog_setting(settings) is None
    ):
        yield Finding(
            "sbd is enabled at boot, but this machine has no watchdog",
            at=evidence(WATCHDOG_FOLDER, "empty"),
            why="sbd will not start, and Pacemaker will not start without sbd",
            data=watchdogs,
        )
