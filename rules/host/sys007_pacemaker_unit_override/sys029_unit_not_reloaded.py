"""# SYS029 unit-not-reloaded

The unit files of a cluster daemon have changed, but systemd hasn't loaded them.

## Why

The changes take effect later: after the next `systemctl daemon-reload` or reboot. If they contain a mistake, it shows
only then.

## When to ignore it

Never: `systemctl daemon-reload` doesn't restart anything.

## Bad

```facts
{"Services": {"services": [
  {"name": "corosync", "stale": true, "path": "/lib/systemd/system/corosync.service",
   "drop_ins": ["/etc/systemd/system/corosync.service.d/options.conf"]}
]}}
```

## Good

```facts
{"Services": {"services": [
  {"name": "corosync", "stale": false, "path": "/lib/systemd/system/corosync.service",
   "drop_ins": ["/etc/systemd/system/corosync.service.d/options.conf"]}
]}}
```

## Sources

* systemctl(1): daemon-reload
"""

from hadoctor.command import sh
from hadoctor.defect import StaleUnit
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, rule

from . import cluster_units


@rule("SYS029", severity=Severity.WARNING, finds=Condition.CHANGES_AT_BOOT)
def unit_not_reloaded(services: Services) -> Findings:
    for unit in cluster_units(services):
        if unit.needs_daemon_reload:
            yield Finding(
                f"systemd has not loaded the changed unit files of {unit.name}.service",
                at=evidence(unit.origin or unit.path, f"DropInPaths={' '.join(unit.drop_ins)}"),
                why="the changes will only take effect after a daemon-reload or a reboot",
                fix=guided(sh("systemctl daemon-reload")),
                data=StaleUnit(unit.name),
            )
