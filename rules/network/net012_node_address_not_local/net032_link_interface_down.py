"""# NET032 link-interface-down

The interface of a link is down or has no carrier.

## Why

This host has the address of the link, but cannot send or receive on it. With one link the node is cut off;
with several there is less redundancy.

## When to ignore it

If the interface is down on purpose, for example during maintenance of a switch.

## Bad

```file ip-addr.json with=shop-two-nodes
[{"ifname": "eth0", "flags": ["BROADCAST"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]}]
```
```facts
{"Identity": {"hostname": "node1"}, "Names": {"answers": []}}
```

## Good

```file ip-addr.json with=shop-two-nodes
[{"ifname": "eth0", "flags": ["BROADCAST", "UP", "LOWER_UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]}]
```
```facts
{"Identity": {"hostname": "node1"}, "Names": {"answers": []}}
```

## Sources

* ip-link(8)
"""

from hadoctor.command import sh
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import IpLiteral
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import Thing, ThingKind, links

from . import format_address, this_node


@rule(
    "NET032",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.CUT_OFF,
    explains=Condition.LINK_ADDRESS_DEAD
    | Condition.NO_ROUTE
    | Condition.PEER_ADDRESS_HERE
    | Condition.GATEWAY_SILENT
    | Condition.SUBNET_MISSING
    | Condition.CLOCK_UNSYNCHRONISED,
)
def link_interface_down(
    corosync: Corosync, interfaces: Interfaces, identity: Identity, names: Names
) -> Findings:
    host = LocalNodeFinder(interfaces, identity, names)
    node = this_node(corosync, host)
    if not node:
        return
    for link, entry in node.addresses.items():
        literal = host.address(entry, corosync.families)
        if not isinstance(literal, IpLiteral) or literal.loopback:
            continue  # NET009, NET003 and NET004 report these.
        local = interfaces.find_address(literal)
        if local is None:
            continue  # NET031 reports this.
        interface = next(
            interface for interface in interfaces.interfaces if interface.name == local.interface
        )
        if interface.up and "NO-CARRIER" not in interface.flags:
            continue
        state = "has no carrier" if interface.up else "is down"
        advice = (
            "check the cable and the switch"
            if interface.up
            else sh("ip link set {} up", interface.name)
        )
        yield Finding(
            f"{interface.name} {state}; it has {entry.pair.key} {format_address(entry.text, literal)}",
            at=entry.span,
            why="this link cannot send or receive",
            fix=guided(advice),
            about=(*links(link), Thing(ThingKind.INTERFACE, interface.name)),
            data=interface,
        )
