"""The end of `diagnose --fix` and `--fix-cluster` in a script: what is left to do, or the JSON document."""

from __future__ import annotations

from typing import Any

from hadoctor.cli.dialogue import print_json
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.cli.repair_ending import print_verdict
from hadoctor.command import sh
from hadoctor.finding import Severity
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.loop import RepairOutcome
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.cluster import manual_steps
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.work.step import Repair
from hadoctor.report import jobs
from hadoctor.report.distribution import distribution_object, remaining_steps
from hadoctor.report.job_result import result_object
from hadoctor.report.json import document
from hadoctor.report.repairs import plan_object


def print_conclusion(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: RepairDialogue
) -> None:
    """Shows the final diagnosis and what is left to do, or prints the JSON document."""
    diagnosis = planner.diagnosis
    if outcome.results:
        dialogue.say("")
        dialogue.show_diagnosis(diagnosis)
    problems = any(finding.severity > Severity.INFO for finding in diagnosis.report.findings)
    with planner.access() as access:
        if planner.scope is Scope.NODE:
            _conclude_node(outcome, planner, access, dialogue, problems=problems)
        elif planner.scope is Scope.FILES:
            _conclude_files(outcome, planner, dialogue)
        else:
            _conclude_cluster(outcome, dialogue, problems=problems)
        repairs_more = planner.scope is Scope.FILES and planner.would_do_more(access, outcome.shown)
    if not dialogue.human:
        print_document(outcome, planner, dialogue)
    if outcome.why_no_changes and outcome.shown:
        dialogue.say(f"nothing was changed: {outcome.why_no_changes}")
    if repairs_more:
        dialogue.say(
            sh("this repairs more: hadoctor diagnose {} --fix-cluster", dialogue.node_options)
        )
    if outcome.results and not dialogue.report_options.select:
        print_verdict(outcome, diagnosis, dialogue)


def print_document(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: RepairDialogue
) -> None:
    """Prints the JSON document, with the latest diagnosis that the run has. It asks no node."""
    results = [result_object(result, dialogue.identity(result)) for result in outcome.results]
    last_plan = outcome.last_plan
    fields: dict[str, Any]
    if planner.scope is Scope.NODE:
        fields = _node_fields(outcome, results)
    elif planner.scope is Scope.FILES:
        files = outcome.first_plan.proposals if outcome.first_plan else ()
        steps = manual_steps(_copies(outcome), planner.hosts())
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
    print_json({**document(planner.diagnosis.report), **fields})


def _node_fields(outcome: RepairOutcome, results: list[dict[str, Any]]) -> dict[str, Any]:
    (remaining_plan,) = outcome.last_plan.by_node.values()
    repairs = tuple(job.work for job in outcome.shown if isinstance(job.work, Repair))
    # In the JSON document, a repair that changed nothing has no state. A lost connection is reported as
    # stuck, which is the state of a repair that could not be rolled back.
    states = {Status.UNCHANGED.value: None, Status.LOST.value: Status.STUCK.value}
    return {
        "plan": plan_object(remaining_plan._replace(repairs=repairs)),
        "repaired": [
            result | {"state": states.get(result["state"], result["state"])} for result in results
        ],
    }


def _conclude_node(
    outcome: RepairOutcome,
    planner: RepairPlanner,
    access: NodeAccess,
    dialogue: RepairDialogue,
    *,
    problems: bool,
) -> None:
    """Says why nothing was repaired, if problems remain without a plan."""
    (remaining_plan,) = outcome.last_plan.by_node.values()
    selected = dialogue.report_options.select
    problems = problems or bool(selected and planner.diagnosis.report.findings)
    if dialogue.human and problems and not (outcome.shown or remaining_plan.procedures):
        selected_plan = planner.plan_here(planner.diagnosis, access) if selected else remaining_plan
        dialogue.say(
            "another problem must be fixed first: run this again without --select"
            if selected_plan.repairs or selected_plan.procedures
            else "--fix has no repair for this: follow the advice above"
        )


def _copies(outcome: RepairOutcome) -> list[Transfer]:
    """Returns the copies of the first plan, also those that are left to the user."""
    if outcome.first_plan is None:
        return []
    return [
        copy
        for file in outcome.first_plan.proposals
        for copy in (*file.transfers, *(manual.transfer for manual in file.manual))
    ]


def _conclude_files(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: RepairDialogue
) -> None:
    """Shows what is left to do after files were distributed."""
    copies = _copies(outcome)
    if steps := list(manual_steps(copies, planner.hosts())):
        all_installed = {*planner.installed}.issuperset(copies)
        title = "what is left to do" if all_installed else "only after all files are installed"
        dialogue.show(remaining_steps(title, steps))
    dialogue.show(jobs.node_plan_lines(outcome.last_plan.by_node))
    suspect_nodes = {name for file in outcome.last_plan.proposals for name in file.suspect_nodes}
    if names := ", ".join(sorted(planner.causes().keys() & suspect_nodes)):
        dialogue.say(f"for other repairs on {names}, run this again when the files are in use")
    if not (outcome.first_plan and outcome.first_plan.proposals):
        dialogue.say("there is no file to distribute")


def _conclude_cluster(outcome: RepairOutcome, dialogue: RepairDialogue, *, problems: bool) -> None:
    """Shows what is left to do by hand after --fix-cluster."""
    manual_plans = {} if outcome.failed else outcome.last_plan.by_hand
    dialogue.show(jobs.node_plan_lines(manual_plans))
    has_advice = (
        outcome.shown
        or outcome.last_plan.proposals
        or any(plan.procedures for plan in manual_plans.values())
    )
    if problems and not has_advice:
        dialogue.say(jobs.nothing_planned(outcome.last_plan))
    elif manual_plans and (codes := jobs.postponed_codes(outcome.last_plan)):
        dialogue.say(f"not planned, because it can wait: add --select {codes}")
