"""Finds firewall rules that block IPv6 neighbour discovery, with which nodes learn each other's MAC
addresses.

The sender multicasts a solicitation to all hosts whose address ends in the same bits, from the address it
wants to send from; the advertisement comes back by unicast. Both sides also learn the other's MAC address
from the solicitation, so communication only fails if both kinds of message are lost. Connection tracking
ignores them, so no rule for replies lets them in.

Sources: RFC 4861; Linux, net/ipv6/ndisc.c, nf_conntrack_proto_icmpv6.c."""

from collections.abc import Callable, Iterator
from typing import NamedTuple

from hadoctor.model.address import IpLiteral
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.corosync_traffic import (
    Host,
    PeerConnection,
    link_connections,
    packet_pair,
)
from hadoctor.model.firewall.packet_path import NEIGHBOUR_DISCOVERY
from hadoctor.model.firewall.packets import DestinationKind, Direction, Packet, single_port
from hadoctor.model.firewall.passage import Passage, judge
from hadoctor.model.firewall.ruleset import FirewallRule, RuleSet

_SOLICITATION, _ADVERTISEMENT = single_port(135), single_port(136)
"""The ICMPv6 types of the two messages. A `Packet` holds the type in place of a port."""
_SOLICITED_NODE_PREFIX = 0xFF0200000000000000000001FF000000
"""ff02::1:ff00:0. A solicitation goes to this prefix plus the last 24 bits of the wanted address."""


class BlockedDiscovery(NamedTuple):
    """A rule that drops all neighbour discovery messages to or from some peers."""

    direction: Direction
    rule: FirewallRule
    peers: tuple[str, ...]
    """The names of those peers."""


def find_blocked_discovery(
    ruleset: RuleSet,
    corosync: Corosync,
    host: Host,
    same_network: Callable[[IpLiteral, IpLiteral], bool],
) -> Iterator[BlockedDiscovery]:
    """Yields each direction in which the firewall drops all discovery messages of a peer.

    `same_network` says whether its second argument is in the network of the first, an address of this
    host."""
    blocked: dict[Direction, list[tuple[FirewallRule, str]]] = {}
    for link in corosync.links:
        for connection in link_connections(link, host):
            if connection.local_address.family != 6 or not same_network(
                connection.local_address, connection.peer
            ):
                continue
            packets = tuple(_discovery_packets(connection))
            for direction in Direction:
                results = [
                    judge(ruleset, packet) for packet in packets if packet.direction is direction
                ]
                rule = results[0].verdict.rule
                if rule and all(result.passage is Passage.BLOCKED for result in results):
                    blocked.setdefault(direction, []).append((rule, connection.label))
    for direction, blocks in blocked.items():
        yield BlockedDiscovery(
            direction, blocks[0][0], tuple(dict.fromkeys(peer for _, peer in blocks))
        )


def _discovery_packets(connection: PeerConnection) -> Iterator[Packet]:
    """Yields the solicitations and advertisements between this host and one peer, in both directions."""
    for packet in packet_pair(connection, NEIGHBOUR_DISCOVERY, _SOLICITATION, _SOLICITATION, ""):
        group = IpLiteral(6, _SOLICITED_NODE_PREFIX | packet.destination.value & 0xFFFFFF)
        yield packet._replace(destination=group, destination_kind=DestinationKind.MULTICAST)
    yield from packet_pair(connection, NEIGHBOUR_DISCOVERY, _ADVERTISEMENT, _ADVERTISEMENT, "")
