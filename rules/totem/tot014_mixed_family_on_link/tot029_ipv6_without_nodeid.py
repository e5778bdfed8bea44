"""# TOT029 ipv6-without-nodeid

A node with an IPv6 address has no `nodeid`.

## Why

With udp and udpu, corosync derives a missing `nodeid` from the IPv4 address. It cannot do so with an IPv6
address.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
    transport: udpu
}
nodelist {
    node {
        ring0_addr: fd00::1
    }
}
```

## Good

```corosync one-node
totem {
    version: 2
    transport: udpu
}
nodelist {
    node {
        ring0_addr: fd00::1
        nodeid: 1
    }
}
```

## Sources

* corosync.conf(5): nodeid
* the daemon, `corosync -t`, and started
"""

from hadoctor.finding import Blocks, Finding, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule

from . import is_excluded_family


@rule("TOT029", severity=Severity.ERROR)
def ipv6_without_nodeid(corosync: Corosync) -> Findings:
    # The second test skips a file with a nodeid that could not be read.
    if corosync.transport == "knet" or not corosync.is_certainly_unset("nodelist.node.nodeid"):
        return
    is_v2 = corosync.target.before("3.0")
    nodes = [corosync.assumed_local_node] if is_v2 else list(corosync.nodes)
    for node in nodes:
        entry = node.addresses.get(0) if node else None
        literal = parse(entry.text) if entry else None
        if not node or not entry or node.nodeid:
            continue
        if not isinstance(literal, IpLiteral) or literal.family == 4:
            continue
        if is_v2 and (6 not in corosync.families or corosync.number("totem.nodeid")):
            continue
        if not is_v2 and (not corosync.reads_nodelist or is_excluded_family(corosync, entry)):
            continue
        # Corosync 2 requires the ID because of the multicast address. Without such an address, it only
        # aborts when it starts.
        no_mcastaddr = (
            corosync.is_certainly_unset("totem.cluster_name")
            and "mcastaddr" not in corosync.links[0].keys
        )
        yield Finding(
            f"node '{node.label}' has an IPv6 address but no nodeid",
            at=node.span,
            why="corosync cannot generate a nodeid from an IPv6 address",
            blocks=Blocks.START if is_v2 and no_mcastaddr else Blocks.LOAD,
            fix=guided("give every node a nodeid"),
        )
        return
