"""# SYS005 automatic-upgrades

The host automatically upgrades the packages of the cluster.

## Why

An upgrade of corosync or Pacemaker restarts the daemon: its resources stop, or the node is fenced. All nodes get the
same packages at about the same time, so the whole cluster may restart at once, at night.

## When to ignore it

If the nodes are upgraded at different times, and a restart of one node is harmless.

## Bad

```facts
{"Upgrades": {
  "program": "unattended-upgrades", "origin": "apt-config dump",
  "line": "APT::Periodic::Unattended-Upgrade \\"1\\";",
  "packages": ["corosync", "pacemaker"], "excluded": []
}}
```

## Good

```facts
{"Upgrades": {
  "program": "unattended-upgrades", "origin": "apt-config dump",
  "line": "APT::Periodic::Unattended-Upgrade \\"1\\";",
  "packages": ["corosync", "pacemaker"], "excluded": ["corosync", "pacemaker"]
}}
```

## Sources

* unattended-upgrade(8): Unattended-Upgrade::Package-Blacklist
* dnf-automatic(8), dnf.conf(5): exclude
* os-update(8); locks(5) of libzypp
"""

from hadoctor.facts.node.automatic_upgrades import Upgrades
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import listed
from hadoctor.rule import Findings, rule


@rule("SYS005", severity=Severity.WARNING)
def automatic_upgrades(upgrades: Upgrades) -> Findings:
    upgraded = [package for package in upgrades.packages if package not in upgrades.excluded]
    if not upgrades.program or not upgraded:
        return
    yield Finding(
        f"{upgrades.program} automatically upgrades {listed(upgraded)}",
        at=evidence(upgrades.origin, upgrades.line),
        why="an upgrade will restart the cluster daemons on all nodes at about the same time",
        fix=guided(
            f"exclude {listed(upgraded)} from {upgrades.program}, and upgrade one node at a time"
        ),
    )
