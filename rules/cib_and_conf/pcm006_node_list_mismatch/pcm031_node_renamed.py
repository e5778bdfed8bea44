"""# PCM031 node-renamed

A node has a different name in the CIB than in corosync.conf.

## Why

For Pacemaker, a node with a new name is a new node. Constraints, attributes and fence devices of the old name don't apply to
it, and the old one remains as a lost node.

## When to ignore it

If the two files were not saved at the same time.

## Bad

```crm
node 1: alice
node 2: robert
```
```file corosync.conf five-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: alice
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        name: bob
        nodeid: 2
    }
}
```

## Good

```crm
node 1: alice
node 2: bob
```
```file corosync.conf five-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: alice
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        name: bob
        nodeid: 2
    }
}
```

## Sources

* Pacemaker Explained, "Cluster Nodes"
"""

from hadoctor import thing
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule

from . import comparable_node_lists


@rule(
    "PCM031",
    severity=Severity.ERROR,
    finds=Condition.NODE_UNKNOWN,
    causes=Condition.MEMBER_LOST | Condition.FENCING_BROKEN,
    explains=Condition.NODE_UNFENCEABLE,
)
def node_renamed(corosync: Corosync, pacemaker: Pacemaker) -> Findings:
    node_lists = comparable_node_lists(corosync, pacemaker)
    if node_lists is None:
        return
    for name, node in node_lists.cib.items():
        corosync_node = node_lists.renamed(name)
        if corosync_node is not None:
            yield Finding(
                f"node {corosync_node.nodeid} is '{node.name}' in the CIB, but '{corosync_node.label}' in corosync.conf",
                node.name_at,
                notes=(Note(corosync_node.span, f"'{corosync_node.label}'"),),
                why="the node has a different corosync.conf, or it was renamed",
                fix=guided("use the same name in corosync.conf on all nodes"),
                about=(thing.node(node.name), thing.node(corosync_node.label)),
            )
