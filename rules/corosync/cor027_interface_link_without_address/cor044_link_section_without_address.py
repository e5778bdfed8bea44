"""# COR044 link-section-without-address

An `interface` section is for a link without any node address.

## Why

With knet and udpu such a section creates a link without nodes, and corosync rejects the file:
`Not all nodes have the same number of links`. With udp, and in 2.x, corosync ignores the section. Usually the
link number is wrong.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
    interface {
        linknumber: 1
        mcastport: 5415
    }
}
```

## Good

```corosync
totem {
    version: 2
    interface {
        linknumber: 1
        mcastport: 5415
    }
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        ring1_addr: 10.1.0.1
        name: node1
        nodeid: 1
    }
}
```

## Sources

* corosync.conf(5): linknumber
* the daemon, `corosync -t`
"""

from hadoctor.finding import Blocks, Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule


@rule("COR044", severity=Severity.ERROR)
def link_section_without_address(corosync: Corosync) -> Findings:
    addressed = {number for node in corosync.nodes for number in node.addresses}
    configured = {link.number for link in corosync.links}
    term = "ring" if corosync.target.before("3.0") else "link"
    for number, keys in sorted(corosync.interfaces.items()):
        has_bindnetaddr = "bindnetaddr" in keys and corosync.target.before("3.0")
        if (
            number in addressed
            or has_bindnetaddr
            # No node can be the local one. COR008 and COR022 report that.
            or not corosync.possible_local_nodes
            # corosync has at most 8 links.
            or number not in range(8)
        ):
            continue
        entry = next(iter(keys.values()))
        refused = number in configured and len(configured) > 1
        yield Finding(
            f"section for {term} {number}, but no node has a ring{number}_addr",
            at=entry.section.head_span,
            why="corosync rejects a link without nodes" if refused else "the section has no effect",
            blocks=Blocks.LOAD if refused else None,
            severity=None if refused else Severity.WARNING,
            fix=guided("correct the link number, or add the addresses"),
        )
