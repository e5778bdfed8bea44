"""Says whether the remaining nodes have quorum after others are lost or stopped.

It finds the votes of the cluster in what is known, and `model.vote_counting` counts them.

After a stop, corosync.conf alone leaves quorum unknown if it depends on a quorum device,
`last_man_standing`, or earlier members. With only a list of nodes, each has one vote, and the answer for
one of two is unknown. Remote and guest nodes have no vote. With `no-quorum-policy=ignore`, only DLM and SBD
without a disk still need quorum.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState, running_votes
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.node_names import corosync_names
from hadoctor.model.vote_counting import (
    ClusterVotes,
    Quorum,
    configured_device,
    quorum_without,
    votes_by_node_count,
    votes_of_named_members,
)
from hadoctor.phrase import listed


class RemainingQuorum(NamedTuple):
    """Whether the nodes that remain after a loss have quorum."""

    quorate: bool
    votes: str = ""
    """Their votes, such as `1 of 2 votes`. They may be left out if they are enough."""


def quorum_assumption(node_count: int, corosync: Corosync | None) -> str | None:
    """Returns the assumption that the verdict makes about quorum, if any."""
    if corosync is None:
        if node_count == 2:
            return (
                "'two_node: 1' is set (no corosync.conf given);"
                " without it, a single node has no quorum"
            )
        if node_count > 2:
            return "every node has one vote (no corosync.conf given)"
        return None
    if not corosync.votes.uses_votequorum:
        return "the remaining nodes have quorum: corosync.conf does not configure votequorum"
    if corosync.votes.device:
        return "the quorum device is available and votes for the remaining nodes"
    nodes_differ = corosync.votes.tie_breaking or len({node.votes for node in corosync.nodes}) > 1
    if nodes_differ and corosync_names(corosync)[1]:
        return (
            "the remaining nodes have quorum: corosync.conf does not say which node has which name"
        )
    return None


def quorum_after_loss(
    lost: str, node_count: int, corosync: Corosync | None, absent: Sequence[str] = ()
) -> RemainingQuorum:
    """Returns whether the other nodes have quorum after the loss of a node, under `quorum_assumption`.

    `node_count` includes the lost node. It is used if corosync.conf does not list
    them. `absent` are the nodes that were already offline."""
    if corosync is not None and not corosync.votes.uses_votequorum:
        return RemainingQuorum(node_count > 1)
    quorum = quorum_without(_assumed_votes(lost, node_count, corosync, absent), [lost])
    return (
        RemainingQuorum(False, quorum.share) if quorum.quorate is False else RemainingQuorum(True)
    )


def _assumed_votes(
    lost: str, node_count: int, corosync: Corosync | None, absent: Sequence[str]
) -> ClusterVotes:
    """Returns the votes before the loss, with the assumptions of the verdict in place of what is unknown."""
    gone = {name.lower() for name in (lost, *absent)}
    by_name = corosync_names(corosync)[0] if corosync else {}
    named = [name for name in by_name if name not in gone]
    size = len(corosync.nodes) if corosync and corosync.nodes else node_count
    others = [*named, *(f"node {number}" for number in range(size))][: max(0, size - len(gone))]
    if corosync is None:
        votes = votes_by_node_count([lost, *others], node_count)
        return votes._replace(two_node=node_count == 2, auto_tie_breaker=False)
    votes = votes_of_named_members(corosync, [lost, *others], by_name)
    members = tuple(
        member._replace(has_device_vote=member.has_device_vote is not False)
        for member in votes.members
    )
    return votes._replace(members=members, other_expected=())


def cluster_votes(
    facts: Facts, cluster: ClusterState, in_corosync: Collection[str] = ()
) -> ClusterVotes | Unknown:
    """Returns the votes by the running corosync, else by corosync.conf, else by the number of nodes.

    The nodes of `in_corosync` vote even if Pacemaker is stopped on them."""
    nodes = [node for node in cluster.nodes if node.type == "member"]
    corosync = _corosync_conf(facts)
    if state := _complete_state(facts):
        names = {int(node.id): node.name for node in nodes if node.id.isdecimal()}
        cmap = facts.get(RunningMap)
        return running_votes(state, names, corosync, None if isinstance(cmap, Unknown) else cmap)
    members = _voting_nodes(cluster, in_corosync)
    if corosync is None:
        votes = votes_by_node_count(members, len(nodes))
    elif 0 < len(corosync.nodes) < len(members):
        return Unknown("corosync.conf lists fewer nodes than the cluster has")
    elif not corosync.votes.uses_votequorum:
        return Unknown("corosync.conf does not configure votequorum")
    elif not corosync.nodes and not corosync.votes.expected_at_startup:
        return Unknown("corosync.conf has neither a nodelist nor expected_votes")
    else:
        votes = votes_of_named_members(corosync, members, corosync_names(corosync)[0])
    return votes._replace(quorate=cluster.quorate)


_NO_QUORUM_NOW = RemainingQuorum(False, "there is no quorum even now")


def quorum_after_stop(
    facts: Facts,
    cluster: ClusterState,
    nodes: Sequence[str],
    in_corosync: Collection[str] = (),
    device_server: str = "",
) -> RemainingQuorum | Unknown:
    """Returns whether the other members keep quorum if nodes stop or are lost, or why the facts do not
    show that. `in_corosync` is as for `cluster_votes`. `device_server` is the node on which the connections
    of the quorum device end, if any; corosync.conf may call it by another name or address."""
    if not _complete_state(facts) and (
        evident := _without_counting(facts, cluster, nodes, in_corosync)
    ):
        return evident
    votes = cluster_votes(facts, cluster, in_corosync)
    if isinstance(votes, Unknown):
        return votes
    if device_server and votes.device:
        votes = votes._replace(device=votes.device._replace(server=device_server))
    known = {member.name for member in votes.members}
    if unlisted := [name for name in _voting_nodes(cluster) if name in nodes and name not in known]:
        return Unknown(f"corosync lists no member with the node id of {listed(unlisted)}")
    if not votes.quorate:
        return _NO_QUORUM_NOW
    quorum = quorum_without(votes, nodes)
    if quorum.quorate is None:
        return Unknown(quorum.why_unknown)
    return RemainingQuorum(quorum.quorate, _describe(quorum, votes, nodes))


def _without_counting(
    facts: Facts, cluster: ClusterState, nodes: Sequence[str], in_corosync: Collection[str]
) -> RemainingQuorum | None:
    """Returns the answer if Pacemaker's state shows it, whatever the votes are."""
    members, corosync = _voting_nodes(cluster, in_corosync), _corosync_conf(facts)
    if set(members) <= set(nodes):
        return RemainingQuorum(False, "no vote is left")
    if not cluster.quorate:
        return _NO_QUORUM_NOW
    device = configured_device(corosync) if corosync else None
    if set(members).isdisjoint(nodes) and not (device and device.is_served_by(nodes)):
        return RemainingQuorum(True, "no vote is lost")
    return None


def _describe(quorum: Quorum, votes: ClusterVotes, leaving: Collection[str]) -> str:
    if quorum.is_tie:
        return f"{quorum.share}, {'with' if quorum.quorate else 'without'} the tie breaker"
    if votes.needed is None:
        return quorum.share
    counted = f"{quorum.share}, {quorum.needed} needed"
    if votes.device and votes.device.is_served_by(leaving):
        return f"{counted}; the server of the quorum device stops too"
    return counted


def _voting_nodes(cluster: ClusterState, in_corosync: Collection[str] = ()) -> list[str]:
    return [
        node.name
        for node in cluster.nodes
        if node.type == "member" and (node.online or node.name in in_corosync)
    ]


def _corosync_conf(facts: Facts) -> Corosync | None:
    conf = facts.get(Corosync)
    return conf if isinstance(conf, Corosync) else None


def _complete_state(facts: Facts) -> QuorumState | None:
    """Returns the state of votequorum, unless it is an excerpt without the members or the votes needed."""
    state = facts.get(QuorumState)
    return state if isinstance(state, QuorumState) and state.voters and state.quorum else None
