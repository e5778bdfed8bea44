"""Says whether the remaining nodes have quorum after others are lost or stopped, as votequorum counts."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState, NodeState
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.node_names import corosync_names
from hadoctor.model.qnetd_host import qnetd_node
from hadoctor.model.vote_counting import UNKNOWN_NODE_ID, count_votes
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
    return None


def serves_quorum_device(corosync: Corosync | None, nodes: Iterable[str]) -> bool:
    """Returns whether the server of the quorum device is one of these nodes, and so goes down with it."""
    if corosync is None or (server := qnetd_node(corosync)) is None:
        return False
    named = (corosync_names(corosync)[0].get(name.lower()) for name in nodes)
    return any(node is not None and node.position == server[0].position for node in named)


def quorum_after_loss(
    lost: str, node_count: int, corosync: Corosync | None, absent: Sequence[str] = ()
) -> RemainingQuorum:
    """Returns whether the other nodes have quorum after the loss of a node.

    `node_count` includes the lost node. It is used if corosync.conf does not list
    them. `absent` are the nodes that were already offline."""
    if corosync is None:
        left = node_count - len({lost, *absent})
        # With two nodes, `quorum_assumption` says that two_node is assumed.
        if 2 * left > node_count or (node_count, left) == (2, 1):
            return RemainingQuorum(True)
        return RemainingQuorum(False, f"{left} of {node_count} votes")
    if not corosync.votes.uses_votequorum:
        return RemainingQuorum(node_count > 1)
    by_lower_name = corosync_names(corosync)[0]
    gone = [by_lower_name.get(name.lower()) for name in (lost, *absent)]
    total = corosync.votes.node_votes if corosync.nodes else node_count
    count = count_votes(
        corosync,
        total - sum(node.votes if node else 1 for node in gone),
        has_device_vote=not serves_quorum_device(corosync, (lost, *absent)),
    )
    # A tie breaker whose id is unknown is assumed to be among the remaining nodes. `count_votes` also
    # reports a tie for the smaller half of an odd number of votes, but only an exact half counts here.
    ids = {
        UNKNOWN_NODE_ID,
        *(other.nodeid or UNKNOWN_NODE_ID for other in corosync.nodes if other not in gone),
    }
    if count.votes >= count.needed or (count.expected % 2 == 0 and count.tie_breaker in ids):
        return RemainingQuorum(True)
    return RemainingQuorum(False, f"{count.votes} of {count.expected} votes")


_NO_QUORUM_NOW = "there is no quorum even now"


def quorum_after_stop(
    facts: Facts, cluster: ClusterState, nodes: Sequence[str], in_corosync: Collection[str] = ()
) -> RemainingQuorum | Unknown:
    """Returns whether the other members keep quorum, or why the facts do not show that.

    The nodes of `in_corosync` vote even if Pacemaker is stopped on them. The running corosync decides if it
    was asked, as only it knows whether the quorum device votes."""
    members = [node for node in cluster.nodes if node.type == "member"]
    voting = [node for node in members if node.online or node.name in in_corosync]
    staying = [node for node in voting if node.name not in nodes]
    conf, state = facts.get(Corosync), facts.get(QuorumState)
    corosync = conf if isinstance(conf, Corosync) else None
    if isinstance(state, QuorumState) and state.voters and state.quorum:
        leaving = [node for node in members if node.name in nodes]
        return _by_running_corosync(state, corosync, leaving)
    if not staying:
        return RemainingQuorum(False, "no vote is left")
    if not cluster.quorate:
        return RemainingQuorum(False, _NO_QUORUM_NOW)
    if staying == voting and not serves_quorum_device(corosync, nodes):
        return RemainingQuorum(True, "no vote is lost")
    if corosync is None:
        return _by_number_of_nodes(len(staying), len(voting), len(members))
    if 0 < len(corosync.nodes) < len(voting):
        return Unknown("corosync.conf lists fewer nodes than the cluster has")
    gone = [node.name for node in members if node not in staying]
    return _by_corosync_conf(corosync, staying, gone)


def _by_running_corosync(
    state: QuorumState, corosync: Corosync | None, leaving: Sequence[NodeState]
) -> RemainingQuorum | Unknown:
    voters = {str(voter.nodeid): voter for voter in state.voters if voter.nodeid}
    if unlisted := [node.name for node in leaving if node.online and node.id not in voters]:
        return Unknown(f"corosync lists no member with the node id of {listed(unlisted)}")
    leaving_ids = {node.id for node in leaving}
    staying = [voter for id_, voter in voters.items() if id_ not in leaving_ids]
    votes = sum(voter.votes for voter in staying)
    loses_device = serves_quorum_device(corosync, (node.name for node in leaving))
    if not loses_device:
        votes += min((state.device_votes_for(voter.nodeid) for voter in staying), default=0)
    if not state.quorate:
        # With wait_for_all, even enough votes give no quorum.
        return RemainingQuorum(False, _NO_QUORUM_NOW)
    if votes < state.quorum and "AutoTieBreaker" in state.flags and 2 * votes == state.expected:
        tie_breaker = count_votes(corosync, votes).tie_breaker if corosync else None
        ids = [voter.nodeid for voter in staying]
        return _by_tie_breaker(tie_breaker, ids, f"{votes} of {state.expected} votes")
    counted = f"{votes} of {state.expected} votes, {state.quorum} needed"
    if loses_device:
        counted += "; the server of the quorum device stops too"
    return RemainingQuorum(votes >= state.quorum, counted)


def _by_corosync_conf(
    corosync: Corosync, staying: Sequence[NodeState], gone: Sequence[str]
) -> RemainingQuorum | Unknown:
    if not corosync.votes.uses_votequorum:
        return Unknown("corosync.conf does not configure votequorum")
    by_name = corosync_names(corosync)[0]
    entries = [by_name.get(node.name.lower()) for node in staying]
    weights = {entry.votes for entry in corosync.nodes} or {corosync.number("quorum.votes") or 1}
    if None in entries and len(weights) > 1:
        name = staying[entries.index(None)].name
        return Unknown(f"the nodes have different votes, and corosync.conf does not name {name}")
    votes = sum(entry.votes if entry else min(weights) for entry in entries)
    count = count_votes(corosync, votes, members=len(staying))
    if not count.expected:
        return Unknown("corosync.conf has neither a nodelist nor expected_votes")
    counted = f"{count.votes} of {count.expected} votes"
    if count.votes >= count.needed:
        return RemainingQuorum(True, counted)
    # `count_votes` also reports a tie for the smaller half of an odd number of votes.
    if count.tie_breaker is not None and 2 * count.votes == count.expected:
        ids = [entry.nodeid if entry else None for entry in entries]
        return _by_tie_breaker(count.tie_breaker, ids, counted)
    has_device = not serves_quorum_device(corosync, gone)
    with_device = count_votes(corosync, votes, has_device_vote=has_device, members=len(staying))
    if with_device.votes >= with_device.needed:
        return Unknown(
            f"{counted} are enough only if the quorum device votes;"
            " add the output of 'corosync-quorumtool -s'"
        )
    return RemainingQuorum(False, f"{with_device.votes} of {with_device.expected} votes")


def _by_tie_breaker(
    tie_breaker: int | None, staying_ids: Sequence[int | None], counted: str
) -> RemainingQuorum | Unknown:
    """Decides for exactly half of the votes. An unknown id is None."""
    if tie_breaker and tie_breaker in staying_ids:
        return RemainingQuorum(True, f"{counted}, with the tie breaker")
    if tie_breaker and None not in staying_ids:
        return RemainingQuorum(False, f"{counted}, without the tie breaker")
    return Unknown(f"{counted} are a tie, and it is unknown which node breaks it")


def _by_number_of_nodes(staying: int, voting: int, members: int) -> RemainingQuorum | Unknown:
    """Decides for a cluster that has quorum now, assuming that each member has one vote."""
    counted = f"{staying} of {members} votes"
    if 2 * staying > members:
        return RemainingQuorum(True, counted)
    if 2 * voting <= members:
        why = "the cluster has quorum without a majority of its nodes"
    elif 2 * staying == members:
        option = "two_node" if members == 2 else "auto_tie_breaker"
        why = f"{counted} are enough only with {option} or a quorum device"
    else:
        return RemainingQuorum(False, counted)
    return Unknown(f"{why}; add corosync.conf")
