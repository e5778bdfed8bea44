"""# RUN292 proxmox-service-stuck

The HA manager of Proxmox VE has given up on a guest, or waits to recover it.

## Why

After too many failed starts, or a failed stop, a service is in the state `error`, and the HA manager no longer touches
it. In `fence`, it waits until the node of the guest has lost its lock. In `recovery`, it looks for a node that may run
the guest.

## When to ignore it

`fence` and `recovery` are normal for about two minutes after a node has failed.

## Bad

```facts
{"HaStatus": {"services": [{"id": "vm:100", "node": "pve1", "state": "error"}]}}
```

## Good

```facts
{"HaStatus": {"services": [{"id": "vm:100", "node": "pve1", "state": "started"}]}}
```

## Sources

* ha-manager(1): Service States, Error Recovery
"""

from hadoctor.command import sh
from hadoctor.facts.node.proxmox_ve import HaStatus
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node, resources

WAITING_STATES = {
    "fence": "it will only be started elsewhere once a master with quorum holds that node's lock",
    "recovery": "no node is allowed to run it: check its HA group or rules, and which nodes are online",
}


@rule("RUN292", severity=Severity.ERROR, layer="resources", when=When.NOW)
def proxmox_service_stuck(status: HaStatus) -> Findings:
    for service in status.services:
        message = f"HA service {service.id} on {service.node} is in the state '{service.state}'"
        at = evidence(
            "ha-manager status", f"service {service.id} ({service.node}, {service.state})"
        )
        about = (*resources(service.id), node(service.node))
        if service.state == "error":
            # ha-manager would read a name that begins with `-` as an option.
            name = "SERVICE" if service.id.startswith("-") else service.id
            disable = sh("ha-manager set {} --state disabled", name)
            yield Finding(
                message,
                at=at,
                why="it could not be started or stopped, and the HA manager no longer manages it",
                fix=guided(
                    f"read its failed task on {service.node}; then",
                    disable,
                    "then correct what that task reports, and set it to started",
                ),
                about=about,
                shows=Condition.RESOURCE_FAULTY,
            )
        elif service.state in WAITING_STATES:
            yield Finding(
                message,
                at=at,
                why=WAITING_STATES[service.state],
                fix=guided(
                    "if the state does not change, read the log on the master",
                    sh("journalctl -u pve-ha-crm -n 50"),
                ),
                about=about,
                shows=Condition.RESOURCE_STOPPED,
                data=service,
            )
