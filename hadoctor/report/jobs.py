"""Shows the jobs of a plan in full."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from hadoctor.phrase import PREDICTION_HEADING, listed
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.choose.versions import ChosenVersion
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.permit.cautions import Caution, DoubledAddress, ManagedFile
from hadoctor.repair.work.actions import Install, PeerCopy, Rollout, flatten
from hadoctor.repair.work.step import Repair
from hadoctor.report import repairs
from hadoctor.report.distribution import distribution_document, transfer_changes, transfer_details
from hadoctor.report.rollout import rollout_document, rollout_steps
from hadoctor.report.text import HANG, Lines, indented_line, printable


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


def job_title(job: Job) -> str:
    return f"on {job.node}: {job.title}" if isinstance(job.work, Repair) else job.title


def job_lines(job: Job, number: int) -> Lines:
    """Yields one job of a plan in full, with its checks and the means of its rollback."""
    yield [("code", f"{number}. "), HANG, ("code", printable(job_title(job)))]
    if isinstance(job.work, Repair):
        yield from repairs.repair_details(job.work)
    elif isinstance(job.work, Rollout):
        yield from _rollout_lines(job, job.work)
    else:
        yield from transfer_details(job.work)
    yield from key_lines(job)
    yield from unchecked_lines(job)
    yield from evidence_lines(job)
    for item in job.prediction.not_predicted:
        yield indented_line("warning", f"not predicted: {item.why}")
    if job.intent:
        limit = "does not apply it" if job.prediction.needs_person else "needs --select"
        yield indented_line("warning", f"note: {job.intent}, so --yes {limit}")
    yield []


def key_lines(job: Job) -> Lines:
    if job.copies_key:
        yield indented_line(
            "dim", "the key travels sealed, in memory, through hadoctor's own connections"
        )


def unchecked_lines(job: Job) -> Lines:
    """Yields what the gate could not read for a rollout. A repair has that in its note."""
    if not isinstance(job.work, Rollout):
        return
    for item in job.prediction.unchecked:
        if item.text not in job.preview:
            yield indented_line("warning", f"note: {item.text}")


def evidence_lines(job: Job) -> Lines:
    return (indented_line("note", f"evidence: {text}") for text in job.evidence)


def caution_lines(cautions: Sequence[Caution]) -> Lines:
    """Yields a warning for each caution. Nodes that have the same one share a line."""
    nodes: dict[Caution, list[str]] = {}
    for caution in cautions:
        if isinstance(caution, DoubledAddress):
            nodes[caution] = []
        else:
            nodes.setdefault(caution._replace(node=""), []).append(caution.node)
    for caution, names in nodes.items():
        if isinstance(caution, ManagedFile):
            tool = caution.tool or "a tool"
            text = (
                f"warning: {caution.path} on {listed(names)} says that {tool} manages it; make the same"
                " change there, or its next run will revert this one"
            )
        elif isinstance(caution, DoubledAddress):
            text = (
                f"note: if this ends a second copy of {caution.address}, the one that stays is"
                " announced to clients (gratuitous ARP), or you get the command for that"
            )
        else:
            units = listed(caution.units, len(caution.units))
            text = f"note: on {listed(names)}, {units} will stop with the cluster, and start again"
        yield indented_line("warning", text, 0)


def _rollout_lines(job: Job, work: Rollout) -> Lines:
    codes = ", ".join(dict.fromkeys(cure.code for cure in job.cures))
    disruption = repairs.describe_disruption(job.disruption)
    yield indented_line("dim", f"for {codes}; {disruption}" if codes else disruption)
    yield from rollout_document(work)
    if job.preview:
        yield indented_line("note", PREDICTION_HEADING)
        yield from (indented_line("plain", line, 5) for line in job.preview)
    if job.stops_cluster:
        yield indented_line("warning", "note: this stops the cluster on all nodes at once")
    yield indented_line("dim", "each step is checked first; at any surprise, hadoctor goes back")


def job_object(job: Job) -> dict[str, Any]:
    return {
        "title": job.title,
        "node": job.node or None,
        "cures": [{"code": cure.code, "message": cure.message} for cure in job.cures],
        "disruption": job.disruption.word,
        "stops_cluster": job.stops_cluster,
        **stakes_object(job),
        "preview": list(job.preview),
        "shows": _work_lines(job.work),
    }


def stakes_object(job: Job) -> dict[str, Any]:
    """Returns the fields that say what a terminal would ask about a job, besides its outages."""
    return {
        "intent": job.intent or None,
        "not_predicted": [item.why for item in job.prediction.not_predicted],
        "needs_person": job.prediction.needs_person,
    }


def _work_lines(work: Transfer | Repair | Rollout) -> list[str]:
    if isinstance(work, Repair):
        return [line for step in work.steps for line in repairs.step_lines(step)]
    if isinstance(work, Rollout):
        return [line for step in rollout_steps(work) for line in (step.text, *step.difference)]
    return transfer_changes(work)
