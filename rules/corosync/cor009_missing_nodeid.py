"""# COR009 missing-nodeid

A node has no `nodeid`.

## Why

knet does not start unless all nodes have an id. (3.0 needs only its own id, but then never sees the other
nodes.) udp and udpu derive the id from the IPv4 address. That is a large number that changes with the
address, and Pacemaker then treats the node as another one.

## When to ignore it

With udp and udpu, if the addresses never change.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        name: node2
    }
}
```

## Good

```corosync shop-two-nodes
totem {
    version: 2
}
```

## Sources

* corosync.conf(5): nodeid
* the daemon, `corosync -t`
"""

from hadoctor.edit import append
from hadoctor.finding import Applicability, Blocks, Finding, Fix, Severity, Unchecked
from hadoctor.model import address
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Node
from hadoctor.model.outline import also
from hadoctor.rule import Findings, rule
from hadoctor.syntax.tree import Section


@rule("COR009", severity=Severity.ERROR)
def missing_nodeid(corosync: Corosync) -> Findings:
    knet = corosync.transport == "knet"
    missing = [
        node for node in corosync.nodes if node.nodeid_entry is None and (knet or not _ipv6(node))
    ]
    missing = sorted((n for n in missing if n.addresses), key=lambda n: n.position)
    if not missing or not corosync.absent("nodelist.node.nodeid"):
        return
    names = ", ".join(f"'{n.label}'" for n in missing[:3]) + (", …" if len(missing) > 3 else "")
    blocks = Blocks.LOAD if knet and _refused(corosync, missing) else None
    if knet and not blocks and corosync.local is None and set(missing) & set(corosync.candidates):
        yield Unchecked(
            "needs the node: corosync 3.0 requires only the nodeid of the local node",
            missing[0].span,
        )
    why = "knet never contacts a node without a nodeid"
    if not knet:
        why = "corosync derives the id from the address, so a new address means a new node"
    elif blocks:
        why = "knet requires a nodeid for every node"
    taken = {node.nodeid for node in corosync.nodes}
    free = iter(n for n in range(1, 65536) if n not in taken)
    # A section inside ends the node, and what is put behind that belongs to the next one.
    whole = all(
        n.section.closed and not any(isinstance(child, Section) for child in n.section.children)
        for n in missing
    )
    edits = tuple(append(n.section, f"nodeid: {next(free, 0)}") for n in missing)
    yield Finding(
        f"no nodeid for {names}",
        at=missing[0].span,
        notes=also([n.span for n in missing], "here too"),
        why=why,
        blocks=blocks,
        severity=None if knet else Severity.WARNING,
        fix=Fix("number the nodes, identically on all nodes", edits, Applicability.UNSAFE)
        if whole
        else None,
    )


def _refused(corosync: Corosync, missing: list[Node]) -> bool:
    if not corosync.nodelist_read:
        return False
    if corosync.target.since("3.1"):
        return True
    # 3.0 asks for the id of the local node only, and takes totem.nodeid, too.
    candidates = corosync.candidates
    return (
        not corosync.number("totem.nodeid") and bool(candidates) and set(candidates) <= set(missing)
    )


def _ipv6(node: Node) -> bool:
    """Such a node has no id at all: TOT029."""
    parsed = address.parse(node.addresses[0].text) if 0 in node.addresses else None
    return isinstance(parsed, address.Literal) and parsed.family == 6
