"""Chooses what the user does after `diagnose --fix`, from the last diagnosis and the results of the run.

The last line is the first of these that there is:

1. the way back from what the run has lost, or has left set;
2. if the gate has refused the fix of the first cause, the way forward of that refusal;
3. the fix of the first cause that remains."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from hadoctor import thing
from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import Command, sh
from hadoctor.condition import Condition
from hadoctor.diagnosis.cures import BY_HAND, Cure, cure_of
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.harm import is_only_absence
from hadoctor.diagnosis.next_command import (
    NextCommand,
    next_command,
    repair_without_sudo,
    step_for_a_person,
    with_users_sudo,
)
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.troubled_resources import is_resource_trouble
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.diagnosis.without_ssh import pcs_command
from hadoctor.engine import Cause
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.node.fencing import blocked_recovery, confirmation, confirmation_warning
from hadoctor.facts.node.shell import Shell
from hadoctor.phrase import FIX_COMMAND, listed
from hadoctor.repair.apply.properties import property_command
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.failures import cause_in_view, has_outage
from hadoctor.repair.outcome import Reason, RepairOutcome
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.plan.planners.missing_nodes import is_search
from hadoctor.repair.plan.retry_offer import RetryOffer, retry_offer
from hadoctor.repair.remainder import (
    ManualWork,
    Referral,
    Remainder,
    failed_nodes,
    has_problem,
    manual_work,
    remaining_outages,
)
from hadoctor.repair.verify.outages import Outage
from hadoctor.repair.work.cib_commands import shell_commands
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import ClusterEvent, CuredSymptom, Repair, Run
from hadoctor.scheduler.cib_xml import MAINTENANCE

_FIX_WITH_SSH = sh("hadoctor diagnose --fix --all")


class NextStep(NamedTuple):
    """Something that the user must do."""

    label: str = "next"
    """It says where or when, such as "next, on n2"."""
    advice: str = ""
    commands: tuple[str, ...] = ()
    instructions: tuple[str, ...] = ()
    """The lines of a procedure."""


class Invocation(NamedTuple):
    """How the run was started."""

    consent: Consent
    is_asked: bool
    """Whether a person has answered on a terminal."""
    fix_command: Callable[..., Command]
    """Returns `diagnose --fix` with further words, for the same nodes and rules."""
    diagnose_command: Callable[..., str]
    """Returns `diagnose` with further words, for the nodes that the run has reached."""


class WayOn(NamedTuple):
    steps: tuple[NextStep, ...] = ()
    """For a person. The most urgent comes last."""
    work: ManualWork | None = None
    """The procedure or refusal that they are about."""
    command: NextCommand | None = None
    """For a program: a command that is safe without a condition."""


def way_on(
    outcome: RepairOutcome, diagnosis: Diagnosis, remainder: Remainder, run: Invocation
) -> WayOn:
    with_plan = _with_saved_plan(outcome, run)
    if steps := _way_back(outcome, diagnosis, run) or _confirmation(remainder.to_confirm):
        way = WayOn(steps)
    elif with_plan:
        way = WayOn((_command_step(with_plan, diagnosis),))
    elif outcome.is_worse:
        # The causes in the diagnosis do not show what was lost.
        way = WayOn((NextStep(commands=(run.diagnose_command(),)),))
    else:
        way = _for_first_cause(outcome, diagnosis, remainder, run)
    return way._replace(
        steps=(*way.steps, *_announcements(outcome)),
        command=with_plan or _safe_command(outcome, diagnosis, remainder.referral),
    )


def step_after_outages(outages: Sequence[Outage], fix_command: str) -> NextStep:
    """Returns the way back for services that ran before a repair, an undo or a drill."""
    commands = tuple(dict.fromkeys(command for outage in outages for command in outage.way_back))
    if not commands:
        return NextStep("no way back is known; to find and repair the cause", "", (fix_command,))
    return NextStep("next", "bring the service back now, as root on a node", commands)


def _way_back(
    outcome: RepairOutcome, diagnosis: Diagnosis, run: Invocation
) -> tuple[NextStep, ...]:
    advice = "restore the configuration, unless the loss is intended"
    restorable = (loss for result in outcome.results for loss in result.restorable)
    steps = [NextStep(f"next, on {loss.subject}", advice, (loss.way_back,)) for loss in restorable]
    again = run.diagnose_command("--fix")
    if outcome.has_left_maintenance:
        condition = "only if each node is a member or is switched off, and no service runs twice"
        end = sh("{}", property_command(MAINTENANCE, ""))
        steps.append(NextStep("next, when all nodes are back", "", (again,)))
        steps.append(NextStep("or end maintenance mode now", condition, (end,)))
    elif outages := remaining_outages(outcome, diagnosis):
        steps.append(step_after_outages(outages, again))
    elif commands := _end_of_maintenance(outcome, diagnosis):
        advice = "end the maintenance, so that Pacemaker recovers what has stopped"
        steps.append(NextStep("next, as root", advice, commands))
    return tuple(steps)


def _end_of_maintenance(outcome: RepairOutcome, diagnosis: Diagnosis) -> tuple[str, ...]:
    """After a failed probe, a service waits for an unmanaged resource, and the cluster is never idle."""
    if outcome.results or not (outcome.is_worse and has_outage(diagnosis.snapshots)):
        return ()
    jobs = (job for job in outcome.shown if ClusterEvent.END_OF_MAINTENANCE in job.events)
    cibs = {item.code: item.finding.at.source.data for item in diagnosis.report.findings}
    return tuple(
        command
        for job in jobs
        if isinstance(job.work, Repair) and job.cures and job.cures[0].code in cibs
        for step in job.work.steps
        if isinstance(step, Run) and "--patch" in step.do
        for command in shell_commands(step.do, cibs[job.cures[0].code], Shell.NONE)
    )


def _confirmation(lost: Sequence[str]) -> tuple[NextStep, ...]:
    if not lost:
        return ()
    advice = f"{blocked_recovery(lost)}. To continue at once, {confirmation_warning(lost)}"
    command = " && ".join(map(confirmation, lost))
    return NextStep(BY_HAND, advice), NextStep("only then", "", (command,))


def _with_saved_plan(outcome: RepairOutcome, run: Invocation) -> NextCommand | None:
    """Returns the command that approves this run's plan, or saves one for what a script has left."""
    if run.consent.plan_file and outcome.shown:
        return NextCommand(run.fix_command("--approve", run.consent.plan_file))
    if outcome.failed or run.is_asked or not (outcome.open_jobs or outcome.missed):
        return None
    return NextCommand(run.fix_command("--dry-run", "--output", "plan=repair.json"))


def _first_cause(outcome: RepairOutcome, diagnosis: Diagnosis) -> Cause | None:
    """What may be intentional needs no step. Nor does advice, after a run that has done its work."""
    left_alone = {cure.code for job in outcome.jobs(Reason.LEFT_ALONE) for cure in job.cures}
    causes = [cause for cause in diagnosis.report.causes if cause.finding.code not in left_alone]
    urgent = [
        cause for cause in causes if is_current_problem(cause.findings) or failed_nodes(cause)
    ]
    if urgent and is_only_absence(urgent[0]) and outcome.ssh_failed and not outcome.ssh_denied:
        # A node that is off keeps no service down, if only Pacemaker is missing here.
        urgent.sort(
            key=lambda cause: not causal_role(cause.finding).shows & Condition.PACEMAKER_DOWN
        )
    is_done = outcome.results and not outcome.failed
    return next(iter(urgent if is_done else urgent or causes), None)


def _for_first_cause(
    outcome: RepairOutcome, diagnosis: Diagnosis, remainder: Remainder, run: Invocation
) -> WayOn:
    cause = _first_cause(outcome, diagnosis)
    refusal = _refusal(cause, outcome, remainder)
    declined = [job for job in outcome.jobs(Reason.DECLINED) if _is_for(job.cures, cause)]
    is_failure = cause and (failed_nodes(cause) or is_resource_trouble(cause.finding))
    if not refusal and (step := _way_around_risk(declined)):
        return WayOn((step,))
    if remainder.referral and not (is_failure and not refusal):
        steps = tuple(_on_other_nodes(remainder.referral, cause, refusal, outcome, diagnosis))
        return WayOn(steps, refusal)
    if refusal:
        return WayOn((NextStep(BY_HAND, instructions=refusal.procedure.way_forward),), refusal)
    risks = (risk for job in declined for risk in job.prediction.risks)
    if any(risk.unread_nodes for risk in risks) and not outcome.ssh_failed:
        return WayOn((NextStep("next, with ssh", "", (as_typed(_FIX_WITH_SSH),)),))
    if cause and is_failure and (step := _cure_of_failure(cause, outcome, diagnosis, run)):
        return WayOn((step,))
    again = (run.diagnose_command("--fix"),)
    if declined:
        return WayOn((NextStep("when you are ready", "", again),) if has_problem(diagnosis) else ())
    if cause and any(_is_for(job.cures, cause) for job in outcome.open_jobs):
        return WayOn((NextStep("next" if run.consent.dry_run else "next, as root", "", again),))
    if cause and any(_is_for(job.cures, cause) for job in outcome.jobs(Reason.POSTPONED)):
        # It has only waited for the end of the outage.
        return WayOn((NextStep(commands=again),))
    if work := _procedure(cause, diagnosis, remainder):
        return WayOn((_procedure_step(work, diagnosis, remainder),), work)
    if cause:
        return WayOn(tuple(_by_diagnosis(cause, outcome, diagnosis, run)))
    return WayOn((NextStep(commands=(run.diagnose_command(),)),) if outcome.failed else ())


def _is_for(cures: Sequence[CuredSymptom], cause: Cause | None) -> bool:
    """Work for a mere consequence cannot help, if the cause has a fix of its own."""
    if cause is None or not cures or cause.finding.finding.fix is None:
        return True
    codes = {cause.finding.code}
    if failed_nodes(cause):
        codes.update(item.code for item in cause.findings)
    return any(cure.code in codes for cure in cures)


def _refusal(
    cause: Cause | None, outcome: RepairOutcome, remainder: Remainder
) -> ManualWork | None:
    works = [*remainder.to_follow]
    if cause:
        works += manual_work(outcome.last_plan.by_hand) if outcome.failed else remainder.to_mention
    refused = (work for work in works if work.procedure.way_forward)
    return next((work for work in refused if _may_end(work.procedure, cause)), None)


def _may_end(refused: Procedure, cause: Cause | None) -> bool:
    """Returns whether the way forward of a refusal leads to the end of the cause."""
    changed = thing.resources(*(name for unmet in refused.unmet for name in unmet.resources))
    about = {part for item in cause.findings for part in item.finding.about} if cause else set()
    return _is_for(refused.cures, cause) or not about.isdisjoint(changed)


def _way_around_risk(declined: Sequence[Job]) -> NextStep | None:
    """Returns what would take the risk out of a change to which the person has said no."""
    risks = [risk for job in declined for risk in job.prediction.risks]
    if way := "; ".join(dict.fromkeys(risk.way_out for risk in risks if risk.way_out)):
        return NextStep(BY_HAND, f"{way}; then run this again")
    return None


def _cure_of_failure(
    cause: Cause, outcome: RepairOutcome, diagnosis: Diagnosis, run: Invocation
) -> NextStep | None:
    """Leaves the cleanup to the next run, which predicts it, wherever that run will offer it."""
    root = cause.finding
    open_jobs = [job for job in outcome.open_jobs if _is_for(job.cures, cause)]
    if any(not job.cleanups and job not in outcome.jobs(Reason.DECLINED) for job in open_jobs):
        return None
    is_offered = bool(open_jobs) or _will_offer_cleanup(cause, outcome, diagnosis, run)
    cure = cure_of(root, diagnosis, with_cleanup=not is_offered)
    if moving := [job for job in outcome.jobs(Reason.WITHHELD) if _is_for(job.cures, cause)]:
        command = run.diagnose_command("--fix", "--select", moving[0].selection)
        first = f"{cure.advice}; then, " if cure else ""
        return NextStep(
            BY_HAND, f"{first}to try it there, which interrupts the service", (command,)
        )
    if cure is None:
        return None
    if not is_offered:
        return _with_predicted_cleanup(cause, outcome, diagnosis) or NextStep(
            cure.label, cure.advice
        )
    fix = root.finding.fix
    if not (fix and (fix.before_cleanup or _has_failed_because_of(cause))):
        return NextStep(cure.label, cure.advice)
    if condition := _unless_corrected(cause, outcome, diagnosis):
        return NextStep(cure.label, f"{condition}{cure.advice}; in either case, run this again")
    return NextStep(cure.label, f"{cure.advice}; then run this again")


def _has_failed_because_of(cause: Cause) -> bool:
    return bool(failed_nodes(cause)) and not isinstance(cause.finding.finding.data, FailedOn)


def _unless_corrected(cause: Cause, outcome: RepairOutcome, diagnosis: Diagnosis) -> str:
    """A retry that has worked shows a correction, which the user may have made on the other nodes too."""
    worked = (result.job for result in outcome.results if result.succeeded)
    mended = {cleanup.resource for job in worked for cleanup in job.cleanups}
    places = [(name, node) for name, nodes in failed_nodes(cause).items() for node in nodes]
    if not places or any(
        name not in mended or cause_in_view(name, node, diagnosis.snapshots)
        for name, node in places
    ):
        return ""
    return (
        f"unless you have corrected it on {listed(dict.fromkeys(node for _, node in places))} too: "
    )


def _will_offer_cleanup(
    cause: Cause, outcome: RepairOutcome, diagnosis: Diagnosis, run: Invocation
) -> bool:
    """Returns whether the same command will offer the cleanup, once the cause is corrected."""
    if not run.is_asked:
        return not any(work.procedure.is_cleanup for work in manual_work(outcome.last_plan.by_node))
    offers = (retry_offer(resource, diagnosis.snapshots) for resource in failed_nodes(cause))
    return RetryOffer.BY_HAND not in offers


def _with_predicted_cleanup(
    cause: Cause, outcome: RepairOutcome, diagnosis: Diagnosis
) -> NextStep | None:
    """Returns the fix of a failure with its cleanup, if the gate warns of that."""
    typed = [
        item for item in outcome.last_plan.typed_cleanups if item.resource in failed_nodes(cause)
    ]
    warnings = "; ".join(item.warning for item in typed if item.warning)
    if not warnings:
        return None
    cure = cure_of(cause.finding, diagnosis, with_cleanup=False)
    first = f"{cure.advice}; then " if cure else ""
    commands = tuple(sh("{}", command) for item in typed for command in item.commands)
    return NextStep(BY_HAND, f"{first}type this cleanup, if you accept that {warnings}", commands)


def _procedure(
    cause: Cause | None, diagnosis: Diagnosis, remainder: Remainder
) -> ManualWork | None:
    has_fix = cause is not None and cause.finding.finding.fix is not None
    # The steps to follow are those for the report's first cause.
    is_first = cause is None or cause == diagnosis.report.causes[0]
    for work in remainder.to_follow if is_first else (*remainder.to_follow, *remainder.to_mention):
        procedure = work.procedure
        # The search for a missing node ends with the way to go on without it.
        is_general = is_search(procedure) and not has_outage(diagnosis.snapshots)
        if procedure.lines and _is_for(procedure.cures, cause) and not (has_fix and is_general):
            return None if procedure.way_forward else work
    return None


def _procedure_step(work: ManualWork, diagnosis: Diagnosis, remainder: Remainder) -> NextStep:
    procedure = work.procedure
    place = "" if diagnosis.snapshots.is_local_only else f" on {work.node}"
    if remainder.lists_all_steps:
        return NextStep(f"{BY_HAND}{place}", f"{procedure.title}, with the steps above")
    advice = f"{procedure.title} (not automatic: {procedure.why})"
    return NextStep(f"next{place}, as root", advice, instructions=procedure.lines)


def _by_diagnosis(
    cause: Cause, outcome: RepairOutcome, diagnosis: Diagnosis, run: Invocation
) -> Iterator[NextStep]:
    causes = diagnosis.report.causes
    remaining = diagnosis._replace(
        report=diagnosis.report._replace(causes=causes[causes.index(cause) :])
    )
    step = step_for_a_person(remaining, after_fix=True, ssh_denied=outcome.ssh_denied)
    if outcome.silent_nodes or outcome.failed:
        # Nothing can be run on a node that is off.
        step = cure_of(cause.finding, diagnosis) or (None if outcome.failed else step)
    if isinstance(step, Cure):
        yield NextStep(
            step.label, f"{step.advice}; then run this again" if step.then else step.advice
        )
    elif step:
        yield _command_step(step, diagnosis)
        if step.node and diagnosis.snapshots.is_local_only:
            yield from _steps_with_pcs(outcome, diagnosis)
    else:
        yield NextStep(commands=(run.diagnose_command(),))


def _command_step(step: NextCommand, diagnosis: Diagnosis) -> NextStep:
    return NextStep(step.label, "", (with_users_sudo(step, diagnosis).command,))


def _on_other_nodes(
    referral: Referral,
    cause: Cause | None,
    refusal: ManualWork | None,
    outcome: RepairOutcome,
    diagnosis: Diagnosis,
) -> Iterator[NextStep]:
    fix = cause.finding.finding.fix if cause and referral.may_need_ssh and not refusal else None
    # A fix that has another wording with all nodes only says to look at them.
    if fix and fix.with_all_nodes in ("", fix.title):
        yield NextStep("to repair it by hand", fix.title)
    if step := _without_sudo(outcome, diagnosis):
        yield _command_step(step, diagnosis)
    else:
        yield from _steps_of(referral, outcome)
        yield from _steps_with_pcs(outcome, diagnosis)
    if refusal:
        yield NextStep("once each node has had its run", instructions=refusal.procedure.way_forward)


def _steps_of(referral: Referral, outcome: RepairOutcome) -> Iterator[NextStep]:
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


def _announcements(outcome: RepairOutcome) -> Iterator[NextStep]:
    for item in outcome.announcements:
        if not item.is_sent:
            advice = f"tell the clients that still send to the old copy of {item.address}"
            label = f"now, as root on {item.node or 'any node that has it'}"
            yield NextStep(label, f"{advice} (gratuitous ARP)", (sh("{}", item.command),))


def _safe_command(
    outcome: RepairOutcome, diagnosis: Diagnosis, referral: Referral | None
) -> NextCommand | None:
    if referral and (step := _without_sudo(outcome, diagnosis)):
        return step
    if referral and not referral.manual_fix:
        return NextCommand(FIX_COMMAND, referral.nodes[0])
    return next_command(diagnosis, after_fix=True, ssh_denied=outcome.ssh_denied)


def _without_sudo(outcome: RepairOutcome, diagnosis: Diagnosis) -> NextCommand | None:
    """Returns the repair with the user's own login, if root's was denied and this node could do nothing."""
    if not (outcome.ssh_denied and diagnosis.sudo_user) or outcome.results:
        return None
    return repair_without_sudo(diagnosis)
