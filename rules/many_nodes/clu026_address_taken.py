"""# CLU026 address-taken

Another host answers for the address of a node.

## Why

A node sends its packets to the hardware address that answered for its peer's IP address. If none of the peer's
interfaces has that hardware address, the packets go to another host: often a copy of the virtual machine, or a
device that got the address by DHCP.

Some clouds and routers answer for all hosts. So this is only reported while the link fails, and only if other
hardware addresses on the link are the real ones.

## When to ignore it

If a router answers for this node on purpose (proxy ARP).

## Bad

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1"}},
         "ip-addr.json": [{"ifname": "eth0", "link_type": "ether", "address": "52:54:00:00:00:01", "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}],
         "Routes": {"routes": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "mac": "52:54:00:00:00:99"}]}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "2"}},
         "ip-addr.json": [{"ifname": "eth0", "link_type": "ether", "address": "52:54:00:00:00:02", "addr_info": [{"local": "10.0.0.2", "prefixlen": 24}]}],
         "Routes": {"routes": [{"link": 0, "own": "10.0.0.2", "peer": "10.0.0.1", "mac": "52:54:00:00:00:01"}]}}
}
```

## Good

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1"}},
         "ip-addr.json": [{"ifname": "eth0", "link_type": "ether", "address": "52:54:00:00:00:01", "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}],
         "Routes": {"routes": [{"link": 0, "own": "10.0.0.1", "peer": "10.0.0.2", "mac": "52:54:00:00:00:02"}]}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "2"}},
         "ip-addr.json": [{"ifname": "eth0", "link_type": "ether", "address": "52:54:00:00:00:02", "addr_info": [{"local": "10.0.0.2", "prefixlen": 24}]}],
         "Routes": {"routes": [{"link": 0, "own": "10.0.0.2", "peer": "10.0.0.1", "mac": "52:54:00:00:00:01"}]}}
}
```

## Sources

* ip-neighbour(8)
"""

from collections.abc import Iterator

from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import address, links

from ._paths import (
    knet_states,
    list_names,
    peers_without_ring,
    separated_pairs,
    unchecked_not_simultaneous,
)
from ._sides import node_things


@rule(
    "CLU026",
    severity=Severity.ERROR,
    layer="network",
    when=When.NOW,
    causes=Condition.CUT_OFF | Condition.RING_UNSTABLE,
    explains=Condition.ADDRESS_USED_TWICE,
    clues=Condition.PEER_ADDRESS_HERE,
)
def address_taken(peers: Peers) -> Findings:
    if not peers.simultaneous:
        yield unchecked_not_simultaneous(peers)
        return
    # Linux answers for its addresses on any of its interfaces.
    macs = {
        peer: {interface.mac for interface in interfaces.interfaces}
        for peer, interfaces in peers.with_fact(Interfaces)
    }
    for link in peers.links:
        entries = list(_learned_neighbours(peers, link))
        # If no entry has the real hardware address, a router or the cloud answers for all hosts.
        if not any(route.mac in macs[owner] for _, owner, route in entries):
            continue
        misled: dict[tuple[Peer, str, str], list[Peer]] = {}
        for peer, owner, route in entries:
            if route.mac not in macs[owner] and _is_link_failing(peers, link, peer, owner):
                misled.setdefault((owner, route.peer, route.mac), []).append(peer)
        for (owner, ip, mac), senders in misled.items():
            interface = dict(owner.interfaces())[link]
            answering_peer = next((peer for peer in macs if mac in macs[peer]), None)
            yield Finding(
                f"{answering_peer.name if answering_peer else 'another host'} ({mac}) answers for {ip},"
                f" the address of {owner.name}",
                senders[0].evidence("ip neigh", f"{ip} lladdr {mac}"),
                (Note(owner.evidence("ip addr", f"{interface.name}: {interface.mac}"), ""),),
                why=f"packets from {list_names(senders)} go there instead of to {owner.name}",
                fix=guided(f"remove {ip} from the host with {mac}"),
                about=(*node_things((answering_peer or owner,)), *links(link), address(ip)),
            )


def _learned_neighbours(peers: Peers, link: int) -> Iterator[tuple[Peer, Peer, Route]]:
    """Yields each neighbour entry that a node has learned for a peer on Ethernet, as the node, the peer and
    the route. NET024 checks the entries that were set by hand."""
    owners = peers.by_address(link)
    wired = {
        member
        for member in peers.members
        if any(number == link and interface.mac for number, interface in member.interfaces())
    }
    for peer, routes in peers.with_fact(Routes):
        for route in routes.routes:
            learned = route.mac and not route.gateway and route.neighbour_state != "PERMANENT"
            if route.link == link and learned and owners.get(route.peer) in wired:
                yield peer, owners[route.peer], route


def _is_link_failing(peers: Peers, link: int, peer: Peer, owner: Peer) -> bool:
    """Returns whether knet reports the link from `peer` to `owner` as down. Without a state from knet, any
    split or missing ring counts."""
    state = knet_states(peers, link).get((peer, owner))
    return (
        not state.connected if state else bool(separated_pairs(peers) or peers_without_ring(peers))
    )
