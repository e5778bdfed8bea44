"""# RUN016 runs-with-dead-address

Corosync uses an address for this node that the other nodes cannot reach.

## Why

Corosync resolves its own name once, when it starts. If the name pointed to a loopback address then, or to an address
that the host does not have, corosync keeps using it after the correction. A reload does not change the address of a
link. Only a restart of corosync does, on this node alone.

## When to ignore it

Never.

## Bad

```corosync two-nodes
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [{"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]}]
```
```facts two-nodes
{"RunningMap": {"keys": {"runtime.members.1.ip": "r(0) ip(127.0.1.1) "}}}
```

## Good

```corosync two-nodes
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [{"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]}]
```
```facts two-nodes
{"RunningMap": {"keys": {"runtime.members.1.ip": "r(0) ip(10.0.0.1) "}}}
```

## Sources

* the daemon, started with 127.0.1.1 for its name and then reloaded: "Internal value was NOT changed"
"""

from hadoctor.command import in_order
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, by_repair
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.phrase import FIX_COMMAND, repair_step
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links


@rule(
    "RUN016",
    severity=Severity.ERROR,
    finds=Condition.LINK_ADDRESS_DEAD,
    layer="corosync",
    when=When.NOW,
    causes=Condition.CUT_OFF,
    advice=in_order(
        "correct the address in /etc/hosts or corosync.conf",
        repair_step("then restart corosync here with"),
    ),
)
def runs_with_dead_address(
    running: RunningMap,
    interfaces: Interfaces,
    corosync: Corosync | Unknown,
    identity: Identity | Unknown,
    names: Names | Unknown,
) -> Findings:
    member = running.member(running.local_nodeid)
    if member is None or len(running.nodes) < 2:
        return
    knet = running.keys.get("totem.transport", "knet") == "knet"
    configured: dict[int, IpLiteral | Unknown | None] = {}
    if not isinstance(corosync, Unknown | None) and not isinstance(identity, Unknown):
        host = LocalNodeFinder(
            interfaces, identity, Names(()) if isinstance(names, Unknown) else names
        )
        node = host.node(corosync)
        if isinstance(node, NodelistNode):
            configured = {
                link: host.address(entry, corosync.families)
                for link, entry in node.addresses.items()
            }
    for link, text in member.addresses.items():
        literal = parse(text)
        if not isinstance(literal, IpLiteral) or interfaces.find_address(literal):
            continue
        if not knet and not literal.loopback and interfaces.in_network_of(literal):
            continue  # It uses the address of the host in that network.
        current = interfaces.find_address(configured.get(link))
        yield Finding(
            f"corosync uses the address {text} on link {link}, "
            + ("a loopback address" if literal.loopback else "which no interface of this host has"),
            at=evidence(
                "corosync-cmapctl", f"runtime.members.{member.nodeid}.ip = {member.address}"
            ),
            why="corosync resolved its name when it started, but the name now points to"
            f" {current.literal}"
            if current
            else "the other nodes cannot reach this node",
            fix=by_repair("restart corosync, on this node only, with", FIX_COMMAND)
            if current
            else None,
            about=links(link),
        )
