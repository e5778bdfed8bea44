"""What this node knows about one that it misses. Each field says what was seen, or is empty."""

from collections.abc import Iterable
from itertools import product
from string import hexdigits
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Hosts, Interfaces
from hadoctor.facts.node.membership import Absent
from hadoctor.facts.node.network import Route
from hadoctor.facts.node.packet_paths import Trail, Trails
from hadoctor.facts.node.pings import Ping, Pings
from hadoctor.facts.node.traffic import CLOSED, UNREACHABLE
from hadoctor.finding import Note

FAST = 50.0
"""Milliseconds. No usual timeout is that short."""
AZURE = "12:34:56:78:9a:bc"
"""The hardware address of all neighbours there."""


class Evidence(NamedTuple):
    answers: str = ""
    """Its corosync answers ours: small packets pass in both directions."""
    accepted: str = ""
    """Our corosync accepts its packets."""
    arrive: str = ""
    """Its packets arrive at our interface, for the right address and port."""
    rejected: bool = False
    """Whether knet gets them, but accepts none. The other transports do not tell."""
    astray: str = ""
    """Its corosync sends to another port or group, or from another address."""
    silent: str = ""
    closed: str = ""
    """Its host says that nothing listens on the port."""
    no_route: str = ""
    host: str = ""
    """A host answers for its address now."""
    recent: str = ""
    """One did within the last minute."""
    nobody: str = ""
    unhindered: str = ""
    """Our packets leave, and this node drops none of its packets."""
    hindered: str = ""
    clean: str = ""
    """Pings show no loss, delay or limit of size."""
    disturbed: str = ""
    single: str = ""
    """Only one host answers for its address in time. A proxy may take longer."""
    contested: str = ""
    group: str = ""
    """Our multicast address, if we use one."""
    multicast: str = ""
    """Its multicast arrives. That says nothing about ours."""
    router: str = ""
    """The next hop on the way to it."""
    stranger: str = ""
    """A host outside the nodelist sends to us."""
    other_address: str = ""
    """The hosts file gives a reason to doubt its address."""
    unused_key: str = ""
    late: str = ""
    """Its corosync answers, but knet keeps the link down."""
    deaf: str = ""
    """It answers neither pings nor ARP probes; some clouds filter both."""
    twin: str = ""
    """Another node with its hardware address."""
    members: str = ""
    """The other members of our ring."""
    witness: str = ""
    """Nodes that we are connected to, but that stay out of our ring."""
    alone: bool = False
    """Whether there are several other nodes, and all fail in the same way."""

    @property
    def runs(self) -> str:
        """Returns why its corosync must be running."""
        return self.answers or self.accepted or self.arrive or self.astray

    @property
    def alive(self) -> str:
        return self.runs or self.closed or self.host

    @property
    def mute(self) -> str:
        """Returns why nothing above the link can be to blame."""
        return "" if self.alive else self.nobody or self.no_route

    @property
    def only_udp(self) -> bool:
        """Returns whether corosync's packets suffer, but pings do not."""
        return bool(self.late and self.clean)

    @property
    def translated(self) -> bool:
        """Returns whether the router on the way to it sends to our corosync in its place."""
        return bool(self.router) and self.router == self.stranger

    @property
    def kind(self) -> tuple[bool, ...]:
        """Equal for nodes that fail in the same way."""
        return tuple(map(bool, (self.answers, self.accepted, self.runs, self.closed, self.host)))

    @property
    def down(self) -> str:
        """Returns why nothing between the daemons can be to blame."""
        return self.mute or ("" if self.runs else self.closed)


def _first(texts: Iterable[str]) -> str:
    return next(iter(texts), "")


def _if(condition: object, text: str) -> str:
    return text if condition else ""


def gathered(gone: Absent, trails: Trails, pings: Pings | Unknown, group: str) -> Evidence:
    own = trails.to(gone.name)
    peers = dict.fromkeys(route.peer for route in (*gone.routes, *(one.route for one in own)))
    paths = [] if isinstance(pings, Unknown) else [p for p in map(pings.to, peers) if p]
    # Some clouds answer the kernel's ARP requests, but no ARP probes.
    reachable = [route.peer for route in gone.routes if route.neighbour == "REACHABLE"]
    empty = {path.peer for path in paths if path.macs == () and path.peer not in reachable}
    refusals = [one.refusal for one in own if one.refusal]
    # Errors of other kinds are findings of their own.
    closed = (
        refusal
        for refusal in refusals
        if refusal.kind == CLOSED and refusal.sender == refusal.target
    )
    return Evidence(
        answers=_if(gone.connected or any(one.answered for one in own), "its corosync answers"),
        accepted=_if(gone.one_way or any(o.accepted for o in own), "knet accepts its packets"),
        arrive=_if(any(one.arrived for one in own), "its packets arrive here"),
        rejected=any(one.rejected for one in own),
        astray=_if(any(one.astray or one.alias for one in own), "its corosync sends"),
        silent=_if(own and all(one.silent for one in own), "nothing comes from its address"),
        closed=_first(f"it says that port {one.port} is closed" for one in closed),
        no_route=_first(
            f"the router {refusal.sender} cannot reach it"
            for refusal in refusals
            if refusal.kind == UNREACHABLE
        ),
        host=_first(
            f"its host answers {'pings' if path.answered else 'ARP'}"
            for path in paths
            if path.answered or path.macs
        ),
        recent=_first(reachable),
        nobody=_if(
            gone.routes and all(route.unanswered or route.peer in empty for route in gone.routes),
            "nobody answers for its address",
        ),
        unhindered=_if(own and all(map(_unhindered, own)), "this node drops none of the packets"),
        hindered=_if(any(o.dropped > 1 or o.left == 0 for o in own), "this node drops packets"),
        clean=_if(paths and all(map(_clean, paths)), "pings of all sizes come back at once"),
        disturbed=_if(any(map(_disturbed, paths)), "pings suffer too"),
        single=_if(
            paths and all(len(path.macs or ()) == 1 for path in paths), "only one host answers"
        ),
        contested=_if(any(path.contested for path in paths), "several hosts answer"),
        group=group,
        multicast=_if(any(one.multicast for one in own), "its multicast arrives here"),
        router=_first(one.route.gateway for one in own if one.route.gateway),
        stranger=_first(stranger.source for stranger in trails.strangers),
        late=_if(
            not gone.connected and any(one.answered for one in own),
            "its corosync answers, but knet keeps the link down",
        ),
        deaf=_if(
            paths and all(path.macs == () for path in paths), "it answers neither pings nor ARP"
        ),
    )


def twin(gone: Absent, trails: Trails, interfaces: Interfaces | Unknown) -> str:
    """Another node with its hardware address. If there are more, a router answers for them."""
    own = () if isinstance(interfaces, Unknown) else interfaces.interfaces
    for route in (route for route in gone.routes if route.mac and route.mac != AZURE):
        same = {
            trail.name
            for trail in trails.trails
            if trail.name != gone.name and trail.route.mac == route.mac and not trail.route.gateway
        }
        if any(one.mac == route.mac and one.name == route.interface for one in own):
            same.add("this node")
        if len(same) == 1:
            return same.pop()
    return ""


def _unhindered(one: Trail) -> bool:
    return bool(one.left) and not one.rewritten and one.passed is not None and not one.dropped


def _clean(one: Ping) -> bool:
    return 0 < one.sent == one.received and not (one.limited or _disturbed(one))


def _disturbed(one: Ping) -> bool:
    return one.lossy or one.large_lost or one.round_trip >= FAST


def doubted(gone: Absent, hosts: Hosts | Unknown) -> tuple[str, tuple[Note, ...]]:
    """What the hosts file says against the address that corosync uses."""
    if isinstance(hosts, Unknown):
        return "", ()
    for route in gone.routes:
        for line in hosts.mappings(route.written):
            if str(line.literal) == route.peer:
                note = Note(line.address, f"the address of '{route.written}' comes from here")
                return "its address in the hosts file is out of date", (note,)
    for line, route in product(hosts.mappings(gone.name), gone.routes):
        other = str(line.literal)
        if _beside(other, route) and all(other != route.peer for route in gone.routes):
            text = f"it is {route.peer} in corosync.conf, but {other} in the hosts file"
            return text, (Note(line.address, "the other address"),)
    return "", ()


def _beside(address: str, route: Route) -> bool:
    """An address in another network proves nothing, as many clusters have a separate network."""
    return address.rstrip(hexdigits) == route.peer.rstrip(hexdigits)
