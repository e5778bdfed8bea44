"""Decides whether a packet gets through the firewall, as the first of a connection or as a reply.

A firewall that accepts replies does not stop knet, even without a rule for it: both ends use the same
two ports, so each incoming packet counts as a reply to an outgoing one. Such a cluster works only as
long as the connection tracking of each node remembers the packets that the node has sent."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.model.firewall.evaluate import (
    Allowed,
    Blocked,
    Undecided,
    Verdict,
    untracked,
    verdict,
)
from hadoctor.model.firewall.packets import ConnectionState, Packet, reverse
from hadoctor.model.firewall.ruleset import RuleSet


class Passage(Enum):
    """Whether a packet gets through the firewall."""

    OPEN = "open"
    ONLY_AS_REPLY = "luck"
    """The packet may not open a connection, but passes as a reply."""
    BLOCKED = "shut"
    """The packet is blocked."""
    UNKNOWN = "unknown"


class Judgement(NamedTuple):
    """Whether a packet gets through the firewall, with the verdicts that decide it."""

    packet: Packet
    passage: Passage
    """Whether the packet gets through."""
    verdict: Verdict
    """The decisive verdict, usually the verdict on the packet as the first of its connection."""
    reply: Verdict | None = None
    """The verdict on the packet as a reply, if it can be one."""


def judge(ruleset: RuleSet, packet: Packet) -> Judgement:
    """Returns whether the packet gets through, either as the first of a connection or as a reply."""
    new_verdict = verdict(ruleset, packet._replace(state=ConnectionState.NEW))
    if not packet.can_be_reply:
        return Judgement(packet, _passage_of(new_verdict), new_verdict)
    opposite = reverse(packet)
    is_untracked = untracked(ruleset, opposite)
    if is_untracked:
        # There are no replies to an untracked packet.
        return Judgement(packet, _passage_of(new_verdict), new_verdict)
    reply = verdict(ruleset, packet._replace(state=ConnectionState.ESTABLISHED))
    if not isinstance(reply, Allowed):
        # Both ends keep sending, so sooner or later the packet counts as a reply, and then it is not
        # accepted. If it is blocked in both states, the rule that blocks it as a new packet is named.
        decided = (
            new_verdict
            if isinstance(reply, Blocked) and isinstance(new_verdict, Blocked)
            else reply
        )
        return Judgement(packet, _passage_of(decided), decided, reply)
    if not isinstance(new_verdict, Blocked):
        return Judgement(packet, _passage_of(new_verdict), new_verdict, reply)
    # The packet passes only as a reply. It becomes one only if the packet in the opposite direction passes
    # as a new one and is tracked.
    opposite_verdict = verdict(ruleset, opposite)
    if is_untracked is None and not isinstance(opposite_verdict, Blocked):
        opposite_verdict = Undecided(
            new_verdict.rule, "it is uncertain whether the connection is tracked"
        )
    if isinstance(opposite_verdict, Allowed):
        return Judgement(packet, Passage.ONLY_AS_REPLY, new_verdict, reply)
    decided = new_verdict if isinstance(opposite_verdict, Blocked) else opposite_verdict
    return Judgement(packet, _passage_of(decided), decided, reply)


def _passage_of(outcome: Verdict) -> Passage:
    if isinstance(outcome, Allowed):
        return Passage.OPEN
    return Passage.BLOCKED if isinstance(outcome, Blocked) else Passage.UNKNOWN
