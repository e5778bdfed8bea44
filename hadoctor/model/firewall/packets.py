"""The packets that corosync and the other parts of a cluster send and receive."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from enum import Enum
from typing import NamedTuple

from hadoctor.model import address
from hadoctor.model.address import Literal
from hadoctor.model.clusters import BROADCAST, groups
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Link, Node
from hadoctor.model.option import strtol

# A packet, with the properties that firewall rules can check from its headers.


class Direction(Enum):
    """As seen from the node with the rules."""

    IN = "in"
    OUT = "out"


class State(Enum):
    """The packet's state in the node's connection tracking."""

    NEW = "new"
    ESTABLISHED = "established"


class Cast(Enum):
    """The kind of destination."""

    UNICAST = "unicast"
    MULTICAST = "multicast"
    BROADCAST = "broadcast"


class Ports(NamedTuple):
    """The ports from `low` to `high`. For a packet: one of these, but it is unknown which."""

    low: int
    high: int

    def __str__(self) -> str:
        return f"{self.low}" if self.low == self.high else f"{self.low}-{self.high}"


EPHEMERAL = Ports(1024, 65535)
"""An ephemeral port. net.ipv4.ip_local_port_range defines the kernel's range (32768 to 60999 by
default); the sender's setting is unknown here."""


def port(number: int) -> Ports:
    return Ports(number, number)


class Packet(NamedTuple):
    direction: Direction
    protocol: str
    """udp, tcp, sctp, or icmpv6, which has the message type instead of ports."""
    source: Literal
    destination: Literal
    source_port: Ports
    destination_port: Ports
    interface: str = ""
    """The incoming or outgoing interface; empty if unknown."""
    state: State = State.NEW
    cast: Cast = Cast.UNICAST
    returns: bool | None = None
    """For an incoming packet: whether the route back to its sender uses the same interface."""
    replies: bool = False
    """Whether both ends use the same two ports, so that each packet counts as a reply to the other
    side's."""
    service: str = ""
    """What it belongs to, for messages: 'link 0', 'pcsd' …"""
    peer: str = ""
    """The other end, for messages."""

    @property
    def family(self) -> int:
        return self.destination.family

    @property
    def other(self) -> Literal:
        """The address of the peer."""
        return self.source if self.direction is Direction.IN else self.destination

    @property
    def itself(self) -> bool:
        """Returns whether the node sends it to itself."""
        return self.source == self.destination

    @property
    def protocol_and_port(self) -> str:
        """For messages: `udp/5405`."""
        return f"{self.protocol}/{self.destination_port}"

    def __str__(self) -> str:
        where = f" {self.direction.value} on {self.interface}" if self.interface else ""
        return (
            f"{self.protocol} {_end(self.source, self.source_port)}"
            f" to {_end(self.destination, self.destination_port)}{where}"
        )


def _end(address: Literal, ports: Ports) -> str:
    """An address with its port; an unknown port is left out."""
    if ports.low != ports.high:
        return str(address)
    return f"{address}:{ports}" if address.family == 4 else f"[{address}]:{ports}"


def reverse(packet: Packet) -> Packet:
    """The packet in the other direction, as the first of a connection."""
    back = Direction.OUT if packet.direction is Direction.IN else Direction.IN
    return packet._replace(
        direction=back,
        source=packet.destination,
        destination=packet.source,
        source_port=packet.destination_port,
        destination_port=packet.source_port,
        state=State.NEW,
    )


# The packets that corosync sends and receives, derived from its configuration.
#
# Sources: corosync's exec/totemknet.c, totemudpu.c, totemudp.c; 2.4 to 3.1:
#
# - knet binds a socket to its own address and the port of the link, and sends from there to the same port
# of the peer: what a peer sends is a reply to what we send.
# - udpu sends the token from its port, but messages and joins from a socket with an ephemeral port, so
# those are never replies.
# - udp sends everything from the port below the ring's, to the multicast address and to the peers.
# - knet over sctp connects from any port to the port of the link.
# - udpu and udp also send to themselves over the loopback interface: udpu all its messages, and both the
# token while the node is alone. Without it, the node stays in that state. knet does not do this.

LOOPBACK = "lo"
ITSELF = "itself"


class Host(NamedTuple):
    """What the node knows about itself besides its corosync.conf."""

    node: Node
    """Its own entry in the nodelist."""
    interfaces: Mapping[Literal, str] = {}
    """Its own addresses, with their interfaces."""
    names: Mapping[str, Literal] = {}
    """The resolved names of the nodelist."""
    returns: Mapping[tuple[Literal, Literal], str] = {}
    """(own, peer): the outgoing interface for packets to the peer."""


class End(NamedTuple):
    """Both addresses of a link to a peer, and the interface between them."""

    own: Literal
    peer: Literal
    interface: str
    returns: bool | None
    label: str
    """The name of the peer."""


def packets(corosync: Corosync, host: Host) -> tuple[Packet, ...]:
    """All packets of the links, to and from each peer with a known address."""
    found: list[Packet] = []
    casts = _casts(corosync)
    for link in corosync.links:
        if not 0 < link.port <= 65535:
            continue
        service = f"link {link.number}"
        others = tuple(ends(link, host))
        for end in others:
            found += _link(corosync, link, end, service)
            cast = casts.get(link.number)
            if cast and cast.family == end.own.family:
                found += _cast(link, end, cast, service)
        if others and corosync.transport != "knet":
            own = others[0].own
            found += _link(corosync, link, End(own, own, LOOPBACK, True, ITSELF), service)
    return tuple(dict.fromkeys(found))


def ends(link: Link, host: Host) -> Iterator[End]:
    """The link to each peer. Peers with an unknown address (unresolved names) are left out."""
    own = [
        _literal(member.address, host)
        for member in link.members
        if member.node.position == host.node.position
    ]
    if not own or own[0] is None:
        return
    for member in link.members:
        peer = _literal(member.address, host)
        if member.node.position == host.node.position or peer is None:
            continue
        if peer.family == own[0].family and peer != own[0]:
            yield end(host, own[0], peer, member.node.label)


def end(host: Host, own: Literal, peer: Literal, label: str) -> End:
    interface = host.interfaces.get(own, "")
    back = host.returns.get((own, peer))
    return End(own, peer, interface, back == interface if back and interface else None, label)


def _literal(found: Literal | address.Name | None, host: Host) -> Literal | None:
    return host.names.get(found.text) if isinstance(found, address.Name) else found


def pair(
    end: End,
    protocol: str,
    from_port: Ports,
    to_port: Ports,
    service: str,
    *,
    replies: bool = False,
) -> Iterator[Packet]:
    """One packet in each direction, with the same kinds of ports."""
    yield Packet(
        Direction.IN,
        protocol,
        end.peer,
        end.own,
        from_port,
        to_port,
        end.interface,
        returns=end.returns,
        replies=replies,
        service=service,
        peer=end.label,
    )
    yield Packet(
        Direction.OUT,
        protocol,
        end.own,
        end.peer,
        from_port,
        to_port,
        end.interface,
        replies=replies,
        service=service,
        peer=end.label,
    )


def _link(corosync: Corosync, link: Link, end: End, service: str) -> Iterator[Packet]:
    own = port(link.port)
    if corosync.transport == "knet":
        entry = link.keys.get("knet_transport")
        if entry and entry.text == "sctp":
            yield from pair(end, "sctp", EPHEMERAL, own, service)
        else:
            yield from pair(end, "udp", own, own, service, replies=True)
    elif corosync.transport == "udpu":
        yield from pair(end, "udp", own, own, f"token of {service}")
        yield from pair(end, "udp", EPHEMERAL, own, f"messages of {service}")
    elif link.port > 1:
        yield from pair(end, "udp", port(link.port - 1), own, f"token of {service}")


def _casts(corosync: Corosync) -> dict[int, Literal]:
    """The address to which udp sends for all nodes at once, by link number."""
    if corosync.transport != "udp":
        return {}
    by_port = {claim.port: claim.what for claim in groups(corosync)}
    return {link.number: by_port[link.port] for link in corosync.links if link.port in by_port}


def _cast(link: Link, end: End, cast: Literal, service: str) -> Iterator[Packet]:
    kind = Cast.BROADCAST if cast == BROADCAST else Cast.MULTICAST
    for one in pair(end, "udp", port(link.port - 1), port(link.port), f"messages of {service}"):
        # Sent to the group, the packet is the same for every peer.
        peer = one.peer if one.direction is Direction.IN else ""
        yield one._replace(destination=cast, cast=kind, peer=peer)


# The traffic of other parts of a cluster: the services that a configuration may use, with their
# ports.
#
# Ports according to IANA and the source code: pcsd 2224, corosync-qnetd 5403, pacemaker_remote 3121,
# booth 9929, dlm 21064.


class Service(NamedTuple):
    name: str
    protocol: str
    port: int
    incoming: bool
    """Whether peers connect to this node."""
    outgoing: bool
    """Whether this node connects to peers."""
    own_port: bool = False
    """Whether it sends from the same port, so that replies arrive there."""


PCSD = Service("pcsd", "tcp", 2224, True, True)
QNETD = Service("qnetd", "tcp", 5403, False, True)
REMOTE = Service("pacemaker_remote", "tcp", 3121, False, True)
"""As seen from a cluster node: the cluster connects to the remote node."""
REMOTE_NODE = Service("pacemaker_remote", "tcp", 3121, True, False)
"""As seen from the remote node."""
BOOTH = Service("booth", "udp", 9929, True, True, own_port=True)
DLM = Service("dlm", "tcp", 21064, True, True)
DLM_SCTP = Service("dlm", "sctp", 21064, True, True)
"""dlm with more than one ring or link."""
SERVICES = (PCSD, QNETD, REMOTE, REMOTE_NODE, BOOTH, DLM, DLM_SCTP)


def service_packets(service: Service, between: Iterable[End]) -> Iterator[Packet]:
    """The packets that open a service's connections to these peers."""
    to = port(service.port)
    away: Ports = to if service.own_port else EPHEMERAL
    for one in between:
        found = pair(one, service.protocol, away, to, service.name, replies=service.own_port)
        for packet in found:
            if service.incoming if packet.direction is Direction.IN else service.outgoing:
                yield packet


def first_link(corosync: Corosync, host: Host) -> tuple[End, ...]:
    """The addresses for each peer on the lowest link, which services use unless names resolve
    differently."""
    found: dict[str, End] = {}
    for link in corosync.links:
        for one in ends(link, host):
            found.setdefault(one.label, one)
    return tuple(found.values())


def helpers(corosync: Corosync, host: Host, *, pcsd: bool, dlm: bool) -> Iterator[Packet]:
    """Traffic other than corosync's own. `pcsd`, `dlm`: whether the cluster uses them."""
    yield from qnetd(corosync, host)
    peers = first_link(corosync, host)
    if pcsd:
        yield from service_packets(PCSD, peers)
    if dlm:
        yield from service_packets(DLM if len(corosync.links) < 2 else DLM_SCTP, peers)


def qnetd(corosync: Corosync, host: Host) -> tuple[Packet, ...]:
    """The connection to the quorum device's host, from the local address that reaches it."""
    name = corosync.text("quorum.device.net.host")
    if corosync.text("quorum.device.model") != "net" or not name:
        return ()
    parsed = address.parse(name)
    peer = host.names.get(name) if isinstance(parsed, address.Name) else parsed
    if peer is None:
        return ()
    number = strtol(corosync.text("quorum.device.net.port") or "") or QNETD.port
    own = _own(host, peer)
    if own is None or not 0 < number <= 65535:
        return ()
    there = end(host, own, peer, name)
    return tuple(service_packets(QNETD._replace(port=number), (there,)))


def _own(host: Host, peer: Literal) -> Literal | None:
    for own, other in host.returns:
        if other == peer:
            return own
    return next((own for own in host.interfaces if _likely(own, peer)), None)


def _likely(own: Literal, peer: Literal) -> bool:
    return own.family == peer.family and not own.loopback
