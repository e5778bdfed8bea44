"""Follows corosync's packets through this node, once there is a sign that some get lost."""

from __future__ import annotations

import re

from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.configuration import read_corosync_conf
from hadoctor.collect.probe.corosync import (
    STATISTICS,
    query_statistics,
    read_links,
    read_ring,
    running_map,
)
from hadoctor.collect.probe.counters import SAMPLE_INTERVAL, counter_increases
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.routes.ip_route import peer_routes
from hadoctor.collect.probe.trouble import is_ring_troubled
from hadoctor.collect.probe.world import CommandResult, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.links import KnetLinks, LinkState, Ring
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.facts.node.traffic import Exchange, Traffic
from hadoctor.model.address import IpLiteral, parse

BRIEF_CAPTURE = 0.3
"""Seconds to listen on a healthy node. An idle ring sends to its multicast address every 0.2 s."""
CAPTURE_MIN, CAPTURE_MAX = 1.5, 2.1
"""Seconds to listen when packets get lost. Linux sends one ICMP error a second, and knet should send two
pings in that time."""
PEERS_MAX = 31 * 8
KNET_STATISTICS = (*STATISTICS[:3], "stats.knet.node")
"""The command for knet's counters. It differs from STATISTICS so that `SharedAnswers` does not
answer it with another probe's result: its readings must come right before and after the capture."""
UNRESOLVED_NEIGHBOURS = ("ip", "neigh", "show", "nud", "failed", "nud", "incomplete")
PROC_NET_FILES = ("snmp", "netstat", "snmp6", "udp", "udp6")
ERROR_COUNTER = re.compile(
    r"TcpExtIPReversePathFilter|Udp6?(InCsum|Rcvbuf|Sndbuf)Errors|Ip6?(ReasmFails|InHdrErrors)"
)


def traffic(world: World, *, always_listen: bool = False) -> Traffic | Unknown:
    """Captures corosync's packets if the ring shows trouble.

    On a healthy node, this only makes the queries that other probes make at the same time anyway. With
    `always_listen`, it listens briefly even then, to find other senders."""
    before, due = query_statistics(best_effort(world)), world.now() + SAMPLE_INTERVAL
    # Any pause tells `node._with_head_start` that this probe has made its first reading, so that the other
    # probes can start.
    world.pause(0)
    cmap = running_map(best_effort(world))
    if isinstance(cmap, Unknown):
        # If corosync runs but does not answer, its packets are traced on the ports in corosync.conf.
        hangs = cmap.kind is Missing.NO_ANSWER and world.root
        conf = read_corosync_conf(best_effort(world)) if hangs else cmap
        if isinstance(conf, Unknown) or not conf.links:
            return cmap
        return _trace_packets(world, RunningMap({}), sorted({link.port for link in conf.links}))
    ports = sorted({cmap.port(link) for link in cmap.links or (0,)})
    statistics = "" if isinstance(before, Unknown) else before
    if not is_ring_troubled(
        {RunningMap: cmap, Ring: read_ring(statistics), KnetLinks: read_links(statistics)}
    ):
        # With multicast, other clusters may send to the same address, so the probe always listens.
        wanted = world.root and (always_listen or cmap.multicast_address)
        brief = world.listen([], ports, BRIEF_CAPTURE) if wanted else Traffic().capture
        world.pause(min(SAMPLE_INTERVAL, max(0.0, due - world.now())))
        after = query_statistics(best_effort(world))
        if not _have_losses_grown(before, after):
            return brief if isinstance(brief, Unknown) else Traffic(brief)
    return _trace_packets(world, cmap, ports)


def _have_losses_grown(*states: str | Unknown) -> bool:
    rings = (read_ring(state) for state in states if not isinstance(state, Unknown))
    return len({(ring.retransmitted, ring.tokens_lost) for ring in rings}) > 1


def _trace_packets(world: World, cmap: RunningMap, ports: list[int]) -> Traffic | Unknown:
    """Captures corosync's packets, and compares the counters of knet and the kernel before and after
    that."""
    tolerant_world = best_effort(world)
    # A little more than two of knet's ping intervals.
    seconds = min(CAPTURE_MAX, max(CAPTURE_MIN, 2.2 * cmap.ping_interval(0)))
    peers, links, errors = (
        _peer_addresses(tolerant_world, cmap),
        _link_counters(tolerant_world, cmap),
        _error_counters(tolerant_world, ports),
    )
    capture = world.listen(peers, ports, seconds)
    if isinstance(capture, Unknown):
        return capture
    increase = counter_increases(errors, _error_counters(tolerant_world, ports))
    exchanges = tuple(
        Exchange(
            nodeid,
            link,
            sent=new.pings - old.pings,
            accepted=new.pings_received - old.pings_received + answers,
            answered=answers,
        )
        for (nodeid, link), new in _link_counters(tolerant_world, cmap).items()
        if (old := links.get((nodeid, link))) and (answers := new.pongs - old.pongs) >= 0
    )
    policies = tolerant_world.run("ip", "-o", "xfrm", "policy")
    no_ipsec = isinstance(policies, CommandResult) and "tmpl" not in policies.out
    new_errors = {name: count for name, count in increase.items() if count}
    return Traffic(
        capture,
        exchanges,
        new_errors,
        traced_peers=True,
        may_use_ipsec=not no_ipsec,
        unresolved=_unresolved_addresses(tolerant_world, peers),
    )


def _unresolved_addresses(world: World, peers: list[str]) -> tuple[str, ...]:
    """Returns the addresses without a hardware address in the neighbour table; all `peers` if the table
    cannot be read."""
    result = world.run(*UNRESOLVED_NEIGHBOURS)
    if isinstance(result, Unknown) or not result.ok:
        return tuple(peers)
    return tuple(line.partition(" ")[0] for line in result.out.splitlines()[:4096])


def _peer_addresses(world: World, cmap: RunningMap) -> list[str]:
    own_node, conf, interfaces = cmap.local_node, read_corosync_conf(world), own_interfaces(world)
    texts = [
        text for node in cmap.nodes if node != own_node for text in cmap.addresses(node).values()
    ]
    texts += [
        address
        for member in cmap.members
        if member.nodeid != cmap.local_nodeid
        for address in member.addresses.values()
    ]
    if not isinstance(conf, Unknown) and not isinstance(interfaces, Unknown):
        # The nodelist may have names.
        texts += [route.peer for route in peer_routes(world, conf, interfaces)]
    return sorted(
        {str(address) for address in map(parse, texts) if isinstance(address, IpLiteral)}
    )[:PEERS_MAX]


def _link_counters(world: World, cmap: RunningMap) -> dict[tuple[int, int], LinkState]:
    result = (
        world.run(*KNET_STATISTICS, limit=1.0) if cmap.keys and cmap.transport == "knet" else None
    )
    knet = read_links(result.out) if isinstance(result, CommandResult) else None
    return {(link.nodeid, link.link): link for link in knet.links} if knet else {}


def _error_counters(world: World, ports: list[int]) -> dict[str, int]:
    """Returns the kernel's counters of packet errors, and the drops of the UDP sockets on `ports`."""
    snmp, netstat, snmp6, *sockets = map(
        decode_lines, world.reads([f"/proc/net/{name}" for name in PROC_NET_FILES], 1 << 20)
    )
    counters = dict(words for words in map(str.split, snmp6) if len(words) == 2)
    # snmp and netstat have pairs of lines, `Udp: NAME …` and `Udp: VALUE …`. A counter is named as in
    # nstat(8), such as UdpInCsumErrors.
    tables = [line.split() for line in snmp + netstat if line.strip()]
    for names, values in zip(tables[::2], tables[1::2], strict=False):
        counters |= {
            names[0][:-1] + name: value for name, value in zip(names[1:], values[1:], strict=False)
        }
    port_suffixes = tuple(f":{port:04X}" for port in ports)
    rows = (line.split() for table in sockets for line in table)
    # In /proc/net/udp, column 1 is the local address with the port in hexadecimal, and column 12 counts the
    # drops.
    drops = sum(
        parse_unsigned(row[12]) for row in rows if len(row) > 12 and row[1].endswith(port_suffixes)
    )
    errors = {
        name: parse_unsigned(value)
        for name, value in counters.items()
        if ERROR_COUNTER.fullmatch(name)
    }
    return errors | {"SocketDrops": drops}
