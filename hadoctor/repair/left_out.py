"""Finds the work that a run has not done: repairs that its options do not permit, and
planned changes that are still needed."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.remote.errors import ConnectionLostError, RemoteCallError
from hadoctor.engine import Report
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.phrase import listed
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.observe.waiting import Notify
from hadoctor.repair.permit.accepted_work import is_same_work
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.permit.saved_plan import SavedChange
from hadoctor.repair.plan.planners.failures import cleanup_title
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.procedure import Urgency
from hadoctor.repair.work.refusal import RefusedError


class MissedChange(NamedTuple):
    change: SavedChange
    why: str


def jobs_for_a_person(planner: RepairPlanner, shown: Iterable[Job], say: Notify) -> tuple[Job, ...]:
    """Returns what a terminal would offer beyond the jobs that a script has been shown."""
    known = {key for job in shown for key in _aims(job)}
    if not planner.has_faults():
        return ()
    try:
        with planner.access() as access:
            scope = Scope.OWN_SHARE if planner.scope.is_local else Scope.CLUSTER
            jobs = planner.plan_for(access, scope, is_reviewed=True).jobs
    except (RefusedError, ConnectionLostError, RemoteCallError) as error:
        # A failure here must not change the result of the repairs.
        say(f"not checked: which repairs were left out: {error}")
        return ()
    return tuple(job for job in jobs if not _aims(job) <= known)


def held_back_cleanups(report: Report) -> Iterator[tuple[str, str]]:
    """Yields the title of each cleanup that a script does not get, with the reason.

    Its cleanup clears all nodes, so it waits while one of them lacks a need of the resource."""
    for finding in (cause.finding.finding for cause in report.causes):
        if isinstance(data := finding.data, FailedOn) and data.explained_nodes and finding.about:
            why = f"it needs a terminal, or the correction on {listed(data.explained_nodes)}"
            yield cleanup_title(finding.about[0].name, data.nodes), why


def _aims(job: Job) -> set[object]:
    """Returns what a job cures, and where. Its title will not do: a start has another one in each scope."""
    node = job.work.nodes[0] if isinstance(job.work, Rollout) and job.is_share else job.node
    return {(node, symptom.key) for symptom in job.cures} or {job.key}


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
            return "it is still needed" if change.covers(job) else "it has changed since the plan"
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
                f"{symptom.code} is still found, but its repair has changed, or needs other options"
            )
        is_unseen = (report.unseen or report.broken) and symptom.code not in checked
        if is_unseen or not planner.checks(symptom.code):
            return f"{symptom.code} was not checked"
    if not change.cures and plan.proposals:
        return "the nodes still have different files"
    return ""
