"""# NET018 unparsable-address

This value should be an address, but is neither an address nor a possible host name.

## Why

Corosync resolves addresses when it starts, and stops at the first one that it cannot use: `failed to parse node
address`. A prefix length or port after the address, or an empty value, makes it invalid. 2.x silently drops
another node's invalid address, and finds no interface if its own address is invalid. Corosync ignores
`bindnetaddr` if there is a nodelist, but it always reads `mcastaddr`, with every transport.

## When to ignore it

Never.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1/24
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync shop-one-node
totem {
    version: 2
}
```

## Sources

* corosync.conf(5): ringX_addr, bindnetaddr, mcastaddr
* the daemon, `corosync -t`
"""

from hadoctor.edit import set_value
from hadoctor.facts.nodelist_corrections import NodelistCorrections
from hadoctor.finding import Applicability, Blocks, Finding, Fix, Reach, Severity
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.address_claims import propose_mcastaddr
from hadoctor.model.address_uses import address_uses
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.stray_characters import comment_start
from hadoctor.phrase import REJECTED, must_be
from hadoctor.rule import Findings, rule


@rule("NET018", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def unparsable_address(corosync: Corosync, corrections: NodelistCorrections) -> Findings:
    for use in address_uses(corosync):
        entry, text = use.entry, use.entry.span.text
        if parse(entry.text) is not None or comment_start(entry.text) is not None:
            continue  # COR004 reports a comment in the value.
        why = "corosync silently ignores it and never contacts that node"
        if use.blocks is Blocks.LOAD:
            why = REJECTED
        elif use.blocks or use.node is None:
            why = (
                "corosync does not start" if use.blocks else "corosync does not bind to any network"
            )
        elif corosync.target.since("3.0"):
            why = "corosync does not start on that node"
        yield Finding(
            must_be(use.key, "an IP address or host name", text),
            at=entry.span if text else entry.pair.span,
            why=why,
            blocks=use.blocks,
            fix=_strip_fix(entry)
            or corrections.address_fix(entry)
            or _multicast_fix(corosync, entry),
        )


def _strip_fix(entry: Entry) -> Fix | None:
    """Returns a fix that strips brackets, quotes and the prefix length, if an IP address remains."""
    bare, slash, length = entry.text.strip("\"'[]").partition("/")
    if isinstance(parse(bare), IpLiteral) and (not slash or length.isdigit()):
        return Fix(f"change to {bare}", (set_value(entry.pair, bare),), Applicability.UNSAFE)
    return None


def _multicast_fix(corosync: Corosync, entry: Entry) -> Fix | None:
    link = next((link for link in corosync.links if link.mcastaddr == entry), None)
    return propose_mcastaddr(corosync, link.number) if link else None
