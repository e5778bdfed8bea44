"""# RUN461 proxmox-ha-disarmed

The HA manager of Proxmox VE is disarmed, so no guest fails over.

## Why

`ha-manager crm-command disarm-ha` releases the watchdogs of all nodes, so that work on the network does not reset them.
Until someone arms it again, a failed node is not fenced, and its guests are not started elsewhere.

## When to ignore it

During the maintenance for which it was disarmed.

## Bad

```facts
{"HaStatus": {"fencing": "disarmed"}}
```

## Good

```facts
{"HaStatus": {"fencing": "armed"}}
```

## Sources

* PVE/API2/HA/Status.pm of pve-ha-manager 5.1.3
"""

from hadoctor.command import sh
from hadoctor.facts.node.proxmox_ve import HaStatus
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, When, rule


@rule("RUN461", severity=Severity.WARNING, since="0.4", layer="fencing", when=When.NOW)
def proxmox_ha_disarmed(status: HaStatus) -> Findings:
    if status.fencing in ("disarming", "disarmed"):
        yield Finding(
            f"the Proxmox VE HA manager is {status.fencing}",
            at=evidence("ha-manager status", f"fencing {status.fencing}"),
            why="a failed node will not be fenced, and no guest will fail over",
            fix=guided("when the maintenance is over", sh("ha-manager crm-command arm-ha")),
        )
