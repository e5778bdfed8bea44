"""Probes that measure the paths to the other nodes, and follow corosync's packets."""

from __future__ import annotations

import re
from functools import partial
from itertools import islice

from hadoctor.collect.probe.configuration import corosync, lines
from hadoctor.collect.probe.corosync import STATISTICS, read_links, read_ring, running, statistics
from hadoctor.collect.probe.gather import Probe, optional
from hadoctor.collect.probe.node import ring_troubled
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.query import BETWEEN, grown
from hadoctor.collect.probe.routes import own_interfaces, pairs
from hadoctor.collect.probe.world import Ran, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.interfaces import Local
from hadoctor.facts.node.links import KnetLinks, LinkState, Ring
from hadoctor.facts.node.pings import ArpAnswers, Ping, Pings
from hadoctor.facts.node.running import RunningMap, number
from hadoctor.facts.node.traffic import Exchange, Traffic
from hadoctor.model.address import Literal, parse

# Measures the paths to the other nodes, and asks who has the addresses of the nodelist.

PINGS_MOST = 31 * 8
"""32 nodes with 8 links."""
LARGEST = 65535


def pings(world: World) -> Pings | Unknown:
    conf, here = corosync(world), own_interfaces(world)
    if isinstance(conf, Unknown):
        return conf
    if isinstance(here, Unknown):
        return here
    having = {
        str(own.literal): interface for interface in here.interfaces for own in interface.addresses
    }
    routes = [one for one in islice(pairs(world, conf, here), PINGS_MOST) if having[one.own].mtu]
    if not routes:
        return Pings(())
    near = {
        address: route.expected
        for route in routes
        if route.expected and having[route.own].has_arp and ":" not in route.own
        for address in (route.own, route.peer)
    }
    found = world.send(
        [
            (route.link, route.own, route.peer, min(having[route.own].mtu, LARGEST))
            for route in routes
        ],
        [(interface, address) for address, interface in near.items()],
    )
    if isinstance(found, Unknown):
        return found
    # Linux answers for its addresses on each of its interfaces.
    ours = {interface.mac for interface in here.interfaces}
    answers = [answer for answer in found.answers if answer.mac not in ours]

    by_peer = {route.peer: route for route in routes}
    names = {entry.text: node.label for node in conf.nodes for entry in node.addresses.values()}

    def with_hosts(ping: Ping) -> Ping:
        route = by_peer[ping.peer]
        ping = ping._replace(own=route.own, node=names[route.listed])
        macs = tuple(answer.mac for answer in answers if answer.address == ping.peer)
        # Some networks answer no ARP probes.
        known = near.get(ping.peer) in found.interfaces and (macs or not ping.answered)
        return ping._replace(macs=macs) if known else ping

    own = {node.label for node in conf.nodes} - {names[route.listed] for route in routes}
    return Pings(
        tuple(with_hosts(ping) for ping in found.pings if ping.peer in by_peer),
        tuple(answer for answer in answers if answer.address in having),
        own.pop() if len(own) == 1 else "",
    )


# Asks whether another host has a floating IPv4 address of this node.

ARP_MOST = 32


def arp_answers(world: World) -> ArpAnswers | Unknown:
    here, cib = own_interfaces(world), live_cib(world)
    if isinstance(here, Unknown):
        return here
    if isinstance(cib, Unknown):
        return cib
    wanted: list[Local] = []
    for interface in here.interfaces:
        own = [address for address in interface.addresses if address.literal.family == 4]
        floating = [one for one in own[1:] if f'value="{one.literal}"'.encode() in cib]
        if floating and interface.has_arp:
            # The fixed address shows whether a router answers for everything.
            wanted += [own[0], *floating]
    if not wanted:
        return ArpAnswers()
    found = world.send([], [(one.interface, str(one.literal)) for one in wanted[:ARP_MOST]])
    if isinstance(found, Unknown):
        return found
    return ArpAnswers(found.answers) if found.interfaces else Unknown("ARP probes need root")


# Follows corosync's packets through this node, once there is a sign that some get lost.

BRIEFLY = 0.3
"""Seconds. An idle ring sends to its multicast address every 0.2 s."""
SHORTEST, LONGEST = 1.5, 2.1
"""Seconds. Linux sends one ICMP error a second, and knet should send two pings."""
TRAFFIC_MOST = 31 * 8
KNET = (*STATISTICS[:3], "stats.knet.node")
"""A question of its own, as the answers must come right before and after the listening."""
UNRESOLVED = ("ip", "neigh", "show", "nud", "failed", "nud", "incomplete")
FILES = ("snmp", "netstat", "snmp6", "udp", "udp6")
ERRORS = re.compile(
    r"TcpExtIPReversePathFilter|Udp6?(InCsum|Rcvbuf|Sndbuf)Errors|Ip6?(ReasmFails|InHdrErrors)"
)


def traffic(world: World, *, curious: bool = False) -> Traffic | Unknown:
    """A healthy node only gets questions that other probes ask anyway, at the same time.
    `curious`: it listens briefly even then, for other senders."""
    before, due = statistics(optional(world)), world.now() + BETWEEN
    # That ends the head start of this probe.
    world.pause(0)
    keys = running(optional(world))
    if isinstance(keys, Unknown):
        hangs = keys.kind is Missing.NO_ANSWER and world.root
        conf = corosync(optional(world)) if hangs else keys
        if isinstance(conf, Unknown) or not conf.links:
            return keys
        return _followed(world, RunningMap({}), sorted({link.port for link in conf.links}))
    ports = sorted({keys.port(link) for link in keys.links or (0,)})
    state = "" if isinstance(before, Unknown) else before
    if not ring_troubled({RunningMap: keys, Ring: read_ring(state), KnetLinks: read_links(state)}):
        wanted = world.root and (curious or keys.group)
        brief = world.listen([], ports, BRIEFLY) if wanted else Traffic().capture
        world.pause(min(BETWEEN, max(0.0, due - world.now())))
        after = statistics(optional(world))
        if not _worse(before, after):
            return brief if isinstance(brief, Unknown) else Traffic(brief)
    return _followed(world, keys, ports)


def _worse(*states: str | Unknown) -> bool:
    rings = (read_ring(state) for state in states if not isinstance(state, Unknown))
    return len({(ring.retransmitted, ring.tokens_lost) for ring in rings}) > 1


def _followed(world: World, keys: RunningMap, ports: list[int]) -> Traffic | Unknown:
    extra = optional(world)
    seconds = min(LONGEST, max(SHORTEST, 2.2 * keys.ping_interval(0)))
    peers, links, errors = _peers(extra, keys), _links(extra, keys), _errors(extra, ports)
    capture = world.listen(peers, ports, seconds)
    if isinstance(capture, Unknown):
        return capture
    more = grown(errors, _errors(extra, ports))
    exchanges = tuple(
        Exchange(*key, new.pings - old.pings, new.heard - old.heard + answers, answers)
        for key, new in _links(extra, keys).items()
        if (old := links.get(key)) and (answers := new.pongs - old.pongs) >= 0
    )
    policies = extra.run("ip", "-o", "xfrm", "policy")
    plain = isinstance(policies, Ran) and "tmpl" not in policies.out
    grew = {name: count for name, count in more.items() if count}
    return Traffic(capture, exchanges, grew, True, not plain, _unresolved(extra, peers))


def _unresolved(world: World, peers: list[str]) -> tuple[str, ...]:
    ran = world.run(*UNRESOLVED)
    if isinstance(ran, Unknown) or not ran.ok:
        return tuple(peers)
    return tuple(line.partition(" ")[0] for line in ran.out.splitlines()[:4096])


def _peers(world: World, keys: RunningMap) -> list[str]:
    own, conf, here = keys.own, corosync(world), own_interfaces(world)
    texts = [text for node in keys.nodes if node != own for text in keys.addresses(node).values()]
    texts += [
        a
        for member in keys.members
        if member.nodeid != keys.own_id
        for a in member.addresses.values()
    ]
    if not isinstance(conf, Unknown) and not isinstance(here, Unknown):
        # The nodelist may have names.
        texts += [route.peer for route in pairs(world, conf, here)]
    return sorted({str(one) for one in map(parse, texts) if isinstance(one, Literal)})[
        :TRAFFIC_MOST
    ]


def _links(world: World, keys: RunningMap) -> dict[tuple[int, int], LinkState]:
    ran = world.run(*KNET, limit=1.0) if keys.keys and keys.transport == "knet" else None
    found = read_links(ran.out) if isinstance(ran, Ran) else None
    return {(one.nodeid, one.link): one for one in (found.links if found else ())}


def _errors(world: World, ports: list[int]) -> dict[str, int]:
    snmp, netstat, snmp6, *sockets = map(
        lines, world.reads([f"/proc/net/{name}" for name in FILES], 1 << 20)
    )
    found = dict(words for words in map(str.split, snmp6) if len(words) == 2)
    tables = [line.split() for line in snmp + netstat if line.strip()]
    for names, values in zip(tables[::2], tables[1::2], strict=False):
        found |= {names[0][:-1] + a: b for a, b in zip(names[1:], values[1:], strict=False)}
    ends = tuple(f":{port:04X}" for port in ports)
    rows = (line.split() for table in sockets for line in table)
    drops = sum(number(row[12]) for row in rows if len(row) > 12 and row[1].endswith(ends))
    errors = {name: number(value) for name, value in found.items() if ERRORS.fullmatch(name)}
    return errors | {"SocketDrops": drops}


PROBES = (
    Probe(Pings, "pings", pings, waits=True, sends=True),
    Probe(ArpAnswers, "arp", arp_answers, waits=True, sends=True),
    Probe(Traffic, "packets", traffic, waits=True),
    Probe(Traffic, "packets", partial(traffic, curious=True), waits=True, sends=True),
)


READS = (
    " ".join(KNET),
    " ".join(UNRESOLVED),
)
