"""Records what the probes could not find out, and which parts of a cluster a node has at all.

Every check imports this module, even for a single file, so Pacemaker's facts are imported on first use."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import Enum
from typing import NamedTuple

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.node.processes import Stack
from hadoctor.model.corosync import CorosyncFile

NOT_COLLECTED = Unknown("not in the bundle")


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


COROSYNC_DOWN = Unknown("corosync is not running", Missing.NOT_RUNNING)
PACEMAKER_DOWN = Unknown("Pacemaker is not running", Missing.NOT_RUNNING)
STARTING = Unknown("Pacemaker is still starting; try again in a minute", Missing.NO_ANSWER)
IN_TRANSITION = Unknown("the cluster is still starting or moving them", Missing.NO_ANSWER)
"""The reason why the resources ("them" in the text) cannot be judged yet."""
AWAITS_FENCING = Unknown("the cluster is blocked, as fencing has failed", Missing.NO_ANSWER)
TRANSITION_GAPS = (IN_TRANSITION, AWAITS_FENCING)


def describe_reason(why: Unknown) -> str:
    if why.kind is Missing.NO_PERMISSION:
        return "permission denied; run as root"
    if why.kind is Missing.NOT_GIVEN:
        return "not among the facts"
    return why.why


def is_clustered(facts: Facts) -> bool:
    """Returns whether the node is in a cluster, or should be."""
    conf = facts.get(CorosyncFile)
    no_file = isinstance(conf, Unknown) and conf.kind is Missing.NO_FILE
    return not no_file or may_run_corosync(facts) or is_remote_node(facts)


def uses_pacemaker(facts: Facts) -> bool:
    """Returns whether the node uses Pacemaker, which is optional. A node with a stored CIB has used it."""
    stack = facts.get(Stack)
    if isinstance(stack, Unknown) or is_remote_node(facts):
        return True
    return stack.pacemaker is not None or stack.pacemaker_used


def may_run_corosync(facts: Facts) -> bool:
    """Returns whether corosync runs, or the processes are unknown."""
    stack = facts.get(Stack)
    return isinstance(stack, Unknown) or stack.corosync is not None


def is_remote_node(facts: Facts) -> bool:
    """Returns whether this is a Pacemaker Remote node: it has no corosync, but the cluster status is
    available."""
    from hadoctor.facts.node.cluster import ClusterState

    return isinstance(facts.get(ClusterState), ClusterState) and not may_run_corosync(facts)


def has_failed(fact: Unknown) -> bool:
    """Returns whether a probe has run without a result. No probe runs for what a bundle lacks."""
    return fact.kind in (Missing.NO_ANSWER, Missing.OTHER) and fact != NOT_COLLECTED
