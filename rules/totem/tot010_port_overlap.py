"""# TOT010 port-overlap

Two links use the same address and port, or with udp neighbouring ports.

## Why

udp uses two ports for a ring: the configured one and the one below. corosync 2 rejects two rings with the same
multicast address if their ports are not at least two apart: `Interfaces multicast address/port pair must
differ`. With knet, corosync starts with two links on one address and port. But both fail together, e.g. with
the network card.

Two clusters with the same multicast address are CLU015.

## When to ignore it

Never.

## Bad

```corosync corosync=2.4
totem {
    version: 2
    secauth: off
    rrp_mode: active
    interface {
        ringnumber: 0
        bindnetaddr: 10.0.0.0
        mcastaddr: 239.192.10.1
        mcastport: 5405
    }
    interface {
        ringnumber: 1
        bindnetaddr: 10.1.0.0
        mcastaddr: 239.192.10.1
        mcastport: 5406
    }
}
```

## Good

```corosync corosync=2.4
totem {
    version: 2
    secauth: off
    rrp_mode: active
    interface {
        ringnumber: 0
        bindnetaddr: 10.0.0.0
        mcastaddr: 239.192.10.1
        mcastport: 5405
    }
    interface {
        ringnumber: 1
        bindnetaddr: 10.1.0.0
        mcastaddr: 239.192.10.2
        mcastport: 5407
    }
}
```

## Sources

* corosync.conf(5): mcastport
* the daemon 2.4, `corosync -t`; later ones, started
"""

from collections.abc import Iterator
from itertools import combinations

from hadoctor.finding import Blocks, Finding, Note, Severity, guided
from hadoctor.model import address
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Link
from hadoctor.rule import Findings, rule

MAX_LINKS = 8
"""TOT012 reports more links than this."""
FIX = guided("use different ports or addresses")


@rule("TOT010", severity=Severity.ERROR)
def port_overlap(corosync: Corosync) -> Findings:
    if corosync.target.before("3.0"):
        yield from _check_rings(corosync)
    elif corosync.transport == "knet":
        yield from _check_links(corosync)


def _check_rings(corosync: Corosync) -> Iterator[Finding]:
    rings = corosync.links[:MAX_LINKS] if corosync.transport == "udp" else ()
    broadcast = any(ring.broadcast for ring in rings)
    for first, second in combinations(rings, 2):
        same_group = broadcast or (
            _multicast_address(first) is not None
            and _multicast_address(first) == _multicast_address(second)
        )
        if same_group and abs(first.port - second.port) <= 1:
            place = second.port_entry or first.port_entry or second.mcastaddr or second.broadcast
            if place:
                yield Finding(
                    f"rings {first.number} and {second.number} have the same multicast address and"
                    f" overlapping ports, {first.port} and {second.port}",
                    at=place.span,
                    notes=(Note(first.port_entry.span, "the other one"),)
                    if first.port_entry and first.port_entry is not place
                    else (),
                    why="udp also uses mcastport - 1, so the ports must be at least two apart",
                    blocks=Blocks.LOAD,
                    fix=FIX,
                )


def _multicast_address(ring: Link) -> address.IpLiteral | None:
    """Returns the configured multicast address of a ring. Addresses that corosync derives from cluster_name
    always differ."""
    parsed = address.parse(ring.mcastaddr.text) if ring.mcastaddr else None
    return parsed if isinstance(parsed, address.IpLiteral) else None


def _check_links(corosync: Corosync) -> Iterator[Finding]:
    for first, second in combinations(corosync.links[:MAX_LINKS], 2):
        by_position = {member.node.position: member for member in first.members}
        for member in second.members:
            other = by_position.get(member.node.position)
            comparable = isinstance(member.address, address.IpLiteral) and other is not None
            if (
                comparable
                and other
                and other.address == member.address
                and first.port == second.port > 0
            ):
                yield Finding(
                    f"links {first.number} and {second.number} of '{member.node.label}' both use"
                    f" '{member.entry.text}', port {second.port}",
                    at=member.entry.span,
                    notes=(Note(other.entry.span, "the other one"),),
                    why="two links on the same address will fail together",
                    severity=Severity.WARNING,
                    fix=FIX,
                )
                break
