"""Predicts an orderly stop of nodes: which nodes are still there, and where each resource goes.

Unlike a lost node, a node that stops hands its resources over while it still votes, and is not fenced."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET
from collections.abc import Collection, Iterator, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.replication import score_attribute
from hadoctor.model.pacemaker.node_attributes import (
    attribute_readers,
    marker_attributes,
    ping_resources,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.moves import ActiveNodes, Move, active_nodes, find_moves
from hadoctor.scheduler.preview import settle, settle_large
from hadoctor.scheduler.recording import LARGE_CLUSTER_PRIMITIVES
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.situation import Situation
from hadoctor.scheduler.stopped import DownResource, explain_stopped, find_stopped
from hadoctor.scheduler.transition import Transition
from hadoctor.scheduler.why.down_reasons import find_reasons

_INTERRUPTING_TASKS = ("restart", "stop", "demote")


class Handover(NamedTuple):
    """What the scheduler does with the resources when nodes stop."""

    before: dict[str, ActiveNodes]
    after: dict[str, ActiveNodes]
    stopped: Mapping[str, bool] = {}
    """The resources that go down; True if one still runs, but is no longer promoted."""
    down: tuple[DownResource, ...] = ()
    """The resources of `stopped` with the reasons. A group stands for its members."""
    unmoved: frozenset[str] = frozenset()
    """The resources that the cluster leaves on the nodes, as it does not manage them."""
    restarted: frozenset[str] = frozenset()
    """The resources that are interrupted on other nodes, because they depend on one that moves."""
    fenced: frozenset[str] = frozenset()
    settles: bool = True
    moves_back: tuple[Move, ...] = ()
    """The moves that follow when the nodes return."""
    restarted_on_return: tuple[str, ...] = ()
    """The resources that are then interrupted on the other nodes without moving."""
    unpredicted_attributes: tuple[str, ...] = ()
    """The node attributes that rules read, and that an agent or a script may change after a move."""
    moves: tuple[Move, ...] = ()
    affected: frozenset[str] = frozenset()
    """The resources that have an action on another node, now or at the return. They include those that
    Pacemaker adds itself, such as containers and connections."""


def on_standby(cluster: ClusterState, nodes: Sequence[str]) -> list[str]:
    """Returns those of the nodes that could take resources back as soon as their standby ends."""
    return [
        node.name for node in cluster.nodes if node.name in nodes and node.online and node.standby
    ]


def handover_between(
    before: ClusterState, after: ClusterState, pacemaker: Pacemaker, nodes: Sequence[str]
) -> Handover:
    """Returns the handover between two states, if `nodes` are on standby in the second one."""
    places, stopped = active_nodes(after, pacemaker), find_stopped(before, after, pacemaker)
    return Handover(
        active_nodes(before, pacemaker),
        places,
        stopped,
        explain_stopped(stopped, after, pacemaker, cause="no other node can run it"),
        _still_on(nodes, places),
    )


def _still_on(nodes: Sequence[str], places: dict[str, ActiveNodes]) -> frozenset[str]:
    return frozenset(id_ for id_, place in places.items() if {*place.nodes} & {*nodes})


def with_stopped_offline(cluster: ClusterState, cib: bytes) -> ClusterState:
    """Returns the state with the nodes offline on which only corosync runs. Pacemaker shows them as pending,
    like those that are joining."""
    states = cib_xml.node_states(ET.fromstring(cib))
    # From Pacemaker 2.1.7 on, `crmd` is a time, and 0 for offline.
    stopped = {state.get("uname") for state in states if state.get("crmd") in ("offline", "0")}
    nodes = (
        node._replace(online=False, pending=False) if node.name in stopped else node
        for node in cluster.nodes
    )
    return cluster._replace(nodes=tuple(nodes))


def corosync_members(cib: bytes) -> frozenset[str]:
    """Returns the nodes on which corosync runs, with or without Pacemaker."""
    states = cib_xml.node_states(ET.fromstring(cib))
    # From Pacemaker 2.1.7 on, `in_ccm` is a time, and 0 for a node that is not a member.
    return frozenset(
        state.get("uname", "")
        for state in states
        if re.fullmatch(r"true|[1-9][0-9]*", state.get("in_ccm", ""))
    )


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
        cib = cib_xml.with_standby(cib, node)
    # What a failure leaves in the history is for crm_simulate to update.
    is_plain = not (cluster.failures or cluster.failed_probes or cluster.fail_counts)
    is_large = len(pacemaker.primitives) >= LARGE_CLUSTER_PRIMITIVES
    simulate = partial(settle_large if is_large and is_plain else settle, scheduler)
    emptied = after = simulate(cib)
    before, left = (active_nodes(state, pacemaker) for state in (cluster, emptied.state))
    offline = _with_nodes_offline(emptied.cib, nodes, quorate=quorate)
    if not quorate:
        after = simulate(offline)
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
    moves = find_moves(cluster, emptied.state, pacemaker)
    # An instance of a clone that starts again can restart others, even if nothing has moved.
    returned = (
        simulate(_with_nodes_back(emptied.cib, pacemaker, nodes))
        if before != left and not stopped
        else emptied._replace(actions=())
    )
    moves_back = tuple(
        move for move in find_moves(emptied.state, returned.state, pacemaker) if move.origin
    )
    back = active_nodes(returned.state, pacemaker)
    return Handover(
        before=before,
        after=active_nodes(after.state, pacemaker),
        stopped=stopped,
        down=down,
        unmoved=_still_on(nodes, left),
        restarted=frozenset(_interrupted(emptied, nodes)),
        fenced=emptied.fenced | after.fenced,
        settles=emptied.finished,
        moves_back=moves_back,
        restarted_on_return=tuple(
            id_
            for id_ in dict.fromkeys(_interrupted(returned, nodes))
            if id_ in left and {*left[id_].nodes} <= {*back[id_].nodes}
        ),
        unpredicted_attributes=_unpredicted_attributes(pacemaker, cluster)
        if moves and not stopped
        else (),
        moves=moves,
        affected=frozenset(
            without_instance_number(action.resource)
            for action in (*emptied.actions, *returned.actions)
            if action.node not in nodes or action.origin
        ),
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
    for state in cib_xml.node_states(root, nodes):
        cib_xml.mark_fenced(state)
    return ET.tostring(root)


def _with_nodes_back(cib: bytes, pacemaker: Pacemaker, nodes: Sequence[str]) -> bytes:
    # A former primary returns as a replica, without its old promotion score.
    scores = (score_attribute(resource.id) for resource in pacemaker.primitives)
    return cib_xml.without_attributes(cib, nodes, {cib_xml.STANDBY, *scores}.__contains__)


def _interrupted(transition: Transition, nodes: Sequence[str]) -> Iterator[str]:
    """Yields the resources that a transition interrupts on other nodes than these."""
    for action in transition.actions:
        if action.task in _INTERRUPTING_TASKS and action.node not in nodes:
            yield without_instance_number(action.resource)
