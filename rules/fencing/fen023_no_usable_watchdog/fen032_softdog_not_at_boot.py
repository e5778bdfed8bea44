"""# FEN032 softdog-not-at-boot

The watchdog softdog is loaded now, but not at the next boot.

## Why

softdog is a kernel module. If somebody loaded it manually, it is missing after a reboot: SBD does not start, and
Pacemaker does not start without SBD. A file in `modules-load.d` loads it at every boot, unless `modprobe.d`
blacklists it.

## When to ignore it

If something else loads the module at boot.

## Bad

```crm
node 1: alice
property have-watchdog=true stonith-watchdog-timeout=10s cluster-infrastructure=corosync
```
```facts
{
  "Services": {"services": [{"name": "sbd", "enabled": true}]},
  "Watchdogs": {"found": [{"name": "watchdog0", "identity": "Software Watchdog"}]},
  "Softdog": {"loaded": true}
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
  "Watchdogs": {"found": [{"name": "watchdog0", "identity": "Software Watchdog"}]},
  "Softdog": {"loaded": true, "at_boot": "/etc/modules-load.d/watchdog.conf"}
}
```

## Sources
* modules-load.d(5); systemd-modules-load of 252: "Module 'softdog' is deny-listed"
"""

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.watchdog import Softdog, Watchdogs
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, rule

from . import no_watchdog_setting, sbd_starts_at_boot


@rule(
    "FEN032",
    severity=Severity.WARNING,
    advice="echo softdog > /etc/modules-load.d/softdog.conf",
    finds=Condition.CHANGES_AT_BOOT,
)
def softdog_not_at_boot(
    watchdogs: Watchdogs, services: Services, softdog: Softdog, settings: SbdFile | Unknown
) -> Findings:
    if (
        not sbd_starts_at_boot(services)
        or no_watchdog_setting(settings) is not None
        or not softdog.loaded
    ):
        return
    if not watchdogs.devices or not all(device.is_softdog for device in watchdogs.devices):
        return
    if not softdog.loaded_at_boot_by:
        message = "softdog is loaded now, but no file in modules-load.d loads it at boot"
        at = evidence("/proc/modules", "softdog")
    elif softdog.denied_by:
        message = f"{softdog.loaded_at_boot_by} loads softdog at boot, but {softdog.denied_by} prevents it"
        at = evidence(softdog.denied_by, "blacklist softdog")
    else:
        return
    yield Finding(
        message,
        at=at,
        why="after a reboot, sbd may not find a watchdog and fail to start",
        data=softdog,
    )
