"""Keeps the plan that a run follows, and shows each job to the user before it can run."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from contextlib import suppress

from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.diagnosis.health import Operation, judge_operation
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.services import service_overview
from hadoctor.engine import Report
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.observe.address_copies import doubled_addresses
from hadoctor.repair.observe.health import LossKind
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.operations import Operations
from hadoctor.repair.outcome import NotRun, Reason, not_run
from hadoctor.repair.permit import events
from hadoctor.repair.permit.accepted_work import is_same_work
from hadoctor.repair.permit.cautions import Caution, DoubledAddress
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.job_choice import is_replaced, one_for_each_finding, outage_first
from hadoctor.repair.permit.job_consent import JobConsent
from hadoctor.repair.permit.needs import codes_of_outage, is_advice, repairs_outage
from hadoctor.repair.permit.operator import RepairOperator
from hadoctor.repair.permit.outage_order import OutageOrder
from hadoctor.repair.permit.permissions import Permission, without_fallbacks, without_guesses
from hadoctor.repair.plan.cib_aside import STOP_PACEMAKER
from hadoctor.repair.verify.retries import RetryResult
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import ClusterEvent, Repair
from hadoctor.repair.work.step_events import starts_corosync


class Agenda:
    """The present plan, and what the earlier ones have shown. `outage_codes` are the findings that an
    earlier diagnosis has traced an outage to. `outage` is what the run knows of an outage of services."""

    def __init__(
        self,
        permission: Permission,
        options: Consent,
        consent: JobConsent,
        operator: RepairOperator,
        operations: Operations,
        outage_codes: Collection[str],
        outage: OutageOrder,
    ) -> None:
        self._permission = permission
        self._options = options
        self._consent = consent
        self._operator = operator
        self._operations = operations
        self._outage_codes = set(outage_codes)
        self._outage = outage
        self._repairs_outage = False
        self._stopped_nodes: set[str] = set()
        """The nodes on which this run has stopped Pacemaker."""
        self.first_plan: RepairPlan | None = None
        self.plan = RepairPlan()
        self.shown: list[Job] = []
        self.cautions: dict[object, tuple[Caution, ...]] = {}
        self.not_offered: dict[object, NotRun] = {}
        """The jobs that were left out of the present plan, by their keys."""

    def adopt(
        self, plan: RepairPlan, diagnosis: Diagnosis, access: NodeAccess, *, is_asked: bool
    ) -> None:
        """Makes a plan the present one, and shows what is new."""
        plan = plan._replace(jobs=tuple(map(self._without_own_stop, plan.jobs)))
        self.not_offered = {}
        if plan.is_from_files:
            approved = [job for job in plan.jobs if self._consent.is_decided(job, diagnosis)]
        else:
            plan, approved = self._chosen_repairs(plan, diagnosis)
        self.plan = plan
        new_jobs = tuple(job for job in plan.jobs if self._is_new(job, diagnosis))
        is_first = self.first_plan is None
        to_show = new_jobs
        if self._options.approved:
            # The other jobs are only named, when the loop refuses them.
            to_show = tuple(job for job in new_jobs if job in approved)
        self._find_cautions(to_show, diagnosis, access)
        cautions = dict(self.cautions)
        unrelated = self._unrelated_jobs(plan, diagnosis)
        self._operator.tell(
            events.PlanMade(diagnosis, plan, to_show, is_first, cautions, is_asked, unrelated)
        )
        if is_first:
            self.first_plan = plan
        self.shown += new_jobs

    def _unrelated_jobs(self, plan: RepairPlan, diagnosis: Diagnosis) -> set[object]:
        """Returns the keys of the jobs that a user could take for the end of an outage that hadoctor has not
        seen. Someone who has chosen the work knows what it is for."""
        report = diagnosis.report
        if plan.is_from_files or self._options.select or self._options.approved:
            return set()
        if judge_operation(report, service_overview(diagnosis.snapshots)) is not Operation.RUNNING:
            return set()
        return {job.key for job in plan.jobs if not repairs_outage(job, report)}

    def _chosen_repairs(
        self, plan: RepairPlan, diagnosis: Diagnosis
    ) -> tuple[RepairPlan, list[Job]]:
        """Returns the plan with the jobs that are due, in their order, and those that are approved."""
        plan = self._permitted(plan)
        approved = [job for job in plan.jobs if self._consent.is_decided(job, diagnosis)]
        if not self._options.select:
            plan = self._without_advice(plan, diagnosis.report)
        jobs = self._due_in_outage(plan.jobs, approved, diagnosis)
        approved = [job for job in approved if job in jobs]
        jobs = outage_first(one_for_each_finding(jobs, approved), diagnosis.report)
        return plan._replace(jobs=self._outage.in_order(jobs, diagnosis)), approved

    def _permitted(self, plan: RepairPlan) -> RepairPlan:
        """Returns the part of a plan that this run can approve, and notes what a script leaves out."""
        best = without_fallbacks(plan)
        if self._options.is_reviewed(self._operator):
            return self._permission.jobs(best)
        certain = without_guesses(plan)
        permitted = self._permission.jobs(certain)
        for job in one_for_each_finding(best.jobs, permitted.jobs):
            if job not in permitted.jobs and not is_replaced(job, permitted.jobs):
                reason = Reason.OUT_OF_SCOPE if job in certain.jobs else Reason.NEEDS_REVIEW
                self.not_offered |= not_run(reason, [job])
        return permitted

    def _due_in_outage(
        self, jobs: Sequence[Job], approved: Sequence[Job], diagnosis: Diagnosis
    ) -> Sequence[Job]:
        """Returns the jobs that are due. A saved plan has decided already which of its jobs can wait."""
        choice = self._outage.choose(jobs, diagnosis, has_selection=bool(self._options.select))
        unneeded = (*choice.postponed, *choice.left_alone) if self._options.approved else ()
        due = [job for job in jobs if job in choice.jobs or (job in unneeded and job in approved)]
        for reason, left in (
            (Reason.POSTPONED, choice.postponed),
            (Reason.LEFT_ALONE, choice.left_alone),
            (Reason.WITHHELD, choice.withheld),
            (Reason.SAME_ERROR, choice.after_same_error),
        ):
            self.not_offered |= not_run(reason, (job for job in left if job not in due))
        return due

    def note_done(self, job: Job, retry: RetryResult | None) -> None:
        self._outage.note_done(job, retry)
        if isinstance(job.work, Repair) and STOP_PACEMAKER in job.work.steps:
            self._stopped_nodes.add(job.node)

    def prerequisite_of(self, job: Job) -> Job | None:
        """Returns a planned job that must be done first. A rollout restarts daemons, so it waits for the
        jobs that copy files or open blocked links. The CIB's change from a file waits for corosync.conf."""
        if self.plan.is_from_files:
            first = self.plan.jobs[0]
            return first if isinstance(first.work, Rollout) and first.key != job.key else None
        if not isinstance(job.work, Rollout):
            return None
        for other in self.plan.jobs:
            if other.is_prerequisite:
                return other
        return None

    def _is_new(self, job: Job, diagnosis: Diagnosis) -> bool:
        if any(job.has_same_work(earlier) for earlier in self.shown):
            return False
        if self.first_plan is None:
            return True
        return not self._consent.is_decided(job, diagnosis)

    def _find_cautions(self, jobs: Sequence[Job], diagnosis: Diagnosis, access: NodeAccess) -> None:
        for job in jobs:
            # A node that does not answer gets no change, which its job reports.
            with suppress(RefusedError, ConnectionLostError):
                found = self._operations.find_cautions(job, access)
                addresses = self._offered_announcements(job, diagnosis)
                self.cautions[job.key] = (*found, *map(DoubledAddress, addresses))

    def addresses_to_announce(self, job: Job) -> set[str]:
        """Returns the addresses whose announcement was shown with a job, also in an earlier plan."""
        same = (item for item in self.shown if item.key == job.key or is_same_work(item, job))
        cautions = (caution for item in same for caution in self.cautions.get(item.key, ()))
        return {caution.address for caution in cautions if isinstance(caution, DoubledAddress)}

    def _offered_announcements(self, job: Job, diagnosis: Diagnosis) -> list[str]:
        """Returns the addresses that hadoctor announces after a job.

        An approved plan does no more than its reviewer has read."""
        if approved := self._options.approved:
            changes = (change for change in approved.changes if change.has_work_of(job))
            return [address for change in changes for address in change.announces]
        if not job.events:
            return []
        # The agent announces an address that only moves. A restart is how a second copy ends.
        stopped = {loss.subject for loss in job.prediction.losses if loss.kind is not LossKind.MOVE}
        suspects = job.prediction.affected & stopped
        return doubled_addresses(diagnosis.snapshots, suspects)

    def _without_own_stop(self, job: Job) -> Job:
        """Returns a start without the question whether the stop was intended, if this run has made it."""
        nodes = job.work.nodes if isinstance(job.work, Rollout) else (job.node,)
        if ClusterEvent.JOIN in job.events and self._stopped_nodes.issuperset(nodes):
            return job._replace(who="")
        return job

    def _without_advice(self, plan: RepairPlan, report: Report) -> RepairPlan:
        """Returns the plan without the jobs that can wait, if this run repairs or has repaired an outage."""
        if any(repairs_outage(job, report) for job in plan.jobs):
            self._repairs_outage = True
        self._outage_codes |= codes_of_outage(report)
        if not self._repairs_outage:
            return plan
        postponed = [job for job in plan.jobs if self._can_wait(job, plan, report)]
        self.not_offered |= not_run(Reason.POSTPONED, postponed)
        return plan._replace(jobs=tuple(job for job in plan.jobs if job not in postponed))

    def _can_wait(self, job: Job, plan: RepairPlan, report: Report) -> bool:
        if any(earlier.key == job.key for earlier in self.shown):
            return False
        if job.is_local_rollout and any(starts_corosync(other.work) for other in plan.jobs):
            # Without ssh, an edit of corosync.conf only takes effect if it comes before the start.
            return False
        if any(symptom.code in self._outage_codes for symptom in job.cures):
            # A setting that has helped to cause the outage must be repaired, even if the outage is over.
            return False
        return is_advice(job, report)
