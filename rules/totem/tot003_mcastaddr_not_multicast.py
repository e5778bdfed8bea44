"""# TOT003 mcastaddr-not-multicast

`mcastaddr` is not a multicast address, or has the wrong address family.

## Why

Multicast addresses range from 224.0.0.0 to 239.255.255.255; in IPv6 they begin with ff. With udp corosync
rejects the file if another IPv4 address is set, and does not start with another IPv6 address. udpu and knet
ignore the key; often it is a node's own address by mistake. With every transport corosync rejects an address
of a family that `ip_version` excludes.

## When to ignore it

Never.

## Bad

```corosync
totem {
    version: 2
    transport: udp
    interface {
        mcastaddr: 192.168.0.10
    }
}
nodelist {
    node {
        ring0_addr: 192.168.0.1
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync
totem {
    version: 2
    transport: udp
    interface {
        mcastaddr: 239.192.10.1
    }
}
nodelist {
    node {
        ring0_addr: 192.168.0.1
        name: node1
        nodeid: 1
    }
}
```

## Sources

* corosync.conf(5): mcastaddr
* RFC 5771, RFC 4291: multicast addresses
* the daemon, `corosync -t`, and started
"""

from hadoctor.finding import Blocks, Finding, Fix, Severity, guided
from hadoctor.model import address
from hadoctor.model.address_claims import propose_mcastaddr
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.model.links import Link
from hadoctor.rule import Condition, Findings, Trait, rule


@rule(
    "TOT003", severity=Severity.ERROR, finds=Condition.BAD_MULTICAST, traits=Trait.WRONG_BUT_IGNORED
)
def mcastaddr_not_multicast(corosync: Corosync) -> Findings:
    links = {link.number: link for link in corosync.links}
    udp = corosync.transport == "udp"
    for number, keys in sorted(corosync.interfaces.items()):
        entry = keys.get("mcastaddr")
        literal = address.parse(entry.text) if entry else None
        if entry is None or not isinstance(literal, address.IpLiteral):
            continue  # NET018 reports an unparsable value, and NET009 checks host names.
        message, blocks = _check_address(corosync, literal, links.get(number))
        if not message:
            continue
        proposal = propose_mcastaddr(corosync, number) if blocks else None
        yield Finding(
            message,
            at=entry.span,
            why="corosync does not start" if blocks else "corosync ignores it",
            blocks=blocks,
            severity=None if blocks else Severity.WARNING if udp else Severity.INFO,
            fix=proposal or guided("use an address from 239.192.0.0 to 239.195.255.255")
            if udp
            else Fix("remove mcastaddr", remove_keys(corosync, entry.path)),
        )


def _check_address(
    corosync: Corosync, literal: address.IpLiteral, link: Link | None
) -> tuple[str, Blocks | None]:
    """Returns what is wrong with the address (empty if nothing is), and whether corosync rejects it.

    `link` is None if the interface section has no effect."""
    is_v2, udp = corosync.target.before("3.0"), corosync.transport == "udp"
    broadcast = any(other.broadcast for other in corosync.links)
    used = link is not None and udp and not broadcast
    if literal.family not in corosync.families:
        message = f"mcastaddr is an IPv{literal.family} address, but ip_version does not allow it"
        return message, Blocks.LOAD if used or (link is not None and not is_v2) else None
    bind = link.local_address or link.keys.get("bindnetaddr") if link else None
    bind_address = address.parse(bind.text) if bind else None
    if (
        used
        and isinstance(bind_address, address.IpLiteral)
        and bind_address.family != literal.family
    ):
        return (
            f"mcastaddr is an IPv{literal.family} address, but '{bind_address}' is not",
            Blocks.LOAD,
        )
    if literal.multicast:
        return "", None
    message = f"mcastaddr '{literal}' is not a multicast address"
    return message, (Blocks.LOAD if literal.family == 4 else Blocks.START) if used else None
