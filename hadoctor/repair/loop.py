"""The loop of `--fix` and `--fix-cluster`. `repair/__init__.py` defines its words.

A job runs only if all of this holds:

1. The run may change something: it is not a dry run, it has root, and it has a way to get consent.
2. The job is in the latest plan, and has not had its turn yet. The planner leaves out the work to which the
   gate objects, and the agenda the kinds that the scope does not permit. A transfer needs no gate.
3. Its node is locked, and no job that must come first is left.
4. The user allows it, with the effects that the gate has predicted.
5. No earlier job has ended the run.

The loop diagnoses and plans again after each yes and each job, so a job never runs on an older prediction.

An interrupted rollout is in no plan. It is finished first if the user agrees, as it must not stay half done.
The gate's prediction for it only informs the user; each of its steps must pass the gate when it is due.

`permit/permissions.py` has a row for each scope. Only plain `--fix` on one node goes on after a failure, and
it has no rollouts. Any run goes on after the retry of a failed resource. Only a run for the whole cluster
skips a node that it cannot lock, without failing."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.repair.agenda import Agenda
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.job_run import JobRun
from hadoctor.repair.observe.run_record import RolloutRun, RunState
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.on_node.journal import EntryState
from hadoctor.repair.operations import Operations
from hadoctor.repair.outcome import NotRun, Reason, RepairOutcome
from hadoctor.repair.permit import events
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.job_consent import JobConsent
from hadoctor.repair.permit.operator import RepairOperator
from hadoctor.repair.permit.outage_order import OutageOrder
from hadoctor.repair.permit.permissions import PERMISSIONS, Scope
from hadoctor.repair.permit.plan_consent import PLAN_CHANGED
from hadoctor.repair.permit.saved_plan import Approvals
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.refusal import RefusedError


class RepairLoop:
    """One run of repairs, within the scope of its planner. `outage_codes` are the findings that an earlier
    diagnosis has traced an outage to. Raises UsageError if --stop-cluster names another cluster."""

    def __init__(
        self,
        planner: RepairPlanner,
        options: Consent,
        operator: RepairOperator,
        operations: Operations,
        outage_codes: Collection[str] = (),
        approvals: Approvals | None = None,
        outage: OutageOrder | None = None,
    ) -> None:
        self._planner = planner
        self._options = options
        self._operator = operator
        self._operations = operations
        self._is_local = planner.scope.is_local
        self._minds_rollouts = planner.scope is not Scope.NODE
        """Whether an interrupted rollout must be finished before any other work."""
        self._permission = PERMISSIONS[planner.scope]
        self._consent = JobConsent(options, operator, planner.diagnosis, approvals)
        self._agenda = Agenda(
            self._permission,
            options,
            self._consent,
            operator,
            operations,
            outage_codes,
            outage or OutageOrder(),
        )
        self._handled: set[object] = set()
        """The keys of the jobs that have had their turn: they have run, or were refused or blocked."""
        self._refused: dict[object, NotRun] = {}
        self._results: list[JobResult] = []
        self._diagnoses_before: list[Diagnosis] = []
        self._failed = False
        self._has_loss_without_job = False
        self._has_left_maintenance = False
        self._why_no_changes = ""

    def run(
        self, access: NodeAccess, *, is_root: bool, first_plan: RepairPlan | None = None
    ) -> RepairOutcome:
        """Plans the repairs, and carries them out if that is allowed. `access` needs no lock. `first_plan`
        is the plan for the planner's diagnosis, if the caller has it. Raises RefusedError if another run
        has locked a node, or if a node is lost between two jobs."""
        # Over ssh, hadoctor's agent runs as root on each node, whoever runs hadoctor.
        has_root = is_root or not self._is_local
        self._why_no_changes = self._options.why_no_changes(self._operator, is_root=has_root)
        if self._why_no_changes:
            self._only_show(access, first_plan)
        else:
            self._lock_and_repair(access, first_plan)
        self._report_earlier_losses(access)
        return self.outcome

    @property
    def outcome(self) -> RepairOutcome:
        """Returns what has been planned and done so far, also if `run` has ended with an error."""
        return RepairOutcome(
            first_plan=self._agenda.first_plan,
            last_plan=self._agenda.plan,
            shown=tuple(self._agenda.shown),
            results=tuple(self._results),
            failed=self._failed,
            why_no_changes=self._why_no_changes,
            is_declined=self._consent.is_declined,
            not_run=self._not_run(),
            # A job that has ended with an exception has no result.
            diagnoses_before=tuple(self._diagnoses_before[: len(self._results)]),
            is_worse=self._has_loss_without_job or any(result.worse for result in self._results),
            cautions=self._agenda.cautions,
            has_left_maintenance=self._has_left_maintenance,
        )

    def _not_run(self) -> dict[object, NotRun]:
        """Returns the jobs that were refused, declined or not offered. The last plan has the final say."""
        declined = {
            job.key: NotRun(job, Reason.DECLINED)
            for job in filter(self._consent.has_declined, self._agenda.plan.jobs)
        }
        latest = self._agenda.not_offered | declined
        return latest | {
            key: latest.get(key, item)._replace(refusal=item.refusal)
            for key, item in self._refused.items()
        }

    @property
    def _is_asked(self) -> bool:
        return self._consent.is_dialogue and not self._why_no_changes

    def _only_show(self, access: NodeAccess, first_plan: RepairPlan | None) -> None:
        """Shows the interrupted rollouts, which would come first, or else the plan."""
        interrupted = self._read_interrupted_without_lock()
        for run in interrupted:
            self._show_interrupted(run, access)
            self._operator.tell(events.InterruptedRunLeft(run))
        if not interrupted:
            self._plan(access, first_plan)

    def _lock_and_repair(self, access: NodeAccess, first_plan: RepairPlan | None) -> None:
        if not self._minds_rollouts:
            self._plan(access, first_plan)
        remote_nodes = self._planner.diagnosis.snapshots.ssh_results
        with self._operator.progress("locking the nodes"):
            sessions = self._operations.lock(remote_nodes, access if self._is_local else None)
        with sessions:
            access = sessions.access
            had_interrupted_work = self._end_interrupted_work(sessions)
            if self._failed and not self._permission.goes_on_after_failure:
                return
            if had_interrupted_work or self._agenda.first_plan is None:
                self._plan(access)
            self._run_jobs(sessions, access)

    def _run_jobs(self, sessions: Sessions, access: NodeAccess) -> None:
        while True:
            if self._consent.is_dialogue:
                self._ask_about_plan(sessions, access)
            if self._consent.is_declined or not self._open_jobs():
                return
            job = self._open_jobs()[0]
            refusal = self._obstacle(job, sessions) or self._get_consent(job)
            if refusal:
                self._handled.add(job.key)
                self._operator.tell(refusal)
                continue
            self._handled.add(job.key)
            result = self._carry_out(job, sessions)
            if self._ends_the_run(result):
                for untried in self._open_jobs():
                    self._operator.tell(events.JobNotTried(untried))
                return
            # The job's verification has left a new diagnosis, which may show further problems.
            self._plan(access)

    def _open_jobs(self) -> list[Job]:
        return [job for job in self._agenda.plan.jobs if job.key not in self._handled]

    def _plan(self, access: NodeAccess, known_plan: RepairPlan | None = None) -> None:
        """Plans for the latest diagnosis, which asks the gate, and shows what is new."""
        plan = known_plan or self._planner.plan(access)
        self._agenda.adopt(plan, self._planner.diagnosis, access, is_asked=self._is_asked)

    def _diagnose_and_plan(self, access: NodeAccess) -> None:
        self._planner.diagnose_again()
        self._plan(access)

    def _ask_about_plan(self, sessions: Sessions, access: NodeAccess) -> None:
        """Asks until an answer covers the next job, or the person says no to the plan. The jobs that were
        accepted earlier may make the later ones needless."""
        while (undecided := self._undecided_jobs(sessions)) and self._open_jobs()[0] in undecided:
            if self._agenda.prerequisite_of(undecided[0]):
                return  # No answer could let it run.
            asked = self._consent.ask(undecided)
            if self._consent.is_declined:
                return
            # The person may have taken long to answer.
            self._diagnose_and_plan(access)
            # The person knows a job by its title and node. One that has only changed is asked about again.
            planned = {(job.title, job.node) for job in self._agenda.plan.jobs}
            for job in asked:
                if (job.title, job.node) not in planned:
                    self._operator.tell(events.JobRefused(job, PLAN_CHANGED))

    def _undecided_jobs(self, sessions: Sessions) -> list[Job]:
        diagnosis = self._planner.diagnosis
        possible = [job for job in self._open_jobs() if not _lacks_lock(job, sessions)]
        return [job for job in possible if not self._consent.is_decided(job, diagnosis)]

    def _obstacle(
        self, job: Job, sessions: Sessions
    ) -> events.JobRefused | events.JobBlocked | None:
        """Returns what keeps a job from running, whatever the user says. A missing lock may fail the run."""
        if _lacks_lock(job, sessions):
            if self._permission.needs_every_node:
                self._failed = True
            why = sessions.unreachable.get(job.node, "it was not in the first plan")
            return events.JobRefused(job, f"not applied: {job.node} could not be locked: {why}")
        if prerequisite := self._agenda.prerequisite_of(job):
            return events.JobBlocked(job, prerequisite)
        if other := self._unallowed_part(job):
            return events.JobRefused(
                job, f"not applied, because --yes does not cover the rest: {other.title}"
            )
        return None

    def _unallowed_part(self, job: Job) -> Job | None:
        """Returns another part of the same change from files that the options do not allow. A script must
        not leave such a change half made."""
        plan, diagnosis = self._agenda.plan, self._planner.diagnosis
        if not (plan.is_from_files and self._options.yes) or self._consent.refusal(job, diagnosis):
            return None
        parts = (other for other in plan.jobs if not other.is_separate)
        return next((other for other in parts if self._consent.refusal(other, diagnosis)), None)

    def _get_consent(self, job: Job) -> events.JobRefused | None:
        """Returns None if the user allows the job. In a dialogue, the person has already answered, and
        --yes or an approved plan answers in advance."""
        if why := self._consent.refusal(job, self._planner.diagnosis):
            self._refused[job.key] = NotRun(job, Reason.NOT_ALLOWED, why)
            return events.JobRefused(job, why)
        return None

    def _carry_out(
        self, job: Job, sessions: Sessions, interrupted: RolloutRun | None = None
    ) -> JobResult:
        """Applies a job and verifies it, or finishes the `interrupted` rollout that the job stands for."""
        self._consent.use(job)
        self._diagnoses_before.append(self._planner.diagnosis)
        self._operator.tell(events.JobStarted(job))
        with self._showing_progress():
            addresses = self._agenda.addresses_to_announce(job)
            job_run = JobRun(
                job,
                sessions,
                self._planner,
                self._operator,
                self._operations,
                addresses,
                earlier_results=self._results,
                is_last=not self._open_jobs(),
            )
            if interrupted:
                result = job_run.resume(interrupted)
            else:
                result = job_run.carry_out(ask=not self._options.is_given_in_advance)
        self._results.append(result)
        self._has_left_maintenance = result.holds_maintenance
        self._agenda.note_done(job, result.retry)
        if not result.verified:
            self._failed = True
        elif isinstance(job.work, Transfer):
            self._planner.installed.append(job.work)
        self._operator.tell(events.JobEnded(result))
        return result

    def _ends_the_run(self, result: JobResult) -> bool:
        if result.verified:
            return result.interrupted
        if result.worse or result.interrupted or self._agenda.plan.is_from_files:
            return True
        return not (self._permission.goes_on_after_failure or result.job.is_retry)

    def _showing_progress(self) -> AbstractContextManager[None]:
        """Returns the display for a running job. A script gets a line for each step instead."""
        if self._consent.is_dialogue:
            return self._operator.progress("applying and verifying")
        return nullcontext()

    def _end_interrupted_work(self, sessions: Sessions) -> bool:
        """Deals with what an earlier hadoctor has left half done, and returns whether there was any. This
        comes first, as it is only clear afterwards which other repairs are needed."""
        had_repairs = self._report_rolled_back_repairs(sessions)
        had_rollouts = self._finish_interrupted_rollouts(sessions)
        if not had_repairs and not had_rollouts:
            return False
        self._planner.diagnose_again()
        return True

    def _report_rolled_back_repairs(self, sessions: Sessions) -> bool:
        """Reports the interrupted repairs that locking has rolled back. Returns whether there were any."""
        for name, session in sessions.items():
            for entry in session.recovered:
                if entry.state is not EntryState.UNDONE and self._permission.needs_every_node:
                    self._failed = True
                self._operator.tell(events.RepairRecovered(name, entry))
        return any(session.recovered for session in sessions.values())

    def _finish_interrupted_rollouts(self, sessions: Sessions) -> bool:
        if not self._minds_rollouts:
            return False
        interrupted = self._to_finish(self._operations.read_runs(sessions))
        for run in interrupted:
            job = self._show_interrupted(run, sessions.access)
            why = run.why_blocked or self._why_not_to_finish(run, job)
            if why:
                self._operator.tell(events.InterruptedRunRefused(job, run, why))
                self._has_left_maintenance = run.holds_maintenance
                self._failed = True
            else:
                self._carry_out(job, sessions, run)
            if self._failed:
                break
        return bool(interrupted)

    def _why_not_to_finish(self, run: RolloutRun, job: Job) -> str:
        if not self._permission.may_finish(run.rollout):
            return "not applied: needs --fix-cluster"
        return self._consent.refusal(job, self._planner.diagnosis)

    def _read_interrupted_without_lock(self) -> list[RolloutRun]:
        if not self._minds_rollouts:
            return []
        history = self._operations.read_history(self._planner.diagnosis.snapshots.ssh_results)
        for name, why in history.failures.items():
            self._operator.tell(events.HistoryUnread(name, why))
        if self._is_local:
            with suppress(RefusedError):
                return self._to_finish(self._operations.read_local_runs())
        return self._to_finish(history.runs)

    def _to_finish(self, runs: Sequence[RolloutRun]) -> list[RolloutRun]:
        """Without ssh, a rollout of several nodes is left to a run that reaches them."""
        unfinished = [run for run in runs if run.is_unfinished]
        return [run for run in unfinished if run.rollout.peers or not self._is_local]

    def _show_interrupted(self, run: RolloutRun, access: NodeAccess) -> Job:
        """Shows the job that finishes an interrupted rollout, and returns it."""
        verb = "undo" if run.state is RunState.UNDOING else "finish"
        job = Job(f"{verb} what was interrupted: {run.title}", run.rollout)
        if not run.why_blocked:
            gate = self._operations.gate(access, run.rollout.nodes)
            job = job._replace(prediction=gate.predict_remainder(run))
        self._agenda.shown.append(job)
        is_asked = self._is_asked and not run.why_blocked
        self._operator.tell(events.InterruptedRunFound(self._planner.diagnosis, job, is_asked))
        return job

    def _report_earlier_losses(self, access: NodeAccess) -> None:
        """Reports what was lost when a node, which an earlier run had left waiting, joined the others."""
        with suppress(RefusedError):
            for text in self._operations.losses_after_waiting(access):
                self._failed = True
                self._has_loss_without_job = True
                self._operator.tell(events.ResourcesVanished(text))


def _lacks_lock(job: Job, sessions: Sessions) -> bool:
    if isinstance(job.work, Rollout):
        # It was planned through the locked sessions, so the gate has objected if one is missing.
        return False
    return not sessions.reached([job.node])
