"""# PCM030 node-id-changed

A node has a different ID in the CIB than in corosync.conf, or two IDs in the CIB.

## Why

For Pacemaker, these are two nodes with one name. It considers one of them lost, and may fence it.

## When to ignore it

If the two files were not saved at the same time.

## Bad

```crm
node 1: alice
node 7: bob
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
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.cib_nodes import CibNode
from hadoctor.model.pacemaker.node_comparison import cib_nodeid
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule

from . import comparable_node_lists

WHY = "Pacemaker treats these as two nodes, and one of them will never come online"


@rule(
    "PCM030",
    severity=Severity.ERROR,
    finds=Condition.NODE_UNKNOWN,
    causes=Condition.MEMBER_LOST | Condition.FENCING_BROKEN,
    explains=Condition.NODE_UNFENCEABLE,
)
def node_id_changed(corosync: Corosync, pacemaker: Pacemaker) -> Findings:
    by_name: dict[str, CibNode] = {}
    for node in pacemaker.members:
        first = by_name.setdefault(node.name.lower(), node)
        if first is not node and node.name:
            yield Finding(
                f"two nodes have the name '{node.name}'",
                node.name_at,
                notes=(Note(first.name_at, "the first one"),),
                why=WHY,
                about=(thing.node(node.name),),
            )
    node_lists = comparable_node_lists(corosync, pacemaker)
    if node_lists is None:
        return
    for name, node in node_lists.cib.items():
        corosync_node = node_lists.corosync.get(name)
        if (
            corosync_node is None
            or corosync_node.nodeid is None
            or cib_nodeid(node) in (None, corosync_node.nodeid)
        ):
            continue
        yield Finding(
            f"node '{node.name}' has ID {cib_nodeid(node)} in the CIB, but {corosync_node.nodeid} in corosync.conf",
            node.element.place("id"),
            notes=(Note(corosync_node.span, f"ID {corosync_node.nodeid}"),),
            why=WHY,
            about=(thing.node(node.name),),
        )
