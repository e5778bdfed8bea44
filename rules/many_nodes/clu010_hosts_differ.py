"""# CLU010 hosts-differ

The nodes resolve a cluster name to different addresses.

## Why

If the nodelist contains names, each node resolves them with its own hosts file or name server. If the answers
differ, a node sends to an address that its peer does not listen on, and rejects packets from the correct one:
some nodes see it as a member, others as lost.

Names that are not ring addresses are used by SSH, pcs and crmsh, which then connect to the wrong host.

## When to ignore it

If the name is not a ring address and the nodes should reach each other over different networks.

## Bad

```corosync n1-n2
nodelist {
    node {
        ring0_addr: db1
        name: n1
        nodeid: 1
    }
    node {
        ring0_addr: db2
        name: n2
        nodeid: 2
    }
}
```
```peers
{
  "n1": {"Names": {"answers": [{"name": "db1", "addresses": ["10.0.0.1"]}, {"name": "db2", "addresses": ["10.0.0.2"]}]}},
  "n2": {"Names": {"answers": [{"name": "db1", "addresses": ["10.0.0.1"]}, {"name": "db2", "addresses": ["192.168.7.2"]}]}}
}
```

## Good

```corosync n1-n2
nodelist {
    node {
        ring0_addr: db1
        name: n1
        nodeid: 1
    }
    node {
        ring0_addr: db2
        name: n2
        nodeid: 2
    }
}
```
```peers
{
  "n1": {"Names": {"answers": [{"name": "db1", "addresses": ["127.0.1.1"]}, {"name": "db2", "addresses": ["10.0.0.2"]}]}},
  "n2": {"Names": {"answers": [{"name": "db1", "addresses": ["10.0.0.1"]}, {"name": "db2", "addresses": ["10.0.0.2"]}]}}
}
```

## Sources

* corosync.conf(5): ringX_addr; hosts(5)
"""

from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.defect import WrongHosts
from hadoctor.facts.node.name_resolution import Answer, Names
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.rule import Condition, Findings, rule

from ._sides import format_groups, group_by_value, group_locations, minority_nodes

FIX = guided("put the same entries in the hosts file on all nodes")


@rule(
    "CLU010",
    severity=Severity.ERROR,
    layer="names",
    causes=Condition.PACKETS_REJECTED | Condition.NO_RING | Condition.NODE_ABSENT,
    clues=Condition.NAMES_CONFLICT,
)
def hosts_differ(peers: Peers) -> Findings:
    yield from peers.unchecked_without(Names)
    members = [member for peer in peers.members for member in peer.corosync.members]
    used = {
        member.address.text: member for member in members if isinstance(member.address, HostName)
    }
    node_names = [
        node.name.text for peer in peers.members for node in peer.corosync.nodes if node.name
    ]
    lookups = [
        (peer, {answer.name.lower(): answer for answer in names.answers})
        for peer, names in peers.with_fact(Names)
    ]
    for name in dict.fromkeys((*used, *node_names)):
        resolved = [
            (peer, tuple(_resolved_addresses(by_name.get(name.lower()))))
            for peer, by_name in lookups
        ]
        answers = [(peer, literals) for peer, literals in resolved if literals]
        # For a name that corosync does not use, one address in common is enough.
        shared = set.intersection(*(set(literals) for _, literals in answers)) if answers else None
        groups = group_by_value(
            (peer, _chosen_address(peer, literals)) for peer, literals in answers
        )
        if not groups or (shared and name not in used):
            continue
        spans = {
            peer: peer.evidence(sh("getent ahosts -- {}", name), str(literals[0]))
            for peer, literals in answers
        }
        at, notes = group_locations(groups, spans.__getitem__)
        yield Finding(
            f"'{name}' resolves to different addresses: {format_groups(groups)}",
            at,
            notes,
            why="a node sends to an address that its peer does not listen on"
            if name in used
            else "ssh, pcs and crmsh connect to the wrong host",
            severity=None if name in used else Severity.WARNING,
            fix=FIX,
            about=minority_nodes(groups),
            data=WrongHosts((name,)),
        )


def _resolved_addresses(answer: Answer | None) -> Iterator[IpLiteral]:
    """Yields the addresses that a node's resolver returns, except loopback addresses, which only mean that
    the name is the node's own."""
    if answer is None or answer.timeout:
        return
    for text in answer.addresses:
        literal = parse(text)
        if isinstance(literal, IpLiteral) and not literal.loopback:
            yield literal


def _chosen_address(peer: Peer, literals: tuple[IpLiteral, ...]) -> str:
    """Returns the address that corosync on this node chooses."""
    for family in peer.corosync.families:
        for literal in literals:
            if literal.family == family:
                return str(literal)
    return "none"
