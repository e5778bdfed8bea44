"""# PCM033 node-not-in-cib

A node in corosync.conf is missing from the CIB.

## Why

The node has never joined the cluster, or it has a different name in the CIB.

## When to ignore it

If the node is new, or the two files were not saved at the same time. For crm text, and for XML that Pacemaker has
not written itself, this is only an info, because Pacemaker adds a node to the CIB when it joins.

## Bad

```crm
node 1: alice
property stonith-enabled=true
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
property stonith-enabled=true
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

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, Occurrence, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, Trait, rule

from . import comparable_node_lists

_SET_BY_PACEMAKER = ("cib-last-written", "dc-uuid", "have-quorum")


@rule(
    "PCM033",
    severity=Severity.WARNING,
    finds=Condition.NODE_NOT_IN_CIB,
    may_cause=Condition.MEMBER_LOST | Condition.FENCING_BROKEN,
    explains=Condition.NODE_UNFENCEABLE,
    traits=Trait.SEVERITY_BY_FILE_KIND,
)
def node_not_in_cib(corosync: Corosync, pacemaker: Pacemaker, file: PacemakerFile) -> Findings:
    node_lists = comparable_node_lists(corosync, pacemaker)
    if node_lists is None or not pacemaker.is_complete:
        return
    renamed = [node_lists.renamed(name) for name in node_lists.cib]
    missing = [
        node
        for name, node in node_lists.corosync.items()
        if name not in node_lists.cib and node not in renamed
    ]
    if missing:
        is_from_cluster = file.cib is not None and any(map(file.cib.get, _SET_BY_PACEMAKER))
        names = ", ".join(f"'{node.label}'" for node in missing[:8])
        yield Finding(
            f"the CIB does not have {names} from corosync.conf",
            next(iter(node_lists.cib.values())).span,
            notes=tuple(Occurrence(node.span, f"'{node.label}'") for node in missing[:8]),
            why="the node has not joined yet, or has a different name in the CIB",
            severity=None if is_from_cluster else Severity.INFO,
        )
