"""Shows a plan: what is done, each line that is written, and the
prediction. `jobs` has the full form, with the checks and the means of rollback."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import groupby

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.phrase import INTENTIONAL, PREDICTION_HEADING, listed
from hadoctor.repair.choose.versions import ChosenVersion
from hadoctor.repair.gate.gate import NOTHING_MOVES
from hadoctor.repair.gate.jobs import NOT_PREDICTED_YET, Job, RepairPlan
from hadoctor.repair.on_node.reversibility import planned_reversibility
from hadoctor.repair.permit.accepted_work import interrupted_by
from hadoctor.repair.permit.cautions import Caution
from hadoctor.repair.plan.cib_aside import sets_cib_aside
from hadoctor.repair.plan.planners.cib import NO_EFFECT
from hadoctor.repair.plan.planners.daemons import JOIN_RISK
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.step import NO_OP, CuredSymptom, Repair, Run, WriteFile
from hadoctor.report import jobs, repairs
from hadoctor.report.distribution import transfer_changes
from hadoctor.report.entry import labelled, labelled_alternatives
from hadoctor.report.joins import join_warning
from hadoctor.report.rollout import rollout_steps
from hadoctor.report.text import HANG, Lines, indented_line, printable


def choice_lines(plan: RepairPlan) -> Lines:
    """Yields which version of each differing file is copied, and why."""
    for proposal in plan.proposals:
        if isinstance(choice := proposal.choice, ChosenVersion) and proposal.transfers:
            text = f"{proposal.file}: the version of {choice.version.names} is used; {choice.why}"
            yield indented_line("plain", text, 0)


def job_lines(job: Job, number: int, *, with_node: bool, earlier: Sequence[Job] = ()) -> Lines:
    """Yields one job of a plan. `earlier` are the jobs before it, which its prediction knows nothing of."""
    needs_node = with_node and not job.title.endswith(f" on {job.node}")
    title, work = jobs.job_title(job) if needs_node else job.title, job.work
    yield [("code", f"{number}. "), HANG, ("code", printable(title))]
    if isinstance(work, Repair):
        yield from _repair_lines(work, job)
    elif isinstance(work, Rollout):
        yield from _rollout_lines(work, title)
    else:
        # A key has no lines to show.
        if not work.is_key:
            yield from _changed_lines(transfer_changes(work))
        if work.why_confirm:
            yield indented_line("warning", f"note: {work.why_confirm}")
    yield from jobs.key_lines(job)
    yield from jobs.unchecked_lines(job)
    yield from jobs.evidence_lines(job)
    if job.preview in ((NOTHING_MOVES,), (NO_EFFECT,)):
        yield indented_line("note", f"{PREDICTION_HEADING} {job.preview[0]}")
    elif job.preview == (NOT_PREDICTED_YET,):
        yield indented_line("note", "its effect is predicted after the changes above")
    elif effects := [line for line in job.preview if not _is_in_question(line, job)]:
        # The prediction for a rollout also tells what corosync does.
        heading = "hadoctor predicts:" if isinstance(work, Rollout) else PREDICTION_HEADING
        condition = "for this change alone, " if any(other.preview for other in earlier) else ""
        yield indented_line("note", condition + heading)
        yield from (indented_line("plain", line, 5) for line in effects)
    for why in job.prediction.unknown_effects:
        yield indented_line("warning", f"not predicted, so services may stop or move: {why}")


def _is_in_question(text: str, job: Job) -> bool:
    """Returns whether the question about a job says this, so that its plan need not."""
    unread = [item.text for item in job.prediction.unchecked if item.is_unread_node]
    return text in job.prediction.risk or (text in unread and bool(join_warning([job])))


def describe_job(
    job: Job, plan: RepairPlan, earlier: Sequence[Job], cautions: Sequence[Caution]
) -> list[str]:
    """Returns what a terminal shows and asks about a job, for the reviewer of a saved plan."""
    files = tuple(file for file in plan.proposals if job.work in file.transfers)
    _, *details = job_lines(job, 0, with_node=False, earlier=earlier)
    lines = (
        *choice_lines(RepairPlan(files)),
        *details,
        *question_lines(job),
        *jobs.caution_lines(cautions),
    )
    return ["".join(text for _, text in line).strip() for line in lines]


def question_lines(job: Job) -> Lines:
    """Yields the effects about which a terminal asks, for a run in which nobody is asked."""
    if job.intent:
        yield indented_line("warning", f"this {describe_intent(job)}")
    if job.stops_cluster:
        yield indented_line("warning", "this stops the cluster on all nodes at once")
    if services := sorted(interrupted_by(job)):
        yield indented_line("warning", f"this interrupts {listed(services, len(services))}")
    if warning := join_warning([job]):
        yield indented_line("warning", warning)


def question_about(job: Job, number: int) -> str:
    """Returns the one question for a grave change: all that is at stake, and then the decision."""
    stakes = [describe_intent(job)] if job.intent else []
    if services := sorted(interrupted_by(job)):
        stakes.append(f"causes an outage of {listed(services, len(services))}")
    if job.prediction.unknown_effects:
        stakes.append("may cause an outage of any service, as its effect was not predicted")
    decisions = [doubt.question for doubt in job.prediction.doubts]
    if sets_cib_aside(job.work):
        decisions.append(
            f"The CIB is the cluster's configuration. Drop the copy on {job.node}, and use that of"
            " the other nodes?"
        )
    if job.clears_failures:
        stakes.append("only helps if you have corrected the cause")
    sentences = (f"Change {number} {'. It '.join(stakes)}.", join_warning([job]))
    return " ".join((*filter(None, sentences), *(decisions or ["Go on?"])))


def advice_before_cleanup(diagnosis: Diagnosis, cleared: Sequence[CuredSymptom]) -> Lines:
    """Yields what a person must do first, as a cleanup only lets the cluster try again."""
    keys = {symptom.key for symptom in cleared}
    findings = (
        item for item in diagnosis.report.findings if (item.code, item.finding.about) in keys
    )
    for fix in dict.fromkeys(filter(None, (item.finding.fix for item in findings))):
        yield from (labelled(word, text) for word, text in labelled_alternatives(fix))


def describe_intent(job: Job) -> str:
    is_risk = bool(job.prediction.risk)
    effect = "needs your judgement" if is_risk else "ends something that may be intentional"
    return f"{effect}: {job.intent}"


def _repair_lines(repair: Repair, job: Job) -> Lines:
    for step in repair.steps:
        if isinstance(step, WriteFile):
            verb = "create" if step.before is None else "delete" if step.after is None else "change"
            yield indented_line("plain", f"{verb} {step.path}:")
            yield from _changed_lines(repairs.step_lines(step))
        elif not (isinstance(step, Run) and step.do in (NO_OP, wait_step().do)):
            yield from repairs.colored_step(step)
    # A question of its own, or a prediction, says more than these general notes.
    is_superseded = {INTENTIONAL: bool(job.intent), JOIN_RISK: bool(repair.preview)}
    note = "; ".join(part for part in repair.risk.split("; ") if not _is_in_question(part, job))
    if note and not is_superseded.get(note):
        yield indented_line("warning", f"note: {note}")
    if not planned_reversibility(repair).is_possible:
        yield indented_line("dim", "cannot be undone")


def _rollout_lines(rollout: Rollout, title: str) -> Lines:
    """Yields the steps that change something. Those without a diff or a command share a line."""
    steps = [step for step in rollout_steps(rollout) if not step.only_checks]
    if len(steps) == 1 and not steps[0].difference and steps[0].text == title:
        return
    for stands_alone, group in groupby(
        steps, lambda step: bool(step.difference) or step.has_command
    ):
        if not stands_alone:
            yield indented_line("plain", "; ".join(step.text for step in group))
            continue
        for step in group:
            yield indented_line("plain", f"{step.text}:" if step.difference else step.text)
            yield from _changed_lines(step.difference)


def _changed_lines(diff: Sequence[str]) -> Lines:
    """Yields the lines that a diff removes and adds, without its header and the lines around them."""
    body: Iterable[str] = diff[2:] if diff and diff[0].startswith("--- ") else diff
    return repairs.colored_lines(line for line in body if line.startswith(("-", "+")))
