"""A packet, with the properties that firewall rules can check from its headers."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.model.address import Literal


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
        """Whether the node sends it to itself."""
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
