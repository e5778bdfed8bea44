"""The messages with which the nodes of an IPv6 link find each other's MAC addresses.

Sources: RFC 4861; Linux, net/ipv6/ndisc.c, nf_conntrack_proto_icmpv6.c. The sender multicasts a
question to all hosts whose address ends in the same bits, from the address it wants to send from;
the answer comes back by unicast. Both sides also learn the other's MAC address from the question,
so communication only fails if both kinds of message are lost. They are never tracked, so no rule
for replies lets them in.
"""

from collections.abc import Callable, Iterator
from typing import NamedTuple

from hadoctor.model.address import Literal
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.evaluate import DISCOVERY
from hadoctor.model.firewall.obstacles import Standing, judge
from hadoctor.model.firewall.packets import Cast, Direction, End, Host, Packet, ends, pair, port
from hadoctor.model.firewall.ruleset import Rule, RuleSet

_ASK, _ANSWER = port(135), port(136)
_SOLICITED = 0xFF0200000000000000000001FF000000


class Deaf(NamedTuple):
    """All messages in one direction are dropped."""

    direction: Direction
    rule: Rule
    peers: tuple[str, ...]


def deaf(
    ruleset: RuleSet, corosync: Corosync, host: Host, near: Callable[[Literal, Literal], bool]
) -> Iterator[Deaf]:
    """`near`: whether the second address is in the network of the first, which is one of this
    host's."""
    found: dict[Direction, list[tuple[Rule, str]]] = {}
    for link in corosync.links:
        for end in ends(link, host):
            if end.own.family != 6 or not near(end.own, end.peer):
                continue
            packets = tuple(_messages(end))
            for way in Direction:
                judged = [judge(ruleset, packet) for packet in packets if packet.direction is way]
                rule = judged[0].verdict.rule
                if rule and all(one.standing is Standing.SHUT for one in judged):
                    found.setdefault(way, []).append((rule, end.label))
    for way, all_ in found.items():
        yield Deaf(way, all_[0][0], tuple(dict.fromkeys(peer for _, peer in all_)))


def _messages(end: End) -> Iterator[Packet]:
    for one in pair(end, DISCOVERY, _ASK, _ASK, ""):
        group = Literal(6, _SOLICITED | one.destination.value & 0xFFFFFF)
        yield one._replace(destination=group, cast=Cast.MULTICAST)
    yield from pair(end, DISCOVERY, _ANSWER, _ANSWER, "")
