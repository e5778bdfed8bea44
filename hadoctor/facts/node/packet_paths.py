"""How far corosync's packets get between this node and each other one, and the limits of these paths."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.node.network import Route, Routes, Sockets
from hadoctor.facts.node.pings import Ping, Pings
from hadoctor.facts.node.running import RunningMap, RunningNode, number
from hadoctor.facts.node.traffic import Capture, Exchange, Flow, Refusal, Traffic
from hadoctor.model import corosync
from hadoctor.model.address import Literal, parse
from hadoctor.model.corosync import Corosync

# How far corosync's packets get between this node and each other one.

ORIGIN = "packet headers"
REPEATED = 2
"""Packets. A single one may have passed just as the counting began or ended."""
USUAL_PORTS = range(5000, 6000)


class Trail(NamedTuple):
    """The packets from and to one node on one link."""

    name: str
    nodeid: int
    route: Route
    port: int
    member: bool = False
    arrived: int = 0
    """At an interface of this node, for corosync's address and port."""
    passed: int | None = None
    """Those that got through the firewall; None for SCTP."""
    accepted: int | None = None
    """Pings and answers that knet counted; None for other transports."""
    left: int | None = None
    """Ours, through an interface; None if none had to, or they would not be visible."""
    silent: bool = False
    """Whether a corosync on that node would have sent something in this time, but nothing came."""
    incoming: Flow | None = None
    astray: Flow | None = None
    """What its corosync sends instead, to a port or multicast address that is not ours."""
    rewritten: str = ""
    """The source address that our packets leave with, if it is not corosync's."""
    alias: str = ""
    """The source address that its packets come with, if that is not the one in the nodelist."""
    refusal: Refusal | None = None
    multicast: bool = False
    """Whether its packets to our multicast address arrive."""
    answered: bool = False
    """Whether knet got answers to its pings."""
    transport: str = ""
    """The one that its source ports point to, if that is not ours."""
    at_fault: bool = False
    """In the data of a finding: whether the defect is on the other node's side."""

    @property
    def dropped(self) -> int:
        return 0 if self.passed is None else max(0, self.arrived - self.passed)

    @property
    def rejected(self) -> bool:
        return self.accepted == 0 and (self.passed or 0) >= REPEATED


class Trails(NamedTuple):
    trails: tuple[Trail, ...] = ()
    strangers: tuple[Flow, ...] = ()
    """Packets that reach corosync's sockets from hosts outside the nodelist."""
    seconds: float = 0.0
    counters: Mapping[str, int] = {}

    @staticmethod
    def derived(facts: Facts) -> Trails | Unknown:
        traffic, running = facts.get(Traffic), facts.get(RunningMap)
        if isinstance(traffic, Unknown):
            return traffic
        if isinstance(running, Unknown):
            return _as_configured(traffic, facts) if running.kind is Missing.NO_ANSWER else running
        if not traffic.capture.seconds:
            return Trails()
        routes, sockets = facts.get(Routes), facts.get(Sockets)
        ways = list(paths(running, Routes(()) if isinstance(routes, Unknown) else routes))
        strangers = _strangers(traffic.capture, running, ways)
        used = None if isinstance(sockets, Unknown) else {one.port for one in sockets.udp}
        usual = {running.group, *(route.peer for _, route in ways)}
        ports = {running.port(link) for link in running.links}
        sent = (flow for flow in traffic.capture.flows if flow.outgoing and flow.port in ports)
        detour = any(one.target not in usual for one in sent)
        trails = tuple(
            _trail(node, route, running, traffic, used, strangers, detour=detour)
            for node, route in (ways if traffic.followed else ())
        )
        aliases = {trail.alias for trail in trails}
        others = tuple(stranger for stranger in strangers if stranger.source not in aliases)
        return Trails(trails, others, traffic.capture.seconds, traffic.counters)

    @property
    def at_socket(self) -> bool:
        """Returns whether corosync's sockets have dropped packets."""
        return self.counters.get("SocketDrops", 0) >= REPEATED

    def to(self, name: str) -> tuple[Trail, ...]:
        return tuple(trail for trail in self.trails if trail.name == name)


def _as_configured(traffic: Traffic, facts: Facts) -> Trails | Unknown:
    """For a daemon that does not answer. It may send nothing at all, so only the kernel's errors
    show that its packets cannot leave."""
    conf, routes, capture = facts.get(Corosync), facts.get(Routes), traffic.capture
    if isinstance(conf, Unknown):
        return conf
    if isinstance(routes, Unknown):
        return routes
    ports = {link.number: link.port for link in conf.links}
    names = {entry.text: node.label for node in conf.nodes for entry in node.addresses.values()}
    errors = sum(traffic.counters.get(f"Udp{six}SndbufErrors", 0) for six in ("", "6"))
    failing = capture.complete and errors >= REPEATED
    trails = []
    for route in (
        route for route in routes.routes if route.link in ports and route.listed in names
    ):
        port = ports[route.link]
        theirs = [f for f in _from(capture, route) if (f.target, f.port) == (route.own, port)]
        passed, left = _passed(capture, route, port), _count(_to(capture, route, port))
        trails.append(
            Trail(
                names[route.listed],
                0,
                route,
                port,
                arrived=max(passed, _count(theirs)),
                passed=passed if capture.complete and not any(f.sctp for f in theirs) else None,
                left=left if left or (failing and _would_show(route, traffic)) else None,
                incoming=theirs[0] if theirs else None,
            )
        )
    # While some packets leave, the daemon need not have tried to send the others.
    if any(trail.left for trail in trails):
        trails = [trail._replace(left=trail.left or None) for trail in trails]
    return Trails(tuple(trails), (), capture.seconds, traffic.counters)


def _from(capture: Capture, route: Route) -> list[Flow]:
    return [flow for flow in capture.flows if not flow.outgoing and flow.source == route.peer]


def _to(capture: Capture, route: Route, port: int) -> list[Flow]:
    return [
        flow
        for flow in capture.flows
        if flow.outgoing and (flow.target, flow.port) == (route.peer, port)
    ]


def _passed(capture: Capture, route: Route, port: int) -> int:
    return sum(p.packets for p in capture.passed if (p.source, p.port) == (route.peer, port))


def _count(flows: list[Flow]) -> int:
    return sum(flow.packets for flow in flows)


def paths(running: RunningMap, routes: Routes) -> Iterator[tuple[RunningNode, Route]]:
    """To each other node of the running nodelist whose address is known."""
    itself, known = (
        running.member(running.own_id),
        {(route.link, route.listed): route for route in routes.routes},
    )
    for node in (node for node in running.nodes if itself and node != running.own):
        member = running.member(node.nodeid)
        for link, text in running.addresses(node).items():
            route, peer = known.get((link, text)), parse(text)
            if member and not isinstance(peer, Literal):
                # The name may have had another address when corosync started.
                peer = parse(member.addresses.get(link, ""))
            if route and (not isinstance(peer, Literal) or str(peer) == route.peer):
                yield node, route
            elif itself and link in itself.addresses and isinstance(peer, Literal):
                yield node, Route(link, itself.addresses[link], str(peer))


def _strangers(
    capture: Capture, running: RunningMap, ways: list[tuple[RunningNode, Route]]
) -> tuple[Flow, ...]:
    """None unless the addresses of all nodes are known."""
    listed = sum(len(running.addresses(node)) for node in running.nodes if node != running.own)
    if not ways or len(ways) < listed:
        return ()
    own = {route.own for _, route in ways}
    known = own | {route.peer for _, route in ways}
    passed = {(one.source, one.port) for one in capture.passed}
    return tuple(
        flow
        for flow in capture.flows
        if not flow.outgoing and flow.source not in known and (flow.source, flow.port) in passed
        if flow.target in own or flow.target == running.group
    )


def _trail(
    node: RunningNode,
    route: Route,
    running: RunningMap,
    traffic: Traffic,
    used: set[int] | None,
    strangers: tuple[Flow, ...],
    *,
    detour: bool,
) -> Trail:
    """`detour`: whether corosync sends to an address that is not known as a node's."""
    capture, port = traffic.capture, running.port(route.link)
    theirs = _from(capture, route)
    right = [f for f in theirs if f.port == port and f.target in (route.own, running.group)]
    ours, passed = _to(capture, route, port), _passed(capture, route, port)
    knet = next(
        (exchange for exchange in traffic.exchanges if exchange[:2] == (node.nodeid, route.link)),
        None,
    )
    arrived = max(passed, _count(right))
    long_enough = capture.complete and capture.seconds >= 2 * running.ping_interval(route.link)
    astray = None if arrived else next((f for f in theirs if _astray(f, port, used)), None)
    same_host = (
        stranger.source
        for stranger in strangers
        if stranger.mac == route.mac != "" and not route.gateway
    )
    alias = "" if arrived else next(same_host, "")
    left = _count(ours)
    due = long_enough and not detour and _must_leave(route, running, traffic, knet)
    return Trail(
        node.name,
        node.nodeid,
        route,
        port,
        node.nodeid in running.joined,
        arrived,
        passed if capture.complete and not any(one.sctp for one in right) else None,
        knet.accepted if knet else None,
        left if left or due else None,
        # With the other transports, only one node of each ring calls those outside.
        bool(knet) and long_enough and not (arrived or astray or alias or (knet and knet.accepted)),
        right[0] if right else None,
        astray,
        next((one.source for one in ours if all(f.source != route.own for f in ours)), ""),
        alias,
        next(
            (
                refusal
                for refusal in capture.refusals
                if refusal[2:4] == (route.peer, port) and refusal.sender != route.own
            ),
            None,
        ),
        any(one.target == running.group for one in right),
        bool(knet and knet.answered),
        "" if node.nodeid in running.joined else _other_transport(right, capture, running),
    )


def _other_transport(flows: list[Flow], capture: Capture, running: RunningMap) -> str:
    """knet sends from the port that it sends to. udpu does so only with the token, and calls
    other rings from any port."""
    if sum(flow.packets for flow in flows if not flow.sctp) < REPEATED:
        return ""
    like_knet = all(flow.source_port == flow.port for flow in flows)
    if running.transport == "knet":
        return "" if like_knet else "udp or udpu"
    # The ring may have formed just before the listening.
    token = any(
        flow.outgoing and flow.source_port == flow.port and flow.target != flow.source
        for flow in capture.flows
    )
    return "knet" if running.transport == "udpu" and like_knet and not token else ""


def _astray(flow: Flow, port: int, used: set[int] | None) -> bool:
    """Returns whether it looks like corosync's: knet sends from the port that it sends to, multicast from
    the one below, udpu from any."""
    target = parse(flow.target)
    if flow.packets < REPEATED or min(flow.port, flow.source_port) < 1024:
        return False
    if isinstance(target, Literal) and (target.multicast or flow.target == "255.255.255.255"):
        return flow.port == port or flow.source_port == flow.port - 1
    unused = used is not None and flow.port not in used and flow.port != port
    return unused and (flow.source_port == flow.port or flow.port in USUAL_PORTS)


def _must_leave(route: Route, running: RunningMap, traffic: Traffic, knet: Exchange | None) -> bool:
    sending = knet.sent > 0 if knet else running.transport == "udpu" and len(running.joined) == 1
    return sending and _would_show(route, traffic)


def _would_show(route: Route, traffic: Traffic) -> bool:
    """Packets to a host that does not answer ARP requests stay in the kernel."""
    waiting = route.unanswered or (route.gateway or route.peer) in traffic.unresolved
    return bool(route.interface) and not (waiting or traffic.encrypted)


# The measured paths, with the limits that corosync sets for them.

NOT_MEASURED = Unknown("needs test packets: hadoctor diagnose --probe", Missing.NOT_GIVEN)
HEAVY = 0.2
"""The share of lost pings at which knet's links go down, and rings break."""


class OnPath(NamedTuple):
    """The data of a finding about the paths from one node to those that it names."""

    owner: bool = False
    """Whether it is about the address of the named node, which knows that better."""


class Measured(NamedTuple):
    pings: Pings
    corosync: Corosync
    token: int
    """In milliseconds; from the file if the daemon does not answer."""

    @staticmethod
    def derived(facts: Facts) -> Measured | Unknown:
        pings, corosync, running = facts.get(Pings), facts.get(Corosync), facts.get(RunningMap)
        if isinstance(pings, Unknown):
            return NOT_MEASURED if pings.kind is Missing.NOT_GIVEN else pings
        if isinstance(corosync, Unknown):
            return corosync
        keys = {} if isinstance(running, Unknown) else running.keys
        token = number(keys.get("runtime.config.totem.token")) or corosync.timers.token
        # Facts of older releases have no names.
        names = {e.text: node.label for node in corosync.nodes for e in node.addresses.values()}
        named = (ping._replace(node=ping.node or names.get(ping.peer, "")) for ping in pings.pings)
        return Measured(pings._replace(pings=tuple(named)), corosync, token)

    def slow(self, ping: Ping) -> bool:
        return ping.round_trip > self.token / 10

    def ping_timeout(self, link: int) -> int:
        """knet's, in milliseconds; 0 for other transports."""
        keys = next((one.keys for one in self.corosync.links if one.number == link), {})
        return corosync.pings(keys, self.token).timeout if self.corosync.transport == "knet" else 0

    def too_slow(self, ping: Ping) -> bool:
        """Returns whether corosync cannot work over this path."""
        return ping.round_trip > min(self.ping_timeout(ping.link) or self.token / 2, self.token)

    @staticmethod
    def too_lossy(ping: Ping) -> bool:
        return ping.lossy and ping.sent - ping.received >= HEAVY * ping.sent

    def broken(self, ping: Ping) -> bool:
        return self.too_slow(ping) or self.too_lossy(ping)

    def without_spare(self, ping: Ping) -> bool:
        """Returns whether no other link to that node is known to work."""
        others = (one for one in self.pings.pings if one.node == ping.node and one is not ping)
        return not any(one.answered and not self.broken(one) for one in others)

    def by_link(self, faulty: Callable[[Ping], bool]) -> Iterator[tuple[list[Ping], list[Ping]]]:
        """For each link with faulty paths: those, and the others that were answered."""
        for link in sorted({ping.link for ping in self.pings.pings if faulty(ping)}):
            answered = [ping for ping in self.pings.pings if ping.link == link and ping.answered]
            yield list(filter(faulty, answered)), [one for one in answered if not faulty(one)]
