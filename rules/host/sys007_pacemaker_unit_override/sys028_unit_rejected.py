"""# SYS028 unit-rejected

systemd rejects the unit of a running cluster daemon, because of a mistake in its files.

## Why

The daemon runs until it is stopped. After that it won't start again, not even at the next boot. A typical
mistake is a second `ExecStart=` in a drop-in.

## When to ignore it

Never.

## Bad

```facts
{"Services": {"services": [
  {"name": "corosync", "origin": "systemctl show corosync", "active": "active", "refused": true,
   "drop_ins": ["/etc/systemd/system/corosync.service.d/options.conf"]}
]}}
```

## Good

```facts
{"Services": {"services": [
  {"name": "corosync", "origin": "systemctl show corosync", "active": "active", "refused": false,
   "drop_ins": ["/etc/systemd/system/corosync.service.d/options.conf"]}
]}}
```

## Sources

* systemd.service(5): ExecStart
"""

from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, rule

from . import cluster_units


@rule("SYS028", severity=Severity.ERROR, finds=Condition.FAILS_AT_BOOT)
def unit_rejected(services: Services) -> Findings:
    for unit in cluster_units(services):
        if unit.has_bad_setting and unit.active_state == "active":
            yield Finding(
                f"systemd rejects {unit.name}.service because of an error in its unit files",
                at=evidence(unit.origin, f"DropInPaths={' '.join(unit.drop_ins)}"),
                why="the daemon keeps running, but will not start again",
                fix=guided(unit.repair_advice),
            )
