"""Decides which gaps in the facts of a node keep its cluster from being called healthy."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TypeGuard

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.discarded_cibs import DiscardedCibs
from hadoctor.facts.node.fencing import FenceHistory, unfenced_nodes
from hadoctor.facts.node.gaps import (
    AWAITS_FENCING,
    COROSYNC_DOWN,
    IN_TRANSITION,
    PACEMAKER_DOWN,
    STARTING,
    ClusterPart,
    Gaps,
    Unseen,
    is_clustered,
    is_remote_node,
    may_run_corosync,
    timed_out,
    uses_pacemaker,
)
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.pacemaker.pacemaker import Pacemaker

COROSYNC_PARTS: tuple[tuple[ClusterPart, type], ...] = (
    (ClusterPart.MEMBERSHIP, RunningMap),
    (ClusterPart.QUORUM, QuorumState),
)


def unexamined_parts(node: str, facts: Facts) -> Iterator[Unseen]:
    """Returns the parts of the cluster's state that could not be examined on a node. `node` is the path of
    the input."""
    # Timeouts of other probes are listed only if no part of the cluster itself is missing.
    parts = list(_unexamined_core_parts(facts)) or _timed_out_parts(facts)
    return (part._replace(node=node) for part in parts)


def _timed_out_parts(facts: Facts) -> list[Unseen]:
    gaps = facts.get(Gaps)
    reasons = () if isinstance(gaps, Unknown) else dict.fromkeys(gaps.by_fact.values())
    return [Unseen(ClusterPart.OTHER, why) for why in reasons if timed_out(why)]


def _unexamined_core_parts(facts: Facts) -> Iterator[Unseen]:
    conf, remote, corosync_runs = (
        facts.get(CorosyncFile),
        is_remote_node(facts),
        may_run_corosync(facts),
    )
    if not remote:
        if isinstance(conf, Unknown):
            yield Unseen(ClusterPart.CONFIGURATION, conf)
        if not is_clustered(facts):
            return
        for part, kind in COROSYNC_PARTS:
            yield from _part_if_unknown(
                part, facts.get(kind), None if corosync_runs else COROSYNC_DOWN
            )
    if uses_pacemaker(facts):
        stack = facts.get(Stack)
        alive = isinstance(stack, Unknown) or stack.pacemaker is not None or remote
        down = None if alive else PACEMAKER_DOWN
        yield from _unexamined_pacemaker_parts(
            facts, down if corosync_runs or remote else COROSYNC_DOWN
        )


def _unexamined_pacemaker_parts(facts: Facts, down: Unknown | None) -> Iterator[Unseen]:
    cluster = facts.get(ClusterState)
    yield from _part_if_unknown(ClusterPart.CIB, facts.get(Pacemaker), down)
    yield from _part_if_unknown(ClusterPart.RESOURCES, cluster, down)
    yield from _part_if_unknown(ClusterPart.FENCING, facts.get(FenceHistory), down)
    if isinstance(cluster, ClusterState):
        if cluster.starting or cluster.in_transition:
            why = STARTING if cluster.starting else transition_gap(cluster, facts)
            yield Unseen(ClusterPart.RESOURCES, why)
        discarded = facts.get(DiscardedCibs)
        # An empty configuration may mean that Pacemaker has discarded the real one. Without the
        # permission to look for discarded files, that cannot be ruled out.
        if not cluster.resources and _is_permission_denied(discarded):
            yield Unseen(ClusterPart.CIB, discarded)


def transition_gap(cluster: ClusterState, facts: Facts) -> Unknown:
    """Returns why the resources of a cluster that is in a transition cannot be judged."""
    return AWAITS_FENCING if unfenced_nodes(cluster, facts.get(FenceHistory)) else IN_TRANSITION


def _is_permission_denied(fact: object) -> TypeGuard[Unknown]:
    return isinstance(fact, Unknown) and fact.kind is Missing.NO_PERMISSION


def _part_if_unknown(part: ClusterPart, fact: object, down: Unknown | None) -> Iterator[Unseen]:
    """Yields the part if its fact is unknown. If a stopped daemon explains that, `down` says so, and replaces
    the fact's own reason."""
    if isinstance(fact, Unknown):
        yield Unseen(part, down or fact)
