"""The loop of `--fix` and `--fix-cluster`, which plans, asks for, applies and verifies each repair."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from contextlib import AbstractContextManager, nullcontext, suppress
from typing import NamedTuple

from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.job_run import JobRun
from hadoctor.repair.left_out import MissedChange
from hadoctor.repair.observe.run_record import RolloutRun, RunState
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.on_node.journal import EntryState
from hadoctor.repair.operations import Operations
from hadoctor.repair.permit import events
from hadoctor.repair.permit.cautions import Caution
from hadoctor.repair.permit.consent import Consent, StopConsent
from hadoctor.repair.permit.needs import codes_of_outage, is_advice, repairs_outage
from hadoctor.repair.permit.operator import RepairOperator
from hadoctor.repair.permit.permissions import Scope, for_scripts
from hadoctor.repair.permit.plan_consent import PLAN_CHANGED, PlanConsent
from hadoctor.repair.permit.saved_plan import Approvals
from hadoctor.repair.plan.cib_aside import STOP_PACEMAKER
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import ClusterEvent, Disruption, Repair
from hadoctor.repair.work.step_events import starts_corosync

_WITH_ROLLOUTS = (Scope.CLUSTER, Scope.OWN_SHARE)


class RepairOutcome(NamedTuple):
    """What one run of repairs has planned and done."""

    first_plan: RepairPlan | None = None
    """None if the run ended before it had planned."""
    last_plan: RepairPlan = RepairPlan()
    shown: tuple[Job, ...] = ()
    """All jobs that were shown to the user, also those of earlier plans."""
    results: tuple[JobResult, ...] = ()
    failed: bool = False
    why_no_changes: str = ""
    """Why the run was not allowed to change anything; empty if it was."""
    is_declined: bool = False
    """Whether the user has said no to a whole plan."""
    postponed: tuple[Job, ...] = ()
    """The advice that was left out of the last plan, as the run repairs an outage."""
    diagnoses_before: tuple[Diagnosis, ...] = ()
    """For each result, the diagnosis with which its job began."""
    silent_nodes: tuple[str, ...] = ()
    """The nodes that did not answer on the network when the run tried ssh."""
    is_worse: bool = False
    """Whether this run, or a start that an earlier one has left to a node, has made the cluster worse."""
    cautions: Mapping[object, tuple[Caution, ...]] = {}
    """What was shown beside each job, by its key."""
    refusals: Mapping[object, str] = {}
    """Why the user does not allow a job, by its key."""
    for_a_person: tuple[Job, ...] = ()
    """The further jobs that a terminal or a saved plan would offer."""
    missed: tuple[MissedChange, ...] = ()
    """The approved changes that were not started, and are not known to be done."""

    @property
    def open_jobs(self) -> tuple[Job, ...]:
        """Returns the jobs that are planned, but were not tried."""
        tried = {result.job.key for result in self.results}
        return tuple(
            job for job in (*self.last_plan.jobs, *self.for_a_person) if job.key not in tried
        )


class RepairLoop:
    """One run of repairs, within the scope of its planner. `outage_codes` are the findings that an earlier
    diagnosis has traced an outage to. Raises UsageError if --stop-cluster names another cluster."""

    def __init__(
        self,
        planner: RepairPlanner,
        consent: Consent,
        operator: RepairOperator,
        operations: Operations,
        outage_codes: Collection[str] = (),
        approvals: Approvals | None = None,
    ) -> None:
        self._planner, self._scope, self._consent = planner, planner.scope, consent
        self._operator, self._operations = operator, operations
        nodes = {node.name: node.facts for node in planner.diagnosis.snapshots.members}
        self._stop_consent = StopConsent(nodes, consent.stop_cluster)
        person = consent.dialogue_with(operator)
        self._answers = PlanConsent(consent, self._stop_consent, person) if person else None
        """What the user has answered; None unless the run is a dialogue."""
        self._approvals, self._is_reviewed = approvals, consent.is_reviewed(operator)
        self._first_plan: RepairPlan | None = None
        self._last_plan = RepairPlan()
        self._shown: list[Job] = []
        self._cautions: dict[object, tuple[Caution, ...]] = {}
        self._refusals: dict[object, str] = {}
        self._postponed: tuple[Job, ...] = ()
        self._results: list[JobResult] = []
        self._diagnoses_before: list[Diagnosis] = []
        self._failed = self._repairs_outage = self._has_earlier_loss = False
        self._outage_codes = {*outage_codes}
        self._why_no_changes = ""

    @property
    def outcome(self) -> RepairOutcome:
        """Returns what has been planned and done so far, also if `run` has ended with an error."""
        return RepairOutcome(
            self._first_plan,
            self._last_plan,
            tuple(self._shown),
            tuple(self._results),
            self._failed,
            self._why_no_changes,
            self._answers is not None and self._answers.is_declined,
            self._postponed,
            # A job that has ended with an exception has no result.
            tuple(self._diagnoses_before[: len(self._results)]),
            is_worse=self._has_earlier_loss or any(result.worse for result in self._results),
            cautions=self._cautions,
            refusals=self._refusals,
        )

    def run(
        self, access: NodeAccess, *, is_root: bool, first_plan: RepairPlan | None = None
    ) -> RepairOutcome:
        """Plans the repairs, and carries them out if that is allowed. `access` needs no lock. `first_plan`
        is the plan for the planner's diagnosis, if the caller has it. Raises RefusedError if another run
        has locked a node, or if a node is lost between two jobs."""
        scope = self._scope
        # With --all, --on or --fix-cluster, hadoctor's agent runs as root on each node, so only a local
        # repair needs root here.
        why_no_changes = self._why_no_changes = self._consent.why_no_changes(
            self._operator, is_root=is_root or not scope.is_local
        )
        to_lock = self._planner.diagnosis.snapshots.ssh_results
        # A scope with rollouts plans in `_run_jobs`, after it has locked the nodes and finished interrupted
        # runs. If it may change nothing, it plans here instead, unless there is an interrupted run to show.
        if scope not in _WITH_ROLLOUTS or (why_no_changes and not self._show_unfinished(access)):
            self._adopt(first_plan or self._planner.plan(access), access)
        if scope is Scope.FILES:
            # Only the nodes that get a file are locked.
            to_lock = [
                node for node in to_lock if any(job.node == node.name for job in self._shown)
            ]
        if not why_no_changes and (to_lock or scope.is_local):
            here = access if scope.is_local else None
            with self._operator.progress("locking the nodes"):
                locked = self._operations.lock(to_lock, here)
            with locked as sessions:
                self._run_jobs(sessions, access if scope is Scope.FILES else sessions.access)
        with suppress(RefusedError):
            for text in self._operations.losses_after_waiting(access):
                self._failed = self._has_earlier_loss = True
                self._operator.tell(events.ResourcesVanished(text))
        return self.outcome

    def _run_jobs(self, sessions: Sessions, access: NodeAccess) -> None:
        """Carries out the jobs. It plans again after each one, as a job may reveal further problems."""
        if self._recover(sessions):
            self._planner.diagnose_again()
        elif self._scope not in _WITH_ROLLOUTS and not self._shown:
            return
        if self._failed and self._scope is not Scope.NODE:
            return
        if self._first_plan is None or any(session.recovered for session in sessions.values()):
            self._plan(access)
        tried: set[object] = set()
        probed: set[object] = set()
        while job := self._next_job(tried, sessions, access):
            tried.add(job.key)
            if refusal := self._refusal(job, sessions, access):
                self._operator.tell(refusal)
                continue
            if job.node and ClusterEvent.END_OF_MAINTENANCE in job.events and job.key not in probed:
                # The probes may change the prediction, so the job passes the gate and the consent again.
                probed.add(job.key)
                tried.remove(job.key)
                self._probe_again(job, sessions, access)
                continue
            with self._showing_progress():
                result = self._start(job, sessions).carry_out(
                    ask=not self._consent.is_given_in_advance
                )
            self._record(result)
            # With --fix alone, the repairs are independent, so the next one is tried after a failure that
            # did no harm. Jobs on several nodes build on each other, so any failure ends the run.
            if not result.verified and (
                result.worse or result.interrupted or self._scope is not Scope.NODE
            ):
                for untried in self._open_jobs(tried):
                    self._operator.tell(events.JobNotTried(untried))
                return
            self._plan(access)

    def _probe_again(self, job: Job, sessions: Sessions, access: NodeAccess) -> None:
        with self._showing_progress():
            self._operations.probe_again(
                sessions, job.prediction.affected, self._operator.tell_step
            )
        self._planner.diagnose_again()
        plan = self._plan(access)
        if all(other.key != job.key for other in plan.jobs):
            refused = (item for node in plan.by_node.values() for item in node.procedures)
            reasons = (f"not applied: {item.why}" for item in refused if item.title == job.title)
            self._operator.tell(events.JobRefused(job, next(reasons, PLAN_CHANGED)))

    def _open_jobs(self, tried: Collection[object]) -> list[Job]:
        return [job for job in self._last_plan.jobs if job.key not in tried]

    def _next_job(
        self, tried: Collection[object], sessions: Sessions, access: NodeAccess
    ) -> Job | None:
        """Returns the next job; None if the run is over. In a dialogue, it first asks about all jobs that
        no answer covers."""
        answers = self._answers
        while answers and (
            undecided := [
                job
                for job in self._open_jobs(tried)
                if not answers.is_decided(job) and (not job.node or sessions.reached([job.node]))
            ]
        ):
            answers.ask(undecided)
            if answers.is_declined:
                return None
            # The user may have taken long to answer, so the jobs are planned again.
            self._planner.diagnose_again()
            planned = {(job.title, job.node) for job in self._plan(access).jobs}
            for job in undecided:
                if (job.title, job.node) not in planned:
                    self._operator.tell(events.JobRefused(job, PLAN_CHANGED))
        return next(iter(self._open_jobs(tried)), None)

    def _plan(self, access: NodeAccess) -> RepairPlan:
        """Plans for the cluster as it is now, and shows what is new."""
        return self._adopt(self._planner.plan(access), access)

    def _adopt(self, plan: RepairPlan, access: NodeAccess) -> RepairPlan:
        """Makes a plan the present one, and shows what is new."""
        plan = plan._replace(jobs=tuple(map(self._without_own_stop, plan.jobs)))
        if not self._is_reviewed:
            plan = for_scripts(plan)
        elif not self._consent.select:
            plan = self._without_advice(plan)
        self._last_plan = plan
        new_jobs = tuple(
            job
            for job in plan.jobs
            if not any(map(job.has_same_work, self._shown))
            and not (self._first_plan and self._is_decided(job))
        )
        is_first = self._first_plan is None
        self._operator.tell(events.PlanMade(self._planner.diagnosis, plan, new_jobs, is_first))
        cautions: list[Caution] = []
        for job in new_jobs:
            # A node that does not answer gets no change, which its job reports.
            with suppress(RefusedError, ConnectionLostError):
                self._cautions[job.key] = tuple(self._operations.find_cautions(job, access))
                cautions += self._cautions[job.key]
        if cautions:
            self._operator.tell(events.CautionsFound(tuple(dict.fromkeys(cautions))))
        if is_first:
            self._first_plan = plan
        self._shown += new_jobs
        return plan

    def _is_decided(self, job: Job) -> bool:
        if self._approvals:
            return not self._approvals.refusal(job, self._planner.diagnosis)
        return self._answers is not None and self._answers.is_decided(job)

    def _without_own_stop(self, job: Job) -> Job:
        """Returns a start without the question whether the stop was intended, if this run has made it."""
        done = (result.job for result in self._results)
        stopped = {
            other.node
            for other in done
            if isinstance(other.work, Repair) and STOP_PACEMAKER in other.work.steps
        }
        nodes = {*job.work.nodes} if isinstance(job.work, Rollout) else {job.node}
        is_own = ClusterEvent.JOIN in job.events and nodes <= stopped
        return job._replace(intent=job.prediction.risk) if is_own else job

    def _without_advice(self, plan: RepairPlan) -> RepairPlan:
        """Returns the plan without the jobs that can wait, if this run repairs or has repaired an outage."""
        report = self._planner.diagnosis.report
        self._repairs_outage |= any(repairs_outage(job, report) for job in plan.jobs)
        # A setting that has helped to cause the outage must be repaired, even if the outage is over.
        self._outage_codes |= codes_of_outage(report)
        offered = {job.key for job in self._shown}
        if any(starts_corosync(job.work) for job in plan.jobs):
            # Without ssh, an edit of corosync.conf only takes effect if it comes before the start.
            offered |= {job.key for job in plan.jobs if job.is_share}
        self._postponed = tuple(
            job
            for job in plan.jobs
            if self._repairs_outage and job.key not in offered and is_advice(job, report)
            if self._outage_codes.isdisjoint(symptom.code for symptom in job.cures)
        )
        return plan._replace(jobs=tuple(job for job in plan.jobs if job not in self._postponed))

    def _refusal(
        self, job: Job, sessions: Sessions, access: NodeAccess
    ) -> events.JobRefused | events.JobBlocked | None:
        """Asks the user to confirm a job if necessary. Returns None if the job is to be applied."""
        if job.node and not sessions.reached([job.node]):
            why = sessions.unreachable.get(job.node, "it was not in the first plan")
            self._failed |= self._scope is not Scope.CLUSTER
            return events.JobRefused(job, f"not applied: {job.node} could not be locked: {why}")
        # A job without a node is a rollout. It must wait for the jobs that copy files or open blocked
        # links.
        prerequisite = next(
            (other for other in self._last_plan.jobs if other.is_prerequisite), None
        )
        if prerequisite and not job.node:
            return events.JobBlocked(job, prerequisite)
        if refusal := self._consent_refusal(job):
            self._refusals[job.key] = refusal
            return events.JobRefused(job, refusal)
        if not self._consent.is_given_in_advance and not self._answers:
            # The user may have taken long to answer, so check that the job is still in the plan.
            self._planner.diagnose_again()
            if not any(map(job.has_same_work, self._plan(access).jobs)):
                return events.JobRefused(job, PLAN_CHANGED)
        return None

    def _consent_refusal(self, job: Job) -> str:
        """Returns why the user does not allow a job, or an empty string."""
        if self._approvals and job.disruption is not Disruption.FENCE_RISK:
            return self._approvals.refusal(job, self._planner.diagnosis)
        if self._answers:
            if not self._answers.is_decided(job):
                self._answers.ask([job])
            return self._answers.refusal(job)
        if refusal := self._consent.refusal(job, self._operator):
            return refusal
        if not job.stops_cluster:
            return ""
        refusal = self._stop_consent.refusal(self._operator, yes=self._consent.yes)
        return f"not applied: {refusal}" if refusal else ""

    def _showing_progress(self) -> AbstractContextManager[None]:
        """Returns the display for a running job. A script gets a line for each step instead."""
        return self._operator.progress("applying and verifying") if self._answers else nullcontext()

    def _start(self, job: Job, sessions: Sessions) -> JobRun:
        if answers := self._answers or self._approvals:
            answers.use(job)
        self._diagnoses_before.append(self._planner.diagnosis)
        self._operator.tell(events.JobStarted(job))
        return JobRun(job, sessions, self._planner, self._operator, self._operations)

    def _record(self, result: JobResult) -> None:
        self._results.append(result)
        self._failed |= not result.verified
        if isinstance(result.job.work, Transfer) and result.verified:
            self._planner.installed.append(result.job.work)
        self._operator.tell(events.JobEnded(result))

    def _recover(self, sessions: Sessions) -> bool:
        """Reports the repairs that were interrupted, and finishes interrupted rollouts. Returns whether
        there were any. This comes first, as it is only clear afterwards which other repairs are needed."""
        recovered = [
            (name, entry) for name, session in sessions.items() for entry in session.recovered
        ]
        for name, entry in recovered:
            if entry.state is not EntryState.UNDONE:
                self._failed |= self._scope is not Scope.CLUSTER
            self._operator.tell(events.RepairRecovered(name, entry))
        runs = self._operations.read_runs(sessions) if self._scope in _WITH_ROLLOUTS else ()
        unfinished = [
            run
            for run in runs
            if run.is_unfinished and (run.rollout.peers or self._scope is Scope.CLUSTER)
        ]
        for run in unfinished:
            job = self._show_interrupted(run, sessions.access)
            if refusal := run.why_blocked or self._consent_refusal(job):
                self._operator.tell(events.InterruptedRunRefused(job, run, refusal))
                self._failed = True
            else:
                with self._showing_progress():
                    result = self._start(job, sessions).resume(run)
                self._record(result)
            if self._failed:
                break
        return bool(recovered or unfinished)

    def _show_unfinished(self, access: NodeAccess) -> bool:
        """Shows the interrupted rollouts without continuing them. Returns whether there are any."""
        history = self._operations.read_history(self._planner.diagnosis.snapshots.ssh_results)
        for name, why in history.failures.items():
            self._operator.tell(events.HistoryUnread(name, why))
        runs = [*history.runs]
        if self._scope.is_local:
            with suppress(RefusedError):
                runs = [run for run in self._operations.read_local_runs() if run.rollout.peers]
        unfinished = [run for run in runs if run.is_unfinished]
        for run in unfinished:
            self._show_interrupted(run, access)
            self._operator.tell(events.InterruptedRunLeft(run))
        return bool(unfinished)

    def _show_interrupted(self, run: RolloutRun, access: NodeAccess) -> Job:
        """Shows the job that finishes an interrupted run, and returns it."""
        verb = "undo" if run.state is RunState.UNDOING else "finish"
        job = Job(f"{verb} what was interrupted: {run.title}", run.rollout)
        if not run.why_blocked:
            gate = self._operations.gate(access, run.rollout.nodes)
            job = job._replace(prediction=gate.predict_remainder(run))
        self._shown.append(job)
        self._operator.tell(events.InterruptedRunFound(self._planner.diagnosis, job))
        return job
