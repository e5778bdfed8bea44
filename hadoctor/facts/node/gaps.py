"""Records what the probes could not find out, and decides which of these gaps keep a cluster from being
called healthy.

Every check imports this module, even for a single file, so Pacemaker's facts are imported on first use."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from enum import Enum
from typing import NamedTuple, TypeGuard

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.corosync import CorosyncFile


@ignored_when_comparing_snapshots
class Gaps(NamedTuple):
    """The facts that are incomplete, because their probe got only some of its answers or ran out of time. A
    rule that reads one of them is listed as skipped, even if it has run."""

    by_fact: Mapping[str, Unknown] = {}
    """Why each fact is incomplete, by the name of its class."""

    def why_incomplete(self, kinds: Iterable[type]) -> Unknown | None:
        """Returns why the first incomplete one of these facts is incomplete; None if all are complete."""
        return next(filter(None, (self.by_fact.get(kind.__name__) for kind in kinds)), None)


def timed_out(fact: object) -> bool:
    return isinstance(fact, Unknown) and fact.kind is Missing.NO_ANSWER


class ClusterPart(Enum):
    """The parts of a cluster's state, in the order in which they depend on each other."""

    CONFIGURATION = "corosync.conf"
    MEMBERSHIP = "membership"
    QUORUM = "quorum"
    CIB = "Pacemaker's configuration"
    RESOURCES = "nodes and resources"
    FENCING = "fencing"
    OTHER = "parts of the host"
    """Anything else that did not answer in time."""


class Unseen(NamedTuple):
    """A part of the cluster's state that could not be examined, with the reason."""

    part: ClusterPart
    why: Unknown
    node: str = ""
    """The path of the input with the facts of the node."""


COROSYNC_PARTS: tuple[tuple[ClusterPart, type], ...] = (
    (ClusterPart.MEMBERSHIP, RunningMap),
    (ClusterPart.QUORUM, QuorumState),
)
COROSYNC_DOWN = Unknown("corosync is not running", Missing.NOT_RUNNING)
PACEMAKER_DOWN = Unknown("Pacemaker is not running", Missing.NOT_RUNNING)
STARTING = Unknown("Pacemaker is still starting; try again in a minute", Missing.NO_ANSWER)
IN_TRANSITION = Unknown("the cluster is still starting or moving them", Missing.NO_ANSWER)
"""The reason why the resources ("them" in the text) cannot be judged yet."""


def unexamined_parts(node: str, facts: Facts) -> Iterator[Unseen]:
    """Returns the parts of the cluster's state that could not be examined on a node. `node` is the path of
    the input."""
    # Timeouts of other probes are listed only if no part of the cluster itself is missing.
    parts = list(_unexamined_core_parts(facts)) or _timed_out_parts(facts)
    return (part._replace(node=node) for part in parts)


def describe_reason(why: Unknown) -> str:
    if why.kind is Missing.NO_PERMISSION:
        return "permission denied; run as root"
    if why.kind is Missing.NOT_GIVEN:
        return "not among the facts"
    return why.why


def _timed_out_parts(facts: Facts) -> list[Unseen]:
    gaps = facts.get(Gaps)
    reasons = () if isinstance(gaps, Unknown) else dict.fromkeys(gaps.by_fact.values())
    return [Unseen(ClusterPart.OTHER, why) for why in reasons if timed_out(why)]


def is_clustered(facts: Facts) -> bool:
    """Returns whether the node is in a cluster, or should be."""
    conf = facts.get(CorosyncFile)
    no_file = isinstance(conf, Unknown) and conf.kind is Missing.NO_FILE
    return not no_file or _corosync_runs(facts) or is_remote_node(facts)


def uses_pacemaker(facts: Facts) -> bool:
    """Returns whether the node uses Pacemaker, which is optional. A node with a stored CIB has used it."""
    stack = facts.get(Stack)
    if isinstance(stack, Unknown) or is_remote_node(facts):
        return True
    return stack.pacemaker is not None or stack.pacemaker_used


def _corosync_runs(facts: Facts) -> bool:
    # If the processes are unknown, corosync is assumed to run.
    stack = facts.get(Stack)
    return isinstance(stack, Unknown) or stack.corosync is not None


def is_remote_node(facts: Facts) -> bool:
    """Returns whether this is a Pacemaker Remote node: it has no corosync, but the cluster status is
    available."""
    from hadoctor.facts.node.cluster import ClusterState

    return isinstance(facts.get(ClusterState), ClusterState) and not _corosync_runs(facts)


def _unexamined_core_parts(facts: Facts) -> Iterator[Unseen]:
    conf, remote, corosync_runs = (
        facts.get(CorosyncFile),
        is_remote_node(facts),
        _corosync_runs(facts),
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
    from hadoctor.facts.node.cluster import ClusterState
    from hadoctor.facts.node.discarded_cibs import DiscardedCibs
    from hadoctor.facts.node.fencing import FenceHistory
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    cluster = facts.get(ClusterState)
    yield from _part_if_unknown(ClusterPart.CIB, facts.get(Pacemaker), down)
    yield from _part_if_unknown(ClusterPart.RESOURCES, cluster, down)
    yield from _part_if_unknown(ClusterPart.FENCING, facts.get(FenceHistory), down)
    if isinstance(cluster, ClusterState):
        if cluster.starting or cluster.in_transition:
            yield Unseen(ClusterPart.RESOURCES, STARTING if cluster.starting else IN_TRANSITION)
        discarded = facts.get(DiscardedCibs)
        # An empty configuration may mean that Pacemaker has discarded the real one. Without the
        # permission to look for discarded files, that cannot be ruled out.
        if not cluster.resources and _is_permission_denied(discarded):
            yield Unseen(ClusterPart.CIB, discarded)


def _is_permission_denied(fact: object) -> TypeGuard[Unknown]:
    return isinstance(fact, Unknown) and fact.kind is Missing.NO_PERMISSION


def _part_if_unknown(part: ClusterPart, fact: object, down: Unknown | None) -> Iterator[Unseen]:
    """Yields the part if its fact is unknown. If a stopped daemon explains that, `down` says so, and replaces
    the fact's own reason."""
    if isinstance(fact, Unknown):
        yield Unseen(part, down or fact)
