"""# TOT028 mixed-ip-versions

The nodes have IPv4 and IPv6 addresses on one link.

## Why

On one link all nodes must use the same IP version. Otherwise corosync rejects the file: `Nodes for link 0 have
different IP families`.

## When to ignore it

Never.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: fd00::2
        name: node2
        nodeid: 2
    }
}
```

## Good

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        ring1_addr: fd00::1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        ring1_addr: fd00::2
        name: node2
        nodeid: 2
    }
}
```

## Sources

* corosync.conf(5): ip_version
* the daemon, `corosync -t`
"""

from hadoctor.finding import Blocks, Finding, Note, Severity, guided
from hadoctor.model.address import IpLiteral
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, Reach, rule


@rule("TOT028", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def mixed_ip_versions(corosync: Corosync) -> Findings:
    if not corosync.target.since("3.0"):
        return
    for link in corosync.links:
        addresses = [(member, member.address) for member in link.members]
        literals = [
            (member, address)
            for member, address in addresses
            if isinstance(address, IpLiteral) and address.family in corosync.families
        ]
        others = [member for member, address in literals if address.family != literals[0][1].family]
        if others:
            first = literals[0][0]
            yield Finding(
                f"IPv4 and IPv6 addresses on link {link.number}: '{others[0].entry.text}' and"
                f" '{first.entry.text}'",
                at=others[0].entry.span,
                notes=(Note(first.entry.span, "the other one"),),
                why="corosync rejects the whole file: a link must use one IP version",
                blocks=Blocks.LOAD,
                fix=guided("use one IP version on the link"),
            )
