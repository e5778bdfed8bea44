"""A packet, with the properties that firewall rules can check from its headers."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.model.address import IpLiteral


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
