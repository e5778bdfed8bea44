"""# COR022 node-without-address

A node has no address.

## Why

Corosync accepts a node without `ringX_addr`, which is usually a misspelt key. The node counts for quorum, but
nobody ever contacts it, and corosync does not start on that host. If the first node has neither `ring0_addr`
nor `name`, corosync reads no nodes at all and aborts at every start. udp and udpu only use `ring0_addr`. So
does 2.x, which rejects the whole file.

## When to ignore it

Never.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_adr: 10.0.0.1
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

```corosync shop-two-nodes
totem {
    version: 2
}
```

## Sources

* corosync.conf(5): nodelist
* the daemon, `corosync -t`, and started
"""

from hadoctor.finding import Blocks, Finding, Severity, guided
from hadoctor.model.cmap import FaultKind
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, rule

ADD_ADDRESSES = guided("add the missing addresses")


@rule("COR022", severity=Severity.ERROR)
def node_without_address(corosync: Corosync) -> Findings:
    if corosync.target.before("3.0"):
        spans = [fault.at for fault in corosync.cmap.faults if fault.kind is FaultKind.NO_RING0]
        if spans:
            yield Finding(
                "node without ring0_addr",
                at=spans[0],
                notes=repetition_notes(spans, "here too"),
                why=REJECTED,
                blocks=Blocks.LOAD,
                fix=ADD_ADDRESSES,
            )
        return
    if not corosync.possible_local_nodes:
        return  # COR008 reports this.
    if not corosync.reads_nodelist:
        yield Finding(
            "the first node has neither ring0_addr nor name",
            at=corosync.sections("nodelist.node")[0].head_span,
            why="corosync then ignores all nodes and aborts on startup",
            blocks=Blocks.START,
            fix=ADD_ADDRESSES,
        )
    knet = corosync.transport == "knet"
    lacking = [
        node
        for node in sorted(corosync.nodes, key=lambda node: node.position)
        if not (node.addresses if knet else 0 in node.addresses)
        # A first node (position 0) with neither name nor ring0_addr is reported above.
        and (node.position or node.is_identifiable)
    ]
    if not lacking:
        return
    key = "ringX_addr" if knet else "ring0_addr"
    yield Finding(
        f"node '{lacking[0].label}' has no {key}",
        at=lacking[0].span,
        notes=repetition_notes([node.span for node in lacking], "here too"),
        why="the node counts towards quorum but is never contacted, and corosync will not start on it",
        blocks=_failure_stage(corosync)
        if set(corosync.possible_local_nodes) <= set(lacking)
        else None,
        fix=ADD_ADDRESSES,
    )


def _failure_stage(corosync: Corosync) -> Blocks:
    """Returns whether corosync fails on loading or on starting, on a node without an address.

    It loads the file if an interface section provides a port for the link, and if it does not have to
    generate a nodeid."""
    if not corosync.links or any(link.port == 0 for link in corosync.links):
        return Blocks.LOAD
    if corosync.transport != "knet" and not all(
        node.nodeid for node in corosync.possible_local_nodes
    ):
        return Blocks.LOAD
    return Blocks.START
