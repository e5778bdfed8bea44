"""Shows which version of a differing file a plan has chosen, and the jobs as JSON."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.choose.versions import ChosenVersion
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.work.actions import Install, PeerCopy, Rollout, flatten
from hadoctor.repair.work.step import Repair
from hadoctor.report import repairs
from hadoctor.report.distribution import distribution_document, transfer_changes
from hadoctor.report.rollout import rollout_steps
from hadoctor.report.text import Lines


def choice_lines(planned: RepairPlan) -> Lines:
    """Yields, for each file that differs between nodes, which version is chosen and why. A file is left out
    if a job already cures the finding about it. The transfers are left out too, as they are jobs."""
    settled = {symptom.code for job in planned.jobs for symptom in job.cures}
    rollouts = (job.work for job in planned.jobs if isinstance(job.work, Rollout))
    actions = (action for rollout in rollouts for action in flatten(rollout.actions))
    paths = {
        action.path
        for action in actions
        if isinstance(action, Install) and isinstance(action.content, PeerCopy)
    }
    for proposal in planned.proposals:
        installed = any(path.endswith(proposal.file) for path in paths)
        # If no version was chosen, a rollout may still copy one for a reason of its own, and then "hadoctor
        # does not choose" must not be shown.
        if proposal.code not in settled and (
            isinstance(proposal.choice, ChosenVersion) or not installed
        ):
            yield from distribution_document(proposal)


def chosen_versions(plan: RepairPlan) -> Iterator[str]:
    """Yields which version of each differing file is copied, and why, in one sentence."""
    for proposal in plan.proposals:
        if isinstance(choice := proposal.choice, ChosenVersion) and proposal.transfers:
            yield f"{proposal.file}: using the version from {choice.version.names}, because {choice.why}"


def job_object(job: Job) -> dict[str, Any]:
    return {
        "title": job.title,
        "node": job.node or None,
        "cures": [{"code": cure.code, "message": cure.message} for cure in job.cures],
        "disruption": job.disruption.word,
        "stops_cluster": job.stops_cluster,
        **approval_fields(job),
        "preview": list(job.preview),
        "shows": _work_lines(job.work),
    }


def approval_fields(job: Job) -> dict[str, Any]:
    """Returns the fields that say what a terminal would ask about a job, besides its outages."""
    return {
        "intent": job.intent or None,
        "not_predicted": [item.why for item in job.prediction.not_predicted],
        "needs_person": job.needs_person,
    }


def _work_lines(work: Transfer | Repair | Rollout) -> list[str]:
    if isinstance(work, Repair):
        return [line for step in work.steps for line in repairs.step_lines(step)]
    if isinstance(work, Rollout):
        return [line for step in rollout_steps(work) for line in (step.text, *step.difference)]
    return transfer_changes(work)
