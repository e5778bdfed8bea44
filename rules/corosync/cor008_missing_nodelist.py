"""# COR008 missing-nodelist

The file has no node that corosync can recognize as the local one.

## Why

Since corosync 3 the nodelist defines the members, with every transport. If corosync finds itself neither by
`name` nor by `ring0_addr`, it stops with `No interfaces defined` or `No valid name found for local host`. An
`interface` section with `bindnetaddr`, which was enough for 2.x, is no longer sufficient. Corosync 2 needs no
nodes if it knows its network. But with `transport: udpu` it then needs `member` sections: without them it
cannot even find the local node, and never becomes ready.

## When to ignore it

Never.

## Bad

```corosync
totem {
    version: 2
    transport: knet
    interface {
        bindnetaddr: 10.0.0.0
        mcastport: 5405
    }
}
```

## Good

```corosync two-nodes
totem {
    version: 2
    transport: knet
}
```

## Sources

* corosync.conf(5): nodelist
* the daemon, `corosync -t`, and started
"""

from hadoctor.finding import Blocks, Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Span


@rule(
    "COR008",
    severity=Severity.ERROR,
    finds=Condition.SECTION_INCOMPLETE,
    covers=Condition.TRANSPORT_IMPLICIT,
)
def missing_nodelist(corosync: Corosync) -> Findings:
    if any(node.is_identifiable for node in corosync.nodes) or not corosync.is_certainly_unset(
        "nodelist.node.ring0_addr"
    ):
        return
    interfaces = [keys for _, keys in sorted(corosync.interfaces.items())]
    bind = next((keys["bindnetaddr"] for keys in interfaces if "bindnetaddr" in keys), None)
    message, at = _describe_missing_nodes(corosync)
    blocks, why = Blocks.LOAD, "corosync cannot find its own address and rejects the whole file"
    if corosync.target.before("3.0"):
        has_members = any(key.startswith("member.") for keys in interfaces for key in keys)
        if (
            corosync.sections("nodelist.node")
            or (bind and corosync.transport != "udpu")
            or has_members
        ):
            return  # COR022 reports the nodes.
        message = "neither a nodelist nor an interface section with bindnetaddr"
        if bind:
            message = "udpu without a nodelist or member sections"
            blocks, why = (
                Blocks.START,
                "corosync finds no node, not even itself, and never finishes starting",
            )
    elif bind and corosync.target.assumed:
        why += "; if it is for corosync 2, check it with --target corosync=2.4"
    yield Finding(
        message,
        at=at,
        why=why,
        blocks=blocks,
        fix=guided("add a nodelist: name, nodeid and ring0_addr of every node"),
    )


def _describe_missing_nodes(corosync: Corosync) -> tuple[str, Span]:
    """Returns the message and the span of the finding for corosync 3."""
    if not corosync.source.data.strip():
        return "the file is empty: missing nodelist", corosync.place("totem")
    nodelists = corosync.sections("nodelist")
    if corosync.nodes:
        return "no node has a name or ring0_addr", corosync.nodes[0].span
    if nodelists:
        return "nodelist without nodes", nodelists[0].head_span
    return "missing nodelist", corosync.place("totem")
