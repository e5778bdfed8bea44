"""Facts about the network of a node: routes, sockets, names, interfaces, and what may drop its packets."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import VARYING, Field, Nature, Topic, compared, varying
from hadoctor.facts.interfaces import Interface, Interfaces

# How packets leave this host: to the other nodes (`ip -j route get ADDRESS from OWN` and
# `ip -j neigh`), and the networks that it is in.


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
        """Returns whether the kernel has failed to find the hardware address of the next hop."""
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


# The UDP sockets of the node, by `ss -H -a -u -n -p`, or by /proc/net/udp and udp6.


class UdpSocket(NamedTuple):
    address: str
    """The local address that it is bound to; 0.0.0.0 and :: mean all."""
    port: int
    interface: str = ""
    """Its interface, if it is bound to one."""
    process: str = ""
    """Its process; empty if unknown (needs root)."""
    pid: int = 0


@varying
class Sockets(NamedTuple):
    udp: tuple[UdpSocket, ...]

    def on(self, port: int) -> tuple[UdpSocket, ...]:
        return tuple(s for s in self.udp if s.port == port)


# How the node resolves the names of the cluster, using all sources in nsswitch.conf.


@compared(
    "name {name}",
    addresses="address {}",
    why=VARYING,
    timeout=Field("lookup timed out", Nature.STATE),
)
class Answer(NamedTuple):
    name: str
    addresses: tuple[str, ...] = ()
    """The preferred address first. None if the name does not resolve."""
    why: str = ""
    """The resolver's error message."""
    seconds: float = 0.0
    """How long it took."""
    timeout: bool = False
    """Whether the resolver did not answer in time, so that nothing is known about the name."""


@compared(topic=Topic.NETWORK, answers=Field(partial=True))
class Names(NamedTuple):
    """The names in the nodelist including node names, the host's own name, and that of the quorum
    device's server."""

    answers: tuple[Answer, ...]

    def of(self, name: str) -> Answer | None:
        """The result for a name, regardless of upper and lower case."""
        wanted = name.lower()
        return next((answer for answer in self.answers if answer.name.lower() == wanted), None)


# Error counters of the interfaces with an address of the host, and the bonds below them.


@compared("port {name}")
class Port(NamedTuple):
    """An interface in a bond, according to /proc/net/bonding."""

    name: str
    up: bool


@compared("bond {name}")
class Bond(NamedTuple):
    name: str
    ports: tuple[Port, ...] = ()


class Carrier(NamedTuple):
    """From /sys/class/net. `errors` and `drops` count packets since the interface was created."""

    name: str
    errors: Mapping[str, int] = {}
    """The errors by kind (rx_errors, tx_errors, rx_crc_errors …)."""
    new: Mapping[str, int] = {}
    """The errors within the last `seconds`; counters that did not change are left out."""
    losses: int = 0
    """How often it has lost its carrier."""
    bonds: tuple[str, ...] = ()
    """The bonds that it is or is built on."""


@compared(topic=Topic.NETWORK, carriers=VARYING)
class Carriers(NamedTuple):
    """The interfaces with addresses from corosync.conf."""

    carriers: tuple[Carrier, ...] = ()
    bonds: tuple[Bond, ...] = ()
    seconds: float = 0.0

    def get(self, name: str) -> Carrier | None:
        return next((carrier for carrier in self.carriers if carrier.name == name), None)


class SomeInterfaces(NamedTuple):
    """Unlike `Interfaces`, it says nothing about the addresses that it leaves out."""

    interfaces: tuple[Interface, ...]

    @staticmethod
    def derived(facts: Facts) -> SomeInterfaces | Unknown:
        every = facts.get(Interfaces)
        return every if isinstance(every, Unknown) else SomeInterfaces(every.interfaces)


# The programs that bring up the interfaces of the cluster's links, and whether the boot waits for them.


@compared("interface {interface}", manager="managed by", origin=VARYING, line=VARYING)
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


@compared(waits="unit {} that waits for the network", known=VARYING)
class NetworkSetup(NamedTuple):
    links: tuple[LinkSetup, ...] = ()
    waits: tuple[str, ...] = ()
    """The enabled units that make network-online.target wait for interfaces."""
    known: bool = True
    """Whether the units could be checked."""


# The kernel's table of connections, which stateful firewall rules and NAT use.


@compared("connection tracking", Topic.NETWORK, entries=VARYING)
class Conntrack(NamedTuple):
    entries: int = 0
    limit: int = 0
    """0 if the kernel tracks no connections, or any number of them."""


# IPsec policies that drop packets at this moment: `ip xfrm policy` and /proc/net/xfrm_stat.


class Policy(NamedTuple):
    direction: str
    """in or out."""
    source: str
    destination: str
    """Networks, e.g. 10.0.0.0/24."""
    blocks: bool = False
    """Whether it drops all packets, instead of requiring that they are protected."""


class Ipsec(NamedTuple):
    dropping: tuple[Policy, ...] = ()
    """The kernel counts drops for each kind of policy, so not each of these need be at fault."""


# Queueing disciplines that disturb packets on purpose: `tc qdisc show`.


@compared("traffic control '{effect}' on {interface}", parent=VARYING)
class Qdisc(NamedTuple):
    interface: str
    parent: str
    """As tc takes it: "root", or e.g. "parent 1:3"."""
    effect: str
    """In the words of tc: "netem delay 200ms loss 30%", "blackhole"."""


@compared(topic=Topic.NETWORK)
class Qdiscs(NamedTuple):
    disturbing: tuple[Qdisc, ...] = ()


# What the guest agent of Google Cloud does with the addresses of load balancers.


@compared("guest agent", Topic.RESOURCES, forwards="adds local routes", routes=VARYING)
class GuestAgent(NamedTuple):
    """Empty outside Google Cloud."""

    forwards: bool = False
    """Whether it is installed, and its settings let it add a local route for each such address."""
    routes: tuple[NetworkRoute, ...] = ()
    """The local routes that it has added."""
