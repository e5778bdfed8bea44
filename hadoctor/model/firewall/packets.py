"""A packet, with the properties that firewall rules can check from its headers."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from enum import Enum
from typing import NamedTuple

from hadoctor.model import address
from hadoctor.model.address import IpLiteral
from hadoctor.model.clusters import BROADCAST, multicast_groups
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Link, NodelistNode
from hadoctor.model.option import strtol


class Direction(Enum):
    """The direction of a packet, as seen from the node whose rules are evaluated."""

    IN = "in"
    OUT = "out"


class ConnectionState(Enum):
    """The packet's state in the node's connection tracking."""

    NEW = "new"
    ESTABLISHED = "established"


class DestinationKind(Enum):
    """The kind of destination."""

    UNICAST = "unicast"
    MULTICAST = "multicast"
    BROADCAST = "broadcast"


class Ports(NamedTuple):
    """The ports from `low` to `high`. A packet uses one port of the range, but it is unknown which."""

    low: int
    high: int

    def __str__(self) -> str:
        return f"{self.low}" if self.low == self.high else f"{self.low}-{self.high}"


EPHEMERAL = Ports(1024, 65535)
"""An ephemeral port. net.ipv4.ip_local_port_range defines the kernel's range (32768 to 60999 by
default); the sender's setting is unknown here."""


def single_port(number: int) -> Ports:
    return Ports(number, number)


class Packet(NamedTuple):
    direction: Direction
    protocol: str
    """udp, tcp, sctp, or icmpv6, which has the message type instead of ports."""
    source: IpLiteral
    destination: IpLiteral
    source_port: Ports
    destination_port: Ports
    interface: str = ""
    """The incoming or outgoing interface; empty if unknown."""
    state: ConnectionState = ConnectionState.NEW
    destination_kind: DestinationKind = DestinationKind.UNICAST
    """Whether the destination is a single host, a multicast group or a broadcast address."""
    has_symmetric_route: bool | None = None
    """For an incoming packet: whether the route back to its sender uses the same interface."""
    can_be_reply: bool = False
    """Whether both ends use the same two ports, so that each packet counts as a reply to a packet of the
    other end."""
    service: str = ""
    """The service that the packet belongs to, for messages: 'link 0', 'pcsd' …"""
    peer: str = ""
    """The name of the other end, for messages."""

    @property
    def family(self) -> int:
        return self.destination.family

    @property
    def peer_address(self) -> IpLiteral:
        """Returns the address of the peer."""
        return self.source if self.direction is Direction.IN else self.destination

    @property
    def is_sent_to_itself(self) -> bool:
        """Returns whether the node sends the packet to itself."""
        return self.source == self.destination

    @property
    def protocol_and_port(self) -> str:
        """Returns the protocol and destination port for messages, e.g. `udp/5405`."""
        return f"{self.protocol}/{self.destination_port}"

    def __str__(self) -> str:
        where = f" {self.direction.value} on {self.interface}" if self.interface else ""
        return (
            f"{self.protocol} {_format_endpoint(self.source, self.source_port)}"
            f" to {_format_endpoint(self.destination, self.destination_port)}{where}"
        )


def _format_endpoint(ip_address: IpLiteral, ports: Ports) -> str:
    """Formats an address with its port; an unknown port is left out."""
    if ports.low != ports.high:
        return str(ip_address)
    return f"{ip_address}:{ports}" if ip_address.family == 4 else f"[{ip_address}]:{ports}"


def reverse(packet: Packet) -> Packet:
    """Returns the packet in the opposite direction, as the first of a connection."""
    opposite = Direction.OUT if packet.direction is Direction.IN else Direction.IN
    return packet._replace(
        direction=opposite,
        source=packet.destination,
        destination=packet.source,
        source_port=packet.destination_port,
        destination_port=packet.source_port,
        state=ConnectionState.NEW,
    )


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
        Direction.IN,
        protocol,
        connection.peer,
        connection.local_address,
        from_port,
        to_port,
        connection.interface,
        has_symmetric_route=connection.has_symmetric_route,
        can_be_reply=replies,
        service=service,
        peer=connection.label,
    )
    yield Packet(
        Direction.OUT,
        protocol,
        connection.local_address,
        connection.peer,
        from_port,
        to_port,
        connection.interface,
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


class NetworkService(NamedTuple):
    """A service other than corosync whose traffic a cluster's firewall may have to let through."""

    name: str
    protocol: str
    port: int
    incoming: bool
    """Whether peers connect to this node."""
    outgoing: bool
    """Whether this node connects to peers."""
    sends_from_port: bool = False
    """Whether the service also sends from `port`, so that replies arrive there."""


PCSD = NetworkService("pcsd", "tcp", 2224, True, True)
QNETD = NetworkService("qnetd", "tcp", 5403, False, True)
REMOTE = NetworkService("pacemaker_remote", "tcp", 3121, False, True)
"""pacemaker_remote as seen from a cluster node: the cluster connects to the remote node."""
REMOTE_NODE = NetworkService("pacemaker_remote", "tcp", 3121, True, False)
"""pacemaker_remote as seen from the remote node."""
BOOTH = NetworkService("booth", "udp", 9929, True, True, sends_from_port=True)
DLM = NetworkService("dlm", "tcp", 21064, True, True)
DLM_SCTP = NetworkService("dlm", "sctp", 21064, True, True)
"""dlm with more than one ring or link."""
SERVICES = (PCSD, QNETD, REMOTE, REMOTE_NODE, BOOTH, DLM, DLM_SCTP)
"""All these services; `firewalld_zones` uses their ports to recognise the cluster's entries in firewalld."""


def service_packets(
    service: NetworkService, connections: Iterable[PeerConnection]
) -> Iterator[Packet]:
    """Yields the packets that open a service's connections to these peers."""
    to_port = single_port(service.port)
    from_port: Ports = to_port if service.sends_from_port else EPHEMERAL
    for connection in connections:
        both_directions = packet_pair(
            connection,
            service.protocol,
            from_port,
            to_port,
            service.name,
            replies=service.sends_from_port,
        )
        for packet in both_directions:
            if service.incoming if packet.direction is Direction.IN else service.outgoing:
                yield packet


def first_link_connections(corosync: Corosync, host: Host) -> tuple[PeerConnection, ...]:
    """Returns the connection to each peer on the lowest link that the two nodes share. Services such as
    pcsd are assumed to use these addresses; that is wrong only if the node names resolve to others."""
    by_peer: dict[str, PeerConnection] = {}
    for link in corosync.links:
        for connection in link_connections(link, host):
            by_peer.setdefault(connection.label, connection)
    return tuple(by_peer.values())


def other_service_packets(
    corosync: Corosync, host: Host, *, pcsd: bool, dlm: bool
) -> Iterator[Packet]:
    """Yields the packets of qnetd, pcsd and dlm. `pcsd` and `dlm` say whether the cluster uses these
    services."""
    yield from qnetd_packets(corosync, host)
    peers = first_link_connections(corosync, host)
    if pcsd:
        yield from service_packets(PCSD, peers)
    if dlm:
        yield from service_packets(DLM if len(corosync.links) < 2 else DLM_SCTP, peers)


def qnetd_packets(corosync: Corosync, host: Host) -> tuple[Packet, ...]:
    """Returns the packets that connect to the qnetd server, from the local address that reaches it."""
    name = corosync.text("quorum.device.net.host")
    if corosync.text("quorum.device.model") != "net" or not name:
        return ()
    parsed = address.parse(name)
    peer = host.names.get(name) if isinstance(parsed, address.HostName) else parsed
    if peer is None:
        return ()
    number = strtol(corosync.text("quorum.device.net.port") or "") or QNETD.port
    local = _local_address(host, peer)
    if local is None or not 0 < number <= 65535:
        return ()
    connection = connection_to(host, local, peer, name)
    return tuple(service_packets(QNETD._replace(port=number), (connection,)))


def _local_address(host: Host, peer: IpLiteral) -> IpLiteral | None:
    """Returns the local address with a known route to the peer, or else the first one that may reach it."""
    for local, routed_peer in host.interfaces_to_peers:
        if routed_peer == peer:
            return local
    return next((local for local in host.interfaces if _may_reach(local, peer)), None)


def _may_reach(local: IpLiteral, peer: IpLiteral) -> bool:
    return local.family == peer.family and not local.loopback
