"""# QUO130 two-node-on-proxmox

A Proxmox VE cluster has `two_node: 1`.

## Why

A node of Proxmox VE fences itself only when it loses quorum. With `two_node: 1` both nodes keep quorum after a
split: both can change /etc/pve, and both start the same HA guests on the same disks.

## When to ignore it

If no guest is managed by HA, and nobody changes the configuration during a split.

## Bad

```corosync proxmox
quorum {
  provider: corosync_votequorum
  two_node: 1
}
```

## Good

```corosync proxmox
quorum {
  provider: corosync_votequorum
  device {
    model: net
    net {
      host: 10.10.10.9
    }
  }
}
```

## Sources

* Proxmox VE Administration Guide: High Availability (requirements, fencing); votequorum(5)
"""

from hadoctor.facts.node.proxmox_ve import QDEVICE_SETUP, WHY_QDEVICE, Proxmox
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule
from hadoctor.thing import option


@rule("QUO130", severity=Severity.WARNING)
def two_node_on_proxmox(corosync: Corosync, proxmox: Proxmox) -> Findings:
    entry = corosync.entry("quorum.two_node")
    if (
        proxmox.present
        and entry
        and corosync.votes.two_node
        and corosync.votes.node_count == 2
        and not corosync.votes.device
    ):
        yield Finding(
            "two_node: 1 on Proxmox VE",
            at=entry.span,
            why=WHY_QDEVICE,
            about=(option("quorum.two_node"),),
            fix=guided("remove it, then add a third vote", QDEVICE_SETUP),
        )
