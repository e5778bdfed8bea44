"""# RUN294 ring-on-loopback

Corosync runs on a loopback address.

## Why

No other node can reach it there, so each node forms a cluster of its own. The name of the node resolves to that address,
no interface fitted `bindnetaddr` when corosync started, or corosync still runs with the packaged example file.

Debian's package starts corosync with that file. `systemctl start` then does nothing, so a new corosync.conf has no effect
until corosync is restarted. For the other reasons, the rules about corosync.conf and the addresses of the host name the
cause if both are known.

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

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.links import RingAddresses
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, by_repair
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import FIX_COMMAND
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links


@rule(
    "RUN294",
    severity=Severity.ERROR,
    layer="network",
    when=When.NOW,
    causes=Condition.CUT_OFF,
    explains=Condition.STALE_SETTINGS | Condition.NODE_UNKNOWN | Condition.NODE_NOT_IN_CIB,
    advice=in_order(
        "look for the node's name in /etc/hosts, and compare corosync.conf with:", sh("ip addr")
    ),
)
def ring_on_loopback(
    rings: RingAddresses,
    corosync: Corosync | Unknown,
    interfaces: Interfaces | Unknown,
    running: RunningMap | Unknown,
) -> Findings:
    has_peers = isinstance(corosync, Corosync) and len(corosync.nodes) > 1
    if has_peers and isinstance(running, RunningMap) and running.is_package_sample:
        yield Finding(
            "corosync is still using the package's sample file, not the current corosync.conf",
            at=evidence("corosync-cmapctl", running.line("nodelist.node.0.ring0_addr")),
            why="it was started before the file was written, so this node is a cluster of its own",
            fix=by_repair("on each such node, restart the cluster with", FIX_COMMAND),
            layer="corosync",
        )
        return
    # With both of these, the rules about corosync.conf and the host's addresses name the reason.
    if isinstance(corosync, Corosync) and isinstance(interfaces, Interfaces):
        return
    for ring in rings.links:
        if isinstance(literal := parse(ring.address), IpLiteral) and literal.loopback:
            yield Finding(
                f"corosync is running on the loopback address {literal}",
                at=evidence("corosync", f"link {ring.link}: {ring.address}"),
                why="no other node can reach this node: its name resolves to that address, no"
                " interface matches bindnetaddr, or corosync is using the packaged example file",
                about=links(ring.link),
            )
