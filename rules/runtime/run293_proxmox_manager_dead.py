"""# RUN293 proxmox-manager-dead

A part of the HA manager of Proxmox VE has stopped writing its status.

## Why

The master and the local resource manager of each node write the time to /etc/pve every few seconds. An old time means
that the node is off or has no quorum, that the service does not run there, or that the clocks differ.

## When to ignore it

While a node is down on purpose, or if no guest uses HA.

## Bad

```facts
{"HaStatus": {"managers": [{"kind": "lrm", "node": "pve2", "state": "old timestamp - dead?"}]}}
```

## Good

```facts
{"HaStatus": {"managers": [{"kind": "lrm", "node": "pve2", "state": "idle"}]}}
```

## Sources

* ha-manager(1): How It Works
"""

from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import ClusterFiles
from hadoctor.facts.node.proxmox_ve import FolderState, HaStatus
from hadoctor.facts.node.votequorum import Quorate
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node


@rule(
    "RUN293",
    severity=Severity.WARNING,
    layer="resources",
    when=When.NOW,
    may_cause=Condition.RESOURCE_STOPPED,
)
def proxmox_manager_dead(
    status: HaStatus,
    quorate: Quorate | Unknown,
    files: ClusterFiles | Unknown,
    corosync: Corosync | Unknown,
) -> Findings:
    # While /etc/pve accepts no writes, as without quorum, the timestamps of all managers get old.
    is_stale = FolderState.of(files) in (FolderState.READ_ONLY, FolderState.BLOCKED)
    if is_stale or (isinstance(quorate, Quorate) and not quorate.value):
        return
    # The manager lists a node for an hour after its removal.
    listed = [] if isinstance(corosync, Unknown) else [entry.label for entry in corosync.nodes]
    current = (manager for manager in status.managers if manager.node in listed or not listed)
    for name, dead in {manager.node: manager for manager in current if manager.is_dead}.items():
        waiting = any(
            service.node == name and service.state in ("fence", "recovery")
            for service in status.services
        )
        unit_name = "pve-ha-lrm" if dead.kind == "lrm" else "pve-ha-crm"
        yield Finding(
            f"the HA manager on {name} has stopped writing its status",
            at=evidence("ha-manager status", f"{dead.kind} {name} ({dead.state})"),
            why=f"the node is off or cut off, {unit_name} is not running there, or its clock is wrong",
            fix=guided(
                instruction("", sh("pvecm status"), sh("systemctl status {}", unit_name), node=name)
            ),
            severity=Severity.ERROR if waiting else None,
            about=(node(name),),
            data=dead,
        )
