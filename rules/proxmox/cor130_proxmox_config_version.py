"""# COR130 proxmox-config-version

Proxmox VE finds no `config_version` in the file, or not the one that corosync reads.

## Why

pmxcfs copies /etc/pve/corosync.conf to the nodes only if it has a version above 0 and not below that of their
copy. It takes the first version in the text, even from a comment.

## When to ignore it

If the file is not used by Proxmox VE.

## Bad

```corosync proxmox
totem {
  interface {
    linknumber: 0
  }
  ip_version: ipv4-6
  secauth: on
  version: 2
}
```

## Good

```corosync proxmox
totem {
  config_version: 3
  interface {
    linknumber: 0
  }
  ip_version: ipv4-6
  secauth: on
  version: 2
}
```

## Sources

* pve-cluster: dcdb_sync_corosync_conf() in dcdb.c, cluster_config_version() in cfs-utils.c
"""

from hadoctor.facts.node.proxmox_ve import Proxmox, config_version
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule


@rule("COR130", severity=Severity.ERROR, covers=Condition.NO_CONFIG_VERSION)
def proxmox_config_version(corosync: Corosync, proxmox: Proxmox) -> Findings:
    if not proxmox.present:
        return
    entry, proxmox_version = (
        corosync.entry("totem.config_version"),
        config_version(corosync.source.data),
    )
    at = entry.span if entry else corosync.place("totem")
    if entry and entry.number and proxmox_version != entry.number:
        yield Finding(
            f"config_version is {entry.number}, but Proxmox VE reads {proxmox_version}",
            at=at,
            why="Proxmox VE uses the first config_version, even in a comment, and skips nodes"
            " that have a higher one",
            severity=Severity.WARNING,
            fix=guided("keep only one config_version in the text"),
        )
    elif not proxmox_version or entry is None:
        yield Finding(
            "Proxmox VE needs a config_version above 0",
            at=at,
            why="without it, changes to the file will not reach the nodes",
            fix=guided("set a config_version above that of every node"),
        )
