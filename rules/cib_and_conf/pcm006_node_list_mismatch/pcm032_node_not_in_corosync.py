"""# PCM032 node-not-in-corosync

A node in the CIB is missing from corosync.conf.

## Why

Pacemaker considers it lost: it fences the node, or doesn't start resources until it can. Usually the node was removed only
from corosync.conf, or it comes from the defaults of an installation (`node1`, `localhost`). If corosync.conf has no
names, the node IDs decide.

## When to ignore it

If the two files were not saved at the same time.

## Bad

```crm
node 1: alice
node 2: bob
node 3: node1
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
node far:remote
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
* crm_node(8), crm_simulate
"""

from hadoctor import thing
from hadoctor.command import instruction
from hadoctor.defect import ForgottenNode
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.node_comparison import node_lists
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule


@rule(
    "PCM032",
    severity=Severity.ERROR,
    finds=Condition.NODE_UNKNOWN,
    causes=Condition.MEMBER_LOST | Condition.FENCING_BROKEN,
    explains=Condition.NODE_UNFENCEABLE,
)
def node_not_in_corosync(
    corosync: Corosync, pacemaker: Pacemaker, identity: Identity | Unknown
) -> Findings:
    compared = node_lists(corosync, pacemaker)
    if compared is None:
        return
    if compared.unidentified_nodes:
        why = "a node in corosync.conf has no name: Pacemaker uses its host name"
        yield Unchecked(why, compared.unidentified_nodes[0].span)
        return
    for node in compared.only_in_cib:
        from hadoctor.facts.node.shell import shell_of  # imported late: rarely needed

        yield Finding(
            f"node '{node.name}' is missing from corosync.conf",
            node.name_at,
            notes=(Note(corosync.place("nodelist"), "its nodes"),),
            why="once fencing is enabled, the cluster will wait for this missing node, and usually cannot fence it"
            if pacemaker.is_fencing_enabled is False
            else "the cluster will wait for this node and fence it",
            fix=guided(
                instruction(
                    "remove it",
                    shell_of(identity).forget_node(node.name),
                    condition="if the node is gone",
                )
            ),
            about=(thing.node(node.name),),
            data=ForgottenNode(node.name),
        )
