"""What the firewall's verdicts mean for a cluster: which rules block its packets, now or after a reboot,
and which rules accept them from anywhere."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.model.address import Literal, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.evaluate import (
    Allowed,
    Blocked,
    Undecided,
    Verdict,
    untracked,
    verdict,
)
from hadoctor.model.firewall.packets import (
    ITSELF,
    Direction,
    Host,
    Packet,
    State,
    packets,
    qnetd,
    reverse,
)
from hadoctor.model.firewall.ruleset import Rule, RuleSet


class Obstacle(NamedTuple):
    """A rule that blocks, or may block, packets of the cluster to one port in one direction."""

    standing: Standing
    what: str
    """A description of the packets for messages, e.g. `udp/5405 from 10.0.0.2 and 1 more`."""
    place: str
    """Table and chain of the decisive rule."""
    text: str
    """The rule, as its tool shows it."""
    why: str
    """Why the result is unknown."""
    service: str = ""
    """The sender's service: pcsd, qnetd, `link 0`."""
    packets: tuple[Packet, ...] = ()
    rule: Rule | None = None


def obstacles(ruleset: RuleSet, corosync: Corosync, host: Host) -> Iterator[Obstacle]:
    """Yields the obstacles for corosync's packets; none if all of them pass."""
    return met(ruleset, packets(corosync, host))


def met(ruleset: RuleSet, wanted: Iterable[Packet]) -> Iterator[Obstacle]:
    """Yields the obstacles for the `wanted` packets, one for each rule, port and direction."""
    groups: dict[tuple[object, ...], list[Judgement]] = {}
    for packet in wanted:
        judgement = judge(ruleset, packet)
        if judgement.standing is not Standing.OPEN:
            rule = judgement.verdict.rule
            key = (
                judgement.standing,
                packet.direction,
                packet.destination_port,
                rule and (rule.place, rule.number, rule.text),
            )
            groups.setdefault(key, []).append(judgement)
    for judgements in groups.values():
        yield _obstacle(judgements)


def _obstacle(judgements: list[Judgement]) -> Obstacle:
    first = judgements[0]
    packets = [judgement.packet for judgement in judgements]
    others = dict.fromkeys(ITSELF if packet.itself else str(packet.other) for packet in packets)
    peers = next(iter(others)) + (f" and {len(others) - 1} more" if len(others) > 1 else "")
    rule = first.verdict.rule
    return Obstacle(
        first.standing,
        f"{first.packet.protocol_and_port} {_way(first.packet)} {peers}",
        rule.place if rule is not None else "",
        rule.text if rule is not None else "",
        first.verdict.why if isinstance(first.verdict, Undecided) else "",
        first.packet.service,
        tuple(packets),
        rule,
    )


def _way(packet: Packet) -> str:
    return "from" if packet.direction is Direction.IN else "to"


class Door(NamedTuple):
    """A rule that accepts packets to a cluster port from any address. `what` is the protocol and port."""

    what: str
    rule: Rule


def doors(ruleset: RuleSet, corosync: Corosync, host: Host) -> Iterator[Door]:
    """Yields the rules that name a port of the cluster and accept its packets from anywhere. Policies and
    hosts without rules do not count, as nobody opened them for the cluster."""
    seen: set[tuple[str, int, str]] = set()
    for packet, allowed in strangers(ruleset, packets(corosync, host)):
        rule = allowed.rule
        if rule is None or not rule.number or not rule.tests:
            continue
        key = (rule.place, rule.number, packet.protocol_and_port)
        if key not in seen and str(packet.destination_port) in _numbers(rule.text, packet):
            seen.add(key)
            yield Door(packet.protocol_and_port, rule)


def _numbers(text: str, packet: Packet) -> set[str]:
    """Returns a set with the packet's destination port if the rule's text names it, otherwise an empty set.
    A rule for all ports has another purpose."""
    wanted = packet.destination_port.low
    for low, high in re.findall(r"(?<![\d.])(\d{2,5})(?:[:-](\d{2,5}))?(?![\d.])", text):
        if int(low) <= wanted <= int(high or low):
            return {str(packet.destination_port)}
    return set()


# What the verdicts on packets mean for a cluster.
#
# A firewall that accepts replies does not stop knet, even without a rule for it: both ends use the
# same two ports, so each incoming packet is a reply to an outgoing one. Such a cluster works only
# while connection tracking knows the connection, which each node opens itself.


class Standing(Enum):
    """Whether a packet gets through the firewall."""

    OPEN = "open"
    LUCK = "luck"
    """The packet may not open a connection, but passes as a reply."""
    SHUT = "shut"
    """The packet is blocked."""
    UNKNOWN = "unknown"


class Judgement(NamedTuple):
    """Whether a packet gets through the firewall, with the verdicts that decide it."""

    packet: Packet
    standing: Standing
    verdict: Verdict
    """The decisive verdict, usually the verdict on the packet as the first of its connection."""
    reply: Verdict | None = None
    """The verdict on the packet as a reply, if it can be one."""


def judge(ruleset: RuleSet, packet: Packet) -> Judgement:
    """Returns whether the packet gets through, either as the first of a connection or as a reply."""
    new = verdict(ruleset, packet._replace(state=State.NEW))
    if not packet.replies:
        return Judgement(packet, _standing(new), new)
    opposite = reverse(packet)
    is_untracked = untracked(ruleset, opposite)
    if is_untracked:
        # There are no replies to an untracked packet.
        return Judgement(packet, _standing(new), new)
    reply = verdict(ruleset, packet._replace(state=State.ESTABLISHED))
    if not isinstance(reply, Allowed):
        # Both ends send, so sooner or later the packet counts as a reply.
        decided = new if isinstance(reply, Blocked) and isinstance(new, Blocked) else reply
        return Judgement(packet, _standing(decided), decided, reply)
    if not isinstance(new, Blocked):
        return Judgement(packet, _standing(new), new, reply)
    opposite_verdict = verdict(ruleset, opposite)
    if is_untracked is None and not isinstance(opposite_verdict, Blocked):
        opposite_verdict = Undecided(new.rule, "it is uncertain whether the connection is tracked")
    if isinstance(opposite_verdict, Allowed):
        return Judgement(packet, Standing.LUCK, new, reply)
    decided = new if isinstance(opposite_verdict, Blocked) else opposite_verdict
    return Judgement(packet, _standing(decided), decided, reply)


def _standing(outcome: Verdict) -> Standing:
    if isinstance(outcome, Allowed):
        return Standing.OPEN
    return Standing.SHUT if isinstance(outcome, Blocked) else Standing.UNKNOWN


STRANGERS = tuple(
    _address
    for text in ("198.51.100.77", "2001:db8:ffff::77")
    if isinstance(_address := parse(text), Literal)
)
"""Documentation addresses, which no host has (RFC 5737, RFC 3849). A firewall that accepts these
accepts everybody."""


def strangers(ruleset: RuleSet, packets: Iterable[Packet]) -> Iterator[tuple[Packet, Allowed]]:
    """Yields the packets that would be accepted from anywhere, each with the verdict that accepts it, once
    per port and interface.

    The packets come in through the link's interface, or an unknown one. A route back to the outside sender
    is assumed: the default route is such a route, and reverse path filters accept it."""
    seen: set[Packet] = set()
    for packet in packets:
        if packet.direction is not Direction.IN or packet.itself:
            continue
        stranger = next(stranger for stranger in STRANGERS if stranger.family == packet.family)
        probe = packet._replace(
            source=stranger, state=State.NEW, returns=True, replies=False, peer="", service=""
        )
        if probe in seen:
            continue
        seen.add(probe)
        outcome = verdict(ruleset, probe)
        if isinstance(outcome, Allowed):
            yield packet._replace(source=stranger, peer=""), outcome


# Packets that pass now but will be blocked after the next reboot.

_RANK = {Standing.OPEN: 0, Standing.LUCK: 1, Standing.SHUT: 2}


def worse(current: RuleSet, at_boot: RuleSet, corosync: Corosync, host: Host) -> Iterator[Obstacle]:
    """Yields the obstacles for packets that the rules `at_boot` restrict more than the `current` rules.

    Only corosync's packets and those to the quorum device are checked. Uncertain cases are left out."""
    for obstacle in met(at_boot, (*packets(corosync, host), *qnetd(corosync, host))):
        rank = _RANK.get(obstacle.standing, -1)
        worsened = [
            packet
            for packet in obstacle.packets
            if 0 <= _RANK.get(judge(current, packet).standing, 9) < rank
        ]
        if worsened:
            yield from met(at_boot, worsened)
