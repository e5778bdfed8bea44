"""Counts the votes of a partition as votequorum does (corosync's exec/votequorum.c)."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.votes import tie_breaker_ids

UNKNOWN_NODE_ID = 0
"""The value of `VoteCount.tie_breaker` if there is a tie but the nodelist has no node ids."""


class VoteCount(NamedTuple):
    """The votes that a partition has and needs."""

    votes: int
    """The votes of the partition, including those of the quorum device."""
    expected: int
    """The expected votes of the whole cluster."""
    needed: int
    """The votes for quorum without the help of a tie breaker."""
    tie_breaker: int | None
    """The id of the node that gives the partition quorum by being in it; None if there is no tie."""


def count_votes(
    conf: Corosync,
    node_votes: int = 0,
    *,
    has_device_vote: bool = False,
    members: int = 0,
    started_with: Corosync | None = None,
) -> VoteCount:
    """Returns the vote count of a partition whose nodes have `node_votes` together.

    `members` is the number of its nodes; more than two disable two_node. `started_with` is the file that the
    daemons had before they reloaded `conf`. A reload does not change the tie breaker. With
    expected_votes_tracking, it does not lower the expected votes either.
    """
    votes, initial = conf.votes, (started_with or conf).votes
    expected, device_votes = votes.expected_at_startup, 0
    if votes.device and votes.device_votes is None:
        # Without configured votes, the device gets one vote less than all nodes together.
        device_votes = votes.node_votes - 1
    elif votes.device and votes.device_votes:
        device_votes = votes.device_votes
        # A configured `expected_votes` includes the votes of the device already.
        expected += 0 if votes.expected_votes else device_votes
    if started_with:
        expected = max(
            votes.expected_votes or expected,
            initial.expected_at_startup if initial.tracks_expected_votes else 0,
        )
    present = node_votes + (device_votes if has_device_vote else 0)
    two_node = votes.two_node and not initial.auto_tie_breaker and members <= 2
    needed = 1 if two_node else max(expected, present) // 2 + 1
    tied = initial.tie_breaking and present == expected // 2
    tie_breaker = _tie_breaker_id(conf, started_with or conf) if tied else None
    return VoteCount(present, expected, needed, tie_breaker)


def _tie_breaker_id(conf: Corosync, started: Corosync) -> int:
    """Returns the node id that auto_tie_breaker_node selects. From a list of ids, that is the first one that
    belongs to a node."""
    choice = started.text("quorum.auto_tie_breaker_node") or "lowest"
    ids = [node.nodeid for node in conf.nodes if node.nodeid is not None]
    if not ids:
        return UNKNOWN_NODE_ID
    if listed := tie_breaker_ids(choice):
        known = {*ids, *(node.nodeid for node in started.nodes)}
        return next((id_ for id_ in listed if id_ in known), listed[0])
    return max(ids) if choice == "highest" else min(ids)
