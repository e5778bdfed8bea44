"""Sends test packets: pings on the paths to the other nodes, and ARP probes that show who has the
addresses of the nodelist and the floating ones."""

from __future__ import annotations

from itertools import islice

from hadoctor.collect.probe.configuration import read_corosync_conf
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.routes.ip_route import peer_routes
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import HostAddress
from hadoctor.facts.node.pings import ArpAnswers, Ping, Pings

PATHS_MAX = 31 * 8
"""Enough for 32 nodes with 8 links."""
PACKET_SIZE_MAX = 65535


def pings(world: World) -> Pings | Unknown:
    conf, interfaces = read_corosync_conf(world), own_interfaces(world)
    if isinstance(conf, Unknown):
        return conf
    if isinstance(interfaces, Unknown):
        return interfaces
    by_address = {
        str(address.literal): interface
        for interface in interfaces.interfaces
        for address in interface.addresses
    }
    routes = [
        route
        for route in islice(peer_routes(world, conf, interfaces), PATHS_MAX)
        if by_address[route.source].mtu
    ]
    if not routes:
        return Pings(())
    # The interface for each address that ARP can reach: IPv4 on a directly connected network.
    on_link = {
        address: route.expected_interface
        for route in routes
        if route.expected_interface and by_address[route.source].has_arp and ":" not in route.source
        for address in (route.source, route.peer)
    }
    replies = world.send(
        [
            (
                route.link,
                route.source,
                route.peer,
                min(by_address[route.source].mtu, PACKET_SIZE_MAX),
            )
            for route in routes
        ],
        [(interface, address) for address, interface in on_link.items()],
    )
    if isinstance(replies, Unknown):
        return replies
    # This host may answer its own ARP probes, as Linux answers for its addresses on each of its interfaces.
    own_macs = {interface.mac for interface in interfaces.interfaces}
    answers = [answer for answer in replies.answers if answer.mac not in own_macs]

    by_peer = {route.peer: route for route in routes}
    names = {entry.text: node.label for node in conf.nodes for entry in node.addresses.values()}

    def with_hosts(ping: Ping) -> Ping:
        route = by_peer[ping.peer]
        ping = ping._replace(source=route.source, node=names[route.peer_in_nodelist])
        macs = tuple(answer.mac for answer in answers if answer.address == ping.peer)
        # Some networks answer no ARP probes. So if the peer answers pings, the lack of an ARP answer says
        # nothing.
        known = on_link.get(ping.peer) in replies.interfaces and (macs or not ping.answered)
        return ping._replace(answering_macs=macs) if known else ping

    own_names = {node.label for node in conf.nodes} - {
        names[route.peer_in_nodelist] for route in routes
    }
    return Pings(
        tuple(with_hosts(ping) for ping in replies.pings if ping.peer in by_peer),
        tuple(answer for answer in answers if answer.address in by_address),
        own_names.pop() if len(own_names) == 1 else "",
    )


ARP_ADDRESSES_MAX = 32


def arp_answers(world: World) -> ArpAnswers | Unknown:
    interfaces, cib = own_interfaces(world), live_cib(world)
    if isinstance(interfaces, Unknown):
        return interfaces
    if isinstance(cib, Unknown):
        return cib
    wanted: list[HostAddress] = []
    for interface in interfaces.interfaces:
        ipv4 = [address for address in interface.addresses if address.literal.family == 4]
        floating = [address for address in ipv4[1:] if f'value="{address.literal}"'.encode() in cib]
        if floating and interface.has_arp:
            # The interface's first, fixed address is probed too. If another host answers even for that, it
            # is a router that answers for every address (proxy ARP).
            wanted += [ipv4[0], *floating]
    if not wanted:
        return ArpAnswers()
    replies = world.send(
        [], [(local.interface, str(local.literal)) for local in wanted[:ARP_ADDRESSES_MAX]]
    )
    if isinstance(replies, Unknown):
        return replies
    return ArpAnswers(replies.answers) if replies.interfaces else Unknown("ARP probes need root")
