"""# COR010 duplicate-node

Two nodes have the same name or the same address.

## Why

Corosync accepts such a file. Each of the two hosts recognizes itself in the first of the two nodes. So both
start with the same node id, or one of them never joins. Pacemaker identifies nodes by name and id. Usually
somebody copied a node and did not change all lines.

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
    node {
        ring0_addr: 10.0.0.1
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

* corosync.conf(5): nodelist
* the daemon, started: the first of two equal nodes is taken for the local one
"""

from collections.abc import Iterator

from hadoctor.facts.nodelist_corrections import NodelistCorrections
from hadoctor.finding import Finding, Occurrence, Reach, Severity, guided
from hadoctor.model import address
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.rule import Findings, Trait, rule


@rule(
    "COR010",
    severity=Severity.ERROR,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    traits=Trait.REPEATED_VALUE,
)
def duplicate_node(corosync: Corosync, corrections: NodelistCorrections) -> Findings:
    first_use: dict[tuple[str, str], tuple[NodelistNode, Entry]] = {}
    for node in sorted(corosync.nodes, key=lambda node: node.position):
        duplicates: list[tuple[str, Entry, Entry]] = []
        for kind, value, entry in _identifiers(node):
            first_node, earlier = first_use.setdefault((kind, value), (node, entry))
            if first_node is not node:
                duplicates.append((kind, entry, earlier))
        if duplicates:
            kind, entry, earlier = duplicates[0]
            notes = [Occurrence(earlier.span, "the other one")]
            notes += [
                Occurrence(duplicate.span, f"same {kind}") for kind, duplicate, _ in duplicates[1:]
            ]
            yield Finding(
                f"two nodes with the same {kind} '{entry.text}'",
                at=entry.span,
                notes=tuple(notes),
                why="each host uses the first matching nodelist entry, so two hosts may start as the same node",
                fix=corrections.address_fix(entry, earlier)
                or corrections.name_fix(entry, earlier)
                or guided("give each node its own name and addresses"),
            )


def _identifiers(node: NodelistNode) -> Iterator[tuple[str, str, Entry]]:
    """Yields the name and the addresses of a node, each as its kind, its normalized value and its entry."""
    if node.name and node.name.text:
        yield "name", node.name.text, node.name
    for entry in node.addresses.values():
        if entry.text:
            yield "address", str(address.parse(entry.text) or entry.text), entry
