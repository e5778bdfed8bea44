"""# NET021 address-of-another-node

This host has an address that belongs to another node in the nodelist.

## Why

Two hosts answer for the same address. Which one receives the packets depends on which one the neighbours
heard last: links go up and down, and nodes leave and rejoin at random. Typical causes are a cloned
machine, an address that was typed twice, or two nodes that were swapped in the nodelist.

## When to ignore it

Never.

## Bad

```file ip-addr.json with=shop-two-nodes
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24},
  {"family": "inet", "local": "10.0.0.2", "prefixlen": 24}]}]
```
```facts
{"Identity": {"hostname": "node1"}, "Names": {"answers": []}}
```

## Good

```file ip-addr.json with=shop-two-nodes
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24},
  {"family": "inet", "local": "10.0.0.9", "prefixlen": 24}]}]
```
```facts
{"Identity": {"hostname": "node1"}, "Names": {"answers": []}}
```

## Sources

* the daemons, with an address on two hosts: the link to the other goes down
"""

from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.nodelist_corrections import NodelistCorrections
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import address, links


@rule(
    "NET021",
    severity=Severity.ERROR,
    finds=Condition.PEER_ADDRESS_HERE,
    when=When.NOW,
    causes=Condition.CUT_OFF,
    explains=Condition.ADDRESS_USED_TWICE,
)
def address_of_another_node(
    corosync: Corosync,
    interfaces: Interfaces,
    identity: Identity,
    names: Names,
    corrections: NodelistCorrections,
) -> Findings:
    host = LocalNodeFinder(interfaces, identity, names)
    own_node = host.node(corosync)
    if not isinstance(own_node, NodelistNode):
        return
    own_addresses = {
        host.address(entry, corosync.families) for entry in own_node.addresses.values()
    }
    matched_by_name = corosync.target.since("3.0") and host.by_name(corosync) is own_node
    if not matched_by_name and not all(
        isinstance(own, IpLiteral) and interfaces.find_address(own) for own in own_addresses
    ):
        # The node was matched by one address only, so this host may really be the other node.
        return
    for node in corosync.nodes:
        if node is own_node:
            continue
        for link, entry in node.addresses.items():
            literal = parse(entry.text)
            local = interfaces.find_address(literal)
            if local is None or literal in own_addresses:
                continue  # COR010 reports two nodes with the same address.
            yield Finding(
                f"{entry.pair.key} '{entry.text}' of node '{node.label}' is an address of this host"
                f" ({local.interface}), which is node '{own_node.label}'",
                at=entry.span,
                notes=(Note(own_node.span, "this host"),),
                why="two hosts use this address, or the addresses in the nodelist are swapped",
                fix=corrections.address_fix(entry)
                or guided("remove the address from one of the hosts, or correct the nodelist"),
                about=links(link),
                # In `about`, the address would keep this node's own missing address from explaining this.
                data=address(str(literal)),
            )
