"""# SYS024 half-enabled

Only one of corosync and Pacemaker starts at boot.

## Why

If only corosync starts, the node joins the cluster and its vote counts, but it can't run resources. Pacemaker on the
other nodes waits for it or fences it.

## When to ignore it

If the node only votes and never runs resources.

## Bad

```facts
{"Services": {"services": [
  {"name": "corosync", "enabled": true}, {"name": "pacemaker", "enabled": false}
]}}
```

## Good

```facts
{"Services": {"services": [
  {"name": "corosync", "enabled": true}, {"name": "pacemaker", "enabled": true}
]}}
```

## Sources

* the units of the packages: pacemaker.service requires corosync.service
"""

from hadoctor import thing
from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, rule

from . import is_enabled_command


@rule("SYS024", severity=Severity.WARNING, finds=Condition.NOT_STARTED_AT_BOOT)
def half_enabled(services: Services, stack: Stack | Unknown) -> Findings:
    corosync, pacemaker = services.get("corosync"), services.get("pacemaker")
    if corosync is None or pacemaker is None:
        return
    # Other programs use corosync, too. If Pacemaker has never stored anything, it isn't part of the cluster.
    used = isinstance(stack, Unknown) or stack.pacemaker_used
    if corosync.enabled and pacemaker.enabled is False and used:
        state = "masked" if pacemaker.masked else "disabled"
        yield Finding(
            f"corosync starts at boot, but pacemaker is {state}",
            at=evidence(f"{is_enabled_command(services)} corosync pacemaker", f"enabled {state}"),
            why="after a reboot, this node will join the cluster, but will not run resources",
            fix=guided("enable both or neither", sh("systemctl enable pacemaker")),
            about=(thing.unit("pacemaker"),),
        )
    # Pacemaker's systemd unit starts corosync, but its init script does not.
    if not services.systemd and corosync.enabled is False and pacemaker.enabled:
        yield Finding(
            "pacemaker starts at boot, but corosync, which it needs, does not",
            at=evidence(pacemaker.origin, "pacemaker"),
            why="after a reboot, neither of them will be running",
            fix=guided("enable both or neither"),
        )
