"""# CLU009 cloned-identity

Two hosts share something that must be unique.

## Why

A host that was copied from another one (a template, a snapshot, a replicated image) keeps its identity:

* host name: corosync considers both as the same node
* IP or hardware address: the network delivers packets to one host or the other at random
* initiator name of iSCSI or NVMe: the storage considers both as one host, so a reservation does not lock a
  fenced node out
* machine ID: both request the same DHCP lease

## When to ignore it

For the machine ID, if no host uses DHCP.

## Bad

```peers n1-n2
{
  "n1": {"Identity": {"machine": "fec94ff8b444130a"}},
  "n2": {"Identity": {"machine": "fec94ff8b444130a"}}
}
```

## Good

```peers n1-n2
{
  "n1": {"Identity": {"machine": "fec94ff8b444130a", "container": true}},
  "n2": {"Identity": {"machine": "fec94ff8b444130a", "container": true}}
}
```

## Sources

* machine-id(5); systemd.network(5): DUIDType
* RFC 7143: the name of an initiator is unique
"""

from collections.abc import Iterator

from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Occurrence, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Span

from ._sides import node_things

MACHINE_ID = "machine-id"
FIX = guided("give each host a unique value")


@rule(
    "CLU009",
    severity=Severity.ERROR,
    causes=Condition.NO_RING | Condition.NODE_ABSENT,
    clues=Condition.NAMES_CONFLICT | Condition.PEER_ADDRESS_HERE,
)
def cloned_identity(peers: Peers) -> Findings:
    owners: dict[tuple[str, str], dict[Peer, Span]] = {}
    for peer in peers.members:
        for kind, value, at in _identifiers(peer):
            owners.setdefault((kind, value), {})[peer] = at
    # A copied host shares many identifiers, which is one defect.
    copies: dict[tuple[Peer, ...], list[tuple[str, str]]] = {}
    for identifier, hosts in owners.items():
        if len(hosts) > 1:
            copies.setdefault(tuple(hosts), []).append(identifier)
    for copied, shared in copies.items():
        shown = [kind if kind == MACHINE_ID else f"{kind} '{value}'" for kind, value in shared]
        *others, last = copied
        notes = tuple(Occurrence(owners[shared[0]][peer], peer.name) for peer in others)
        notes += tuple(
            Occurrence(owners[identifier][last], "this, too") for identifier in shared[1:]
        )
        yield Finding(
            f"{listed(peer.name for peer in copied)} have the same {listed(shown)}",
            owners[shared[0]][last],
            notes,
            why="one host was probably cloned from the other",
            severity=Severity.WARNING if {kind for kind, _ in shared} == {MACHINE_ID} else None,
            fix=FIX,
            about=node_things(copied),
        )


def _identifiers(peer: Peer) -> Iterator[tuple[str, str, Span]]:
    """Yields the kind, value and evidence of everything that must be unique to this host.

    Each is yielded once, although an interface can carry several links."""
    identity, interfaces = peer.get(Identity), peer.get(Interfaces)
    if isinstance(identity, Identity):
        yield "host name", identity.hostname, peer.evidence("hostname", identity.hostname)
        if identity.machine_id_hash and not identity.container:
            yield MACHINE_ID, identity.machine_id_hash, peer.evidence("/etc/machine-id", "")
        for kind, name, path in (
            ("iSCSI initiator name", identity.initiator, "/etc/iscsi/initiatorname.iscsi"),
            ("NVMe host name", identity.host_nqn, "/etc/nvme/hostnqn"),
        ):
            if name:
                yield kind, name, peer.evidence(path, name)
    for mac, name in {
        interface.mac: interface.name for _, interface in peer.interfaces() if interface.mac
    }.items():
        yield "hardware address", mac, peer.evidence("ip addr", f"{name}: {mac}")
    if isinstance(interfaces, Interfaces):
        entries = (entry.text for node in peer.corosync.nodes for entry in node.addresses.values())
        for text in dict.fromkeys(entries):
            literal = parse(text)
            if isinstance(literal, IpLiteral) and interfaces.find_address(literal) is not None:
                yield (
                    "address",
                    text,
                    peer.evidence("ip addr", str(interfaces.find_address(literal))),
                )
