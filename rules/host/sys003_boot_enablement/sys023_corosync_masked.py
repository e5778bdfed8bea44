"""# SYS023 corosync-masked

corosync is masked, but it is running, or Pacemaker starts at boot and needs it.

## Why

systemd refuses to start a masked unit. So corosync runs only until it is stopped, and after a reboot this node doesn't
rejoin the cluster.

## When to ignore it

Never.

## Bad

```facts
{"Services": {"services": [
  {"name": "corosync", "enabled": false, "state": "masked", "active": "active"},
  {"name": "pacemaker", "enabled": true}
]}}
```

## Good

```facts
{"Services": {"services": [
  {"name": "corosync", "enabled": false, "state": "disabled", "active": "active"},
  {"name": "pacemaker", "enabled": true}
]}}
```

## Sources

* systemctl(1): mask; pacemaker.service, which requires corosync.service
"""

from hadoctor import thing
from hadoctor.command import sh
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, rule

from . import is_enabled_command


@rule(
    "SYS023",
    severity=Severity.WARNING,
    finds=Condition.FAILS_AT_BOOT | Condition.NOT_STARTED_AT_BOOT,
)
def corosync_masked(services: Services) -> Findings:
    corosync, pacemaker = services.get("corosync"), services.get("pacemaker")
    if corosync is None or not corosync.masked:
        return
    running = corosync.active_state == "active"
    if running or (pacemaker is not None and pacemaker.enabled):
        yield Finding(
            "corosync is masked: once stopped, it cannot be started again"
            if running
            else "corosync is masked, but pacemaker starts at boot and needs it",
            at=evidence(f"{is_enabled_command(services)} corosync", corosync.unit_file_state),
            why="after a reboot, this node will not rejoin the cluster",
            fix=guided(sh("systemctl unmask corosync")),
            about=(thing.unit("corosync"),),
        )
