"""Works out from a capture how far corosync's packets get between this node and each other node."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.node.running_corosync import RunningMap, RunningNode
from hadoctor.facts.node.traffic import Capture, Exchange, Flow, Refusal, Traffic
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync

CAPTURE_ORIGIN = "packet headers"
"""What findings name as the source of their evidence, in place of a command."""
MIN_PACKETS = 2
"""The minimum number of packets that counts as evidence. A single one may have passed just as the counting
began or ended."""
MIN_DROPPED_SHARE = 0.1
"""The share of the arriving packets that the firewall must drop for that to count as evidence."""
USUAL_PORTS = range(5000, 6000)
"""The UDP ports around corosync's default of 5405, where a wrongly configured corosync is most likely to
send."""


class PacketPath(NamedTuple):
    """The packet path to one other node on one link: how many packets were seen at each stage, in both
    directions."""

    name: str
    """The name of the other node."""
    nodeid: int
    route: Route
    port: int
    """corosync's port on this link."""
    is_member: bool = False
    """Whether the other node is a member of this node's ring."""
    arrived: int = 0
    """The packets that reached an interface of this node, for corosync's address and port."""
    passed_firewall: int | None = None
    """The packets that got through the firewall; None for SCTP."""
    accepted: int | None = None
    """Pings and answers that knet counted; None for other transports."""
    left_host: int | None = None
    """The packets that left this node through an interface; None if none had to be sent, or they would not
    be visible."""
    silent: bool = False
    """Whether a corosync on that node would have sent something in this time, but nothing came."""
    incoming: Flow | None = None
    """A flow from the other node that is addressed to this node's corosync, if there is one."""
    misdirected: Flow | None = None
    """Packets that the other node's corosync sends to a port or multicast address that this node does not
    use."""
    rewritten_source: str = ""
    """The source address that this node's packets leave with, if it is not corosync's."""
    unlisted_source: str = ""
    """The source address that the other node's packets come with, if it is not the one in the nodelist."""
    refusal: Refusal | None = None
    """An ICMP error that another host returned for this node's packets."""
    multicast: bool = False
    """Whether the other node's packets to this node's multicast address arrive."""
    answered: bool = False
    """Whether knet got answers to its pings."""
    peer_transport: str = ""
    """The transport that the other node's source ports indicate, if it differs from this node's."""
    peer_at_fault: bool = False
    """In the data of a finding: whether the defect is on the other node's side."""

    @property
    def dropped(self) -> int:
        """Returns the number of packets that the firewall dropped."""
        return 0 if self.passed_firewall is None else max(0, self.arrived - self.passed_firewall)

    @property
    def is_filtered(self) -> bool:
        """Returns whether the firewall dropped enough packets to count as evidence. If some passed, one more
        dropped packet is required."""
        return self.dropped >= max(
            MIN_PACKETS + bool(self.passed_firewall), MIN_DROPPED_SHARE * self.arrived
        )

    @property
    def is_rejected_by_knet(self) -> bool:
        """Returns whether packets got through the firewall, but knet accepted none of them."""
        return self.accepted == 0 and (self.passed_firewall or 0) >= MIN_PACKETS


class PacketPaths(NamedTuple):
    """The packet paths to all other nodes, from a capture that lasted `seconds`."""

    trails: tuple[PacketPath, ...] = ()
    foreign_flows: tuple[Flow, ...] = ()
    """Packets that reach corosync's sockets from hosts outside the nodelist."""
    seconds: float = 0.0
    counters: Mapping[str, int] = {}
    """The kernel's error counters that grew during the capture: see `Traffic.counters`."""

    @staticmethod
    def derived(facts: Facts) -> PacketPaths | Unknown:
        traffic, running = facts.get(Traffic), facts.get(RunningMap)
        if isinstance(traffic, Unknown):
            return traffic
        if isinstance(running, Unknown):
            return (
                _paths_from_conf(traffic, facts) if running.kind is Missing.NO_ANSWER else running
            )
        if not traffic.capture.seconds:
            return PacketPaths()
        routes, sockets = facts.get(Routes), facts.get(Sockets)
        node_routes = list(
            peer_routes(running, Routes(()) if isinstance(routes, Unknown) else routes)
        )
        strangers = _flows_not_in_nodelist(traffic.capture, running, node_routes)
        bound_ports = (
            None if isinstance(sockets, Unknown) else {socket.port for socket in sockets.udp}
        )
        known_targets = {running.multicast_address, *(route.peer for _, route in node_routes)}
        ports = {running.port(link) for link in running.links}
        sent = (flow for flow in traffic.capture.flows if flow.outgoing and flow.port in ports)
        detour = any(flow.target not in known_targets for flow in sent)
        trails = tuple(
            _packet_path(node, route, running, traffic, bound_ports, strangers, detour=detour)
            for node, route in node_routes
            if traffic.traced_peers
        )
        aliases = {trail.unlisted_source for trail in trails}
        others = tuple(stranger for stranger in strangers if stranger.source not in aliases)
        return PacketPaths(trails, others, traffic.capture.seconds, traffic.counters)

    @property
    def has_socket_drops(self) -> bool:
        """Returns whether corosync's sockets have dropped packets."""
        return self.counters.get("SocketDrops", 0) >= MIN_PACKETS

    def to(self, name: str) -> tuple[PacketPath, ...]:
        """Returns the packet paths to the node with this name."""
        return tuple(trail for trail in self.trails if trail.name == name)


def _paths_from_conf(traffic: Traffic, facts: Facts) -> PacketPaths | Unknown:
    """Returns the packet paths according to corosync.conf, for a corosync that does not answer.

    Such a daemon may send nothing at all, so only the kernel's error counters show that its packets cannot
    leave."""
    conf, routes, capture = facts.get(Corosync), facts.get(Routes), traffic.capture
    if isinstance(conf, Unknown):
        return conf
    if isinstance(routes, Unknown):
        return routes
    ports = {link.number: link.port for link in conf.links}
    names = {entry.text: node.label for node in conf.nodes for entry in node.addresses.values()}
    errors = sum(traffic.counters.get(f"Udp{version}SndbufErrors", 0) for version in ("", "6"))
    failing = capture.complete and errors >= MIN_PACKETS
    trails = []
    for route in (
        route for route in routes.routes if route.link in ports and route.peer_in_nodelist in names
    ):
        port = ports[route.link]
        incoming = [
            flow
            for flow in _flows_from_peer(capture, route)
            if (flow.target, flow.port) == (route.source, port)
        ]
        passed, sent = (
            _count_passed(capture, route, port),
            _count_packets(_flows_to_peer(capture, route, port)),
        )
        trails.append(
            PacketPath(
                names[route.peer_in_nodelist],
                0,
                route,
                port,
                arrived=max(passed, _count_packets(incoming)),
                passed_firewall=passed
                if capture.complete and not any(flow.sctp for flow in incoming)
                else None,
                # That no packet left is evidence only if the kernel counted errors and the capture would
                # show them.
                left_host=sent
                if sent or (failing and _would_be_captured(route, traffic))
                else None,
                incoming=incoming[0] if incoming else None,
            )
        )
    # If packets leave on some paths, these may be the only ones on which the daemon has tried to send. A
    # count of 0 on the others then proves nothing, and becomes None.
    if any(trail.left_host for trail in trails):
        trails = [trail._replace(left_host=trail.left_host or None) for trail in trails]
    return PacketPaths(tuple(trails), (), capture.seconds, traffic.counters)


def _flows_from_peer(capture: Capture, route: Route) -> list[Flow]:
    return [flow for flow in capture.flows if not flow.outgoing and flow.source == route.peer]


def _flows_to_peer(capture: Capture, route: Route, port: int) -> list[Flow]:
    return [
        flow
        for flow in capture.flows
        if flow.outgoing and (flow.target, flow.port) == (route.peer, port)
    ]


def _count_passed(capture: Capture, route: Route, port: int) -> int:
    return sum(
        counted.packets
        for counted in capture.passed
        if (counted.source, counted.port) == (route.peer, port)
    )


def _count_packets(flows: list[Flow]) -> int:
    return sum(flow.packets for flow in flows)


def peer_routes(running: RunningMap, routes: Routes) -> Iterator[tuple[RunningNode, Route]]:
    """Yields the route on each link to each other node of the running nodelist whose address is known."""
    local_member, route_by_peer = (
        running.member(running.local_nodeid),
        {(route.link, route.peer_in_nodelist): route for route in routes.routes},
    )
    for node in (node for node in running.nodes if local_member and node != running.local_node):
        member = running.member(node.nodeid)
        for link, text in running.addresses(node).items():
            route, peer = route_by_peer.get((link, text)), parse(text)
            if member and not isinstance(peer, IpLiteral):
                # The name may have had another address when corosync started, so use the one that corosync
                # reports.
                peer = parse(member.addresses.get(link, ""))
            if route and (not isinstance(peer, IpLiteral) or str(peer) == route.peer):
                yield node, route
            elif local_member and link in local_member.addresses and isinstance(peer, IpLiteral):
                yield node, Route(link, local_member.addresses[link], str(peer))


def _flows_not_in_nodelist(
    capture: Capture, running: RunningMap, node_routes: list[tuple[RunningNode, Route]]
) -> tuple[Flow, ...]:
    """Returns the flows that reach corosync from hosts that are not in the nodelist; empty unless the
    addresses of all nodes are known."""
    listed = sum(
        len(running.addresses(node)) for node in running.nodes if node != running.local_node
    )
    local = {route.source for _, route in node_routes}
    # The only node of a cluster has no route to a peer.
    if len(running.nodes) == 1 and (member := running.member(running.local_nodeid)):
        local.update(member.addresses.values())
    if not local or len(node_routes) < listed:
        return ()
    known = local | {route.peer for _, route in node_routes}
    passed = {(counted.source, counted.port) for counted in capture.passed}
    return tuple(
        flow
        for flow in capture.flows
        if not flow.outgoing and flow.source not in known and (flow.source, flow.port) in passed
        if flow.target in local or flow.target == running.multicast_address
    )


def _packet_path(
    node: RunningNode,
    route: Route,
    running: RunningMap,
    traffic: Traffic,
    bound_ports: set[int] | None,
    strangers: tuple[Flow, ...],
    *,
    detour: bool,
) -> PacketPath:
    """Returns the packet path to one node on one link.

    `bound_ports` are the UDP ports in use on this host, and `strangers` the flows from hosts that are not in
    the nodelist. `detour` says that corosync sends to an address that is not known to belong to a node."""
    capture, port = traffic.capture, running.port(route.link)
    incoming = _flows_from_peer(capture, route)
    addressed = [
        flow
        for flow in incoming
        if flow.port == port and flow.target in (route.source, running.multicast_address)
    ]
    outgoing, passed = _flows_to_peer(capture, route, port), _count_passed(capture, route, port)
    knet = next(
        (
            exchange
            for exchange in traffic.exchanges
            if (exchange.nodeid, exchange.link) == (node.nodeid, route.link)
        ),
        None,
    )
    arrived = max(passed, _count_packets(addressed))
    # The absence of packets proves something only if the capture lasted for two of knet's pings.
    long_enough = capture.complete and capture.seconds >= 2 * running.ping_interval(route.link)
    astray = (
        None
        if arrived
        else next((flow for flow in incoming if _is_misdirected(flow, port, bound_ports)), None)
    )
    # Packets from an unknown address, but with the peer's hardware address, come from the peer itself.
    same_host = (
        stranger.source
        for stranger in strangers
        if stranger.mac == route.mac != "" and not route.gateway
    )
    alias = "" if arrived else next(same_host, "")
    sent = _count_packets(outgoing)
    must_send = long_enough and not detour and _must_leave(route, running, traffic, knet)
    return PacketPath(
        node.name,
        node.nodeid,
        route,
        port,
        is_member=node.nodeid in running.member_ids,
        arrived=arrived,
        passed_firewall=passed
        if capture.complete and not any(flow.sctp for flow in addressed)
        else None,
        accepted=knet.accepted if knet else None,
        left_host=sent if sent or must_send else None,
        # Only knet pings every node all the time. With the other transports, only one node of
        # each ring sends to the nodes outside of it, so silence proves nothing.
        silent=bool(knet)
        and long_enough
        and not (arrived or astray or alias or (knet and knet.accepted)),
        incoming=addressed[0] if addressed else None,
        misdirected=astray,
        rewritten_source=next(
            (
                flow.source
                for flow in outgoing
                if all(other.source != route.source for other in outgoing)
            ),
            "",
        ),
        unlisted_source=alias,
        refusal=next(
            (
                refusal
                for refusal in capture.refusals
                if (refusal.target, refusal.port) == (route.peer, port)
                and refusal.sender != route.source
            ),
            None,
        ),
        multicast=any(flow.target == running.multicast_address for flow in addressed),
        answered=bool(knet and knet.answered),
        peer_transport=""
        if node.nodeid in running.member_ids
        else _other_transport(addressed, capture, running),
    )


def _other_transport(flows: list[Flow], capture: Capture, running: RunningMap) -> str:
    """Returns the transport that the incoming flows indicate, if it differs from this node's.

    knet sends from the port that it sends to. udpu does so only with the token, and contacts other rings
    from any port."""
    if sum(flow.packets for flow in flows if not flow.sctp) < MIN_PACKETS:
        return ""
    like_knet = all(flow.source_port == flow.port for flow in flows)
    if running.transport == "knet":
        return "" if like_knet else "udp or udpu"
    # The ring may have formed just before the capture, so a udpu peer may be sending only the token, which
    # looks like knet. This node then sends the token too, from corosync's port to another host.
    sends_token = any(
        flow.outgoing and flow.source_port == flow.port and flow.target != flow.source
        for flow in capture.flows
    )
    return "knet" if running.transport == "udpu" and like_knet and not sends_token else ""


def _is_misdirected(flow: Flow, port: int, bound_ports: set[int] | None) -> bool:
    """Returns whether a flow looks like corosync's, but goes to the wrong port or multicast address. knet
    sends from the port that it sends to, multicast from the port below it, and udpu from any port."""
    target = parse(flow.target)
    # Ports below 1024 belong to system services.
    if flow.packets < MIN_PACKETS or min(flow.port, flow.source_port) < 1024:
        return False
    if isinstance(target, IpLiteral) and (target.multicast or flow.target == "255.255.255.255"):
        return flow.port == port or flow.source_port == flow.port - 1
    unused = bound_ports is not None and flow.port not in bound_ports and flow.port != port
    return unused and (flow.source_port == flow.port or flow.port in USUAL_PORTS)


def _must_leave(route: Route, running: RunningMap, traffic: Traffic, knet: Exchange | None) -> bool:
    """Returns whether corosync must have sent packets on this route that the capture would show."""
    # knet counts its pings. A udpu node that is alone keeps contacting all other nodes.
    sending = (
        knet.sent > 0 if knet else running.transport == "udpu" and len(running.member_ids) == 1
    )
    return sending and _would_be_captured(route, traffic)


def _would_be_captured(route: Route, traffic: Traffic) -> bool:
    """Returns whether the capture would show packets sent on this route. Packets to a host that does not
    answer ARP requests stay in the kernel, and IPsec hides packets."""
    waiting = route.is_next_hop_unresolved or (route.gateway or route.peer) in traffic.unresolved
    return bool(route.interface) and not (waiting or traffic.may_use_ipsec)
