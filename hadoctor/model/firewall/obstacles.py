"""Finds the firewall rules that block the packets of a cluster, now or after a reboot."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.corosync_traffic import ITSELF, Host, packets
from hadoctor.model.firewall.evaluate import (
    Undecided,
)
from hadoctor.model.firewall.packets import (
    Direction,
    Packet,
)
from hadoctor.model.firewall.passage import Judgement, Passage, judge
from hadoctor.model.firewall.ruleset import (
    FirewallRule,
    RuleSet,
)
from hadoctor.model.firewall.service_traffic import qnetd_packets


class FirewallObstacle(NamedTuple):
    """A rule that blocks, or may block, packets of the cluster to one port in one direction."""

    passage: Passage
    """Whether the packets are blocked, pass only as replies, or have an unknown verdict."""
    description: str
    """A description of the packets for messages, e.g. `udp/5405 from 10.0.0.2 and 1 more`."""
    place: str
    """Table and chain of the decisive rule."""
    text: str
    """The rule, as its tool shows it."""
    why: str
    """Why the verdict is unknown; empty if it is known."""
    service: str = ""
    """The service that the packets belong to, such as pcsd, qnetd or `link 0`."""
    packets: tuple[Packet, ...] = ()
    """The packets that the obstacle affects."""
    rule: FirewallRule | None = None
    """The decisive rule; None if the verdict is unknown because rules could not be read."""


def obstacles(ruleset: RuleSet, corosync: Corosync, host: Host) -> Iterator[FirewallObstacle]:
    """Yields the obstacles for corosync's packets; none if all of them pass."""
    return obstacles_for(ruleset, packets(corosync, host))


def obstacles_for(ruleset: RuleSet, wanted: Iterable[Packet]) -> Iterator[FirewallObstacle]:
    """Yields the obstacles for the `wanted` packets, one for each rule, port and direction."""
    groups: dict[tuple[object, ...], list[Judgement]] = {}
    for packet in wanted:
        judgement = judge(ruleset, packet)
        if judgement.passage is not Passage.OPEN:
            rule = judgement.verdict.rule
            key = (
                judgement.passage,
                packet.direction,
                packet.destination_port,
                rule and (rule.place, rule.number, rule.text),
            )
            groups.setdefault(key, []).append(judgement)
    for judgements in groups.values():
        yield _merge_judgements(judgements)


def _merge_judgements(judgements: list[Judgement]) -> FirewallObstacle:
    first = judgements[0]
    affected = [judgement.packet for judgement in judgements]
    # With udpu a node also sends to itself, which must not count as one more peer.
    peer_names = dict.fromkeys(
        [str(packet.peer_address) for packet in affected if not packet.is_sent_to_itself]
        or [ITSELF]
    )
    peers = next(iter(peer_names)) + (
        f" and {len(peer_names) - 1} more" if len(peer_names) > 1 else ""
    )
    rule = first.verdict.rule
    return FirewallObstacle(
        passage=first.passage,
        description=f"{first.packet.protocol_and_port} {_preposition(first.packet)} {peers}",
        place=rule.place if rule is not None else "",
        text=rule.text if rule is not None else "",
        why=first.verdict.why if isinstance(first.verdict, Undecided) else "",
        service=first.packet.service,
        packets=tuple(affected),
        rule=rule,
    )


def _preposition(packet: Packet) -> str:
    return "from" if packet.direction is Direction.IN else "to"


_RESTRICTION_RANK = {Passage.OPEN: 0, Passage.ONLY_AS_REPLY: 1, Passage.BLOCKED: 2}
"""How strongly a firewall restricts a packet; higher is stricter."""


def obstacles_after_reboot(
    current: RuleSet, at_boot: RuleSet, corosync: Corosync, host: Host
) -> Iterator[FirewallObstacle]:
    """Yields the obstacles for packets that the rules `at_boot` restrict more than the `current` rules.

    Only corosync's packets and those to the quorum device are checked. Uncertain cases are left out."""
    for obstacle in obstacles_for(
        at_boot, (*packets(corosync, host), *qnetd_packets(corosync, host))
    ):
        # UNKNOWN has no rank. The defaults -1 here and 9 below make the comparison false if either verdict
        # is unknown.
        rank = _RESTRICTION_RANK.get(obstacle.passage, -1)
        worsened = [
            packet
            for packet in obstacle.packets
            if 0 <= _RESTRICTION_RANK.get(judge(current, packet).passage, 9) < rank
        ]
        if worsened:
            yield from obstacles_for(at_boot, worsened)
