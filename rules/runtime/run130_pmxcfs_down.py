"""# RUN130 pmxcfs-down

The cluster file system of Proxmox VE is not running.

## Why

pmxcfs provides /etc/pve, which holds the configuration of the cluster and its guests. It refuses to start if
the hostname resolves only to a loopback address, or not at all.

## When to ignore it

While you have stopped pve-cluster for maintenance.

## Bad

```facts
{"ClusterFiles": {"pmxcfs": {"down": true}}}
```

## Good

```facts
{"ClusterFiles": {"pmxcfs": {"down": false}}}
```

## Sources

* pve-cluster: pmxcfs.c, pve-cluster.service
"""

from hadoctor.facts.node.files import ClusterFiles
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import daemon


@rule("RUN130", severity=Severity.ERROR, layer="corosync", when=When.NOW)
def pmxcfs_down(files: ClusterFiles) -> Findings:
    if files.pmxcfs and files.pmxcfs.down:
        yield Finding(
            "pmxcfs is not running",
            at=evidence("systemctl status pve-cluster"),
            why="without /etc/pve, this node cannot start or manage guests",
            about=(daemon("pmxcfs"),),
            fix=guided(
                "read why: journalctl -u pve-cluster -n 30; then: systemctl start pve-cluster"
            ),
        )
