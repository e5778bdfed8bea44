"""How packets leave this host: to the other nodes (`ip -j route get ADDRESS from OWN` and
`ip -j neigh`), and the networks that it is in."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, Field, Topic, compared


@compared(
    "route to {peer}", whole=VARYING, interface="interface", gateway="gateway", forbidden="blocked"
)
class Route(NamedTuple):
    link: int
    own: str
    """This node's address on the link."""
    peer: str
    """The other node's address on the link."""
    interface: str = ""
    """The outgoing interface; empty if there is no route."""
    gateway: str = ""
    """The next hop; empty if the peer is in the same network."""
    expected: str = ""
    """The interface with the own address, if the peer is in the network of that address; a host
    address (/32, /128) has no network."""
    why: str = ""
    """Why there is no route, in the kernel's words."""
    neighbour: str = ""
    """The kernel's state of the next hop (`ip neigh`): REACHABLE, STALE, FAILED, PERMANENT …"""
    mac: str = ""
    """The hardware address that the kernel has for the next hop."""
    written: str = ""
    """The peer as written in the nodelist, if that is a name or another form of the address."""
    forbidden: bool = False
    """Whether a route or rule of type blackhole, prohibit or unreachable is why there is no route."""

    @property
    def listed(self) -> str:
        return self.written or self.peer

    @property
    def unanswered(self) -> bool:
        """Whether the kernel has failed to find the hardware address of the next hop."""
        return self.neighbour in ("FAILED", "INCOMPLETE")


@compared(topic=Topic.NETWORK, routes=Field(partial=True))
class Routes(NamedTuple):
    """From each own address in the nodelist to each peer on the same link."""

    routes: tuple[Route, ...]


@compared("network {network} on {interface}")
class NetworkRoute(NamedTuple):
    """A route to a network, except the default route."""

    network: str
    """E.g. 10.0.0.0/24."""
    interface: str


@compared(topic=Topic.NETWORK | Topic.RESOURCES, routes=Field(moves=True))
class NetworkRoutes(NamedTuple):
    """The networks that can be reached without a router (`ip -j -4 route show scope link`), and all IPv6
    routes (`ip -j -6 route show`): the agent IPaddr2 looks for the network of its address in these."""

    routes: tuple[NetworkRoute, ...] = ()
