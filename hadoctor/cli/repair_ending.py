"""The end of `diagnose --fix` on a terminal: the services, what was wrong and what was done, the next
command, and whether the cluster works."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.cli.repair_terminal import TerminalDialogue
from hadoctor.command import sh
from hadoctor.diagnosis.health import Operation, judge_operation
from hadoctor.diagnosis.services import service_overview
from hadoctor.phrase import listed
from hadoctor.repair.gate import opens_firewall_links
from hadoctor.repair.job_result import JobResult
from hadoctor.repair.loop import RepairOutcome
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.remainder import ManualWork, Remainder, remainder_of
from hadoctor.repair.undo_items import is_reversible
from hadoctor.report import jobs
from hadoctor.report.diagnosis import short_report_lines
from hadoctor.report.next_step import FIX_COMMAND
from hadoctor.report.repairs import procedure_lines, selection_of
from hadoctor.report.services import operation_line, services_line
from hadoctor.report.text import HANG, Piece, printable


def print_ending(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: TerminalDialogue
) -> None:
    diagnosis, plan = planner.diagnosis, outcome.last_plan
    overview = service_overview(diagnosis.snapshots)
    operation = judge_operation(diagnosis.report, overview)
    has_problem = operation in (Operation.OUTAGE, Operation.IMPAIRED)
    remainder = remainder_of(
        outcome,
        planner.scope,
        has_problem=has_problem,
        has_selection=bool(dialogue.report_options.select),
    )
    choices = [] if plan.jobs or outcome.failed else list(jobs.choice_lines(plan))
    has_next_step = bool(plan.jobs or remainder.to_follow or plan.nodes_with_share or choices)
    if outcome.results:
        dialogue.say("")
    # Without a next step, the user needs the advice of the whole diagnosis.
    if outcome.failed or not (has_next_step or (outcome.results and not has_problem)):
        dialogue.show_diagnosis(diagnosis)
    elif outcome.results:
        lines = short_report_lines(diagnosis) if has_problem else iter([services_line(overview)])
        dialogue.show(lines)
    elif not outcome.shown:
        dialogue.summarize(diagnosis)
    _print_changes(outcome, dialogue, has_findings=bool(diagnosis.report.causes))
    dialogue.show(iter(choices))
    if not outcome.failed:
        _print_remainder(remainder, dialogue)
    _print_other_nodes(outcome, dialogue)
    for node_plan in plan.by_node.values():
        for broken in node_plan.broken:
            dialogue.say(f"bug in hadoctor, please report it: {broken}")
    dialogue.show(iter([operation_line(diagnosis)]))


def _print_changes(
    outcome: RepairOutcome, dialogue: TerminalDialogue, *, has_findings: bool
) -> None:
    done = [result for result in outcome.results if result.succeeded or result.resumed]
    if cured := [result.job for result in done if result.job.cures]:
        first, others = cured[0], {job.cures[0].code for job in cured} - {cured[0].cures[0].code}
        label = f"was wrong on {first.node}" if first.node and dialogue.names_nodes else "was wrong"
        more = f" (and {len(others)} more)" if others else ""
        dialogue.show(iter([_labelled(printable(label), f"{first.cures[0].message}{more}")]))
    if done:
        titles = (
            jobs.job_title(result.job) if dialogue.names_nodes else result.job.title
            for result in done
        )
        dialogue.show(iter([_labelled("done", "; ".join(titles))]))
        print_undo(done, dialogue)
    elif outcome.why_no_changes and outcome.shown:
        dialogue.say(f"nothing was changed: {outcome.why_no_changes}")
    elif has_findings and not outcome.shown and dialogue.report_options.select:
        dialogue.say("nothing was changed; if another problem comes first, leave out --select")
    elif (outcome.shown or has_findings) and not outcome.results:
        dialogue.say("nothing was changed")


def print_undo(results: Sequence[JobResult], dialogue: TerminalDialogue) -> None:
    """Prints the one command that undoes the changes of this run, the latest first."""
    applied = [result for result in results if result.succeeded]
    reversible = [result for result in applied if is_reversible(result.job.work)]
    if not reversible:
        return
    numbers = [str(dialogue.number(result.job)) for result in applied if result not in reversible]
    limits = [f"not change {listed(numbers)}"] if numbers else []
    if any(opens_firewall_links(result.job.cures) for result in reversible):
        limits.append("unless it cuts a node off")
    label = f"undo ({'; '.join(limits)})" if limits else "undo"
    identities = [
        dialogue.identities[result.job.node, result.identity] for result in reversible[::-1]
    ]
    dialogue.say(f"{label}: {dialogue.undo_command(identities)}")


def _print_remainder(remainder: Remainder, dialogue: TerminalDialogue) -> None:
    def place(work: ManualWork) -> str:
        return f" on {work.node}" if dialogue.names_nodes else ""

    def command(codes: str) -> str:
        return sh("hadoctor diagnose {}", [*dialogue.node_options, "--fix", "--select", codes])

    for work in remainder.to_follow:
        dialogue.say(f"next{place(work)}, as root:")
        dialogue.show(procedure_lines(work.procedure))
    for work in remainder.to_mention:
        steps = f": {command(selection_of(work.procedure))}" if work.procedure.cures else ""
        dialogue.say(f"left to do{place(work)}: {work.procedure.title}{steps}")
    if remainder.later_codes:
        first, *others = remainder.later_titles
        more = f" (and {len(others)} more)" if others else ""
        dialogue.say(f"for later: {first}{more}: {command(','.join(remainder.later_codes))}")


def _print_other_nodes(outcome: RepairOutcome, dialogue: TerminalDialogue) -> None:
    """Names the nodes on which the same command has more to do."""
    edited = (node for result in outcome.results if result.succeeded for node in result.job.also_on)
    if nodes := outcome.last_plan.nodes_with_share:
        if any(result.awaited for result in outcome.results):
            dialogue.say(f"this node continues automatically as soon as it sees {listed(nodes)}")
        dialogue.say(f"next, on {listed(nodes)}: {FIX_COMMAND}")
    elif nodes := tuple(dict.fromkeys(edited)):
        dialogue.say(f"next, on {listed(nodes)}, unless you have done so already: {FIX_COMMAND}")


def _labelled(label: str, text: str) -> list[Piece]:
    return [("plain", f"{label}: "), HANG, ("plain", printable(text))]
