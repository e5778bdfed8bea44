"""Defines the facts about how packets leave this host: its routes to the other nodes, and its networks."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import (
    NOT_COMPARED,
    Field,
    Nature,
    SymptomTopic,
    compared,
    never_compared,
)
from hadoctor.facts.interfaces import Interface, Interfaces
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


class UdpSocket(NamedTuple):
    address: str
    """The local address that it is bound to; 0.0.0.0 and :: mean all."""
    port: int
    interface: str = ""
    """Its interface, if it is bound to one."""
    process: str = ""
    """Its process; empty if unknown (needs root)."""
    pid: int = 0


@never_compared
class Sockets(NamedTuple):
    udp: tuple[UdpSocket, ...]

    def on(self, port: int) -> tuple[UdpSocket, ...]:
        return tuple(socket for socket in self.udp if socket.port == port)


@compared(
    "name {name}",
    addresses="address {}",
    why=NOT_COMPARED,
    unanswered=NOT_COMPARED,
    timeout=Field("lookup timed out", Nature.STATE),
)
class Answer(NamedTuple):
    """The result of resolving one name."""

    name: str
    addresses: tuple[str, ...] = ()
    """The addresses, the preferred one first; empty if the name does not resolve."""
    why: str = ""
    """The resolver's error message."""
    seconds: float = 0.0
    """How long the lookup took."""
    timeout: bool = False
    """Whether the resolver did not answer in time, so that nothing is known about the name."""
    unanswered: bool = False
    """Whether the resolver gave up because no name server answered (EAI_AGAIN)."""


@compared(
    topic=SymptomTopic.NETWORK,
    answers=Field(may_be_incomplete=True),
    servers=NOT_COMPARED,
    sources=NOT_COMPARED,
)
class Names(NamedTuple):
    """The lookups of the cluster's names: the addresses and node names in the nodelist, the host's own
    name, and that of the quorum device's server."""

    answers: tuple[Answer, ...]
    servers: tuple[str, ...] | None = None
    """The name servers in /etc/resolv.conf. Like `sources`, it is only read if a lookup fails or is slow."""
    sources: tuple[str, ...] = ()
    """The services in the line `hosts:` of /etc/nsswitch.conf, such as files and dns."""

    @property
    def asks_files_first(self) -> bool:
        return self.sources[:1] == ("files",)

    @property
    def server_advice(self) -> str:
        """Returns what to do if the name servers give no answer."""
        if self.servers == ():
            return "add a name server to /etc/resolv.conf, which has none"
        if self.servers == ("127.0.0.53",):
            return "check the name servers of systemd-resolved (resolvectl status)"
        listed = f" ({', '.join(self.servers)})" if self.servers else ""
        return f"check the name servers in /etc/resolv.conf{listed}"

    def of(self, name: str) -> Answer | None:
        """Returns the result for a name, ignoring case."""
        wanted = name.lower()
        return next((answer for answer in self.answers if answer.name.lower() == wanted), None)


@compared("port {name}")
class Port(NamedTuple):
    """An interface in a bond, according to /proc/net/bonding."""

    name: str
    up: bool


@compared("bond {name}")
class Bond(NamedTuple):
    name: str
    ports: tuple[Port, ...] = ()


@stored_as(recent_errors="new", carrier_losses="losses")
class Carrier(NamedTuple):
    """The counters of an interface from /sys/class/net. `errors` counts packets since the interface was
    created."""

    name: str
    errors: Mapping[str, int] = {}
    """The errors by kind (rx_errors, tx_errors, rx_crc_errors …)."""
    recent_errors: Mapping[str, int] = {}
    """The errors within the last `Carriers.seconds`; counters that did not change are left out."""
    carrier_losses: int = 0
    """How often it has lost its carrier."""
    bonds: tuple[str, ...] = ()
    """The bonds that carry its traffic: the interface itself, or those below it."""


@compared(topic=SymptomTopic.NETWORK, carriers=NOT_COMPARED)
class Carriers(NamedTuple):
    """The interfaces with addresses from corosync.conf."""

    carriers: tuple[Carrier, ...] = ()
    bonds: tuple[Bond, ...] = ()
    seconds: float = 0.0
    """The time between the two readings of the counters."""

    def get(self, name: str) -> Carrier | None:
        return next((carrier for carrier in self.carriers if carrier.name == name), None)


class SomeInterfaces(NamedTuple):
    """A list of interfaces that may be incomplete. Unlike `Interfaces`, it does not prove that the host
    lacks an address."""

    interfaces: tuple[Interface, ...]

    @staticmethod
    def derived(facts: Facts) -> SomeInterfaces | Unknown:
        interfaces = facts.get(Interfaces)
        return (
            interfaces if isinstance(interfaces, Unknown) else SomeInterfaces(interfaces.interfaces)
        )


@compared("interface {interface}", manager="managed by", origin=NOT_COMPARED, line=NOT_COMPARED)
class LinkSetup(NamedTuple):
    """An interface with an address from the nodelist."""

    interface: str
    manager: str = ""
    """networkd, NetworkManager, ifupdown; empty if unknown."""
    hotplug: bool = False
    """ifupdown: `allow-hotplug` without `auto`, so the boot does not wait for it."""
    optional: bool = False
    """networkd: RequiredForOnline=no (netplan: `optional: true`), so the boot does not wait for it."""
    origin: str = ""
    """The file and line with one of these settings."""
    line: str = ""
    """The text of that line."""


@compared(wait_online_units="unit {} that waits for the network", units_known=NOT_COMPARED)
@stored_as(wait_online_units="waits", units_known="known")
class NetworkSetup(NamedTuple):
    links: tuple[LinkSetup, ...] = ()
    wait_online_units: tuple[str, ...] = ()
    """The enabled units that make network-online.target wait for interfaces."""
    units_known: bool = True
    """Whether the units could be checked."""


@compared("connection tracking", SymptomTopic.NETWORK, entries=NOT_COMPARED)
class Conntrack(NamedTuple):
    """The kernel's table of connections, which stateful firewall rules and NAT use."""

    entries: int = 0
    """The number of tracked connections."""
    limit: int = 0
    """The maximum number of entries; 0 if the kernel tracks no connections or has no limit."""


class Policy(NamedTuple):
    """An IPsec policy of the kernel."""

    direction: str
    """in or out."""
    source: str
    destination: str
    """`source` and `destination` are networks, e.g. 10.0.0.0/24."""
    blocks: bool = False
    """Whether it drops all packets, instead of requiring that they are protected."""


class Ipsec(NamedTuple):
    """The IPsec policies that drop packets now, from `ip xfrm policy` and /proc/net/xfrm_stat."""

    dropping: tuple[Policy, ...] = ()
    """The policies that may be dropping packets. The kernel only counts drops for each kind of policy, so
    some of these may be harmless."""


@compared("traffic control '{effect}' on {interface}", parent=NOT_COMPARED)
class Qdisc(NamedTuple):
    interface: str
    parent: str
    """The parent as an argument for tc: "root", or e.g. "parent 1:3"."""
    effect: str
    """In the words of tc: "netem delay 200ms loss 30%", "blackhole"."""


@compared(topic=SymptomTopic.NETWORK)
class Qdiscs(NamedTuple):
    """The queueing disciplines that delay or drop packets on purpose, from `tc qdisc show`."""

    disturbing: tuple[Qdisc, ...] = ()


@compared("guest agent", SymptomTopic.RESOURCES, forwards="adds local routes", routes=NOT_COMPARED)
class GuestAgent(NamedTuple):
    """The guest agent of Google Cloud. Elsewhere, the fields have their defaults."""

    forwards: bool = False
    """Whether the agent is installed, and its settings let it add a local route for each address of a load
    balancer."""
    routes: tuple[NetworkRoute, ...] = ()
    """The local routes that it has added."""
