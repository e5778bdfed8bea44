"""Defines the facts about how packets leave this host: its routes to the other nodes, and its networks."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import (
    NOT_COMPARED,
    Field,
    SymptomTopic,
    compared,
)
from hadoctor.facts.stored_names import stored_as


@compared(
    "route to {peer}",
    other_fields=NOT_COMPARED,
    interface="interface",
    gateway="gateway",
    forbidden="blocked",
)
@stored_as(
    source="own",
    expected_interface="expected",
    why_unreachable="why",
    nodelist_text="written",
    neighbour_state="neighbour",
)
class Route(NamedTuple):
    """The route from this node to another one on a corosync link."""

    link: int
    source: str
    """This node's address on the link."""
    peer: str
    """The other node's address on the link."""
    interface: str = ""
    """The outgoing interface; empty if there is no route."""
    gateway: str = ""
    """The next hop; empty if the peer is in the same network."""
    expected_interface: str = ""
    """The interface that has this node's address, if the peer is in the network of that address. A host
    address (/32, /128) has no network."""
    why_unreachable: str = ""
    """Why there is no route, in the kernel's words."""
    neighbour_state: str = ""
    """The kernel's state of the next hop (`ip neigh`): REACHABLE, STALE, FAILED, PERMANENT …"""
    mac: str = ""
    """The hardware address that the kernel has for the next hop."""
    nodelist_text: str = ""
    """The peer as written in the nodelist, if that is a name or another form of the address."""
    forbidden: bool = False
    """Whether a route or rule of type blackhole, prohibit or unreachable is why there is no route."""

    @property
    def peer_in_nodelist(self) -> str:
        """Returns the peer as the nodelist has it."""
        return self.nodelist_text or self.peer

    @property
    def is_next_hop_unresolved(self) -> bool:
        """Returns whether the kernel has failed to find the hardware address of the next hop."""
        return self.neighbour_state in ("FAILED", "INCOMPLETE")


@compared(topic=SymptomTopic.NETWORK, routes=Field(may_be_incomplete=True))
class Routes(NamedTuple):
    """The routes from each of this node's addresses in the nodelist to each peer on the same link, from
    `ip -j route get ADDRESS from OWN` and `ip -j neigh`."""

    routes: tuple[Route, ...]


@compared("network {network} on {interface}")
class NetworkRoute(NamedTuple):
    """A route to a network, except the default route."""

    network: str
    """E.g. 10.0.0.0/24."""
    interface: str


@compared(
    topic=SymptomTopic.NETWORK | SymptomTopic.RESOURCES, routes=Field(moves_with_resources=True)
)
class NetworkRoutes(NamedTuple):
    """The networks that can be reached without a router (`ip -j -4 route show scope link`), and all IPv6
    routes (`ip -j -6 route show`): the agent IPaddr2 looks for the network of its address in these."""

    routes: tuple[NetworkRoute, ...] = ()


@compared("guest agent", SymptomTopic.RESOURCES, forwards="adds local routes", routes=NOT_COMPARED)
class GuestAgent(NamedTuple):
    """The guest agent of Google Cloud. Elsewhere, the fields have their defaults."""

    forwards: bool = False
    """Whether the agent is installed, and its settings let it add a local route for each address of a load
    balancer."""
    routes: tuple[NetworkRoute, ...] = ()
    """The local routes that it has added."""
