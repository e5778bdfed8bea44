"""# COR132 proxmox-link-without-interface

The nodes use a link that has no `interface` section, while another link has one.

## Why

Corosync needs no such section. Proxmox VE checks for it before it adds a node, and refuses the new node.

## When to ignore it

If the file is not used by Proxmox VE.

## Bad

```corosync proxmox
nodelist {
  node {
    name: pve1
    nodeid: 1
    quorum_votes: 1
    ring0_addr: 10.10.10.11
    ring1_addr: 10.10.20.11
  }
}
```

## Good

```corosync proxmox
nodelist {
  node {
    name: pve1
    nodeid: 1
    quorum_votes: 1
    ring0_addr: 10.10.10.11
  }
}
```

## Sources

* pve-cluster: verify_conf() in PVE/Corosync.pm
"""

from hadoctor.facts.node.proxmox_ve import Proxmox
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule
from hadoctor.syntax.corosync_tree import Pair


@rule("COR132", severity=Severity.WARNING)
def proxmox_link_without_interface(corosync: Corosync, proxmox: Proxmox) -> Findings:
    if not proxmox.present:
        return
    declared = {
        child.value
        for section in corosync.sections("totem.interface")
        for child in section.children
        if isinstance(child, Pair) and child.key in ("linknumber", "ringnumber")
    }
    # The nodes are reversed, so that the first node's address is the one that is kept for each link.
    first_address = {
        link: entry for node in reversed(corosync.nodes) for link, entry in node.addresses.items()
    }
    for number, entry in sorted(first_address.items()):
        if declared and str(number) not in declared:
            yield Finding(
                f"link {number} has no interface section",
                at=entry.span,
                why="Proxmox VE will refuse to add nodes to this cluster",
                fix=guided(f"add an interface section with linknumber: {number} to totem"),
            )
