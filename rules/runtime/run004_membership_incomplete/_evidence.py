"""Collects what this node can observe about a peer that is missing from the cluster."""

import re
from collections.abc import Iterable
from itertools import product
from string import hexdigits
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.absent_nodes import REACHABLE_SECONDS, Absent, seconds_since_loss
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.packet_paths import PacketPath, PacketPaths
from hadoctor.facts.node.pings import Ping, Pings
from hadoctor.facts.node.routing import Route
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.traffic import CLOSED, UNREACHABLE
from hadoctor.finding import Note

SLOW_MS = 50.0
"""A round trip from this many milliseconds on counts as slow. No usual timeout is that short."""
FORGOTTEN_SECONDS = REACHABLE_SECONDS + 15
"""After this time, the kernel has given up on a silent neighbour, and no packet to it leaves any more."""
AZURE_MAC = "12:34:56:78:9a:bc"
"""The hardware address that all neighbours have on Azure."""


class PeerEvidence(NamedTuple):
    """The observations about one missing peer.

    Each text field describes what was observed, for the report, and is empty if it was not observed."""

    answers: str = ""
    """The peer's corosync answers ours, so small packets pass in both directions."""
    accepted: str = ""
    """Our corosync accepts the peer's packets."""
    packets_arrive: str = ""
    """The peer's packets arrive at our interface, for the right address and port."""
    rejected: bool = False
    """Whether knet receives the peer's packets but accepts none. The other transports do not show this."""
    misdirected: str = ""
    """The peer's corosync sends to another port or multicast group, or from another address."""
    silent: str = ""
    """The peer's corosync would have sent something during the capture, but nothing came."""
    port_closed: str = ""
    """The peer's host reports that nothing listens on the port."""
    no_route: str = ""
    """A router reports that it cannot reach the peer."""
    host_answers: str = ""
    """A host answers for the peer's address now."""
    answers_pings: bool = False
    """Whether that answer came to a ping. Unlike an ARP reply, it depends on the peer's ARP cache, routes
    and firewall."""
    asks_arp: str = ""
    """The peer's host answers no ARP requests, but its own arrive here."""
    host_answered_recently: str = ""
    """A host answered for the peer's address after the peer was lost."""
    arp_unanswered: str = ""
    """No host answers ARP requests for the peer's address."""
    not_dropped_here: str = ""
    """Our packets leave, and this node drops none of the peer's packets."""
    dropped_here: str = ""
    """This node drops the peer's packets, or its own never leave."""
    pings_clean: str = ""
    """Pings show no loss, delay or size limit."""
    pings_degraded: str = ""
    """Pings are lost or slow, or large ones do not come back."""
    single_mac: str = ""
    """Only one host answers for the peer's address in time. A proxy may take longer."""
    several_macs: str = ""
    """Several hosts answer for the peer's address."""
    multicast_group: str = ""
    """Our multicast address, if we use one."""
    multicast_arrives: str = ""
    """The peer's multicast arrives. That says nothing about ours."""
    router: str = ""
    """The next hop on the way to the peer."""
    unlisted_sender: str = ""
    """The address of a host outside the nodelist that sends to us."""
    other_address: str = ""
    """The reason, from the hosts file, why the peer's address may be wrong."""
    unused_key: str = ""
    """This node has an authkey, but its knet does not encrypt."""
    own_id_change: str = ""
    """How this node's ID has changed since it was last in a ring with the peer: 'from 2 to 12'."""
    answers_late: str = ""
    """The peer's corosync answers, but knet keeps the link down."""
    ignores_probes: str = ""
    """The peer answers neither pings nor ARP probes. Some clouds filter both."""
    same_mac_node: str = ""
    """The name of another node with the peer's hardware address."""
    members: str = ""
    """The other members of our ring."""
    connected_outsiders: str = ""
    """Nodes that we are connected to, but that stay out of our ring."""
    all_fail_alike: bool = False
    """Whether there are several other nodes, and all fail in the same way."""

    @property
    def corosync_runs(self) -> str:
        """Returns the evidence that the peer's corosync is running."""
        return self.answers or self.accepted or self.packets_arrive or self.misdirected

    @property
    def alive(self) -> str:
        """Returns the evidence that the peer's host is up."""
        return self.corosync_runs or self.port_closed or self.host_answers or self.asks_arp

    @property
    def host_unreachable(self) -> str:
        """Returns the evidence that the peer's host cannot be reached, which rules out all causes above the
        link."""
        return "" if self.alive else self.arp_unanswered or self.no_route

    @property
    def only_udp_affected(self) -> bool:
        """Returns whether corosync's packets are delayed or lost, but pings are not."""
        return bool(self.answers_late and self.pings_clean)

    @property
    def behind_nat(self) -> bool:
        """Returns whether the peer's packets seem to come from the router on the way to it."""
        return bool(self.router) and self.router == self.unlisted_sender

    @property
    def failure_pattern(self) -> tuple[bool, ...]:
        """Returns a value that is equal for peers that fail in the same way."""
        return tuple(
            map(
                bool,
                (
                    self.answers,
                    self.accepted,
                    self.corosync_runs,
                    self.port_closed,
                    self.host_answers,
                ),
            )
        )

    @property
    def peer_down(self) -> str:
        """Returns the evidence that the peer or its corosync is down, which rules out all causes between
        the daemons."""
        return self.host_unreachable or ("" if self.corosync_runs else self.port_closed)


def _first(texts: Iterable[str]) -> str:
    return next(iter(texts), "")


def _text_if(condition: object, text: str) -> str:
    return text if condition else ""


def gather_evidence(
    absent: Absent, all_paths: PacketPaths, pings: Pings | Unknown, multicast_address: str
) -> PeerEvidence:
    """Returns the evidence from the packet capture, the routes and the pings."""
    paths = all_paths.to(absent.name)
    peers = dict.fromkeys(route.peer for route in (*absent.routes, *(path.route for path in paths)))
    results = [] if isinstance(pings, Unknown) else [ping for ping in map(pings.to, peers) if ping]
    # Some clouds answer the kernel's ARP requests, but no ARP probes. So an unanswered probe does not count
    # if the kernel lists the peer as reachable.
    reachable = [route.peer for route in absent.routes if route.neighbour_state == "REACHABLE"]
    no_arp_reply = {
        ping.peer for ping in results if ping.answering_macs == () and ping.peer not in reachable
    }
    refusals = [path.refusal for path in paths if path.refusal]
    # Other rules report the other kinds of ICMP errors.
    closed = (
        refusal
        for refusal in refusals
        if refusal.kind == CLOSED and refusal.sender == refusal.target
    )
    return PeerEvidence(
        answers=_text_if(
            absent.connected or any(path.answered for path in paths), "its corosync answers"
        ),
        accepted=_text_if(
            absent.one_way or any(path.accepted for path in paths), "knet accepts its packets"
        ),
        packets_arrive=_text_if(any(path.arrived for path in paths), "its packets arrive here"),
        rejected=any(path.is_rejected_by_knet for path in paths),
        misdirected=_text_if(
            any(path.misdirected or path.unlisted_source for path in paths), "its corosync sends"
        ),
        silent=_text_if(
            paths and all(path.silent for path in paths), "nothing comes from its address"
        ),
        port_closed=_first(f"it says that port {refusal.port} is closed" for refusal in closed),
        no_route=_first(
            f"the router {refusal.sender} cannot reach it"
            for refusal in refusals
            if refusal.kind == UNREACHABLE
        ),
        host_answers=_first(
            f"its host answers {'pings' if ping.answered else 'ARP'}"
            for ping in results
            if ping.answered or ping.answering_macs
        ),
        answers_pings=any(ping.answered for ping in results),
        host_answered_recently=_first(reachable),
        arp_unanswered=_text_if(
            absent.routes
            and all(
                route.is_next_hop_unresolved or route.peer in no_arp_reply
                for route in absent.routes
            ),
            "nobody answers for its address",
        ),
        not_dropped_here=_text_if(
            paths and all(map(_is_not_dropped, paths)), "this node drops none of the packets"
        ),
        dropped_here=_text_if(
            any(path.dropped > 1 or path.left_host == 0 for path in paths),
            "this node drops packets",
        ),
        pings_clean=_text_if(
            results and all(map(_is_clean, results)), "pings of all sizes come back at once"
        ),
        pings_degraded=_text_if(any(map(_is_degraded, results)), "pings suffer too"),
        single_mac=_text_if(
            results and all(len(ping.answering_macs or ()) == 1 for ping in results),
            "only one host answers",
        ),
        several_macs=_text_if(
            any(ping.has_several_macs for ping in results), "several hosts answer"
        ),
        multicast_group=multicast_address,
        multicast_arrives=_text_if(
            any(path.multicast for path in paths), "its multicast arrives here"
        ),
        router=_first(path.route.gateway for path in paths if path.route.gateway),
        unlisted_sender=_first(flow.source for flow in all_paths.foreign_flows),
        answers_late=_text_if(
            not absent.connected and any(path.answered for path in paths),
            "its corosync answers, but knet keeps the link down",
        ),
        ignores_probes=_text_if(
            results and not reachable and all(ping.answering_macs == () for ping in results),
            "it answers neither pings nor ARP",
        ),
    )


def find_same_mac_node(absent: Absent, paths: PacketPaths, interfaces: Interfaces | Unknown) -> str:
    """Returns the name of another node with the peer's hardware address, or an empty string.

    If more than two nodes share the address, a router answers for them, so the result is empty too."""
    own_interfaces = () if isinstance(interfaces, Unknown) else interfaces.interfaces
    for route in (route for route in absent.routes if route.mac and route.mac != AZURE_MAC):
        same = {
            path.name
            for path in paths.trails
            if path.name != absent.name and path.route.mac == route.mac and not path.route.gateway
        }
        if any(
            interface.mac == route.mac and interface.name == route.interface
            for interface in own_interfaces
        ):
            same.add("this node")
        if len(same) == 1:
            return same.pop()
    return ""


def find_arp_requests(
    absent: Absent, paths: PacketPaths, running: RunningMap, log: Log | Unknown
) -> str:
    """Returns the evidence that the peer's ARP requests arrive although it answers none, or an empty string.

    Our packets only leave while the kernel has the peer's hardware address. Long after the loss, nothing but
    a request from the peer brings that address back."""
    # `silent` implies knet, which sends all the time, so that no unused entry stays in the ARP cache.
    sending = {path.route.peer for path in paths.to(absent.name) if path.left_host and path.silent}
    return _first(
        "its ARP requests arrive here, but it answers none of ours"
        for route in absent.routes
        if route.peer in sending
        and (route.is_next_hop_unresolved or route.neighbour_state == "PROBE")
        and seconds_since_loss(route, running, log) > FORGOTTEN_SECONDS
    )


def find_own_id_change(absent: Absent, running: RunningMap, log: Log | Unknown) -> str:
    """Returns how this node's ID has changed since the peer last joined it, according to Pacemaker's log;
    empty if it has not."""
    own = running.local_node
    if isinstance(log, Unknown) or own is None or not own.nodeid:
        return ""
    joins = [event for event in log.events if event.kind == "joined"]
    joined_at = max(
        (event.time for event in joins if event.values.get("peer") == absent.name), default=0
    )
    starts = [event.time for event in log.events if event.kind == "pacemakerd"]
    # The ID is taken from the run of Pacemaker in which the peer joined.
    run_start = max((time for time in starts if time <= joined_at), default=0)
    run_end = min((time for time in starts if time > joined_at), default=0)
    ids = (
        re.search(r"\bnodeid=(\d{1,10})\b", event.line)
        for event in joins
        if joined_at and event.values.get("peer") == own.name and run_start <= event.time < run_end
    )
    return _first(
        f"from {old[1]} to {own.nodeid}" for old in ids if old and int(old[1]) != own.nodeid
    )


def _is_not_dropped(path: PacketPath) -> bool:
    return (
        bool(path.left_host)
        and not path.rewritten_source
        and path.passed_firewall is not None
        and not path.dropped
    )


def _is_clean(ping: Ping) -> bool:
    return 0 < ping.sent == ping.received and not (ping.maybe_rate_limited or _is_degraded(ping))


def _is_degraded(ping: Ping) -> bool:
    return ping.lossy or ping.large_lost or ping.round_trip >= SLOW_MS


def check_hosts_file(absent: Absent, hosts: Hosts | Unknown) -> tuple[str, tuple[Note, ...]]:
    """Returns what the hosts file says against the address that corosync uses, and a note with that
    line."""
    if isinstance(hosts, Unknown):
        return "", ()
    for route in absent.routes:
        for line in hosts.mappings(route.nodelist_text):
            if str(line.literal) == route.peer:
                note = Note(line.address, f"the address of '{route.nodelist_text}' comes from here")
                return "its address in the hosts file is out of date", (note,)
    for line, route in product(hosts.mappings(absent.name), absent.routes):
        other = str(line.literal)
        if _is_in_same_network(other, route) and all(
            other != route.peer for route in absent.routes
        ):
            text = f"it is {route.peer} in corosync.conf, but {other} in the hosts file"
            return text, (Note(line.address, "the other address"),)
    return "", ()


def _is_in_same_network(address: str, route: Route) -> bool:
    """Returns whether the address differs from the peer's only in its last part.

    An address in another network proves nothing, as many clusters have a separate network."""
    return address.rstrip(hexdigits) == route.peer.rstrip(hexdigits)
