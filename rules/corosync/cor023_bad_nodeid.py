"""# COR023 bad-nodeid

A `nodeid` is invalid: 0, too large for knet, or used twice.

## Why

knet numbers its hosts from 1 to 65535. It rejects 0. Since 3.1.5 it also rejects larger ids; before, such a
node got no link. Corosync also rejects an id that two nodes have. But among more than ten nodes it misses some
of these pairs, because it goes through the nodes in the order 0, 1, 10, 11, 2. Each of the two nodes then
mistakes the other for itself. With udp and udpu, an id that is generated from the address is treated like a
configured one.

## When to ignore it

Never.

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
        nodeid: 1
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
* the daemon, `corosync -t`, with up to twelve nodes
"""

from bisect import bisect_left
from collections.abc import Iterator
from itertools import count

from hadoctor.edit import set_value
from hadoctor.finding import Blocks, Finding, Fix, Note, Reach, Severity, guided, proposed
from hadoctor.model import address
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import NOTES_MAX, repetition_notes
from hadoctor.model.nodelist import NodelistNode
from hadoctor.phrase import REJECTED, listed
from hadoctor.rule import Condition, Findings, Trait, rule
from hadoctor.source import Span

MAX_KNET_NODEID = 65535


@rule(
    "COR023",
    severity=Severity.ERROR,
    causes=Condition.STALE_SETTINGS,
    explains=Condition.NODE_UNKNOWN | Condition.NODE_NOT_IN_CIB,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    traits=Trait.FIX_EXCEEDS_FILE | Trait.REPEATED_VALUE,
)
def bad_nodeid(corosync: Corosync) -> Findings:
    taken = {_effective_nodeid(corosync, node) for node in corosync.nodes}
    free_ids = (number for number in count(1) if number not in taken)
    if corosync.transport == "knet":
        yield from _check_range(corosync, free_ids)
    yield from _check_duplicates(corosync, free_ids)


def _check_range(corosync: Corosync, free_ids: Iterator[int]) -> Iterator[Finding]:
    # Since 3.1.5, corosync rejects the file for an invalid id of any node that has an address.
    strict = corosync.target.since("3.1.5")
    for invalid, message in (
        ([node for node in corosync.nodes if node.nodeid == 0], "nodeid 0 is invalid"),
        (
            [node for node in corosync.nodes if (node.nodeid or 0) > MAX_KNET_NODEID],
            f"with knet, nodeid must be at most {MAX_KNET_NODEID}",
        ),
    ):
        if not invalid:
            continue
        is_zero = invalid[0].nodeid == 0
        refused = [
            node
            for node in invalid
            if (strict and node.addresses) or (is_zero and node is corosync.assumed_local_node)
        ]
        yield Finding(
            message if is_zero else f"{message}, not {invalid[0].nodeid}",
            at=_nodeid_span(invalid[0]),
            notes=repetition_notes([_nodeid_span(node) for node in invalid], "here too"),
            why=REJECTED if refused else "the node never gets a link",
            blocks=Blocks.LOAD if refused and corosync.reads_nodelist else None,
            fix=_renumber(invalid, free_ids),
        )


def _check_duplicates(corosync: Corosync, free_ids: Iterator[int]) -> Iterator[Finding]:
    ids = {node.position: _effective_nodeid(corosync, node) for node in corosync.nodes}
    detected = set(_detected_duplicates(corosync, ids))
    by_nodeid: dict[int, list[NodelistNode]] = {}
    for node in sorted(corosync.nodes, key=lambda node: node.position):
        number = ids[node.position]
        # Several nodes with the id 0 are reported only if corosync itself detects them.
        if number or (number is not None and number in detected):
            by_nodeid.setdefault(number, []).append(node)
    for number, nodes in by_nodeid.items():
        if len(nodes) < 2:
            continue
        *others, last = nodes
        # Most nodelists count from 1, so the node at that position keeps the id.
        keeper = next((node for node in nodes if node.position + 1 == number), nodes[0])
        labels = " and ".join(f"'{node.label}'" for node in nodes[:2])
        yield Finding(
            f"nodes {labels} have the same nodeid {number}",
            at=_nodeid_span(last),
            notes=tuple(
                Note(
                    _nodeid_span(node),
                    "the other one" if node.nodeid_entry else "generated from the address",
                )
                for node in others[:NOTES_MAX]
            ),
            why=REJECTED
            if number in detected
            else "corosync does not detect this, but the nodes cannot tell each other apart",
            blocks=Blocks.LOAD if number in detected else None,
            fix=_renumber([node for node in nodes if node is not keeper], free_ids),
        )


def _effective_nodeid(corosync: Corosync, node: NodelistNode) -> int | None:
    """Returns the node id that corosync uses, or None if there is none or only the node itself can
    determine it."""
    generates = corosync.transport != "knet"
    configured = node.nodeid
    # Since 3.1 the generated id also replaces a 0.
    if configured is not None and not (
        configured == 0 and generates and corosync.target.since("3.1")
    ):
        return configured
    return _generated_nodeid(corosync, node) if generates else None


def _generated_nodeid(corosync: Corosync, node: NodelistNode) -> int | None:
    """Returns the node id that corosync derives from an IPv4 address."""
    entry = node.addresses.get(0)
    literal = address.parse(entry.text) if entry and entry.path.endswith(".ring0_addr") else None
    if not isinstance(literal, address.IpLiteral) or literal.family != 4:
        return None
    clear_high_bit = corosync.text("totem.clear_node_high_bit") == "yes"
    # An address of all ones gives no id.
    number = literal.value & (0x7FFFFFFF if clear_high_bit else 0xFFFFFFFF)
    return number if number != 0xFFFFFFFF else None


def _detected_duplicates(corosync: Corosync, ids: dict[int, int | None]) -> Iterator[int]:
    """Yields the duplicate ids that corosync detects.

    corosync goes through the nodes with their positions sorted as text (0, 1, 10, 11, 2). For each node it
    walks that list again to compare the ids, but stops at the first position that is not lower than the
    node's own. So it misses some duplicates among more than ten nodes."""
    is_version_2 = corosync.target.before("3.0")
    # For each id, the first step of the walk at which it occurs.
    first_step: dict[int, int] = {}
    # The highest position seen up to each step of the walk.
    highest: list[int] = []
    for step, node in enumerate(corosync.nodes):
        number = ids[node.position]
        highest.append(max(node.position, highest[-1] if highest else 0))
        if number is not None and _is_compared(corosync, node):
            first_step.setdefault(number, step)
    for node in corosync.nodes:
        number = ids[node.position]
        if number is None or (is_version_2 and 0 not in node.addresses):
            continue
        # `bisect_left` gives the step at which the walk for this node stops. The duplicate is detected if
        # its id occurs before that step.
        if first_step.get(number, len(highest)) < bisect_left(highest, node.position):
            yield number


def _is_compared(corosync: Corosync, earlier: NodelistNode) -> bool:
    """Returns whether corosync compares the ids of later nodes with the id of `earlier`."""
    if corosync.target.before("3.0"):
        return 0 in earlier.addresses
    # 3.0 compares with configured ids only; later releases also with generated ones.
    return earlier.nodeid_entry is not None or corosync.target.since("3.1")


def _nodeid_span(node: NodelistNode) -> Span:
    return node.nodeid_entry.span if node.nodeid_entry else node.span


def _renumber(nodes: list[NodelistNode], free_ids: Iterator[int]) -> Fix:
    """Proposes the lowest free ids. An id that comes from the address has no line to correct."""
    ids = {node: str(next(free_ids)) for node in nodes}
    changes = listed(f"'{node.label}' the nodeid {nodeid}" for node, nodeid in ids.items())
    title = f"give {changes}, on all nodes"
    edits = [set_value(node.nodeid_entry.pair, ids[node]) for node in nodes if node.nodeid_entry]
    if len(edits) < len(nodes):
        return guided(title)
    return proposed(title, edits, f"the nodelist does not use {listed(ids.values())} yet")
