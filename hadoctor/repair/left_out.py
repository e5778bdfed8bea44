"""Finds the planned changes that a run has not made, and that are still needed."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.permit.accepted_work import is_same_work
from hadoctor.repair.permit.saved_plan import SAVE_AGAIN, SavedChange
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.work.procedure import Urgency
from hadoctor.repair.work.refusal import RefusedError


class MissedChange(NamedTuple):
    change: SavedChange
    why: str


def unapplied_changes(
    shown: Sequence[Job], applied: Sequence[Job], plan: RepairPlan
) -> list[SavedChange]:
    """Returns the jobs that were shown, and that no applied job stands for."""
    changes = {}
    for job in shown:
        if not any(_is_same_change(job, other) for other in applied):
            changes[job.title, job.node] = SavedChange.of(job, plan, ())
    return list(changes.values())


def _is_same_change(first: Job, second: Job) -> bool:
    has_same_name = (first.title, first.node) == (second.title, second.node)
    return has_same_name or first.key == second.key or is_same_work(first, second)


def missed_changes(
    unused: Iterable[SavedChange], plan: RepairPlan, planner: RepairPlanner
) -> Iterator[MissedChange]:
    """Yields the approved changes that were not started, unless the latest diagnosis shows them done."""
    for change in unused:
        if why := _why_still_planned(change, plan) or _why_not_cured(change, plan, planner):
            yield MissedChange(change, why)


def _why_still_planned(change: SavedChange, plan: RepairPlan) -> str:
    for job in plan.jobs:
        if change.has_work_of(job) or (job.title, job.node) == (change.title, change.node):
            return (
                "it is still needed"
                if change.covers(job)
                else f"its steps, effects or risks differ from the plan; {SAVE_AGAIN}"
            )
    refusals = (
        procedure.why
        for name, node in plan.by_node.items()
        for procedure in node.procedures
        if change.node in ("", name) and change.title in (procedure.title, procedure.job_title)
        if procedure.urgency is not Urgency.LATER
    )
    return next((f"it is refused now: {why}" for why in refusals), "")


def _why_not_cured(change: SavedChange, plan: RepairPlan, planner: RepairPlanner) -> str:
    try:
        report = planner.report_on(change.node)
    except RefusedError as error:
        return str(error)
    found = {(reported.code, reported.finding.about) for reported in report.findings}
    found.update(file.symptom.key for file in plan.proposals)
    checked = report.checked | planner.diagnosis.report.checked
    for symptom in change.cures:
        if symptom.key in found:
            return (
                f"{symptom.code} is still found, but its repair has changed or needs other options;"
                f" {SAVE_AGAIN}"
            )
        is_unseen = (report.unseen or report.broken) and symptom.code not in checked
        if is_unseen or not planner.checks(symptom.code):
            return f"{symptom.code} was not checked"
    if not change.cures and plan.proposals:
        return f"the nodes still have different files; {SAVE_AGAIN}"
    return ""
