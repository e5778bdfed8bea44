"""Reasons not to run a drill: the cluster is not healthy, is busy, or no other node could take over."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.diagnosis.ranking import layer
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.finding import Reported, Severity
from hadoctor.probe.idle import unready
from hadoctor.repair.drill.preview import Preview
from hadoctor.repair.status import PacemakerStatus, trouble

LAYERS = ("quorum", "pacemaker", "resources", "fencing")
RUNTIME = "RUN"
"""The prefix of the rules about the running cluster."""


def errors(findings: Iterable[Reported]) -> Iterator[str]:
    """Errors that rule out a drill."""
    for one in findings:
        about = one.code.startswith(RUNTIME) or layer(one.code) in LAYERS
        if about and one.severity is Severity.ERROR:
            yield f"{one} (override with --ignore {one.code})"


def state(seen: PacemakerStatus, node: str) -> Iterator[str]:
    """Reasons in the state of the cluster not to put a node on standby."""
    cluster = seen.cluster
    yield from unready(cluster, seen.controller)
    if not cluster.dc:
        return
    if cluster.maintenance:
        yield "the cluster is in maintenance mode"
    if cluster.stopped:
        yield "stop-all-resources is on"
    others = []
    for one in cluster.nodes:
        why = trouble(one)
        if why and not (one.unclean or one.pending):
            yield f"node '{one.name}' is {why}"
        elif not why and one.type == "member" and one.name != node:
            others.append(one.name)
    if not others:
        yield f"no node could take over from '{node}'"
    yield from _resources(cluster)
    if not seen.controller:
        yield "cannot check whether the cluster is busy: its controller does not answer"


def _resources(cluster: ClusterState) -> Iterator[str]:
    for one in cluster.resources:
        if one.orphaned:
            yield f"resource '{one.id}' is an orphan"
        elif one.blocked or one.failed:
            yield f"resource '{one.id}' {'is blocked' if one.blocked else 'has failed'}"
        elif one.active and not one.managed:
            yield f"resource '{one.id}' is not managed, so it would not move"
    for failure in cluster.failures:
        yield (
            f"the {failure.task} of '{failure.resource}' on '{failure.node}' has failed"
            " (when the cause is gone: crm_resource --cleanup)"
        )


def fencing(history: FenceHistory | Unknown) -> Iterator[str]:
    for event in () if isinstance(history, Unknown) else history.events:
        if event.status == "pending":
            yield f"fencing of '{event.target}' is in progress"


def votes(quorum: QuorumState | Unknown) -> Iterator[str]:
    """A node on standby keeps its vote, so it is enough to have quorum now."""
    if isinstance(quorum, Unknown):
        yield f"cannot check quorum: {quorum.why}"
    elif not quorum.quorate:
        yield f"there is no quorum: {quorum.total} of {quorum.expected} votes"


def expected(preview: Preview) -> Iterator[str]:
    """Reasons in the scheduler's prediction, except resources that would be down."""
    if preview.busy:
        yield "the cluster is still busy"
    for node in preview.fenced:
        yield f"the scheduler would fence '{node}'"
    if not preview.rests:
        yield "the cluster would not settle"
