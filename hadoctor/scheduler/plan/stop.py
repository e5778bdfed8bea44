"""Predicts an orderly stop of nodes: which nodes are still there, and where each resource goes.

Unlike a lost node, a node that stops hands its resources over while it still votes, and is not fenced."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState, NodeState, without_instance_number
from hadoctor.facts.node.replication import score_attribute
from hadoctor.facts.node.running import QuorumState
from hadoctor.model.corosync import Corosync, count_votes
from hadoctor.model.pacemaker.node_names import corosync_names
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import attribute_readers, marker_attributes, ping_resources
from hadoctor.phrase import listed
from hadoctor.scheduler import status
from hadoctor.scheduler.moves import (
    ActiveNodes,
    DownResource,
    Move,
    StoppedResources,
    active_nodes,
    explain_stopped,
    find_moves,
    find_stopped,
)
from hadoctor.scheduler.preview import Situation, settle
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.transition import Transition
from hadoctor.scheduler.verdict.survive import RemainingQuorum, serves_quorum_device
from hadoctor.scheduler.why.search import find_reasons

_INTERRUPTING_TASKS = ("restart", "recover", "stop", "demote", "re-promote")
_NO_QUORUM_NOW = "there is no quorum even now"


class Handover(NamedTuple):
    """What the scheduler does with the resources when nodes stop."""

    before: dict[str, ActiveNodes]
    after: dict[str, ActiveNodes]
    stopped: StoppedResources
    down: tuple[DownResource, ...]
    """The resources of `stopped` with the reasons. A group stands for its members."""
    unmoved: frozenset[str]
    """The resources that the cluster leaves on the nodes, as it does not manage them."""
    restarted: frozenset[str]
    """The resources that are interrupted on other nodes, because they depend on one that moves."""
    fenced: frozenset[str]
    settles: bool
    moves_back: tuple[Move, ...]
    """The moves that follow when the nodes return."""
    restarted_on_return: tuple[str, ...]
    """The resources that are then interrupted on the other nodes without moving."""
    unpredicted_attributes: tuple[str, ...]
    """The node attributes that rules read, and that an agent or a script may change after a move."""


def with_stopped_offline(cluster: ClusterState, cib: bytes) -> ClusterState:
    """Returns the state with the nodes offline on which only corosync runs. Pacemaker shows them as pending,
    like those that are joining."""
    states = status.node_states(ET.fromstring(cib))
    # From Pacemaker 2.1.7 on, `crmd` is a time, and 0 for offline.
    stopped = {state.get("uname") for state in states if state.get("crmd") in ("offline", "0")}
    nodes = (
        node._replace(online=False, pending=False) if node.name in stopped else node
        for node in cluster.nodes
    )
    return cluster._replace(nodes=tuple(nodes))


def corosync_members(cib: bytes) -> frozenset[str]:
    """Returns the nodes on which corosync runs, with or without Pacemaker."""
    states = status.node_states(ET.fromstring(cib))
    # From Pacemaker 2.1.7 on, `in_ccm` is a time, and 0 for a node that is not a member.
    return frozenset(
        state.get("uname", "")
        for state in states
        if re.fullmatch(r"true|[1-9][0-9]*", state.get("in_ccm", ""))
    )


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


def predict_handover(
    scheduler: Scheduler,
    situation: Situation,
    cluster: ClusterState,
    nodes: Sequence[str],
    *,
    quorate: bool,
) -> Handover:
    """Simulates the stop and the return of nodes. `quorate` says whether the others keep quorum."""
    pacemaker, cib = situation.pacemaker, situation.cib
    for node in nodes:
        cib = status.with_standby(cib, node)
    emptied = after = settle(scheduler, cib)
    before, left = (active_nodes(state, pacemaker) for state in (cluster, emptied.state))
    unmoved = frozenset(id_ for id_, place in left.items() if {*place.nodes} & {*nodes})
    offline = _with_nodes_offline(emptied.cib, nodes, quorate=quorate)
    if not quorate:
        after = settle(scheduler, offline)
    stopped = find_stopped(cluster, after.state, pacemaker)
    down = explain_stopped(
        stopped,
        after.state,
        pacemaker,
        lambda questions: find_reasons(
            scheduler, situation._replace(cib=offline), questions, nodes[0]
        ),
        "" if quorate else "the cluster has no quorum",
    )
    has_moved = not stopped and find_moves(cluster, emptied.state, pacemaker)
    # An instance of a clone that starts again can restart others, even if nothing has moved.
    returned = (
        _simulate_return(scheduler, pacemaker, emptied, nodes)
        if before != left and not stopped
        else emptied._replace(actions=())
    )
    moves_back = tuple(
        move for move in find_moves(emptied.state, returned.state, pacemaker) if move.origin
    )
    back = active_nodes(returned.state, pacemaker)
    return Handover(
        before,
        active_nodes(after.state, pacemaker),
        stopped,
        down,
        unmoved,
        frozenset(_interrupted(emptied, nodes)),
        emptied.fenced | after.fenced,
        emptied.finished,
        moves_back,
        tuple(
            id_
            for id_ in dict.fromkeys(_interrupted(returned, nodes))
            if id_ in left and {*left[id_].nodes} <= {*back[id_].nodes}
        ),
        _unpredicted_attributes(pacemaker, cluster) if has_moved else (),
    )


def _unpredicted_attributes(pacemaker: Pacemaker, cluster: ClusterState) -> tuple[str, ...]:
    """Returns the attributes that rules read and that not all nodes have with the same value, except those
    that are simulated."""
    values = {(node, name): value for node, name, value in cluster.attributes}
    markers = (marker.name for marker in marker_attributes(pacemaker).values())
    simulated = {*markers, *ping_resources(pacemaker)}
    return tuple(
        name
        for name in sorted(attribute_readers(pacemaker).keys() - simulated)
        if len({values.get((node, name)) for node in cluster.online_names}) > 1
    )


def _with_nodes_offline(cib: bytes, nodes: Collection[str], *, quorate: bool) -> bytes:
    root = ET.fromstring(cib)
    # crm_simulate 2.1.5 ignores --quorum unless it also injects another event.
    root.set("have-quorum", str(int(quorate)))
    for state in status.node_states(root, nodes):
        status.mark_fenced(state)
    return ET.tostring(root)


def _simulate_return(
    scheduler: Scheduler, pacemaker: Pacemaker, emptied: Transition, nodes: Sequence[str]
) -> Transition:
    # A former primary returns as a replica, without its old promotion score.
    scores = (score_attribute(resource.id) for resource in pacemaker.primitives)
    cib = status.without_attributes(emptied.cib, nodes, {status.STANDBY, *scores}.__contains__)
    return settle(scheduler, cib)


def _interrupted(transition: Transition, nodes: Sequence[str]) -> Iterator[str]:
    """Yields the resources that a transition interrupts on other nodes than these."""
    for action in transition.actions:
        if action.task in _INTERRUPTING_TASKS and action.node not in nodes:
            yield without_instance_number(action.resource)
