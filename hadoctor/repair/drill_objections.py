"""Finds the reasons why a cluster is not fit for a drill."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.collect.probe.pacemaker import reasons_not_ready
from hadoctor.diagnosis.urgency import layer_of_code
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Reported, Severity
from hadoctor.repair.drill_preview import DrillPreview
from hadoctor.repair.status import PacemakerStatus

BLOCKING_LAYERS = ("quorum", "pacemaker", "resources", "fencing")
RUNTIME_PREFIX = "RUN"
"""Errors block a drill if their rule is in BLOCKING_LAYERS, or has this prefix (the running cluster)."""


def blocking_errors(findings: Iterable[Reported]) -> Iterator[str]:
    for error in findings:
        is_relevant = (
            error.code.startswith(RUNTIME_PREFIX) or layer_of_code(error.code) in BLOCKING_LAYERS
        )
        if is_relevant and error.severity is Severity.ERROR:
            yield f"{error} (override with --ignore {error.code})"


def state_objections(polled: PacemakerStatus, node: str) -> Iterator[str]:
    cluster = polled.cluster
    yield from reasons_not_ready(cluster, polled.controller)
    if not cluster.dc:
        return
    if cluster.maintenance:
        yield "the cluster is in maintenance mode"
    if cluster.stop_all_resources:
        yield "stop-all-resources is on"
    others = []
    for member in cluster.nodes:
        why = member.fault
        if why and not (member.unclean or member.pending):
            yield f"node '{member.name}' is {why}"
        elif not why and member.type == "member" and member.name != node:
            others.append(member.name)
    if not others:
        yield f"no node could take over from '{node}'"
    yield from _resource_objections(cluster)
    if not polled.controller:
        yield "cannot check whether the cluster is busy: its controller does not answer"


def _resource_objections(cluster: ClusterState) -> Iterator[str]:
    for resource in cluster.resources:
        if resource.orphaned:
            yield f"resource '{resource.id}' is an orphan"
        elif resource.blocked or resource.failed:
            yield f"resource '{resource.id}' {'is blocked' if resource.blocked else 'has failed'}"
        elif resource.active and not resource.managed:
            yield f"resource '{resource.id}' is not managed, so it would not move"
    for failure in cluster.failures:
        yield (
            f"the {failure.task} of '{failure.resource}' on '{failure.node}' has failed"
            " (when the cause is gone: crm_resource --cleanup)"
        )


def fencing_objections(history: FenceHistory | Unknown) -> Iterator[str]:
    if isinstance(history, Unknown):
        return
    for event in history.events:
        if event.status == "pending":
            yield f"fencing of '{event.target}' is in progress"


def quorum_objections(quorum: QuorumState | Unknown) -> Iterator[str]:
    """Yields an objection unless there is quorum now. That is enough, as a standby node keeps its vote."""
    if isinstance(quorum, Unknown):
        yield f"cannot check quorum: {quorum.why}"
    elif not quorum.quorate:
        yield f"there is no quorum: {quorum.total} of {quorum.expected} votes"


def preview_objections(prediction: DrillPreview) -> Iterator[str]:
    """Yields the objections in the scheduler's prediction, except resources that would be down."""
    if prediction.busy:
        yield "the cluster is still busy"
    if not prediction.settles:
        yield "the cluster would not settle"
