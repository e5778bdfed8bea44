"""Says whether the state of a cluster allows the prediction of a stop, and whether it allows a drill."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.probe.pacemaker import reasons_not_ready
from hadoctor.diagnosis.stop import ExaminedCluster
from hadoctor.diagnosis.urgency import layer_of_code
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.scheduler.objection import Objection, Risk

BLOCKING_LAYERS = ("quorum", "pacemaker", "resources", "fencing")
RUNTIME_PREFIX = "RUN"
"""Errors block a drill if their rule is in BLOCKING_LAYERS, or has this prefix (the running cluster)."""


def why_unpredictable(cluster: ExaminedCluster) -> Iterator[str]:
    """Yields why nothing can be predicted from the current status."""
    state = cluster.state
    joining = [node.name for node in state.nodes if node.pending or (node.online and node.leaving)]
    views = (state, *(node.fact(ClusterState) for node in cluster.nodes.values()))
    if state.starting or not state.dc:
        yield "Pacemaker has not elected a designated controller (DC) yet"
    elif joining:
        yield f"{listed(joining)} is joining or leaving the cluster"
    elif any(
        view.in_transition or view.changed_while_probing or view.pending_resources
        for view in views
        if view
    ):
        yield "the cluster is still starting or stopping resources"
    elif not state.quorate and state.no_quorum_policy != "ignore":
        yield "the cluster has no quorum, so it is not known what is running on the missing nodes"
    for name, node in cluster.nodes.items():
        # Files that do not say which host they are from have no name.
        is_outside = name != "" and name not in state.online_names
        if node.fact(ClusterState) and is_outside and not joining:
            yield f"Pacemaker is running on {name}, but not together with the other nodes"
    history = cluster.facts.get(FenceHistory)
    if isinstance(history, FenceHistory):
        pending = (event.target for event in history.events if event.status == "pending")
        yield from (f"fencing of '{target}' is in progress" for target in pending)


def why_unfit_for_test(cluster: ExaminedCluster) -> Iterator[Objection]:
    """Yields what is wrong with the cluster already. A stop may be necessary then, but a test is not."""
    reasons = (*_cluster_faults(cluster), *_resource_faults(cluster.state))
    yield from (Objection(Risk.NOT_READY, "", why) for why in reasons)
    for error in cluster.findings:
        is_relevant = (
            error.code.startswith(RUNTIME_PREFIX) or layer_of_code(error.code) in BLOCKING_LAYERS
        )
        if is_relevant and error.severity is Severity.ERROR:
            # A message may say "this node", which means nothing on a workstation.
            place = f" (on {listed(error.on)})" if error.on and cluster.route else ""
            yield Objection(Risk.FINDING, error.code, f"{error}{place}")


def _cluster_faults(cluster: ExaminedCluster) -> Iterator[str]:
    state, quorum = cluster.state, cluster.facts.get(QuorumState)
    yield from reasons_not_ready(state, cluster.controller)
    if state.dc and not cluster.controller:
        yield "cannot check whether the cluster is busy: its controller does not answer"
    if isinstance(quorum, Unknown):
        yield f"cannot check quorum: {quorum.why}"
    elif not quorum.quorate:
        yield f"there is no quorum: {quorum.total} of {quorum.expected} votes"
    if state.maintenance:
        yield "the cluster is in maintenance mode"
    if state.stop_all_resources:
        yield "stop-all-resources is on"
    for node in state.nodes:
        if state.dc and node.fault and not (node.unclean or node.pending):
            yield f"node '{node.name}' is {node.fault}"


def _resource_faults(state: ClusterState) -> Iterator[str]:
    for resource in state.resources:
        if resource.orphaned:
            yield f"resource '{resource.id}' is an orphan"
        elif resource.blocked or resource.failed:
            yield f"resource '{resource.id}' {'is blocked' if resource.blocked else 'has failed'}"
        elif resource.active and not resource.managed:
            yield f"resource '{resource.id}' is not managed, so it would not move"
    for failure in state.failures:
        yield (
            f"the {failure.task} of '{failure.resource}' on '{failure.node}' has failed"
            " (when the cause is gone: crm_resource --cleanup)"
        )
