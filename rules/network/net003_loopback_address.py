"""# NET003 loopback-address

No other node can reach this node address: it is loopback, 0.0.0.0 or link-local IPv6.

## Why

Corosync accepts it and only talks to itself. Every node forms a separate cluster, and each may start all
resources. A link-local address (fe80::) needs its interface (`fe80::1%eth0`), which differs on each host.

## When to ignore it

Never with several nodes. A single node is not reported, nor `expected_votes: 1` without a nodelist.

## Bad

```corosync
nodelist {
    node {
        ring0_addr: 127.0.0.1
        name: node1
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

```corosync
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        name: node2
        nodeid: 2
    }
}
```

## Sources

* corosync.conf(5): ringX_addr
* the daemon, started
"""

from hadoctor.facts.nodelist_corrections import NodelistCorrections
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.address_uses import address_uses
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Condition, Findings, rule


@rule(
    "NET003",
    severity=Severity.ERROR,
    causes=Condition.CUT_OFF,
    explains=Condition.LINK_ADDRESS_DEAD,
)
def loopback_address(corosync: Corosync, corrections: NodelistCorrections) -> Findings:
    # A cluster of one node may use the loopback address.
    if (len(corosync.nodes) or corosync.votes.expected_votes) == 1:
        return
    unreachable = [
        (use.entry, kind)
        for use in address_uses(corosync)
        if use.key != "mcastaddr" and (kind := _describe_unreachable(parse(use.entry.text)))
    ]
    if unreachable:
        entry, kind = unreachable[0]
        yield Finding(
            f"{entry.pair.key} '{entry.text}' is {kind}",
            at=entry.span,
            notes=repetition_notes([other.span for other, _ in unreachable], "here too"),
            why="other nodes cannot reach this address",
            fix=corrections.address_fix(*(other for other, _ in unreachable))
            or guided("use the node's address on the cluster network"),
        )


def _describe_unreachable(literal: object) -> str:
    """Returns why other nodes cannot reach the address, as a phrase for the message, or an empty string."""
    if not isinstance(literal, IpLiteral):
        return ""
    if literal.loopback:
        return "a loopback address"
    if literal.unspecified:
        return "not a host address"
    return "a link-local address" if literal.link_local else ""
