"""# RES038 file-system-mounted-at-boot

At boot, the host mounts a file system that the cluster manages.

## Why

Every node that boots mounts the file systems in fstab and of enabled mount units, even if the cluster has
mounted them on another node. Two nodes that mount ext4, xfs or a similar file system corrupt it. `noauto` in
fstab keeps the line for `mount`, and leaves mounting to the cluster.

## When to ignore it

Never.

## Bad

```crm
node 1: alice
node 2: bob
primitive fs Filesystem params device=/dev/disk/by-uuid/0b1c-77 directory=/srv/data fstype=xfs
property stonith-enabled=false
```
```facts
{"BootMounts": {"mounts": [
  {"directory": "/srv/data", "device": "UUID=0b1c-77", "kind": "xfs", "options": ["_netdev"], "line": 7}]}}
```

## Good

```crm
node 1: alice
node 2: bob
primitive fs Filesystem params device=/dev/disk/by-uuid/0b1c-77 directory=/srv/data fstype=xfs
property stonith-enabled=false
```
```facts
{"BootMounts": {"mounts": [{"directory": "/", "device": "UUID=6d0e-12", "kind": "ext4", "line": 3}]}}
```

## Sources
* ocf:heartbeat:Filesystem of resource-agents 4.12: what it considers mounted
* fstab(5), systemd.mount(5)
"""

from hadoctor.command import in_order, prefixed, sh
from hadoctor.facts.node.next_boot import BootMounts
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.boot_mounts import FSTAB
from hadoctor.model.pacemaker.double_mounts import double_mounts
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule


@rule("RES038", severity=Severity.ERROR, finds=Condition.STARTS_OUTSIDE_CLUSTER)
def file_system_mounted_at_boot(pacemaker: Pacemaker, boot: BootMounts) -> Findings:
    for conflict in double_mounts(pacemaker, boot.mounts):
        unit = conflict.mount.unit
        remedy = (
            in_order(sh("systemctl disable -- {}", unit), "(without --now)")
            if unit
            else "add noauto in /etc/fstab"
        )
        yield Finding(
            conflict.message,
            conflict.resource.agent_at,
            (Note(evidence(unit or FSTAB, conflict.mount.text), "mounts it at boot"),),
            "a node will mount the file system at boot even if another node has it mounted",
            severity=Severity.WARNING if conflict.resource.clone else None,
            fix=guided(prefixed("on every node: ", remedy)),
            data=conflict,
        )
