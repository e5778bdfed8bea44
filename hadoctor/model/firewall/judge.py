"""What the verdicts on packets mean for a cluster.

A firewall that accepts replies does not stop knet, even without a rule for it: both ends use the
same two ports, so each incoming packet is a reply to an outgoing one. Such a cluster works only by
luck, namely while connection tracking knows the connection, which each node opens itself.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.model.address import Literal, parse
from hadoctor.model.firewall.evaluate import (
    Allowed,
    Blocked,
    Undecided,
    Verdict,
    untracked,
    verdict,
)
from hadoctor.model.firewall.packet import Direction, Packet, State, reverse
from hadoctor.model.firewall.ruleset import RuleSet


class Standing(Enum):
    OPEN = "open"
    LUCK = "luck"
    """It may not open the connection, but passes as a reply."""
    SHUT = "shut"
    UNKNOWN = "unknown"


class Judgement(NamedTuple):
    packet: Packet
    standing: Standing
    verdict: Verdict
    """The decisive verdict, usually the one on the packet as the first of its connection."""
    reply: Verdict | None = None
    """The verdict on the packet as a reply, if it can be one."""


def judge(ruleset: RuleSet, packet: Packet) -> Judgement:
    new = verdict(ruleset, packet._replace(state=State.NEW))
    if not packet.replies:
        return Judgement(packet, _standing(new), new)
    other = reverse(packet)
    lost = untracked(ruleset, other)
    if lost:
        # There are no replies to an untracked packet.
        return Judgement(packet, _standing(new), new)
    reply = verdict(ruleset, packet._replace(state=State.ESTABLISHED))
    if not isinstance(reply, Allowed):
        # Both ends send, so sooner or later it is a reply.
        decided = new if isinstance(reply, Blocked) and isinstance(new, Blocked) else reply
        return Judgement(packet, _standing(decided), decided, reply)
    if not isinstance(new, Blocked):
        return Judgement(packet, _standing(new), new, reply)
    opened = verdict(ruleset, other)
    if lost is None and not isinstance(opened, Blocked):
        opened = Undecided(new.rule, "it is uncertain whether the connection is tracked")
    if isinstance(opened, Allowed):
        return Judgement(packet, Standing.LUCK, new, reply)
    decided = new if isinstance(opened, Blocked) else opened
    return Judgement(packet, _standing(decided), decided, reply)


def _standing(found: Verdict) -> Standing:
    if isinstance(found, Allowed):
        return Standing.OPEN
    return Standing.SHUT if isinstance(found, Blocked) else Standing.UNKNOWN


STRANGERS = tuple(
    one
    for text in ("198.51.100.77", "2001:db8:ffff::77")
    if isinstance(one := parse(text), Literal)
)
"""Documentation addresses, which no host has (RFC 5737, RFC 3849). A firewall that accepts these
accepts everybody."""


def strangers(ruleset: RuleSet, packets: Iterable[Packet]) -> Iterator[tuple[Packet, Allowed]]:
    """The packets that would be accepted from anywhere, each with the rule that accepts it, once
    per port and interface. They come in through the link's interface, or an unknown one. A route
    back to the stranger is assumed: the default route is one, and reverse path filters accept it.
    """
    seen: set[Packet] = set()
    for packet in packets:
        if packet.direction is not Direction.IN or packet.itself:
            continue
        stranger = next(s for s in STRANGERS if s.family == packet.family)
        one = packet._replace(
            source=stranger, state=State.NEW, returns=True, replies=False, peer="", service=""
        )
        if one in seen:
            continue
        seen.add(one)
        found = verdict(ruleset, one)
        if isinstance(found, Allowed):
            yield packet._replace(source=stranger, peer=""), found
