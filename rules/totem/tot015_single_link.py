"""# TOT015 single-link

Only one link connects the nodes.

## Why

If that cable, switch or network card fails, each node assumes that the others are dead. knet uses up to eight
links at once, and works as long as one of them does. udp and udpu support only one link. The file does not
show whether the link itself is redundant, such as a bond. So this finding is informational.

## When to ignore it

If the link is redundant below corosync: a bond over two switches, or a virtual machine whose host has one.

## Bad

```corosync
nodelist {
    node {
        ring0_addr: 10.0.0.1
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

```corosync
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

* corosync.conf(5): nodelist, linknumber
"""

from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule


@rule("TOT015", severity=Severity.INFO, finds=Condition.SINGLE_LINK)
def single_link(corosync: Corosync) -> Findings:
    nodes = corosync.nodes
    if len(nodes) < 2 or not all(len(node.addresses) == 1 for node in nodes):
        return
    if len({number for node in nodes for number in node.addresses}) > 1 or len(corosync.links) > 1:
        return  # TOT013 and COR027 report links that only some nodes, or none, have an address on.
    needs_knet = corosync.transport != "knet" and corosync.target.since("3.0")
    yield Finding(
        "only one corosync link between the nodes",
        at=corosync.place("nodelist"),
        why="if that link fails, each node will assume that the others are dead",
        fix=guided(
            "add a ring1_addr on a separate network to every node"
            + (", and switch to transport: knet" if needs_knet else "")
        ),
    )
