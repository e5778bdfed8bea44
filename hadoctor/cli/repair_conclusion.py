"""The end of `diagnose --fix` and `--fix-cluster`: what is left to do, or the JSON document."""

from __future__ import annotations

from typing import Any

from hadoctor.cli.diagnose_once import possible_repairs
from hadoctor.cli.dialogue import print_json
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.command import sh
from hadoctor.finding import Severity
from hadoctor.repair.agent_result import Status
from hadoctor.repair.cluster_plan import manual_steps
from hadoctor.repair.jobs import Scope
from hadoctor.repair.loop import RepairOutcome
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.status import NodeAccess
from hadoctor.repair.step import Repair
from hadoctor.report import jobs
from hadoctor.report.distribution import distribution_object, remaining_steps
from hadoctor.report.job_result import result_object
from hadoctor.report.json import document
from hadoctor.report.repairs import plan_object


def print_conclusion(
    outcome: RepairOutcome, planner: RepairPlanner, access: NodeAccess, dialogue: RepairDialogue
) -> None:
    """Shows the final diagnosis and what is left to do, or prints the JSON document."""
    diagnosis = planner.diagnosis
    if outcome.results:
        dialogue.say("")
        # After a failure no repairs are offered, as the failed one would be among them.
        offers = planner.scope is Scope.NODE and dialogue.human and not outcome.failed
        dialogue.show_diagnosis(diagnosis, possible_repairs(diagnosis) if offers else None)
    problems = any(finding.severity > Severity.INFO for finding in diagnosis.report.findings)
    if planner.scope is Scope.NODE:
        fields = _conclude_node(outcome, planner, access, dialogue, problems=problems)
    elif planner.scope is Scope.FILES:
        fields = _conclude_files(outcome, planner, dialogue)
    else:
        fields = _conclude_cluster(outcome, dialogue, problems=problems)
    if not dialogue.human:
        print_json({**document(diagnosis.report), **fields})
    if outcome.why_no_changes and outcome.shown:
        dialogue.say(f"nothing was changed: {outcome.why_no_changes}")
    if planner.scope is Scope.FILES and planner.would_do_more(access, outcome.shown):
        dialogue.say(
            sh("this repairs more: hadoctor diagnose {} --fix-cluster", dialogue.node_options)
        )


def _conclude_node(
    outcome: RepairOutcome,
    planner: RepairPlanner,
    access: NodeAccess,
    dialogue: RepairDialogue,
    *,
    problems: bool,
) -> dict[str, Any]:
    """Says why nothing was repaired, if problems remain without a plan. Returns the fields for the JSON
    document."""
    (remaining_plan,) = outcome.last_plan.by_node.values()
    selected = dialogue.report_options.select
    problems = problems or bool(selected and planner.diagnosis.report.findings)
    if dialogue.human and problems and not (outcome.shown or remaining_plan.procedures):
        selected_plan = planner.plan_here(planner.diagnosis, access) if selected else remaining_plan
        dialogue.say(
            "another problem must be fixed first: run this again without --select"
            if selected_plan.repairs or selected_plan.procedures
            else "--fix has no repair for this: follow the 'fix' lines above"
        )
    repairs = tuple(job.work for job in outcome.shown if isinstance(job.work, Repair))
    # In the JSON document, a repair that changed nothing has no state. A lost connection is reported as
    # stuck, which is the state of a repair that could not be rolled back.
    states = {Status.UNCHANGED: None, Status.LOST: Status.STUCK.value}
    repaired = [
        result_object(result, dialogue.identity(result))
        | {"state": states.get(result.state, result.state.value)}
        for result in outcome.results
        if isinstance(result.state, Status)
    ]
    return {
        "plan": plan_object(remaining_plan._replace(repairs=repairs)),
        "repaired": repaired,
    }


def _conclude_files(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: RepairDialogue
) -> dict[str, Any]:
    """Shows what is left to do after files were distributed. Returns the fields for the JSON
    document."""
    files = outcome.first_plan.proposals if outcome.first_plan else ()
    copies = [
        copy
        for file in files
        for copy in (*file.transfers, *(manual.transfer for manual in file.manual))
    ]
    steps = list(manual_steps(copies, planner.hosts()))
    if steps:
        all_installed = {*planner.installed}.issuperset(copies)
        title = "what is left to do" if all_installed else "only after all files are installed"
        dialogue.show(remaining_steps(title, steps))
    node_plans = outcome.last_plan.by_node
    dialogue.show(jobs.node_plan_lines(node_plans))
    suspect_nodes = {name for file in outcome.last_plan.proposals for name in file.suspect_nodes}
    if names := ", ".join(sorted(planner.causes().keys() & suspect_nodes)):
        dialogue.say(f"for other repairs on {names}, run this again when the files are in use")
    if not files:
        dialogue.say("there is no file to distribute")
    return {
        "distribution": {
            "files": [distribution_object(file) for file in files],
            "results": [
                result_object(result, dialogue.identity(result)) for result in outcome.results
            ],
            "afterwards": [step._asdict() for step in steps],
            "other_repairs": {name: plan_object(plan) for name, plan in node_plans.items()},
        }
    }


def _conclude_cluster(
    outcome: RepairOutcome, dialogue: RepairDialogue, *, problems: bool
) -> dict[str, Any]:
    """Shows what is left to do by hand after --fix-cluster. Returns the fields for the JSON
    document."""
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
    return {
        "cluster_repair": {
            "files": [distribution_object(file) for file in outcome.last_plan.proposals],
            "steps": [jobs.job_object(job) for job in outcome.shown],
            "results": [
                result_object(result, dialogue.identity(result)) for result in outcome.results
            ],
            "by_hand": {
                name: plan_object(plan)["protocols"] for name, plan in manual_plans.items()
            },
        }
    }
