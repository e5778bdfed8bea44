"""# TOT012 too-many-links

There are more links, or higher link numbers, than the version or transport supports.

## Why

knet supports the links 0 to 7, udp and udpu only one link:
`too many configured interfaces for non-Knet transport`. 2.x supports the rings 0 and 1, the second one only
with `rrp_mode: active` or `passive`, and each ring needs the one before it. 2.x and 3.0 do not check numbers
that only other nodes use, and write past the end of their tables: they crash, or continue with damaged
memory.

## When to ignore it

Never.

## Bad

```corosync
totem {
    version: 2
    transport: udpu
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        ring1_addr: 10.1.0.1
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        ring1_addr: 10.1.0.1
        name: node1
        nodeid: 1
    }
}
```

## Sources

* corosync.conf(5): linknumber, rrp_mode
* the daemon, `corosync -t`
"""

from collections.abc import Iterator

from hadoctor.finding import Blocks, Finding, Note, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.links import Link
from hadoctor.phrase import REJECTED, TO_KNET
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Span
from hadoctor.thing import option

REMOVE_LINKS_FIX = guided("remove the extra links")


@rule("TOT012", severity=Severity.ERROR, covers=Condition.TRANSPORT_DEPRECATED)
def too_many_links(corosync: Corosync) -> Findings:
    is_v2 = corosync.target.before("3.0")
    # The highest link number is 1 for corosync 2, and 7 for knet.
    yield from _check_link_numbers(corosync, 1 if is_v2 else 7)
    used = [link for link in corosync.links if _has_addresses(corosync, link)]
    places = [_place_of(corosync, link) for link in used]
    if is_v2 and used and [link.number for link in used] != list(range(len(used))):
        yield Finding(
            f"ring {used[-1].number} without ring {len(used) - 1}",
            at=places[-1],
            why="corosync 2 requires consecutive ring numbers, and rejects the whole file",
            blocks=Blocks.LOAD,
            fix=guided("number the rings 0 and 1"),
            about=(option("nodelist.node.ringX_addr"),),
        )
    elif len(used) > 1 and (is_v2 or corosync.transport != "knet"):
        mode = corosync.entry("totem.rrp_mode")
        if is_v2 and mode and mode.text != "none":
            return
        extra = ", ".join(f"ring{link.number}_addr" for link in used[1:])
        limit = f"{corosync.transport} supports only one"
        if is_v2:
            limit = f"rrp_mode is {mode.text if mode else 'not set'}"
        yield Finding(
            f"{len(used)} {'rings' if is_v2 else 'links'}, but {limit}",
            at=places[1],
            notes=(Note(places[0], "the first one"),),
            why=REJECTED,
            blocks=Blocks.LOAD,
            fix=guided(
                "set rrp_mode: passive" if is_v2 else f"remove {extra} from each node, or {TO_KNET}"
            ),
            about=(option("totem.transport"),),
        )


def _check_link_numbers(corosync: Corosync, highest: int) -> Iterator[Finding]:
    """Yields a finding for each link number that is out of range.

    Before 3.1, corosync only rejects such a number if its own node or an interface section uses it. Since
    3.1, it also checks the numbers of the other nodes."""
    by_number: dict[int, list[Span]] = {}
    for node in corosync.nodes:
        for number, entry in node.addresses.items():
            by_number.setdefault(number, []).append(entry.pair.key_span)
    for number, keys in corosync.interfaces.items():
        if corosync.target.since("3.0") or "bindnetaddr" in keys:
            by_number.setdefault(number, []).append(next(iter(keys.values())).section.head_span)
    configured = {link.number for link in corosync.links}
    used_here = {link.number for link in corosync.links if link.keys or link.local_address}
    for number, places in sorted(by_number.items()):
        if 0 <= number <= highest:
            continue
        refused = number in (configured if corosync.target.since("3.1") else used_here)
        ignored = number not in configured and not any(
            number in node.addresses for node in corosync.nodes
        )
        noun = "ring" if corosync.target.before("3.0") else "link"
        yield Finding(
            f"invalid {noun} number {number} (maximum {highest})",
            at=places[0],
            notes=repetition_notes(places, "here too"),
            why=REJECTED
            if refused
            else "corosync ignores the section"
            if ignored
            else "corosync does not check it on other nodes, and corrupts its own memory",
            blocks=Blocks.LOAD if refused else None,
            severity=Severity.WARNING if ignored else None,
            fix=REMOVE_LINKS_FIX,
            about=(option("nodelist.node.ringX_addr"),),
        )


def _has_addresses(corosync: Corosync, link: Link) -> bool:
    """Returns whether the link has addresses. COR027 reports a link that has only an interface section."""
    has_address = [link.number in node.addresses for node in corosync.possible_local_nodes]
    return (
        bool(link.members) or "bindnetaddr" in link.keys or (bool(has_address) and all(has_address))
    )


def _place_of(corosync: Corosync, link: Link) -> Span:
    for node in (*corosync.possible_local_nodes, *(member.node for member in link.members)):
        if link.number in node.addresses:
            return node.addresses[link.number].pair.key_span
    return link.keys["bindnetaddr"].section.head_span
