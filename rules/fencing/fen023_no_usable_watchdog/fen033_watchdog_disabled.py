"""# FEN033 watchdog-disabled

SBD is told to work without a watchdog.

## Why

With `SBD_WATCHDOG_DEV=/dev/null` SBD resets its node only by software. If the node hangs, SBD hangs too, and
nothing resets the node.

## When to ignore it

In a test environment without a watchdog.

## Bad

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
```file default/sbd
SBD_WATCHDOG_DEV=/dev/null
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
```file default/sbd
SBD_WATCHDOG_DEV=/dev/watchdog
```

## Sources
* sbd(8)
"""

from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.services import Services
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Findings, rule

from . import no_watchdog_setting, sbd_starts_at_boot


@rule(
    "FEN033",
    severity=Severity.WARNING,
    advice="set SBD_WATCHDOG_DEV to a real watchdog, usually /dev/watchdog",
)
def watchdog_disabled(services: Services, settings: SbdFile) -> Findings:
    device = no_watchdog_setting(settings)
    if device is not None and sbd_starts_at_boot(services):
        yield Finding(
            f"SBD_WATCHDOG_DEV is '{device.value}'",
            at=device.at,
            why="SBD runs without a watchdog, so nothing will reset the node if it hangs",
        )
