"""The end of `diagnose --fix` on a terminal: the services, what was wrong, the next command, and whether
the cluster works."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.cli.repair_terminal import TerminalDialogue
from hadoctor.command import sh
from hadoctor.diagnosis.next_command import next_command
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.services import service_overview
from hadoctor.diagnosis.urgency import when_of
from hadoctor.diagnosis.without_ssh import pcs_command
from hadoctor.facts.node.fencing import blocked_recovery, confirmation, confirmation_warning
from hadoctor.phrase import FIX_COMMAND, listed
from hadoctor.repair.achievements import repaired_causes, undo_offer
from hadoctor.repair.loop import RepairOutcome
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.remainder import (
    FinalReport,
    ManualWork,
    Referral,
    Remainder,
    final_report,
    remainder_of,
)
from hadoctor.report import jobs
from hadoctor.report.diagnosis import short_report_lines
from hadoctor.report.next_step import next_line
from hadoctor.report.repairs import procedure_lines, selection_of
from hadoctor.report.services import operation_line, services_line
from hadoctor.report.text import HANG, Piece, printable
from hadoctor.rule import When

_FIX_WITH_SSH = f"{FIX_COMMAND} --all"


def print_ending(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: TerminalDialogue
) -> None:
    diagnosis, plan = planner.diagnosis, outcome.last_plan
    has_selection = bool(dialogue.report_options.select)
    remainder = remainder_of(outcome, diagnosis, planner.scope, has_selection=has_selection)
    choices = [] if plan.jobs or outcome.failed else list(jobs.choice_lines(plan))
    if outcome.results:
        dialogue.say("")
    extent = final_report(outcome, diagnosis, remainder, has_choices=bool(choices))
    match extent:
        case FinalReport.FULL:
            dialogue.show_diagnosis(diagnosis)
        case FinalReport.SHORT:
            dialogue.show(short_report_lines(diagnosis))
        case FinalReport.SERVICES:
            dialogue.show(iter([services_line(service_overview(diagnosis.snapshots))]))
        case FinalReport.NEWS:
            dialogue.summarize(diagnosis)
    _print_changes(outcome, diagnosis, dialogue)
    dialogue.show(iter(choices))
    _print_remainder(remainder, dialogue)
    if lost := remainder.to_confirm:
        dialogue.say(
            f"{blocked_recovery(lost)}. To continue at once, {confirmation_warning(lost)}."
        )
        dialogue.say(f"only then: {' && '.join(map(confirmation, lost))}")
    elif remainder.referral:
        _print_referral(remainder.referral, dialogue)
        _print_pcs_command(outcome, diagnosis, dialogue)
    elif (
        extent is FinalReport.FULL
        and not outcome.failed
        and (step := next_command(diagnosis, after_fix=True))
    ):
        dialogue.show(iter([next_line(step)]))
        if step.node and planner.scope.is_local:
            _print_pcs_command(outcome, diagnosis, dialogue)
    for node_plan in plan.by_node.values():
        for broken in node_plan.broken:
            dialogue.say(f"bug in hadoctor, please report it: {broken}")
    print_verdict(outcome, diagnosis, dialogue)


def print_verdict(outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: RepairDialogue) -> None:
    """Prints the last line. A cluster that has lost its resources would pass for a working one."""
    if outcome.is_worse:
        dialogue.say("the cluster is not as before: see above")
    else:
        dialogue.show(iter([operation_line(diagnosis)]))


def _print_changes(
    outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: TerminalDialogue
) -> None:
    has_findings = bool(diagnosis.report.causes)
    if any(result.succeeded or result.resumed for result in outcome.results):
        for cause in repaired_causes(outcome, diagnosis.report):
            nodes = f"each of {listed(cause.nodes)}" if cause.nodes[1:] else listed(cause.nodes)
            place = f" on {nodes}" if cause.nodes and dialogue.names_nodes else ""
            dialogue.show(iter([_labelled(f"was wrong{place}", cause.message)]))
        print_undo(outcome, dialogue)
    elif outcome.why_no_changes and outcome.shown:
        dialogue.say(f"nothing was changed: {outcome.why_no_changes}")
    elif has_findings and not outcome.shown and dialogue.report_options.select:
        dialogue.say("nothing was changed; if another problem comes first, leave out --select")
    elif (outcome.shown or has_findings) and not outcome.results:
        dialogue.say("nothing was changed")


def print_undo(outcome: RepairOutcome, dialogue: TerminalDialogue) -> None:
    """Prints the one command that undoes the changes of this run, the latest first."""
    offer = undo_offer(outcome)
    if not offer.reversible:
        return
    numbers = [str(dialogue.number(result.job)) for result in offer.lasting]
    limits = [f"not change {listed(numbers)}"] if numbers else []
    if offer.may_cut_off:
        limits.append("unless it cuts a node off")
    if offer.needs_no_quorum:
        limits.append("not while the cluster has quorum")
    label = f"undo ({'; '.join(limits)})" if limits else "undo"
    identities = [
        dialogue.identities[result.job.node, result.identity] for result in offer.reversible[::-1]
    ]
    dialogue.say(f"{label}: {dialogue.undo_command(identities)}")


def _print_remainder(remainder: Remainder, dialogue: TerminalDialogue) -> None:
    def place(work: ManualWork) -> str:
        return f" on {work.node}" if dialogue.names_nodes else ""

    def command(codes: str) -> str:
        return sh("hadoctor diagnose {}", [*dialogue.node_options, "--fix", "--select", codes])

    for work in remainder.to_follow:
        if work.procedure.lines:
            dialogue.say(f"next{place(work)}, as root:")
            dialogue.show(procedure_lines(work.procedure))
        else:
            dialogue.say(f"not done{place(work)}: {work.procedure.title}: {work.procedure.why}")
    for work in remainder.to_mention:
        steps = f": {command(selection_of(work.procedure))}" if work.procedure.cures else ""
        dialogue.say(f"left to do{place(work)}: {work.procedure.title}{steps}")
    if remainder.later_codes:
        selection = command(",".join(remainder.later_codes))
        dialogue.say(f"for later: {_first_of(remainder.later_defects)}: {selection}")
    if remainder.unrepaired:
        is_past = when_of(remainder.unrepaired[0]) is When.PAST
        label = "reported about the past" if is_past else "still found"
        dialogue.say(f"{label}: {_first_of([str(item) for item in remainder.unrepaired])}")


def _print_referral(referral: Referral, dialogue: TerminalDialogue) -> None:
    nodes = listed(referral.nodes)
    if referral.is_awaited:
        dialogue.say(f"this node continues automatically as soon as it sees {nodes}")
    if referral.manual_fix:
        dialogue.say(f"next, with ssh: {_FIX_WITH_SSH}")
        dialogue.say(f"or by hand: {referral.manual_fix}")
    elif referral.is_certain:
        dialogue.say(f"next, on {nodes}: {FIX_COMMAND}")
    else:
        dialogue.say(f"next, on {nodes}, unless you have done so already: {FIX_COMMAND}")
    if referral.may_need_ssh:
        dialogue.say(f"if that does not help, with ssh: {_FIX_WITH_SSH}")


def _print_pcs_command(
    outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: TerminalDialogue
) -> None:
    plans, results = outcome.last_plan.by_node.values(), outcome.results
    pcs = pcs_command(
        diagnosis.facts,
        diagnosis.report.findings,
        has_edited_conf=any(result.succeeded and result.job.also_on for result in results),
        has_refusal=any(procedure.unmet for plan in plans for procedure in plan.procedures),
        is_waiting=any(result.awaited for result in results),
    )
    if pcs and not (outcome.failed or outcome.silent_nodes):
        dialogue.say(f"or from here with pcs; first check that {pcs.condition}")
        dialogue.say(f"only then: {pcs.command}")
        if pcs.afterwards:
            dialogue.say(pcs.afterwards)


def _first_of(texts: Sequence[str]) -> str:
    return f"{texts[0]} (and {len(texts) - 1} more)" if texts[1:] else texts[0]


def _labelled(label: str, text: str) -> list[Piece]:
    return [HANG, ("plain", printable(f"{label}: {text}"))]
