"""How a run of `diagnose --fix` has ended: the cause that is left, and the work that could still end it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from hadoctor import thing
from hadoctor.command import Command, in_order
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.harm import is_only_absence
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.troubled_resources import is_resource_trouble
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.engine import Cause
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.outcome import Reason, RepairOutcome
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.remainder import (
    ManualWork,
    Remainder,
    failed_nodes,
    manual_work,
)
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import CuredSymptom


class Invocation(NamedTuple):
    """How the run was started."""

    consent: Consent
    is_asked: bool
    """Whether a person has answered on a terminal."""
    same_command: Callable[..., Command]
    """Returns `diagnose` with further words, for the same nodes and rules."""
    diagnose_command: Callable[..., str]
    """Returns `diagnose` with further words, for the nodes that the run has reached."""


class RunEnd(NamedTuple):
    """How a run has ended."""

    outcome: RepairOutcome
    """What was planned and done. `ssh_failed` says that ssh reached no other node, and `ssh_denied` that a
    login was refused. `silent_nodes` are the names of those that did not answer on the network. Of the last
    plan, `by_node` has all procedures, and `by_hand` those that no job replaces."""
    diagnosis: Diagnosis
    """The last one, from after all changes."""
    remainder: Remainder
    """What is left: a procedure `to_follow` now, further ones `to_mention`, and the lost nodes `to_confirm`
    as off."""
    run: Invocation
    cause: Cause | None
    """The first cause that still needs a step."""

    @property
    def fix_again(self) -> str:
        return self.run.diagnose_command("--fix")

    @property
    def silent_nodes(self) -> tuple[str, ...]:
        """Returns the nodes that did not answer on the network when the run tried SSH."""
        unreachable = self.diagnosis.snapshots.unreachable
        silent = (node.name for node in unreachable if node.kind is ConnectionFailure.OFF)
        return self.outcome.silent_nodes or tuple(silent)

    @property
    def has_fix(self) -> bool:
        return self.cause is not None and self.cause.finding.finding.fix is not None

    @property
    def is_about_resource(self) -> bool:
        """Returns whether the cause is a resource that has failed, or that cannot start."""
        cause = self.cause
        return bool(cause and (failed_nodes(cause) or is_resource_trouble(cause.finding)))

    @property
    def has_failed_to_cure(self) -> bool:
        """Returns whether a job of this run has made the fix of the cause, and has failed."""
        failed = (result.job for result in self.outcome.results if not result.verified)
        codes = {cure.code for job in failed if not job.cleanups for cure in job.cures}
        return bool(self.cause and self.cause.finding.code in codes)

    @property
    def lacks_promised_repair(self) -> bool:
        """Returns whether the fix of the cause is this command, which has planned no job for it."""
        fix = self.cause.finding.finding.fix if self.cause else None
        jobs = (*self.outcome.last_plan.jobs, *self.outcome.jobs(*Reason))
        has_job = self.has_failed_to_cure or any(may_cure(job.cures, self.cause) for job in jobs)
        return bool(fix and fix.is_repair) and not has_job

    @property
    def open_jobs(self) -> list[Job]:
        """Returns the jobs for the cause that are planned, but were not tried."""
        return [job for job in self.outcome.open_jobs if may_cure(job.cures, self.cause)]

    def jobs(self, reason: Reason) -> list[Job]:
        """Returns the jobs for the cause that did not run for this reason."""
        return [job for job in self.outcome.jobs(reason) if may_cure(job.cures, self.cause)]

    @property
    def declined_risks(self) -> list[Risk]:
        """Returns the risks of the jobs for the cause to which a person has said no."""
        return [risk for job in self.jobs(Reason.DECLINED) for risk in job.prediction.all_risks]

    @property
    def ways_around_risks(self) -> str:
        """Returns what would take the risks out of the jobs for the cause that were not permitted."""
        reasons = Reason.DECLINED, Reason.NOT_ALLOWED, Reason.NEEDS_REVIEW
        jobs = (job for reason in reasons for job in self.jobs(reason))
        risks = (risk for job in jobs for risk in job.prediction.all_risks)
        return in_order(*dict.fromkeys(risk.way_out for risk in risks))

    @property
    def refusal(self) -> ManualWork | None:
        """Returns the work for the cause that the gate has refused."""
        works = [*self.remainder.to_follow]
        if self.cause and self.outcome.failed:
            works += manual_work(self.outcome.last_plan.by_hand)
        elif self.cause:
            works += self.remainder.to_mention
        refused = (work for work in works if work.procedure.way_forward)
        return next((work for work in refused if may_end(work.procedure, self.cause)), None)


def first_cause(outcome: RepairOutcome, diagnosis: Diagnosis) -> Cause | None:
    """Returns the first cause that needs a step.

    What may be intentional needs none. Nor does advice, after a run that has done its work."""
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


def may_cure(cures: Sequence[CuredSymptom], cause: Cause | None) -> bool:
    """Returns whether work with these cures can end the cause.

    Work for a consequence cannot, if the cause has a fix of its own."""
    if cause is None or not cures or cause.finding.finding.fix is None:
        return True
    codes = {cause.finding.code}
    if failed_nodes(cause):
        codes.update(item.code for item in cause.findings)
    return any(cure.code in codes for cure in cures)


def may_end(refused: Procedure, cause: Cause | None) -> bool:
    """Returns whether the way forward of a refusal leads to the end of the cause."""
    changed = thing.resources(*(name for unmet in refused.unmet for name in unmet.resources))
    about = {part for item in cause.findings for part in item.finding.about} if cause else set()
    return may_cure(refused.cures, cause) or not about.isdisjoint(changed)
