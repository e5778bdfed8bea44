"""Chooses the command that a program may run after `diagnose --fix`. It is `next` in JSON."""

from __future__ import annotations

from hadoctor.diagnosis.next_command import (
    NextCommand,
    next_command,
    repair_without_sudo,
)
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.phrase import FIX_COMMAND
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.outcome import Reason, RepairOutcome
from hadoctor.repair.run_end import RunEnd
from hadoctor.repair.work.step import Disruption


def command_for_program(end: RunEnd) -> NextCommand | None:
    return command_with_ssh(end) or command_with_saved_plan(end) or _safe_command(end)


def command_with_saved_plan(end: RunEnd) -> NextCommand | None:
    """Returns the command that approves this run's plan, or saves one for what a script has left."""
    outcome, run = end.outcome, end.run
    if run.consent.plan_file and outcome.shown:
        return NextCommand(run.same_command("--fix", "--approve", run.consent.plan_file))
    # If a missed change is refused now, a new plan would not have it either.
    is_plannable = outcome.open_jobs or (outcome.missed and outcome.last_plan.jobs)
    if outcome.failed or run.is_asked or not is_plannable:
        return None
    return NextCommand(run.same_command("--fix", "--dry-run", "--output", "plan=repair.json"))


def command_with_ssh(end: RunEnd) -> NextCommand | None:
    """Returns the same --yes for all nodes, if a run on one node has left work that needs the others."""
    outcome, consent = end.outcome, end.run.consent
    if not consent.yes or outcome.failed or end.diagnosis.snapshots.ssh_results:
        return None
    unchecked = (job for job in outcome.last_plan.jobs if job.needs_other_nodes)
    jobs = (*unchecked, *outcome.jobs(Reason.OUT_OF_SCOPE))
    # The command never allows more than the user has. A saved plan can.
    if not any(job.disruption <= consent.allowed or _may_be_harmless(job) for job in jobs):
        return None
    options = ["--dry-run"] if consent.dry_run else ["--yes"]
    options += ["--allow", consent.allowed.word] if consent.allowed else []
    return NextCommand(end.run.same_command("--fix-cluster", *options))


def _may_be_harmless(job: Job) -> bool:
    """Returns whether a job only counts as a failover because of what one node cannot show."""
    return job.prediction.disruption is Disruption.FAILOVER and not job.prediction.interrupts


def _safe_command(end: RunEnd) -> NextCommand | None:
    """Returns the command that a program may run next, as it needs no check by a person."""
    outcome, diagnosis, referral = end.outcome, end.diagnosis, end.remainder.referral
    if referral and (step := repair_with_own_login(outcome, diagnosis)):
        return step
    if referral and not referral.manual_fix:
        return NextCommand(FIX_COMMAND, referral.nodes[0])
    is_stuck = not any(result.verified for result in outcome.results)
    return next_command(diagnosis, after_fix=True, ssh_denied=outcome.ssh_denied, is_stuck=is_stuck)


def repair_with_own_login(outcome: RepairOutcome, diagnosis: Diagnosis) -> NextCommand | None:
    """Returns the repair with the user's own login, if root's was denied and this node could do nothing."""
    if not (outcome.ssh_denied and diagnosis.sudo_user) or outcome.results:
        return None
    return repair_without_sudo(diagnosis)
