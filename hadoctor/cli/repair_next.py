"""Puts into words what the user must do after `diagnose --fix`. The most urgent step comes last."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import sh
from hadoctor.diagnosis.next_command import NextCommand, next_command, page_of, with_users_sudo
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.without_ssh import pcs_command
from hadoctor.facts.node.fencing import blocked_recovery, confirmation, confirmation_warning
from hadoctor.phrase import FIX_COMMAND, listed
from hadoctor.repair.outcome import RepairOutcome
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.remainder import (
    FinalReport,
    Referral,
    Remainder,
    cure_by_hand,
    has_problem,
    is_left_alone,
    lacks_next_step,
    next_with_saved_plan,
    next_without_sudo,
    remaining_outages,
)
from hadoctor.report.ending import NextStep
from hadoctor.report.next_step import next_label

BY_HAND = "next, by hand"
_FIX_WITH_SSH = sh("hadoctor diagnose --fix --all")


def next_steps(
    outcome: RepairOutcome,
    remainder: Remainder,
    planner: RepairPlanner,
    dialogue: RepairDialogue,
    extent: FinalReport,
) -> Iterator[NextStep]:
    steps = list(_way_on(outcome, remainder, planner, dialogue, extent))
    yield from steps
    was_refused = outcome.is_declined or outcome.refusals
    if dialogue.is_brief and was_refused and not steps and has_problem(planner.diagnosis):
        yield NextStep("when you are ready", "", (dialogue.diagnose_command("--fix"),))
    for item in outcome.announcements:
        if not item.is_sent:
            advice = f"tell the clients that still send to the old copy of {item.address}"
            label = f"now, as root on {item.node or 'any node that has it'}"
            yield NextStep(label, f"{advice} (gratuitous ARP)", (sh("{}", item.command),))


def _way_on(
    outcome: RepairOutcome,
    remainder: Remainder,
    planner: RepairPlanner,
    dialogue: RepairDialogue,
    extent: FinalReport,
) -> Iterator[NextStep]:
    diagnosis = planner.diagnosis
    has_steps = any(work.procedure.lines for work in remainder.to_follow)
    had_no_work = extent in (FinalReport.FULL, FinalReport.ONLY_ADVICE)
    needs_advice = extent in (FinalReport.ADVICE, FinalReport.ONLY_ADVICE)
    cause = dialogue.untold_cause(diagnosis) if needs_advice else None
    untold = cause.finding.fix.title if cause and cause.finding.fix else ""
    place = _place(cause.on if cause else ())
    restorable = [loss for result in outcome.results for loss in result.restorable]
    if restorable:
        for loss in restorable:
            advice = "restore the configuration, unless the loss is intended"
            yield NextStep(f"next, on {loss.subject}", advice, (loss.way_back,))
    elif remaining_outages(outcome, diagnosis):
        return  # The ending has their way back.
    elif lost := remainder.to_confirm:
        advice = f"{blocked_recovery(lost)}. To continue at once, {confirmation_warning(lost)}"
        yield NextStep(BY_HAND, advice)
        yield NextStep("only then", "", (" && ".join(map(confirmation, lost)),))
    elif step := next_with_saved_plan(outcome, dialogue.consent, dialogue, dialogue.fix_command):
        yield _command_step(with_users_sudo(step, diagnosis))
    elif outcome.is_worse:
        yield NextStep(commands=(dialogue.diagnose_command(),))
    elif cure := cure_by_hand(outcome, diagnosis, remainder):
        yield NextStep(BY_HAND + _place(cure.nodes), cure.advice)
    elif remainder.referral:
        if untold and not remainder.referral.manual_fix:
            yield NextStep(f"to repair it by hand{place}", untold)
        yield from _steps_beyond_this_node(remainder.referral, outcome, diagnosis)
        if any(work.procedure.unmet for work in remainder.to_follow):
            yield NextStep("once each node has had its run", "follow the steps above")
    elif is_left_alone(outcome, diagnosis):
        return  # A remark names it, and nothing must be done.
    elif has_steps:
        is_refused = any(work.procedure.unmet for work in remainder.to_follow)
        yield NextStep(BY_HAND, "follow the steps above" + "; then run this again" * is_refused)
    elif had_no_work or lacks_next_step(outcome, diagnosis, remainder):
        step = next_command(diagnosis, after_fix=True, ssh_denied=outcome.ssh_denied)
        if untold:
            yield NextStep(BY_HAND + place, untold)
            if step is None or step == page_of(diagnosis.report.causes[0].finding.code):
                return
        if step and not outcome.failed:
            yield _command_step(with_users_sudo(step, diagnosis))
            if step.node and planner.scope.is_local:
                yield from _steps_with_pcs(outcome, diagnosis)
        elif outcome.results or outcome.failed:
            yield NextStep(commands=(dialogue.diagnose_command(),))


def _place(nodes: Sequence[str]) -> str:
    return f", on {listed(nodes)}" if nodes else ""


def _command_step(step: NextCommand) -> NextStep:
    return NextStep(next_label(step), "", (step.command,))


def _steps_beyond_this_node(
    referral: Referral, outcome: RepairOutcome, diagnosis: Diagnosis
) -> Iterator[NextStep]:
    if step := next_without_sudo(outcome, diagnosis):
        yield _command_step(step)
        return
    nodes, with_ssh = listed(referral.nodes), (as_typed(_FIX_WITH_SSH),)
    if referral.manual_fix and outcome.ssh_failed:
        yield NextStep(BY_HAND, referral.manual_fix)
    elif referral.manual_fix:
        yield NextStep("next, with ssh", "", with_ssh)
        yield NextStep("or by hand", referral.manual_fix)
    else:
        condition = "" if referral.is_certain else ", unless you have done so already"
        yield NextStep(f"next, on {nodes}{condition}", "", (as_typed(FIX_COMMAND),))
    if referral.may_need_ssh and not outcome.ssh_failed:
        yield NextStep("if that does not help, with ssh", "", with_ssh)
    yield from _steps_with_pcs(outcome, diagnosis)


def _steps_with_pcs(outcome: RepairOutcome, diagnosis: Diagnosis) -> Iterator[NextStep]:
    plans, results = outcome.last_plan.by_node.values(), outcome.results
    pcs = pcs_command(
        diagnosis.facts,
        diagnosis.report.findings,
        has_edited_conf=any(result.succeeded and result.job.also_on for result in results),
        has_refusal=any(procedure.unmet for plan in plans for procedure in plan.procedures),
        is_waiting=any(result.awaited for result in results),
    )
    if pcs and not (outcome.failed or outcome.silent_nodes):
        yield NextStep("or from here with pcs", f"first check that {pcs.condition}")
        yield NextStep("only then", "", (pcs.command,))
        if pcs.afterwards:
            yield NextStep("afterwards", pcs.afterwards)
