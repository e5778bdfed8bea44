"""# TOT013 uneven-links

Some nodes have no address on a link that others use.

## Why

With several links corosync rejects the file if one link has more nodes than another:
`Not all nodes have the same number of links`. It also rejects a link on which its own node has no address:
`No multicast port specified for interface 1`. If there is an `interface` section for that link, versions up
to 3.1.7 continue, but the link never works; later versions fail at the start.

## When to ignore it

Never.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        ring1_addr: 10.1.0.1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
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
        ring1_addr: 10.1.0.1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        ring1_addr: 10.1.0.2
        name: node2
        nodeid: 2
    }
}
```

## Sources

* corosync.conf(5): nodelist
* the daemon, `corosync -t`, and started
"""

from hadoctor.finding import Blocks, Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.nodelist import LINKS_MAX
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, rule


@rule("TOT013", severity=Severity.ERROR)
def uneven_links(corosync: Corosync) -> Findings:
    links = [link for link in corosync.links if link.members and 0 <= link.number < LINKS_MAX]
    if corosync.target.before("3.0") or not links or not corosync.possible_local_nodes:
        return
    lacking = [
        (node, link)
        for node in sorted(corosync.nodes, key=lambda node: node.position)
        for link in links
        # COR022 reports a node that has no address at all.
        if node.addresses and link.number not in node.addresses
    ]
    if not lacking:
        return
    blocks = None
    lacking_here = [link for node, link in lacking if node is corosync.assumed_local_node]
    portless = {link.number for link in links if link.port == 0}
    # Corosync rejects the file if the links have different numbers of nodes. It also does if its own node,
    # whichever of the `possible_local_nodes` that is, has no address on a link that has no port.
    if len({len(link.members) for link in links}) > 1 or all(
        portless - set(node.addresses) for node in corosync.possible_local_nodes
    ):
        blocks = Blocks.LOAD
    elif lacking_here and corosync.target.since("3.1.8"):
        blocks = Blocks.START
    first_node, link = lacking[0]
    yield Finding(
        f"node '{first_node.label}' has no ring{link.number}_addr, but other nodes do",
        at=first_node.span,
        notes=repetition_notes([node.span for node, _ in lacking], "here too"),
        why=REJECTED
        if blocks is Blocks.LOAD
        else "corosync does not start on that node"
        if blocks
        else "this link will never come up on that node",
        blocks=blocks,
        fix=guided("add the missing addresses"),
    )
