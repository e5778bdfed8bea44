"""# RUN294 ring-on-loopback

Corosync runs on a loopback address.

## Why

No other node can reach it there, so each node forms a cluster of its own. The name of the node resolves to that address,
no interface fitted `bindnetaddr` when corosync started, or corosync still runs with the packaged example file.

Where corosync.conf and the addresses of the host are known, the rules about them name the reason instead.

## When to ignore it

In a cluster of one node.

## Bad

```facts
{"RingAddresses": {"links": [{"link": 0, "address": "127.0.1.1"}]}}
```

## Good

```facts
{"RingAddresses": {"links": [{"link": 0, "address": "10.0.0.1"}]}}
```

## Sources

* corosync-cfgtool(8), corosync.conf(5)
"""

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.links import RingAddresses
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links


@rule(
    "RUN294",
    severity=Severity.ERROR,
    layer="network",
    when=When.NOW,
    causes=Condition.CUT_OFF,
    advice="look for the node's name in /etc/hosts, and compare corosync.conf with: ip addr",
)
def ring_on_loopback(
    rings: RingAddresses, corosync: Corosync | Unknown, interfaces: Interfaces | Unknown
) -> Findings:
    # With both of these, the rules about corosync.conf and the host's addresses name the reason.
    if isinstance(corosync, Corosync) and isinstance(interfaces, Interfaces):
        return
    for ring in rings.links:
        if isinstance(literal := parse(ring.address), IpLiteral) and literal.loopback:
            yield Finding(
                f"corosync runs on the loopback address {literal}",
                at=evidence("corosync", f"link {ring.link}: {ring.address}"),
                why="no other node reaches it: its name resolves to that address, no interface fits"
                " bindnetaddr, or it runs with the packaged example file",
                about=links(ring.link),
            )
