"""# FEN001 fencing-disabled

Fencing is off.

## Why

Without fencing, the cluster assumes that an unresponsive node is dead. If the node only lost the network, or
hangs, its services will be started a second time on another node: two hosts use the same address, and a file
system that is mounted twice gets corrupted. DLM waits forever for the fencing, and a resource that cannot be
stopped stays where it is. No vendor supports such a cluster.

When you enable fencing, any node that is lost at that moment will be fenced immediately.

## When to ignore it

In a lab, and for a single-node cluster.

## Bad

```crm
node n1
node n2
primitive fs Filesystem params device=/dev/sdb1 directory=/srv fstype=xfs
property stonith-enabled=false
```

## Good

```crm
node n1
node n2
primitive fence-n1 stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=n1 op monitor interval=60s
primitive fence-n2 stonith:fence_ipmilan params ip=10.0.1.2 pcmk_host_list=n2 pcmk_delay_base=10s op monitor interval=60s
primitive fs Filesystem params device=/dev/sdb1 directory=/srv fstype=xfs
property stonith-enabled=true
```

## Sources
* Pacemaker Explained, "Fencing"; dlm_controld(8)
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.fencing_setup import fencing_setup
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.shell import shell_of
from hadoctor.finding import Finding, FindingKind, Note, Reach, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.agent_info import is_agent, loses_data_if_run_twice
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.rule import Condition, Findings, Trait, rule

SHARED_STORAGE_AGENTS = (
    "ocf:pacemaker:controld",
    "ocf:heartbeat:lvmlockd",
    "ocf:lvm2:clvmd",
    "ocf:ocfs2:o2cb",
)


@rule(
    "FEN001",
    severity=Severity.ERROR,
    reports=FindingKind.ADVICE,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    finds=Condition.FENCING_OFF,
    is_often_intentional=True,
    traits=Trait.FENCING_SWITCH,
)
def fencing_disabled(
    pacemaker: Pacemaker, corosync: Corosync | Unknown, identity: Identity | Unknown
) -> Findings:
    fencing_setting = pacemaker.fencing_enabled_setting
    if fencing_setting is None or pacemaker.is_fencing_enabled is not False:
        return
    data_service = next((service for service in pacemaker.services if _keeps_data(service)), None)
    severity = Severity.WARNING if data_service is None else Severity.ERROR
    if pacemaker.is_complete and len(pacemaker.members) == 1:
        severity = Severity.INFO
    devices = [device for device in fence_devices(pacemaker) if not device.disabled]
    remark = f", although '{data_service.id}' stores data" if data_service is not None else ""
    yield Finding(
        f"fencing is off{remark}: {fencing_setting.name} is '{fencing_setting.value}'",
        fencing_setting.at,
        tuple(Note(device.resource.id_at, "unused fence device") for device in devices[:4]),
        why="if a node is unreachable but still running, the cluster will start its resources a second time",
        severity=severity,
        fix=guided(fencing_setup(shell_of(identity, pacemaker), pacemaker, corosync).steps),
    )


def _keeps_data(resource: Resource) -> bool:
    return loses_data_if_run_twice(resource) or is_agent(resource, *SHARED_STORAGE_AGENTS)
