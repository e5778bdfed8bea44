"""The end of `diagnose --fix`: the services, the result of each change, what is left, and the verdict.

Long instructions come first, so that all of that is on the last screen."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.cli.exit import Exit
from hadoctor.cli.exit_code import failing_severity
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import sh
from hadoctor.diagnosis.next_command import next_command, with_users_sudo
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.services import service_overview
from hadoctor.diagnosis.urgency import when_of
from hadoctor.diagnosis.without_ssh import pcs_command
from hadoctor.facts.node.fencing import blocked_recovery, confirmation, confirmation_warning
from hadoctor.phrase import FIX_COMMAND, listed
from hadoctor.repair.achievements import repaired_causes, undo_offer
from hadoctor.repair.outcome import RepairOutcome
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.cluster import manual_steps
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.remainder import (
    FinalReport,
    ManualWork,
    Referral,
    Remainder,
    codes_left_on_other_nodes,
    final_report,
    has_worked,
    is_only_advice,
    lacks_next_step,
    needs_all_steps,
    needs_cure_first,
    next_with_saved_plan,
    next_without_sudo,
    planned_copies,
    remainder_of,
    remaining_outages,
)
from hadoctor.report import jobs
from hadoctor.report.diagnosis import advice_lines, short_report_lines
from hadoctor.report.distribution import remaining_steps
from hadoctor.report.job_result import announcement_lines, failure_state, outage_lines
from hadoctor.report.joins import doubt_after_join
from hadoctor.report.next_step import next_line
from hadoctor.report.repairs import procedure_lines, selection_of
from hadoctor.report.services import operation_line, services_line
from hadoctor.report.text import HANG, Piece, printable
from hadoctor.rule import When

NEEDS_A_PERSON = "it needs a terminal or an approved plan"
_FIX_WITH_SSH = sh("hadoctor diagnose --fix --all")


def print_ending(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: RepairDialogue, exit_code: int
) -> None:
    diagnosis, plan = planner.diagnosis, outcome.last_plan
    has_selection = bool(dialogue.report_options.select)
    with_all_steps = needs_all_steps(
        dialogue.consent, dialogue, planner.scope, is_verbose=dialogue.is_verbose
    )
    remainder = remainder_of(
        outcome,
        diagnosis,
        planner.scope,
        has_selection=has_selection,
        with_all_steps=with_all_steps,
    )
    choices = [] if plan.jobs or outcome.failed else list(jobs.choice_lines(plan))
    if outcome.results:
        dialogue.say("")
    extent = final_report(
        outcome,
        diagnosis,
        remainder,
        has_choices=bool(choices),
        has_shown_causes=dialogue.has_shown_causes,
    )
    match extent:
        case FinalReport.FULL:
            dialogue.show_diagnosis(diagnosis)
        case FinalReport.ADVICE:
            dialogue.show(short_report_lines(diagnosis, with_advice=True))
        case FinalReport.ONLY_ADVICE:
            dialogue.summarize(diagnosis)
            dialogue.show(advice_lines(diagnosis))
        case FinalReport.SHORT:
            dialogue.show(short_report_lines(diagnosis))
        case FinalReport.SERVICES:
            dialogue.show(iter([services_line(service_overview(diagnosis.snapshots))]))
        case FinalReport.NEWS:
            dialogue.summarize(diagnosis)
    if extent is not FinalReport.FULL:
        unreached = diagnosis.snapshots.unreachable
        dialogue.say_unreached([node for node in unreached if node.kind.is_denial])
    dialogue.show(iter(choices))
    if planner.scope is Scope.FILES:
        _print_activation(outcome, planner, dialogue)
    _print_steps(remainder, dialogue)
    _print_results(outcome, dialogue)
    _print_changes(outcome, diagnosis, dialogue)
    if codes := codes_left_on_other_nodes(outcome, planner.scope):
        command = _diagnose_command(dialogue, "--fix", "--select", ",".join(codes))
        dialogue.say(f"before a failover, on each other node: {command}")
    _print_remainder(remainder, dialogue)
    print_left_out(outcome, dialogue)
    if exit_code and (outcome.failed or not outcome.why_no_changes):
        dialogue.say(
            f"exit code {exit_code:d}: {_why_not_clean(exit_code, outcome, diagnosis, dialogue)}"
        )
    _print_announcements(outcome, dialogue)
    had_no_work = extent in (FinalReport.FULL, FinalReport.ONLY_ADVICE)
    if lost := remainder.to_confirm:
        dialogue.say(
            f"{blocked_recovery(lost)}. To continue at once, {confirmation_warning(lost)}."
        )
        dialogue.say(f"only then: {' && '.join(map(confirmation, lost))}")
    elif step := next_with_saved_plan(outcome, dialogue.consent, dialogue, dialogue.fix_command):
        dialogue.show(iter([next_line(with_users_sudo(step, diagnosis))]))
    elif outcome.is_worse:
        pass  # The verdict has the next step.
    elif needs_cure_first(outcome, remainder):
        dialogue.say("next, by hand: do what 'fix' says above; a cleanup alone does not help")
    elif remainder.referral:
        _print_step_beyond_this_node(remainder.referral, outcome, diagnosis, dialogue)
        if any(work.procedure.unmet for work in remainder.to_follow):
            dialogue.say("once each node has had its run, follow the steps above")
    elif had_no_work or lacks_next_step(outcome, diagnosis, remainder):
        _print_next_command(outcome, planner, dialogue)
    for node_plan in plan.by_node.values():
        for broken in node_plan.broken:
            dialogue.say(f"bug in hadoctor, please report it: {broken}")
    _print_verdict(outcome, diagnosis, dialogue)


def _print_announcements(outcome: RepairOutcome, dialogue: RepairDialogue) -> None:
    for announcement in outcome.announcements:
        for line in announcement_lines(announcement):
            dialogue.say(line)


def _print_next_command(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: RepairDialogue
) -> None:
    step = next_command(planner.diagnosis, after_fix=True, ssh_denied=outcome.ssh_denied)
    if step and not outcome.failed:
        dialogue.show(iter([next_line(with_users_sudo(step, planner.diagnosis))]))
        if step.node and planner.scope.is_local:
            _print_pcs_command(outcome, planner.diagnosis, dialogue)
    elif outcome.results or outcome.failed:
        dialogue.say(f"next: {_diagnose_command(dialogue)}")


def _why_not_clean(
    exit_code: int, outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: RepairDialogue
) -> str:
    if outcome.is_worse:
        return "a change has had an effect that was not accepted, or could not be checked"
    if outcome.failed:
        return "a change has failed, or could not be made"
    if outcome.missed:
        return "an approved change was not made"
    if exit_code == Exit.INTERNAL:
        return "a rule has crashed"
    lowest = failing_severity(dialogue.report_options)
    if exit_code != Exit.FINDINGS or lowest is None:
        return "not everything could be examined"
    left = [item for item in diagnosis.report.with_changes().findings if item.severity >= lowest]
    if has_worked(outcome, diagnosis):
        if all(map(is_only_advice, left)):
            return "recommendations remain, but the repair has worked"
        return "another error remains, but the repair has worked"
    codes = list(dict.fromkeys(item.code for item in left))
    return f"{listed(codes)} {'is' if len(codes) == 1 else 'are'} still found"


def _print_results(outcome: RepairOutcome, dialogue: RepairDialogue) -> None:
    """Prints one line for each change that was planned."""

    def name(title: str, node: str) -> str:
        needs_node = node and dialogue.names_nodes and not title.endswith(f" on {node}")
        return f"{title} (on {node})" if needs_node else title

    for result in outcome.results:
        title = name(result.job.title, result.job.node)
        if not (result.succeeded or result.resumed):
            dialogue.say(f"failed: {title}")
            dialogue.say(f"  {failure_state(result)}; the reason is above")
        elif result.awaited:
            dialogue.say(f"done as far as possible without {listed(result.awaited)}: {title}")
        elif result.job.is_temporary:
            dialogue.say(f"done, but only until a reboot: {title}")
        else:
            dialogue.say(f"done: {title}")
    for change in outcome.no_longer_needed:
        dialogue.say(f"no longer needed: {name(change.title, change.node)}")
    if outcome.refusals and not outcome.results:
        return  # The lines right above say why nothing was applied.
    for change, why in outcome.not_tried:
        dialogue.say(f"not tried: {name(change.title, change.node)}: {why}")


def print_left_out(outcome: RepairOutcome, dialogue: RepairDialogue) -> None:
    for job in outcome.for_a_person:
        title = jobs.job_title(job) if dialogue.names_nodes else job.title
        dialogue.say(f"left out, as {NEEDS_A_PERSON}: {title}")
    for change, why in outcome.missed:
        place = f" on {change.node}" if change.node and dialogue.names_nodes else ""
        dialogue.say(f"approved, but not done{place}: {change.title}: {why}")


def _print_activation(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: RepairDialogue
) -> None:
    """Shows how the daemons come to use the files, after a run that may only copy them."""
    copies = planned_copies(outcome)
    if steps := list(manual_steps(copies, planner.hosts())):
        all_installed = {*planner.installed}.issuperset(copies)
        title = "what is left to do" if all_installed else "only after all files are installed"
        dialogue.show(remaining_steps(title, steps))


def _print_verdict(outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: RepairDialogue) -> None:
    """Prints the last lines. A cluster that has lost its resources would pass for a working one."""
    if outages := remaining_outages(outcome, diagnosis):
        for line in outage_lines(outages, _diagnose_command(dialogue, "--fix")):
            dialogue.say(line)
    elif outcome.is_worse:
        dialogue.say(f"next: {_diagnose_command(dialogue)}")
        dialogue.say("the cluster is not as before: see above")
    else:
        verdict = operation_line(diagnosis)
        if doubt := doubt_after_join(result.job for result in outcome.results if result.succeeded):
            verdict.append(("warning", printable(f"; {doubt}")))
        dialogue.show(iter([verdict]))


def _diagnose_command(dialogue: RepairDialogue, *words: str) -> str:
    return as_typed(sh("hadoctor {}", ["diagnose", *dialogue.node_options, *words]))


def _print_changes(outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: RepairDialogue) -> None:
    has_findings = bool(diagnosis.report.causes)
    if any(result.succeeded or result.resumed for result in outcome.results):
        for cause in repaired_causes(outcome, diagnosis.report):
            nodes = f"each of {listed(cause.nodes)}" if cause.nodes[1:] else listed(cause.nodes)
            place = f" on {nodes}" if cause.nodes and dialogue.names_nodes else ""
            dialogue.show(iter([_labelled(f"was wrong{place}", cause.message)]))
        print_undo(outcome, dialogue)
    elif outcome.why_no_changes and outcome.shown:
        dialogue.say(f"nothing was changed: {outcome.why_no_changes}")
    elif dialogue.consent.approved and not (outcome.results or outcome.missed or outcome.failed):
        dialogue.say("nothing was changed: no approved work is left to do")
    elif diagnosis.report.findings and not outcome.shown and dialogue.report_options.select:
        dialogue.say("nothing was changed; if another problem comes first, leave out --select")
    elif (outcome.shown or has_findings) and not outcome.results:
        dialogue.say("nothing was changed")


def print_undo(outcome: RepairOutcome, dialogue: RepairDialogue) -> None:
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
    dialogue.say(f"{label}: {dialogue.undo_of(offer.reversible)}")


def _place(work: ManualWork, dialogue: RepairDialogue) -> str:
    return f" on {work.node}" if dialogue.names_nodes else ""


def _print_steps(remainder: Remainder, dialogue: RepairDialogue) -> None:
    for work in remainder.to_follow:
        if work.procedure.lines:
            dialogue.say(f"next{_place(work, dialogue)}, as root:")
            dialogue.show(procedure_lines(work.procedure, verbose=dialogue.is_verbose))
        else:
            dialogue.say(
                f"not done{_place(work, dialogue)}: {work.procedure.title}: {work.procedure.why}"
            )


def _print_remainder(remainder: Remainder, dialogue: RepairDialogue) -> None:
    def command(codes: str) -> str:
        return _diagnose_command(dialogue, "--fix", "--select", codes)

    for work in remainder.to_mention:
        steps = f": {command(selection_of(work.procedure))}" if work.procedure.cures else ""
        dialogue.say(f"left to do{_place(work, dialogue)}: {work.procedure.title}{steps}")
    if remainder.later_codes:
        selection = command(",".join(remainder.later_codes))
        dialogue.say(f"for later: {_first_of(remainder.later_defects)}: {selection}")
    if remainder.unrepaired:
        is_past = when_of(remainder.unrepaired[0]) is When.PAST
        label = "reported about the past" if is_past else "still found"
        dialogue.say(f"{label}: {_first_of([str(item) for item in remainder.unrepaired])}")


def _print_step_beyond_this_node(
    referral: Referral, outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: RepairDialogue
) -> None:
    if step := next_without_sudo(outcome, diagnosis):
        dialogue.show(iter([next_line(step)]))
        return
    _print_referral(referral, outcome, dialogue)
    _print_pcs_command(outcome, diagnosis, dialogue)


def _print_referral(referral: Referral, outcome: RepairOutcome, dialogue: RepairDialogue) -> None:
    nodes = listed(referral.nodes)
    if referral.is_awaited:
        dialogue.say(f"this node continues automatically as soon as it sees {nodes}")
    if referral.manual_fix and outcome.ssh_failed:
        dialogue.say(f"next, by hand: {referral.manual_fix}")
    elif referral.manual_fix:
        dialogue.say(f"next, with ssh: {as_typed(_FIX_WITH_SSH)}")
        dialogue.say(f"or by hand: {referral.manual_fix}")
    elif referral.is_certain:
        dialogue.say(f"next, on {nodes}: {as_typed(FIX_COMMAND)}")
    else:
        dialogue.say(f"next, on {nodes}, unless you have done so already: {as_typed(FIX_COMMAND)}")
    if referral.may_need_ssh and not outcome.ssh_failed:
        dialogue.say(f"if that does not help, with ssh: {as_typed(_FIX_WITH_SSH)}")


def _print_pcs_command(
    outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: RepairDialogue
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
