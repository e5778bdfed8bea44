"""The JSON documents of `diagnose --fix`: the full report, the short one, and the saved plan."""

from __future__ import annotations

from typing import Any

from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.cli.repair_log import left_out_jobs
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine.withholding import values_of_report, withheld_report, without_values
from hadoctor.repair.achievements import undo_offer
from hadoctor.repair.file_planning import FilePlanner
from hadoctor.repair.next_steps import choose_next_steps
from hadoctor.repair.offer import remedies_left
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.outcome import Reason, RepairOutcome
from hadoctor.repair.permit.cautions import DoubledAddress
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.permit.saved_plan import SavedChange, SavedNode, SavedPlan, plan_fields
from hadoctor.repair.plan.cluster import manual_steps
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.remainder import (
    planned_copies,
    remainder_of,
    remaining_outages,
)
from hadoctor.repair.work.step import Disruption, Repair
from hadoctor.report import JSON_SUMMARY, SAVED_PLAN, jobs
from hadoctor.report.distribution import distribution_object
from hadoctor.report.job_result import announcement_object, result_object
from hadoctor.report.json import document
from hadoctor.report.json_summary import next_object, summary_object
from hadoctor.report.repairs import plan_object
from hadoctor.report.saved_change import describe_job


def repair_document(
    format_name: str, outcome: RepairOutcome, planner: RepairPlanner, dialogue: RepairDialogue
) -> dict[str, Any]:
    """Returns the document with the latest diagnosis that the run has. It asks no node."""
    diagnosis = planner.diagnosis
    if format_name == SAVED_PLAN:
        plan = _saved_plan(outcome, diagnosis, dialogue)._replace(basis=planner.basis)
        return plan_fields(_withheld_plan(plan, diagnosis))
    summary = _summary(outcome, planner, dialogue)
    if format_name == JSON_SUMMARY:
        return withheld_report(summary, diagnosis.report)
    fields = {**document(diagnosis.report, summary=summary), **_details(outcome, planner, dialogue)}
    return withheld_report(fields, diagnosis.report)


def _saved_plan(
    outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: RepairDialogue
) -> SavedPlan:
    offered = [job for job in outcome.shown if job.disruption is not Disruption.FENCE_RISK]
    changes = []
    for number, job in enumerate(offered):
        cautions = outcome.cautions.get(job.key, ())
        description = describe_job(job, outcome.last_plan, offered[:number], cautions)
        change = SavedChange.of(job, outcome.last_plan, description)
        addresses = tuple(item.address for item in cautions if isinstance(item, DoubledAddress))
        changes.append(change._replace(announces=addresses))
    nodes = map(SavedNode.of, diagnosis.snapshots.members)
    others = tuple(
        f"on {name}: {procedure.title}"
        for name, plan in outcome.last_plan.by_hand.items()
        for procedure in plan.procedures
    )
    return SavedPlan(tuple(changes), not dialogue.requested_scope.is_local, tuple(nodes), others)


def _withheld_plan(plan: SavedPlan, diagnosis: Diagnosis) -> SavedPlan:
    """Withholds values from the texts for the reviewer. Everything by which `--approve` recognises a job
    stays, which includes the title of a change that cures no finding."""
    values = values_of_report(diagnosis.report)
    changes = (
        change._replace(
            title=values.mask(change.title) if change.cures else change.title,
            description=without_values(change.description, values),
            cures=without_values(change.cures, values),
        )
        for change in plan.changes
    )
    return plan._replace(
        changes=tuple(changes), not_included=without_values(plan.not_included, values)
    )


def _summary(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: RepairDialogue
) -> dict[str, Any]:
    diagnosis = planner.diagnosis
    remedies = remedies_left(
        (*outcome.open_jobs, *outcome.jobs(Reason.POSTPONED)), outcome.last_plan, diagnosis.report
    )
    summary = summary_object(diagnosis._replace(remedies=remedies, has_looked_for_remedies=True))
    remainder = remainder_of(outcome, diagnosis, planner.scope, has_selection=False)
    outages = remaining_outages(outcome, diagnosis)
    return summary | {
        # A cluster that has lost its resources would pass for a working one.
        "works": False if outcome.is_worse or outages else summary["works"],
        "outages": [outage._asdict() for outage in outages],
        "announcements": list(map(announcement_object, outcome.announcements)),
        "next": next_object(
            choose_next_steps(outcome, diagnosis, remainder, dialogue.invocation).command
        ),
        "changed": any(result.has_changed for result in outcome.results),
        "results": [result_object(item, dialogue.undo_identity(item)) for item in outcome.results],
        "left_out": _left_out(outcome),
        "no_longer_needed": [
            {"title": change.title, "node": change.node or None}
            for change in outcome.no_longer_needed
        ],
        "undo": dialogue.undo_of(undo_offer(outcome).reversible) or None,
    }


def _left_out(outcome: RepairOutcome) -> list[dict[str, Any]]:
    reasons = {
        (change.title, change.node): why for change, why in (*outcome.missed, *outcome.not_tried)
    }
    for job in outcome.open_jobs:
        why = outcome.refusal(job) or outcome.why_no_changes
        reasons[job.title, job.node] = why or "other work must come first"
    for job, why in left_out_jobs(outcome):
        reasons[job.title, job.node] = why
    return [
        {"title": title, "node": node or None, "why": why} for (title, node), why in reasons.items()
    ]


def _details(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: RepairDialogue
) -> dict[str, Any]:
    """Returns the plan and the results. Each scope has had its own fields since its first release."""
    results = [
        result_object(
            result,
            result.identity if planner.scope is Scope.FILES else dialogue.undo_identity(result),
        )
        for result in outcome.results
    ]
    last_plan = outcome.last_plan
    fields: dict[str, Any]
    if planner.scope is Scope.NODE and not isinstance(planner, FilePlanner):
        fields = _node_fields(outcome, results)
    elif planner.scope is Scope.FILES:
        files = outcome.first_plan.proposals if outcome.first_plan else ()
        steps = manual_steps(planned_copies(outcome), planner.hosts())
        other_repairs = {name: plan_object(plan) for name, plan in last_plan.by_node.items()}
        fields = {
            "distribution": {
                "files": [distribution_object(file) for file in files],
                "results": results,
                "afterwards": [step._asdict() for step in steps],
                "other_repairs": other_repairs,
            }
        }
    else:
        manual_plans = {} if outcome.failed else last_plan.by_hand
        by_hand = {name: plan_object(plan)["protocols"] for name, plan in manual_plans.items()}
        fields = {
            "cluster_repair": {
                "files": [distribution_object(file) for file in last_plan.proposals],
                "steps": [jobs.job_object(job) for job in outcome.shown],
                "results": results,
                "by_hand": by_hand,
            }
        }
    return fields


def _node_fields(outcome: RepairOutcome, results: list[dict[str, Any]]) -> dict[str, Any]:
    (remaining_plan,) = outcome.last_plan.by_node.values()
    repairs = tuple(job.work for job in outcome.shown if isinstance(job.work, Repair))
    plan = plan_object(remaining_plan._replace(repairs=repairs))
    node_jobs = (job for job in outcome.shown if isinstance(job.work, Repair))
    for fields, job in zip(plan["repairs"], node_jobs, strict=True):
        fields |= jobs.approval_fields(job)
        fields["automatic"] &= not job.intent
    # In the JSON document, a repair that changed nothing has no state. A lost connection is reported as
    # stuck, which is the state of a repair that could not be rolled back.
    states = {Status.UNCHANGED.value: None, Status.LOST.value: Status.STUCK.value}
    return {
        "plan": plan,
        "repaired": [
            result | {"state": states.get(result["state"], result["state"])} for result in results
        ],
    }
