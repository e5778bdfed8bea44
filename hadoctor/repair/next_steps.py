"""Chooses what the user does after `diagnose --fix`, from the last diagnosis and the results of the run.

`_IN_ORDER` lists the choices. Each is a function that gets the `RunEnd` of the run. It returns None to leave
the decision to the next function, and empty `NextSteps` if nothing is left to do. The first answer ends
the output, apart from an address that must still be announced. Retries that were held back come before it.
To add a choice, write such a function, put it into that list, and give it a row in
`tests/repair/decisions/test_next_steps.py`.

* A *cause* is a root finding with its consequences. Its *fix* is the correction that its rule proposes, and a
  `Cure` is that fix in the words of a last line.
* A *job* is a change that hadoctor can make, and a *procedure* has steps for a person to type. The `cures` of
  either are the findings that it ends.
* If the safety gate refuses a job, that becomes a procedure with a *way forward*: what to do instead.
* A *referral* sends the user to the nodes that a run has not read, because ssh was declined or has failed. No
  referral is made if all of them are silent."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.command import commands_in, in_order, instruction, prefixed, sh
from hadoctor.condition import Condition
from hadoctor.diagnosis.advice import fencing_after_fix, nodes_to_confirm, without_confirmation
from hadoctor.diagnosis.cures import (
    BY_HAND,
    Cure,
    cure_of,
    cure_with_steps,
    needs_no_cleanup,
    without_repair,
)
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.next_command import (
    NextCommand,
    needs_sudo,
    search_for_cause,
    step_for_a_person,
)
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.diagnosis.without_ssh import pcs_command, peers_without_pacemaker
from hadoctor.engine import Cause
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.node.dangerous_steps import IF_FENCING_CANNOT_WORK, confirmation
from hadoctor.phrase import FIX_COMMAND, PLAN_STOP, listed
from hadoctor.repair.apply.properties import property_command
from hadoctor.repair.observe.failures import cause_in_view, has_outage
from hadoctor.repair.outcome import Reason, RepairOutcome
from hadoctor.repair.permit.outage_order import are_clients_waiting
from hadoctor.repair.plan.planners.missing_nodes import is_search
from hadoctor.repair.plan.retry_offer import RetryOffer, retry_offer
from hadoctor.repair.program_command import (
    command_for_program,
    command_with_saved_plan,
    command_with_ssh,
    repair_with_own_login,
)
from hadoctor.repair.remainder import (
    ManualWork,
    Referral,
    Remainder,
    failed_nodes,
    has_problem,
    manual_work,
    remaining_outages,
)
from hadoctor.repair.run_end import Invocation, RunEnd, first_cause, may_cure
from hadoctor.repair.verify.outages import Outage
from hadoctor.scheduler.cib_xml import MAINTENANCE

_FIX_WITH_SSH = sh("hadoctor diagnose --fix --all")


class NextStep(NamedTuple):
    """Something that the user must do. It is printed as `label: advice`, with a row for each command."""

    label: str = "next"
    """It says where or when, such as "next, on n2"."""
    advice: str = ""
    commands: tuple[str, ...] = ()
    instructions: tuple[str, ...] = ()
    """The lines of a procedure."""
    has_condition: bool = False
    """Whether the user must check or accept something before typing the commands. They then get no `$`."""
    needs_root: bool = True
    """Whether the commands get sudo, if the user has started hadoctor with it."""


class NextSteps(NamedTuple):
    """How the user goes on. Without steps, nothing is left to do."""

    steps: tuple[NextStep, ...] = ()
    """For a person. The most urgent comes last."""
    work: ManualWork | None = None
    """The procedure or refusal that they are about."""
    command: NextCommand | None = None
    """For a program: a command that is safe without a condition. It does not depend on the steps."""
    unrepaired: Cause | None = None
    """The cause that the steps are about, if hadoctor has no repair left to offer for it."""


def choose_next_steps(
    outcome: RepairOutcome, diagnosis: Diagnosis, remainder: Remainder, run: Invocation
) -> NextSteps:
    """Returns the first choice of `_IN_ORDER` that applies, and the command for a program."""
    end = RunEnd(outcome, diagnosis, remainder, run, first_cause(outcome, diagnosis))
    way = next((way for choice in _IN_ORDER if (way := choice(end)) is not None), NextSteps())
    goes_on_elsewhere = remainder.referral and remainder.referral.is_certain
    return way._replace(
        steps=(*_steps_after_same_error(end), *way.steps, *_announcements(outcome)),
        command=command_for_program(end),
        unrepaired=None if end.open_jobs or end.refusal or goes_on_elsewhere else end.cause,
    )


def _steps_after_same_error(end: RunEnd) -> Iterator[NextStep]:
    """Yields the error at which the retries of a resource have stopped, and how to try its other replicas."""
    held = end.outcome.jobs(Reason.SAME_ERROR)
    retries = (result.retry for result in end.outcome.results if result.retry)
    for name, retry in {item.resource: item for item in retries if item.failures}.items():
        nodes = [item.node for job in held for item in job.cleanups if item.resource == name]
        if nodes:
            failure = retry.failures[0]
            error = failure.reason or next(iter(failure.logged), failure.meaning)
            yield NextStep(
                f"not tried on {listed(dict.fromkeys(nodes))}",
                f"that could promote a replica and lose writes, and the {failure.task} of {name} on"
                f" {failure.node} still fails{f': {error}' if error else ''}",
            )
    if held:
        command = end.run.diagnose_command("--fix", "--select", held[0].selection)
        label = "only if you cannot correct that error, and accept the loss"
        yield NextStep(label, "", (command,), has_condition=True)


def _take_way_back(end: RunEnd) -> NextSteps | None:
    """Returns the way back from what the run has lost, or has left set."""
    outcome = end.outcome
    advice = "restore the configuration, unless the loss is intended"
    restorable = (loss for result in outcome.results for loss in result.restorable)
    steps = [
        NextStep(f"next, on {loss.subject}", advice, (loss.way_back,), has_condition=True)
        for loss in restorable
    ]
    if outcome.has_left_maintenance:
        condition = (
            "only if each node is a member or is powered off, and no service is running twice"
        )
        command = sh("{}", property_command(MAINTENANCE, ""))
        steps += (
            NextStep("next, when all nodes are back", "", (end.fix_again,), has_condition=True),
            NextStep("or end maintenance mode now", condition, (command,), has_condition=True),
        )
    elif outages := remaining_outages(outcome, end.diagnosis):
        steps.append(step_after_outages(outages, end.fix_again))
    return NextSteps(tuple(steps)) if steps else None


def _make_fencing_work(end: RunEnd) -> NextSteps | None:
    """Returns the fix that lets the cluster fence the nodes that it waits for.

    That fix is certain to help, so it stands below its cause, and again after the dangerous confirmation."""
    cause, lost = end.cause, end.remainder.to_confirm
    warning = fencing_after_fix(cause) if cause and lost else ""
    root = without_confirmation(cause).finding if cause and warning else None
    cure = cure_of(root, end.diagnosis) if root else None
    if cure is None:
        return None
    plans = end.outcome.last_plan.by_node
    edits = (work for work in manual_work(plans) if work.procedure.edit_commands)
    work = next((work for work in edits if may_cure(work.procedure.cures, cause)), None)
    second_choice = NextStep(IF_FENCING_CANNOT_WORK, confirmation(lost))
    fix = NextStep(
        BY_HAND,
        in_order(cure.advice, warning),
        work.procedure.edit_commands if work else (),
        has_condition=True,
    )
    return NextSteps((second_choice, fix), work)


def _confirm_lost_nodes(end: RunEnd) -> NextSteps | None:
    """Returns the fix of a failed fence device, and then how to tell the cluster that the nodes are off
    which it cannot fence. The device may have lost its power together with its node."""
    lost = end.remainder.to_confirm
    if not lost:
        return None
    blocked = next(filter(nodes_to_confirm, end.diagnosis.report.causes), None)
    fix = without_confirmation(blocked).finding.finding.fix if blocked else None
    if blocked is None or fix is None:
        return NextSteps((NextStep(BY_HAND, confirmation(lost)),))
    repair = NextStep(BY_HAND, in_order(fix.title, fencing_after_fix(blocked)))
    return NextSteps((repair, NextStep(IF_FENCING_CANNOT_WORK, confirmation(lost))))


def _use_saved_plan(end: RunEnd) -> NextSteps | None:
    """Returns the command that approves this run's plan, or saves one for what a script has left."""
    command = command_with_saved_plan(end)
    if command is None:
        return None
    step = _command_step(command, end.diagnosis)
    if safer := _avoid_risk(end):
        risky = step._replace(label="only if you accept that risk", has_condition=True)
        return NextSteps((risky, *safer.steps))
    if with_ssh := command_with_ssh(end):
        return NextSteps(
            (
                step._replace(label="without SSH, save a plan for a person to review"),
                _command_step(with_ssh, end.diagnosis)._replace(
                    label="next, with SSH to all nodes"
                ),
            )
        )
    return NextSteps((step,))


def _look_at_harm(end: RunEnd) -> NextSteps | None:
    """Returns a new diagnosis if the run has done harm, and no current problem shows what was lost."""
    has_cause = end.cause and is_current_problem(end.cause.findings)
    return NextSteps((_new_diagnosis(end),)) if end.outcome.is_worse and not has_cause else None


def _avoid_risk(end: RunEnd) -> NextSteps | None:
    """Returns what would take the risk out of a change that was not permitted."""
    if end.refusal or not end.ways_around_risks:
        return None
    return NextSteps((NextStep(BY_HAND, in_order(end.ways_around_risks, "then run this again")),))


def _follow_steps_of_cause(end: RunEnd) -> NextSteps | None:
    """Returns the steps that the diagnosis has for the cause, unless hadoctor has a job for it."""
    cure = cure_with_steps(end.cause) if end.cause else None
    if cure is None or end.open_jobs or end.jobs(Reason.POSTPONED):
        return None
    return NextSteps((NextStep(cure.label, cure.advice, instructions=cure.steps),))


def _go_to_other_nodes(end: RunEnd) -> NextSteps | None:
    """Returns how a run without ssh goes on, on the other nodes. A resource's fix is known without them."""
    referral, refusal = end.remainder.referral, end.refusal
    if referral is None or (end.is_about_resource and not refusal):
        return None
    return NextSteps(tuple(_steps_for_other_nodes(referral, end)), refusal)


def _follow_refusal(end: RunEnd) -> NextSteps | None:
    """Returns the way forward, if the gate has refused the fix of the cause."""
    refusal = end.refusal
    if refusal is None:
        return None
    return NextSteps((NextStep(BY_HAND, instructions=refusal.procedure.way_forward),), refusal)


def _examine_unread_nodes(end: RunEnd) -> NextSteps | None:
    """Returns how to reach the unread nodes, if the person has declined a risk because of them."""
    if not any(risk.needs_ssh for risk in end.declined_risks):
        return None
    if silent := end.silent_nodes:
        advice = f"{_check_hardware(silent)}, which did not answer SSH; then run this again"
        return NextSteps((NextStep(BY_HAND, advice),))
    if end.outcome.ssh_failed or end.diagnosis.snapshots.unreachable:
        return None
    return NextSteps((NextStep("next, with SSH", "", (_FIX_WITH_SSH,)),))


def _start_pacemaker_on_peers(end: RunEnd) -> NextSteps | None:
    """Returns a run on the members whose Pacemaker this node waits for. No fix of a resource helps before."""
    diagnosis = end.diagnosis
    is_waiting = end.cause and end.is_about_resource and not failed_nodes(end.cause)
    idle = peers_without_pacemaker(diagnosis.facts) if diagnosis.snapshots.is_local_only else ()
    if not (is_waiting and idle) or end.open_jobs:
        return None
    return NextSteps((NextStep(f"next, on {listed(idle)}", "", (FIX_COMMAND,)),))


def _cure_failed_resource(end: RunEnd) -> NextSteps | None:
    """Returns what a person must correct for a resource, unless hadoctor has an open job for that."""
    declined = end.jobs(Reason.DECLINED)
    has_repair = any(not job.cleanups and job not in declined for job in end.open_jobs)
    if end.cause is None or not end.is_about_resource or has_repair:
        return None
    if needs_no_cleanup(end.cause.finding) and (cure := cure_of(end.cause.finding, end.diagnosis)):
        # A second run would find only advice, and offer changes that have nothing to do with the outage.
        check = NextStep("then", commands=(end.run.diagnose_command(),), has_condition=True)
        return NextSteps((NextStep(cure.label, cure.advice), check))
    step = _cure_of_failure(end.cause, end)
    return NextSteps((step,)) if step else None


def _accept_declined_job(end: RunEnd) -> NextSteps | None:
    """Returns the same run again, if the person has said no to the fix. If all works, nothing follows."""
    if not end.jobs(Reason.DECLINED):
        return None
    again = NextStep("when you are ready", "", (end.fix_again,), has_condition=True)
    return NextSteps((again,) if has_problem(end.diagnosis) else ())


def _run_open_job(end: RunEnd) -> NextSteps | None:
    """Returns the run that may make the change which this one could only show."""
    if not (end.cause and end.open_jobs):
        return None
    label = "next" if end.run.consent.dry_run else "next, as root"
    return NextSteps((NextStep(label, "", (end.fix_again,)),))


def _run_postponed_job(end: RunEnd) -> NextSteps | None:
    """Returns the run that offers a fix which has waited. While the outage lasts, that needs --select."""
    postponed = end.jobs(Reason.POSTPONED) if end.cause else []
    if not postponed:
        return None
    options = ("--select", postponed[0].selection) if are_clients_waiting(end.diagnosis) else ()
    return NextSteps((NextStep(commands=(end.run.diagnose_command("--fix", *options),)),))


def _follow_procedure(end: RunEnd) -> NextSteps | None:
    """Returns the steps by hand that the plan has for the cause."""
    work = _procedure(end)
    return NextSteps((_procedure_step(work, end.diagnosis, end.remainder),), work) if work else None


def _show_procedure(end: RunEnd) -> NextSteps | None:
    """Returns the command that prints the steps for the cause, if its fix only leads back to this run."""
    cause = end.cause
    fix = cause.finding.finding.fix if cause else None
    if not (cause and fix and FIX_COMMAND in commands_in(fix.title)):
        return None
    for work in end.remainder.to_mention:
        procedure = work.procedure
        if procedure.steps and any(cure.code == cause.finding.code for cure in procedure.cures):
            command = end.run.diagnose_command("--fix", "--select", cause.finding.code)
            return NextSteps((NextStep("next, to see the steps", "", (command,)),), work)
    return None


def _check_silent_nodes(end: RunEnd) -> NextSteps | None:
    """Returns a look at the missing nodes, if ssh has got no answer from them. The fix of that cause would
    only be to run something there."""
    nodes = end.silent_nodes
    if not (nodes and end.cause and causal_role(end.cause.finding).shows == Condition.NODE_ABSENT):
        return None
    return NextSteps((NextStep(BY_HAND, _check_hardware(nodes)),))


def _check_hardware(nodes: Sequence[str]) -> str:
    return f"check the power, console and network of {listed(nodes)}"


def _follow_diagnosis(end: RunEnd) -> NextSteps | None:
    """Returns the fix of the cause, or a command that shows more, much as a plain `diagnose` ends."""
    return NextSteps(tuple(_by_diagnosis(end.cause, end))) if end.cause else None


def _follow_hint(end: RunEnd) -> NextSteps | None:
    """Returns what a plain `diagnose` advises although it has found nothing."""
    step = None if end.diagnosis.report.causes else step_for_a_person(end.diagnosis)
    return NextSteps((NextStep(step.label, step.advice),)) if isinstance(step, Cure) else None


def _look_after_failure(end: RunEnd) -> NextSteps | None:
    """Returns a new diagnosis, if a change has failed and no cause is known."""
    return NextSteps((_new_diagnosis(end),)) if end.outcome.failed else None


_IN_ORDER: tuple[Callable[[RunEnd], NextSteps | None], ...] = (
    # While these last, nothing else can help.
    _take_way_back,
    _make_fencing_work,
    _confirm_lost_nodes,
    _use_saved_plan,
    _look_at_harm,
    # These are about the first cause.
    _avoid_risk,
    _follow_steps_of_cause,
    _go_to_other_nodes,
    _follow_refusal,
    _examine_unread_nodes,
    _start_pacemaker_on_peers,
    _cure_failed_resource,
    _accept_declined_job,
    _run_open_job,
    _run_postponed_job,
    _follow_procedure,
    _check_silent_nodes,
    _show_procedure,
    # This applies to any cause, so a new choice about one belongs above it.
    _follow_diagnosis,
    # No cause is left.
    _look_after_failure,
    _follow_hint,
)


def step_after_outages(outages: Sequence[Outage], fix_command: str) -> NextStep:
    """Returns the way back for services that ran before a repair, an undo or a drill."""
    commands = tuple(dict.fromkeys(command for outage in outages for command in outage.way_back))
    if not commands:
        return NextStep(
            "hadoctor has found no way to restore the service. To find and repair the cause, run",
            "",
            (fix_command,),
        )
    return NextStep("next", "restore the service now, as root on a node", commands)


def _cure_of_failure(cause: Cause, end: RunEnd) -> NextStep | None:
    """Returns the correction for a resource, and what follows it.

    The cleanup is left to the next run, which predicts it, wherever that run will offer it."""
    root, outcome, diagnosis = cause.finding, end.outcome, end.diagnosis
    is_offered = bool(end.open_jobs) or _will_offer_cleanup(cause, end)
    cure = cure_of(root, diagnosis, with_cleanup=not is_offered)
    condition = _unless_corrected(cause, outcome, diagnosis)
    if moving := end.jobs(Reason.WITHHELD):
        command = end.run.diagnose_command("--fix", "--select", moving[0].selection)
        advice = "to try it there, which will interrupt the service"
        if cure:
            advice = in_order(prefixed(condition, cure.advice), f"then, {advice}")
        return NextStep(BY_HAND, advice, (command,), has_condition=True)
    if cure is None:
        return None
    if not is_offered:
        step = _with_predicted_cleanup(cause, outcome, diagnosis) or NextStep(
            cure.label, cure.advice
        )
        return step._replace(advice=prefixed(condition, step.advice))
    fix = root.finding.fix
    if not (fix and (fix.before_cleanup or _has_failed_because_of(cause))):
        return NextStep(cure.label, cure.advice)
    again = "in either case, run this again" if condition else "then run this again"
    return NextStep(cure.label, in_order(prefixed(condition, cure.advice), again))


def _has_failed_because_of(cause: Cause) -> bool:
    """Returns whether a resource's failure is a consequence of the cause, and not the cause itself."""
    return bool(failed_nodes(cause)) and not isinstance(cause.finding.finding.data, FailedOn)


def _unless_corrected(cause: Cause, outcome: RepairOutcome, diagnosis: Diagnosis) -> str:
    """Returns a condition for the correction, if a retry has worked on another node.

    That shows a correction, which the user may have made on all nodes."""
    worked = (result.job for result in outcome.results if result.succeeded)
    working = {cleanup.resource for job in worked for cleanup in job.cleanups}
    places = [(name, node) for name, nodes in failed_nodes(cause).items() for node in nodes]
    if not places or any(
        name not in working or cause_in_view(name, node, diagnosis.snapshots)
        for name, node in places
    ):
        return ""
    nodes = listed(dict.fromkeys(node for _, node in places))
    return f"that error is older than the retry. Unless you have already corrected it on {nodes}: "


def _will_offer_cleanup(cause: Cause, end: RunEnd) -> bool:
    """Returns whether the same command will offer the cleanup, once the cause is corrected."""
    offers = (retry_offer(resource, end.diagnosis.snapshots) for resource in failed_nodes(cause))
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
    advice = f"run this cleanup, if you accept that {warnings}"
    commands = tuple(sh("{}", command) for item in typed for command in item.commands)
    return NextStep(
        BY_HAND,
        in_order(cure.advice, f"then {advice}") if cure else advice,
        commands,
        has_condition=True,
    )


def _procedure(end: RunEnd) -> ManualWork | None:
    """Returns the procedure for the cause, unless the gate has refused it."""
    cause, diagnosis, remainder = end.cause, end.diagnosis, end.remainder
    # The steps to follow are those for the report's first cause.
    is_first = cause is None or cause == diagnosis.report.causes[0]
    for work in remainder.to_follow if is_first else (*remainder.to_follow, *remainder.to_mention):
        procedure = work.procedure
        # The search for a missing node ends with the way to go on without it.
        is_general = is_search(procedure) and not has_outage(diagnosis.snapshots)
        if (
            procedure.steps
            and may_cure(procedure.cures, cause)
            and not (end.has_fix and is_general)
        ):
            return None if procedure.way_forward else work
    return None


def _procedure_step(work: ManualWork, diagnosis: Diagnosis, remainder: Remainder) -> NextStep:
    procedure = work.procedure
    place = "" if diagnosis.snapshots.is_local_only else f" on {work.node}"
    if remainder.lists_all_steps:
        return NextStep(f"{BY_HAND}{place}", f"{procedure.title}, with the steps above")
    advice = f"{procedure.title} (not automatic: {procedure.why})"
    return NextStep(f"next{place}, as root", advice, instructions=procedure.steps)


def _by_diagnosis(cause: Cause, end: RunEnd) -> Iterator[NextStep]:
    """Yields the fix of the cause, or the command that shows more about it."""
    outcome, diagnosis = end.outcome, end.diagnosis
    causes = diagnosis.report.causes
    remaining = diagnosis._replace(
        report=diagnosis.report._replace(causes=causes[causes.index(cause) :])
    )
    step = step_for_a_person(remaining, after_fix=True, ssh_denied=outcome.ssh_denied)
    if end.has_failed_to_cure:
        step = _after_failed_fix(cause, remaining, outcome)
    elif outcome.silent_nodes or outcome.failed:
        # Nothing can be run on a node that is off.
        step = cure_of(cause.finding, diagnosis) or step
    if isinstance(step, Cure) and end.lacks_promised_repair:
        step = _instead_of_repair(cause, remaining, outcome) or _manual_change(cause)
    if isinstance(step, Cure):
        yield NextStep(
            step.label, in_order(step.advice, "then run this again") if step.then else step.advice
        )
    elif step:
        yield _command_step(step, diagnosis)
        if step.node and diagnosis.snapshots.is_local_only:
            yield from _steps_with_pcs(outcome, diagnosis)
    else:
        yield _new_diagnosis(end)


def _manual_change(cause: Cause) -> Cure:
    """Returns the first step towards a start or restart that hadoctor has not planned."""
    if causal_role(cause.finding).shows & (Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN):
        text = "hadoctor cannot start it now. Before you start it yourself, see why it has stopped"
        return Cure(instruction(text, sh("journalctl -u corosync -u pacemaker -n 50")))
    text = "hadoctor cannot make this change now. Before you restart a node yourself, see what its stop needs"
    return Cure(instruction(text, PLAN_STOP))


def _instead_of_repair(
    cause: Cause, diagnosis: Diagnosis, outcome: RepairOutcome
) -> NextCommand | Cure | None:
    """Returns what a fix advises after its `diagnose --fix`, or a command that shows more."""
    cure = cure_of(cause.finding, diagnosis)
    rest = without_repair(cure) if cure else None
    return rest or search_for_cause(diagnosis, has_ssh=not outcome.ssh_failed)


def _after_failed_fix(
    cause: Cause, diagnosis: Diagnosis, outcome: RepairOutcome
) -> NextCommand | Cure:
    """Returns what is left to try when the repair of a cause has failed."""
    if step := _instead_of_repair(cause, diagnosis, outcome):
        return step
    why = next(result.why for result in reversed(outcome.results) if not result.verified)
    return Cure(f"find out why the repair has failed ({why}), and correct that", then=FIX_COMMAND)


def _new_diagnosis(end: RunEnd) -> NextStep:
    return NextStep(commands=(end.run.diagnose_command(),))


def _command_step(step: NextCommand, diagnosis: Diagnosis) -> NextStep:
    needs_root = needs_sudo(step, diagnosis)
    return NextStep(step.label, "", (step.command,), (), step.has_condition, needs_root)


def _steps_for_other_nodes(referral: Referral, end: RunEnd) -> Iterator[NextStep]:
    outcome, diagnosis, cause, refusal = end.outcome, end.diagnosis, end.cause, end.refusal
    fix = cause.finding.finding.fix if cause and referral.may_need_ssh and not refusal else None
    # A fix that has another wording with all nodes only says to look at them.
    if fix and fix.with_all_nodes in ("", fix.title):
        yield NextStep("to repair it manually", fix.title)
    if step := repair_with_own_login(outcome, diagnosis):
        yield _command_step(step, diagnosis)
    else:
        yield from _steps_of(referral, outcome)
        yield from _steps_with_pcs(outcome, diagnosis)
    if refusal:
        yield NextStep(
            "after you have run the repair on each node", instructions=refusal.procedure.way_forward
        )


def _steps_of(referral: Referral, outcome: RepairOutcome) -> Iterator[NextStep]:
    nodes, with_ssh = listed(referral.nodes), (_FIX_WITH_SSH,)
    if referral.manual_fix and outcome.ssh_failed:
        yield NextStep(BY_HAND, referral.manual_fix)
    elif referral.manual_fix:
        yield NextStep("next, with SSH", "", with_ssh)
        yield NextStep("or manually", referral.manual_fix)
    else:
        condition = "" if referral.is_certain else ", unless you have done so already"
        label = f"next, on {nodes}{condition}"
        yield NextStep(label, "", (FIX_COMMAND,), has_condition=not referral.is_certain)
    if referral.may_need_ssh and not outcome.ssh_failed:
        yield NextStep("if that does not help, with SSH", "", with_ssh, has_condition=True)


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
        yield NextStep("only then", "", (pcs.command,), has_condition=True)
        if pcs.afterwards:
            yield NextStep("afterwards", pcs.afterwards)


def _announcements(outcome: RepairOutcome) -> Iterator[NextStep]:
    """Yields a step for each address whose clients may still send to a copy that has ended."""
    for item in outcome.announcements:
        if not item.is_sent:
            advice = f"update the clients that still send to the previous holder of {item.address}"
            label = f"now, as root on {item.node or 'any node that has it'}"
            yield NextStep(label, f"{advice} (gratuitous ARP)", (sh("{}", item.command),))
