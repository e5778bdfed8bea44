"""The packets that corosync sends and receives, derived from its configuration.

Sources: corosync's exec/totemknet.c, totemudpu.c, totemudp.c; 2.4 to 3.1:

- knet binds a socket to its own address and the port of the link, and sends from there to the same
  port of the peer. So connection tracking sees the peer's packets as replies to those of this node.
- udpu sends the token from its port, but messages and joins from a socket with an ephemeral port, so
  those are never replies.
- udp sends everything from the port below the ring's, to the multicast address and to the peers.
- knet over sctp connects from any port to the port of the link.
- udpu and udp also send to themselves over the loopback interface: udpu sends all its messages that
  way, and both send the token that way while the node is alone. If these packets are blocked, the node
  stays alone. knet does not send to itself."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from hadoctor.model import address
from hadoctor.model.address import IpLiteral
from hadoctor.model.address_claims import BROADCAST, multicast_groups
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.packets import (
    EPHEMERAL,
    DestinationKind,
    Direction,
    Packet,
    Ports,
    single_port,
)
from hadoctor.model.links import Link
from hadoctor.model.nodelist import NodelistNode

LOOPBACK = "lo"
ITSELF = "itself"
"""The name of the peer, in messages, for packets that a node sends to itself."""


class Host(NamedTuple):
    """What the node knows about itself besides its corosync.conf."""

    node: NodelistNode
    """The node's entry in the nodelist."""
    interfaces: Mapping[IpLiteral, str] = {}
    """The node's addresses, with their interfaces."""
    names: Mapping[str, IpLiteral] = {}
    """The resolved names of the nodelist."""
    interfaces_to_peers: Mapping[tuple[IpLiteral, IpLiteral], str] = {}
    """The outgoing interface for packets to a peer, by local address and peer address."""


class PeerConnection(NamedTuple):
    """Both addresses of a link to a peer, and the interface between them."""

    local_address: IpLiteral
    """The local address."""
    peer: IpLiteral
    interface: str
    has_symmetric_route: bool | None
    """Whether the route to the peer uses `interface`; None if unknown."""
    label: str
    """The name of the peer."""


def packets(corosync: Corosync, host: Host) -> tuple[Packet, ...]:
    """Returns all packets of corosync's links, to and from each peer with a known address."""
    traffic: list[Packet] = []
    group_addresses = _group_addresses(corosync)
    for link in corosync.links:
        if not 0 < link.port <= 65535:
            continue
        service = f"link {link.number}"
        connections = tuple(link_connections(link, host))
        for connection in connections:
            traffic += _unicast_packets(corosync, link, connection, service)
            group = group_addresses.get(link.number)
            if group and group.family == connection.local_address.family:
                traffic += _group_packets(link, connection, group, service)
        if connections and corosync.transport != "knet":
            # udpu and udp also send to the node itself, over the loopback interface.
            local = connections[0].local_address
            traffic += _unicast_packets(
                corosync, link, PeerConnection(local, local, LOOPBACK, True, ITSELF), service
            )
    return tuple(dict.fromkeys(traffic))


def link_connections(link: Link, host: Host) -> Iterator[PeerConnection]:
    """Yields the link's connection to each peer. Peers with an unknown address (unresolved names) are left
    out."""
    # A list with this node's own address on the link; empty if it has none.
    local_addresses = [
        _resolve(member.address, host)
        for member in link.members
        if member.node.position == host.node.position
    ]
    if not local_addresses or local_addresses[0] is None:
        return
    for member in link.members:
        peer = _resolve(member.address, host)
        if member.node.position == host.node.position or peer is None:
            continue
        if peer.family == local_addresses[0].family and peer != local_addresses[0]:
            yield connection_to(host, local_addresses[0], peer, member.node.label)


def connection_to(host: Host, local: IpLiteral, peer: IpLiteral, label: str) -> PeerConnection:
    """Returns the connection from a local address to a peer, with its interface and whether the route to
    the peer uses that interface."""
    interface = host.interfaces.get(local, "")
    route_interface = host.interfaces_to_peers.get((local, peer))
    return PeerConnection(
        local,
        peer,
        interface,
        route_interface == interface if route_interface and interface else None,
        label,
    )


def _resolve(host_address: IpLiteral | address.HostName | None, host: Host) -> IpLiteral | None:
    return (
        host.names.get(host_address.text)
        if isinstance(host_address, address.HostName)
        else host_address
    )


def packet_pair(
    connection: PeerConnection,
    protocol: str,
    from_port: Ports,
    to_port: Ports,
    service: str,
    *,
    replies: bool = False,
) -> Iterator[Packet]:
    """Yields one incoming and one outgoing packet, both from `from_port` to `to_port`."""
    yield Packet(
        direction=Direction.IN,
        protocol=protocol,
        source=connection.peer,
        destination=connection.local_address,
        source_port=from_port,
        destination_port=to_port,
        interface=connection.interface,
        has_symmetric_route=connection.has_symmetric_route,
        can_be_reply=replies,
        service=service,
        peer=connection.label,
    )
    yield Packet(
        direction=Direction.OUT,
        protocol=protocol,
        source=connection.local_address,
        destination=connection.peer,
        source_port=from_port,
        destination_port=to_port,
        interface=connection.interface,
        can_be_reply=replies,
        service=service,
        peer=connection.label,
    )


def _unicast_packets(
    corosync: Corosync, link: Link, connection: PeerConnection, service: str
) -> Iterator[Packet]:
    """Yields the packets between this node and one peer on a link, with the ports that the transport
    uses."""
    link_port = single_port(link.port)
    if corosync.transport == "knet":
        entry = link.keys.get("knet_transport")
        if entry and entry.text == "sctp":
            yield from packet_pair(connection, "sctp", EPHEMERAL, link_port, service)
        else:
            yield from packet_pair(connection, "udp", link_port, link_port, service, replies=True)
    elif corosync.transport == "udpu":
        yield from packet_pair(connection, "udp", link_port, link_port, f"token of {service}")
        yield from packet_pair(connection, "udp", EPHEMERAL, link_port, f"messages of {service}")
    elif link.port > 1:
        # The udp transport sends from the port below the link's, so that one must be a valid port too.
        yield from packet_pair(
            connection, "udp", single_port(link.port - 1), link_port, f"token of {service}"
        )


def _group_addresses(corosync: Corosync) -> dict[int, IpLiteral]:
    """Returns the multicast or broadcast address of each link, by link number. Only the udp transport has
    such addresses."""
    if corosync.transport != "udp":
        return {}
    by_port = {claim.port: claim.address for claim in multicast_groups(corosync)}
    return {link.number: by_port[link.port] for link in corosync.links if link.port in by_port}


def _group_packets(
    link: Link, connection: PeerConnection, group: IpLiteral, service: str
) -> Iterator[Packet]:
    kind = DestinationKind.BROADCAST if group == BROADCAST else DestinationKind.MULTICAST
    for packet in packet_pair(
        connection,
        "udp",
        single_port(link.port - 1),
        single_port(link.port),
        f"messages of {service}",
    ):
        # An outgoing packet goes to the group rather than to one peer. Without the peer's name it is equal
        # for all peers, so that `packets` keeps it only once.
        peer = packet.peer if packet.direction is Direction.IN else ""
        yield packet._replace(destination=group, destination_kind=kind, peer=peer)
