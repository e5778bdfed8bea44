"""# COR009 missing-nodeid

A node has no `nodeid`.

## Why

knet does not start unless all nodes have an id. (3.0 needs only its own id, but then never sees the other
nodes.) udp and udpu derive the id from the IPv4 address. That is a large number that changes with the
address, and Pacemaker then treats the node as a different node.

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
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.nodelist import NodelistNode
from hadoctor.rule import Findings, Trait, rule
from hadoctor.syntax.corosync_tree import Section


@rule("COR009", severity=Severity.ERROR, traits=Trait.FIX_EXCEEDS_FILE)
def missing_nodeid(corosync: Corosync) -> Findings:
    knet = corosync.transport == "knet"
    missing = [
        node
        for node in corosync.nodes
        if node.nodeid_entry is None and (knet or not _has_ipv6_address(node))
    ]
    missing = sorted((node for node in missing if node.addresses), key=lambda node: node.position)
    if not missing or not corosync.is_certainly_unset("nodelist.node.nodeid"):
        return
    names = ", ".join(f"'{node.label}'" for node in missing[:3]) + (
        ", …" if len(missing) > 3 else ""
    )
    blocks = Blocks.LOAD if knet and _is_file_rejected(corosync, missing) else None
    # Without the host, it is unknown which node is the local one.
    if (
        knet
        and not blocks
        and corosync.assumed_local_node is None
        and set(missing) & set(corosync.possible_local_nodes)
    ):
        yield Unchecked(
            "needs the node: corosync 3.0 requires only the nodeid of the local node",
            missing[0].span,
        )
    why = "knet never contacts a node without a nodeid"
    if not knet:
        why = "corosync derives the id from the address, so a node with a new address becomes a different node"
    elif blocks:
        why = "knet requires a nodeid for every node"
    taken = {node.nodeid for node in corosync.nodes}
    # knet allows the ids 1 to 65535.
    free_ids = iter(nodeid for nodeid in range(1, 65536) if nodeid not in taken)
    # A nested section ends the node, so a key that is added after it would belong to the next node.
    can_append = all(
        node.section.closed
        and not any(isinstance(child, Section) for child in node.section.children)
        for node in missing
    )
    edits = tuple(append(node.section, f"nodeid: {next(free_ids, 0)}") for node in missing)
    yield Finding(
        f"no nodeid for {names}",
        at=missing[0].span,
        notes=repetition_notes([node.span for node in missing], "here too"),
        why=why,
        blocks=blocks,
        severity=None if knet else Severity.WARNING,
        fix=Fix("number the nodes, identically on all nodes", edits, Applicability.UNSAFE)
        if can_append
        else None,
    )


def _is_file_rejected(corosync: Corosync, missing: list[NodelistNode]) -> bool:
    if not corosync.reads_nodelist:
        return False
    if corosync.target.since("3.1"):
        return True
    # corosync 3.0 requires the id of the local node only, and also accepts totem.nodeid.
    candidates = corosync.possible_local_nodes
    return (
        not corosync.number("totem.nodeid") and bool(candidates) and set(candidates) <= set(missing)
    )


def _has_ipv6_address(node: NodelistNode) -> bool:
    """Returns whether the ring0_addr of the node is an IPv6 address. corosync cannot derive an id from such
    an address; TOT029 reports that."""
    parsed = address.parse(node.addresses[0].text) if 0 in node.addresses else None
    return isinstance(parsed, address.IpLiteral) and parsed.family == 6
