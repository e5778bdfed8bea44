"""# NET005 local-node-not-in-nodelist

A host cannot find itself in the nodelist.

## Why

Corosync compares its host name and its addresses with `name` and `ring0_addr` of the nodes (2.x: only its
addresses with `ring0_addr`). If none matches, it stops: `No valid name found for local host`,
`No interfaces defined`. From the file alone, this is certain only for an address that no host can have, such
as a multicast or broadcast address. With the addresses of the host (`ip -j addr`, in a file ip-addr.json next
to the configuration) the rule checks whether one of them is in the nodelist. If none is, the file belongs to
another cluster, or the host has moved. A host with the name of a node starts anyway, but never connects. If
the nodes have only host names, only the node itself can tell.

## When to ignore it

Never.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 239.255.1.1
        nodeid: 1
    }
}
```

## Good

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        nodeid: 1
    }
}
```

## Sources

* corosync.conf(5): nodelist
* the daemon, `corosync -t`, and its search for itself
"""

from hadoctor.defect import NotInNodelist
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.nodelist_corrections import NodelistCorrections
from hadoctor.finding import Blocks, Finding, Severity, Unchecked, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Condition, Findings, rule


@rule("NET005", severity=Severity.ERROR, causes=Condition.COROSYNC_DOWN | Condition.COROSYNC_SILENT)
def local_node_not_in_nodelist(
    corosync: Corosync,
    interfaces: Interfaces | Unknown,
    identity: Identity | Unknown,
    names: Names | Unknown,
    corrections: NodelistCorrections,
) -> Findings:
    for node in corosync.nodes:
        entry = node.keys.get("ring0_addr")
        literal = parse(entry.text) if entry else None
        if entry and isinstance(literal, IpLiteral):
            broadcast = literal.family == 4 and literal.value == 0xFFFFFFFF
            if literal.multicast or broadcast:
                kind = "broadcast" if broadcast else "multicast"
                yield Finding(
                    f"ring0_addr '{entry.text}' is a {kind} address, not a host address",
                    at=entry.span,
                    why="corosync cannot match this nodelist entry to its host",
                    fix=corrections.address_fix(entry) or guided("use the host's own address"),
                )
    if (
        isinstance(interfaces, Interfaces)
        and isinstance(identity, Identity)
        and isinstance(names, Names)
        and corosync.nodes
        and corosync.target.since("3.0")
    ):
        yield from _check_on_host(corosync, LocalNodeFinder(interfaces, identity, names))
        return
    if isinstance(interfaces, Unknown):
        if interfaces.kind is not Missing.NOT_GIVEN:  # The input exists, but is of no use.
            yield Unchecked(interfaces.why, corosync.place("nodelist"))
    elif corosync.nodes:
        if _has_local_address(corosync, interfaces):
            return
        finding = _no_local_address_finding(corosync, interfaces, corrections)
        if finding:
            yield finding
            return
    if corosync.assumed_local_node is not None:
        why = "needs the node: whether its addresses or its name are in the nodelist"
        yield Unchecked(why, corosync.assumed_local_node.span)
    elif corosync.nodes:
        # This is reported although no address is suspect: other checks also need to know the local node,
        # such as whether it has an id and an address.
        why = "needs the node: which node of the nodelist it is"
        yield Unchecked(why, corosync.nodes[0].span)


def _check_on_host(corosync: Corosync, host: LocalNodeFinder) -> Findings:
    """Repeats corosync's search for its own node, with the facts of the host itself."""
    node = host.node(corosync)
    place = corosync.nodes[0].span
    if isinstance(node, Unknown):
        yield Unchecked(f"whether this host is in the nodelist: {node.why}", place)
    elif node is None:
        local_addresses = [
            str(address)
            for address in host.interfaces.addresses
            if host.interfaces.find_address(address.literal)
        ]
        addresses = (
            f", or one of its addresses: {', '.join(local_addresses[:3])}"
            if local_addresses
            else ""
        )
        yield Finding(
            f"no node has the name of this host, '{host.identity.hostname}'{addresses}",
            at=place,
            why="corosync cannot find this host in the nodelist and will not start",
            blocks=Blocks.LOAD,
            fix=guided("correct this host's name and address in the nodelist"),
            data=NotInNodelist(),
        )


def _has_local_address(corosync: Corosync, interfaces: Interfaces) -> bool:
    keys = ("ring0_addr",) if corosync.target.before("3.0") else ("name", "ring0_addr")
    entries = [node.keys[key] for node in corosync.nodes for key in keys if key in node.keys]
    is_version_2 = corosync.target.before("3.0")
    return any(
        interfaces.find_address(parse(entry.text))
        and (not is_version_2 or corosync.can_use_address(entry.text))
        for entry in entries
    )


def _no_local_address_finding(
    corosync: Corosync, interfaces: Interfaces, corrections: NodelistCorrections
) -> Finding | None:
    """Returns a finding if the nodelist has only IP addresses, and none of them belongs to this host."""
    entries = [entry for node in corosync.nodes for entry in node.addresses.values()]
    parsed = [parse(entry.text) for entry in entries]
    local_addresses = [
        str(address)
        for address in interfaces.addresses
        if interfaces.find_address(address.literal) and not address.literal.link_local
    ]
    if not local_addresses or not parsed or interfaces.bindnetaddr_entries(corosync) != {}:
        return None  # corosync 2 may still find itself by a bindnetaddr.
    if any(
        not isinstance(address, IpLiteral) or address.loopback or interfaces.find_address(address)
        for address in parsed
    ):
        return None  # A name may be this host's; NET003 reports loopback addresses.
    return Finding(
        f"no node in the nodelist has one of this host's addresses: {', '.join(local_addresses[:3])}",
        at=entries[0].span,
        notes=repetition_notes(
            [entry.span for entry in entries], "not an address of this host either"
        ),
        why="corosync will not start on this host, or will find its entry by host name but get no link"
        if corosync.target.since("3.0")
        else "corosync does not start here",
        fix=corrections.address_fix(*entries) or guided("use the current addresses"),
        data=NotInNodelist(),
    )
