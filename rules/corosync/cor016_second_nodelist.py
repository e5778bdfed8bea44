"""# COR016 second-nodelist

There are two `nodelist` sections with nodes.

## Why

Corosync merges other sections that occur twice. But it numbers the nodes of each nodelist from 0, so the
first node of the second list overwrites the first node of the first list, key by key. Nodes get lost, or
become a mix of two.

## When to ignore it

Never.

## Bad

```corosync
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
}
nodelist {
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

## Sources

* the daemon, started: the map after such a file
"""

from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule
from hadoctor.syntax.corosync_tree import Section


@rule("COR016", severity=Severity.ERROR)
def second_nodelist(corosync: Corosync) -> Findings:
    nodelists = [section for section in corosync.sections("nodelist") if _count_nodes(section)]
    for later in nodelists[1:]:
        lost = min(_count_nodes(later), _count_nodes(nodelists[0]))
        overwritten = f"the first {lost} nodes" if lost > 1 else "the first node"
        yield Finding(
            f"the second nodelist overwrites {overwritten} of the first nodelist",
            at=later.head_span,
            notes=(Note(nodelists[0].head_span, "the first nodelist"),),
            why="corosync numbers the nodes of each nodelist from 0, so their keys overwrite each other",
            fix=guided("merge them into one nodelist"),
        )


def _count_nodes(section: Section) -> int:
    return sum(isinstance(child, Section) and child.name == "node" for child in section.children)
