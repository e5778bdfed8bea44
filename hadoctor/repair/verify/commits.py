"""Waits for the cluster's reaction to a commit, and says whether what should run is running."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress

from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.phrase import listed
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.health import LossKind
from hadoctor.repair.observe.status import ClusterStatus, poll
from hadoctor.repair.observe.waiting import Notify, wait
from hadoctor.repair.verify.outages import Outage
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import commit_of

IDLE_PATIENCE = 90.0
"""Seconds for which an idle cluster may lack a predicted start or promotion. An agent only offers a
promotion in one of its monitors."""


def why_not_settled(
    job: Job, before: ClusterState | None, sessions: Sessions, notify: Notify
) -> str:
    """Returns what has not happened as predicted; empty if the cluster is idle, and all has."""
    step = wait_step()
    if job.prediction.reactions:
        notify("waiting for the cluster")
        # The controller may not have begun yet. The polls below decide whether all is well.
        with suppress(RefusedError):
            sessions.execute([job.node], step.do, step.limit)
    status = ClusterStatus({}, {})

    def obstacle() -> str:
        nonlocal status
        status = poll(sessions.access, [job.node])
        cluster = status.nodes[job.node].cluster if job.node in status.nodes else None
        if cluster is None:
            return f"Pacemaker on {job.node} does not answer"
        return _missing(job.prediction, cluster) or (
            "the cluster is busy" if status.in_transition else ""
        )

    def has_new_failure() -> bool:
        known = set(before.failures if before else ())
        clusters = (node.cluster for node in status.nodes.values() if node.cluster)
        return any(failure not in known for cluster in clusters for failure in cluster.failures)

    def is_hopeless() -> bool:
        is_disconnected = job.node not in status.nodes
        return is_disconnected or (has_new_failure() and not status.in_transition)

    return wait(
        obstacle,
        IDLE_PATIENCE,
        notify,
        times=2,
        progressing=lambda: status.in_transition and not has_new_failure(),
        is_hopeless=is_hopeless,
        longest_pause=1.0,
    )


def _missing(prediction: Prediction, cluster: ClusterState) -> str:
    working = [state for state in cluster.resources if state.active and not state.failed]
    running = {
        name for state in working for name in (without_instance_number(state.id), *state.parents)
    }
    promoted = {without_instance_number(state.id) for state in working if is_promoted(state.role)}
    if stopped := sorted(prediction.started - running):
        return f"Pacemaker has not started {listed(stopped)}"
    if demoted := sorted(prediction.promoted - promoted):
        return f"Pacemaker has not promoted {listed(demoted)}"
    return ""


def unexpected_outages(outages: Iterable[Outage], job: Job) -> tuple[Outage, ...]:
    """Leaves out the services that a commit was meant to stop or remove. They need no way back."""
    lasting = job.prediction.lasting_losses if commit_of(job.work) else ()
    intended = {
        loss.subject for loss in lasting if loss.kind in (LossKind.OUTAGE, LossKind.PRIMARY)
    }
    return tuple(outage for outage in outages if outage.resource not in intended)
