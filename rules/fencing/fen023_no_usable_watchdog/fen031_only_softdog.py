"""# FEN031 only-softdog

The only watchdog of this node is the kernel's own, softdog.

## Why

softdog is a timer in the kernel. It resets the node only while the kernel works. If the kernel hangs, the node
keeps its resources, although the cluster believes that it was reset.

## When to ignore it

On virtual machines that have nothing better: vendors support softdog there.

## Bad

```crm
node 1: alice
property have-watchdog=true stonith-watchdog-timeout=10s cluster-infrastructure=corosync
```
```facts
{
  "Services": {"services": [{"name": "sbd", "enabled": true}]},
  "Watchdogs": {"found": [{"name": "watchdog0", "identity": "Software Watchdog"}]}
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
from hadoctor.rule import Findings, rule

from . import (
    WATCHDOG_FOLDER,
    no_watchdog_setting,
    sbd_starts_at_boot,
)


@rule(
    "FEN031",
    severity=Severity.WARNING,
    advice="load the driver of a hardware watchdog, or add a watchdog to the virtual machine",
)
def only_softdog(watchdogs: Watchdogs, services: Services, settings: SbdFile | Unknown) -> Findings:
    devices = watchdogs.devices
    if not sbd_starts_at_boot(services) or no_watchdog_setting(settings) is not None or not devices:
        return
    if all(device.is_softdog for device in devices):
        yield Finding(
            "the only watchdog is softdog, part of the kernel",
            at=evidence(f"{WATCHDOG_FOLDER}/{devices[0].name}/identity", devices[0].identity),
            why="a software watchdog cannot reset a node whose kernel hangs",
        )
