"""Describes a job for the reviewer of a saved plan."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.phrase import INTENTIONAL, PREDICTION_HEADING, listed
from hadoctor.repair.gate.gate import NOTHING_MOVES
from hadoctor.repair.gate.jobs import NOT_PREDICTED_YET, Job, RepairPlan
from hadoctor.repair.on_node.reversibility import planned_reversibility
from hadoctor.repair.permit.accepted_work import interrupted_by
from hadoctor.repair.permit.cautions import Caution, DoubledAddress, ManagedFile
from hadoctor.repair.plan.planners.cib import NO_EFFECT
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.step import Repair
from hadoctor.report.job_change import SEALED_KEY
from hadoctor.report.job_steps import short_steps
from hadoctor.report.jobs import chosen_versions
from hadoctor.report.predicted import unchecked_notes
from hadoctor.report.text import printable


def describe_job(
    job: Job, plan: RepairPlan, earlier: Sequence[Job], cautions: Sequence[Caution]
) -> list[str]:
    """`earlier` are the jobs before it, which its prediction knows nothing of."""
    files = tuple(file for file in plan.proposals if job.work in file.transfers)
    steps = ["".join(text for _, text in line).strip() for line in short_steps(job)]
    below = (
        *_notes(job),
        *_predictions(job, earlier),
        *_risks(job),
        *_cautions(cautions),
    )
    return [*map(printable, chosen_versions(RepairPlan(files))), *steps, *map(printable, below)]


def _notes(job: Job) -> Iterator[str]:
    work = job.work
    if isinstance(work, Repair):
        if job.note and not (job.note == INTENTIONAL and job.intent):
            yield f"note: {job.note}"
        if not planned_reversibility(work).is_possible:
            yield "cannot be undone"
    elif not isinstance(work, Rollout) and work.why_confirm:
        yield f"note: {work.why_confirm}"
    if job.copies_key:
        yield SEALED_KEY
    yield from (
        f"note: {text}" for text in unchecked_notes(job.prediction) if text not in job.preview
    )
    yield from (f"evidence: {text}" for text in job.evidence)


def _predictions(job: Job, earlier: Sequence[Job]) -> Iterator[str]:
    risks = {risk.text for risk in job.prediction.risks}
    if job.preview in ((NOTHING_MOVES,), (NO_EFFECT,)):
        yield f"{PREDICTION_HEADING} {job.preview[0]}"
    elif job.preview == (NOT_PREDICTED_YET,):
        yield "its effect is predicted after the changes above"
    elif effects := [line for line in job.preview if line not in risks]:
        # The prediction for a rollout also tells what corosync does.
        heading = "hadoctor predicts:" if isinstance(job.work, Rollout) else PREDICTION_HEADING
        condition = "for this change alone, " if any(other.preview for other in earlier) else ""
        yield from (condition + heading, *effects)
    for why in job.prediction.unknown_effects:
        yield f"not predicted, so services may stop or move: {why}"


def _risks(job: Job) -> Iterator[str]:
    yield from (f"risk: {risk.sentence or risk.text}" for risk in job.prediction.all_risks)
    if job.who:
        yield f"this ends something that may be intentional: {job.who}"
    if job.stops_cluster:
        yield "this stops the cluster on all nodes at once"
    if services := sorted(interrupted_by(job)):
        yield f"this interrupts {listed(services, len(services))}"


def _cautions(cautions: Sequence[Caution]) -> Iterator[str]:
    """Nodes that have the same caution share a line."""
    nodes: dict[Caution, list[str]] = {}
    for caution in cautions:
        if isinstance(caution, DoubledAddress):
            nodes[caution] = []
        else:
            nodes.setdefault(caution._replace(node=""), []).append(caution.node)
    for caution, names in nodes.items():
        if isinstance(caution, ManagedFile):
            yield (
                f"warning: {caution.path} on {listed(names)} says that {caution.tool or 'a tool'}"
                " manages it; make the same change there, or its next run will revert this one"
            )
        elif isinstance(caution, DoubledAddress):
            yield (
                f"note: if this ends a second copy of {caution.address}, the one that stays is"
                " announced to clients (gratuitous ARP), or you get the command for that"
            )
        else:
            units = listed(caution.units, len(caution.units))
            yield f"note: on {listed(names)}, {units} will stop with the cluster, and start again"
