"""Carries out one job of a repair plan, verifies it, and decides whether it is kept or rolled back."""

from __future__ import annotations

import time
from collections.abc import Collection, Sequence

from hadoctor import thing
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.diagnosis.services import ServiceState, service_overview
from hadoctor.engine import Report
from hadoctor.engine.fix import new_errors
from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState, Failure, without_instance_number
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.requests import Requests, combined_requests
from hadoctor.facts.node.shell import shell_of
from hadoctor.finding import Reported, Severity
from hadoctor.phrase import listed
from hadoctor.repair.achievements import has_quorum
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.choose.copies import why_unverified
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.address_copies import (
    Announcement,
    doubled_addresses,
    due_announcements,
)
from hadoctor.repair.observe.health import Approval, LiveLoss, LossKind, describe_losses
from hadoctor.repair.observe.run_record import RolloutRun, RunState
from hadoctor.repair.observe.unwatched import ResumedMonitors, failed_with_dependents
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.on_node.apply import CONFIRM_TIMEOUT
from hadoctor.repair.on_node.signals import DeferSignals, StoppedError
from hadoctor.repair.operations import Operations
from hadoctor.repair.permit.operator import RepairOperator
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.cib_aside import sets_cib_aside
from hadoctor.repair.plan.planners.failures import FAILURE_CODES
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.verify.client_requests import reports_refusal
from hadoctor.repair.verify.commits import unexpected_outages, why_not_settled
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.repair.verify.new_starts import (
    MonitorResult,
    NewStart,
    StartWatcher,
    latest_starts,
)
from hadoctor.repair.verify.retries import Retry
from hadoctor.repair.verify.verification import Baseline, added_errors, unit_losses, why_unresolved
from hadoctor.repair.verify.waiting_nodes import awaited_nodes, is_due_to_waiting
from hadoctor.repair.work.actions import Execute, Rollout, flatten
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import ClusterEvent, Disruption, Repair, Run, commit_of

SETTLE_SECONDS = 45.0
"""Seconds after a rollout within which its findings must be gone."""
_TIME_TO_KEEP = 5
"""Seconds for a confirmation to reach the node before its timer rolls the repair back."""
_NETWORK_PROGRAMS = frozenset(
    "ip tc ethtool nmcli sysctl hostname hostnamectl iptables ip6tables nft ufw firewall-cmd".split()
)
_RECOVERIES = (LossKind.FAILURE, LossKind.INTERRUPTION, LossKind.MOVE)
_LOSSES_WITHOUT_ROLLBACK = (
    LossKind.MOVE,
    LossKind.REPLICA,
    LossKind.INTERRUPTION,
    LossKind.FENCED,
    LossKind.UNIT,
    LossKind.REQUEST_AFTER_MOVE,
    LossKind.CONFIGURATION,
    LossKind.UNCHECKED,
)
"""A loss is a way in which the cluster is worse off after a job than before. These kinds do not cause a
rollback, which would not make up for them, but only disrupt the services again."""


class JobRun:
    """The execution of one job. It records the state of the cluster when it is created, and leaves the
    planner with a new diagnosis. `addresses_to_announce` are those for which the user allows a
    gratuitous ARP. `earlier_results` are those of this run, and `is_last` says that no other job is open."""

    def __init__(
        self,
        job: Job,
        sessions: Sessions,
        planner: RepairPlanner,
        operator: RepairOperator,
        operations: Operations,
        addresses_to_announce: Collection[str] = (),
        *,
        earlier_results: Sequence[JobResult] = (),
        is_last: bool = True,
    ) -> None:
        self._job = job
        self._sessions = sessions
        self._planner = planner
        self._operator = operator
        self._operations = operations
        self._tell = operator.tell_step
        self._nodes = list(self._latest_facts())
        self._before = planner.report_on(job.node)
        self._snapshots_before = planner.diagnosis.snapshots
        self._addresses_to_announce = addresses_to_announce
        self._retry = Retry(job, self._snapshots_before)
        self._is_last = is_last
        starts = latest_starts(start for result in earlier_results for start in result.starts)
        self._postponed_starts = [start for start in starts if start.can_be_watched]
        """The starts that earlier jobs have not watched, because another service was still down."""
        self._watched_starts: tuple[NewStart, ...] = ()
        cleaned_up = {cleanup.resource for cleanup in job.cleanups}
        self._watcher = StartWatcher(self._snapshots_before, cleaned_up, _restarted_by(job))
        self._restorable: tuple[LiveLoss, ...] = ()
        self._has_announced = False
        self._lock_out = ""
        """Why a new ssh connection has failed after the change."""
        self._baseline: Baseline | None = None
        """The state before the job. A transfer needs none, as it has no effect on the running daemons."""
        if not isinstance(job.work, Transfer):
            self._baseline = operations.baseline(sessions.access, self._tell)
        if self._baseline:
            self._baseline.shell = shell_of(planner.diagnosis.facts.get(Identity))
            if ClusterEvent.JOIN in job.events:
                self._baseline.save_cibs(sessions)
        if sets_cib_aside(job.work):
            sessions.ask(job.node, "prepare_empty_cib")
        self._losses: list[LiveLoss] | None = None
        """The result of `_unaccepted_losses`, once it has been measured."""
        self._accepted_meanwhile = job.prediction.approval(job.disruption)
        """What the user has accepted for the time of the job, including losses that end with it."""

    def carry_out(self, *, ask: bool) -> JobResult:
        """Applies the job and verifies it. With `ask`, the user must confirm a repair of this node that
        could cut their connection, or else it is rolled back."""
        job = self._job
        if isinstance(job.work, Rollout):
            outcome = self._operations.run_rollout(
                job.title,
                job.work,
                self._sessions,
                self._accepted_meanwhile,
                self._tell,
                self._verify,
            )
            return self._completed(JobResult.of_run(job, outcome))
        with self._operator.progress("  applying and verifying"):
            return self._completed(self._apply_on_node(job.work, ask=ask))

    def resume(self, run: RolloutRun) -> JobResult:
        """Continues an interrupted run in its direction, which may be an undo, and returns the result."""
        outcome = self._operations.resume_run(
            run, self._sessions, self._accepted_meanwhile, self._tell
        )
        result = JobResult.of_run(self._job, outcome)
        goal = RunState.UNDONE if run.state is RunState.UNDOING else RunState.DONE
        if result.state is not goal:
            return self._with_announcements(result)
        # The units that the run had stopped are missing from the baseline.
        lost = (*self._unaccepted_losses(), *unit_losses(self._sessions.access, run.dependents))
        result = result._replace(resumed=True, worse=tuple(describe_losses(lost)))
        return self._with_announcements(self._with_outages(result))

    def _apply_on_node(self, work: Repair | Transfer, *, ask: bool) -> JobResult:
        """Applies a repair or a file transfer on its node, and keeps it or rolls it back."""
        why = ""
        has_failed = False
        is_interrupted = False
        began = time.monotonic()
        with DeferSignals() as signals:
            try:
                with signals.deferring():
                    result = self._begin(work)
                why = result.why
                if result.status is Status.WAITING:
                    why = self._verify()
                    has_failed = bool(why)
                    if not why and ask and not self._is_confirmed(work, began):
                        why = "nobody confirmed it"
            except StoppedError as error:
                why = str(error)
                is_interrupted = True
            with signals.deferring(check=False):
                if result.status is Status.WAITING:
                    result = self._keep_or_roll_back(work, why, has_failed=has_failed)
                    why = result.why
        return JobResult(
            self._job,
            result.entry,
            result.status,
            why,
            backup=result.backup,
            interrupted=is_interrupted,
        )

    def _is_confirmed(self, work: Repair | Transfer, began: float) -> bool:
        """Asks the user whether a repair of this node has left their connection working. The node's rollback
        timer has been running since about the time `began`."""
        if _may_disconnect(work) and self._planner.scope.is_local:
            left = CONFIRM_TIMEOUT - _TIME_TO_KEEP - (time.monotonic() - began)
            return self._operator.confirm_keeping(max(0, int(left)))
        return True

    def _keep_or_roll_back(self, work: Repair | Transfer, why: str, *, has_failed: bool) -> Result:
        """Tells the waiting node to keep its change, unless there is a reason against that. The node
        remembers a change that `has_failed`, so that it is not offered again at once."""
        session = self._sessions[self._job.node]
        if not why:
            return session.decide(objection="")
        if commit_of(work):
            # Its reverse is a change of its own, which only `undo` predicts.
            return session.decide(objection=why)._replace(why=why)
        if harm := self._rollback_harm(work):
            kept = session.decide(objection="")
            return kept._replace(why=f"{why}; not rolled back, as {harm}")
        result = session.decide(objection=why) if has_failed else session.withdraw(why)
        if result.status is Status.UNDONE:
            return result._replace(why=why)
        # The node has its own reason if it could not obey.
        return result

    def _begin(self, work: Repair | Transfer) -> Result:
        if isinstance(work, Transfer) and work.is_key:
            nodes = self._planner.diagnosis.snapshots.ssh_results
            try:
                self._operations.relay_key(work, self._sessions, nodes)
            except RefusedError as error:
                return Result(Status.UNCHANGED, str(error))
        result = self._sessions[self._job.node].begin(work, self._job.prediction)
        commit = commit_of(work)
        if commit and not commit.stop_patch and result.status is Status.UNDONE:
            return result._replace(status=Status.UNCHANGED, entry="")
        return result

    def _verify(self) -> str:
        """Returns why the change must be rolled back, or an empty string."""
        work = self._job.work
        self._tell("verifying")
        self._lock_out = self._force_new_connections()
        if self._lock_out:
            return self._lock_out
        if isinstance(work, Transfer):
            self._planner.diagnose_again()
            return why_unverified(work, self._planner.hosts())
        if commit_of(work):
            return self._verify_commit()

        limit = work.settle_seconds if isinstance(work, Repair) else SETTLE_SECONDS
        try:
            why = why_unresolved(
                self._job.cures,
                self._before,
                self._fresh_report,
                limit,
                self._is_reacting,
                self._tell,
                is_hopeless=lambda: bool(self._new_failures()),
                is_patient=self._job.is_retry,
            )
            if not why and self._job.cleanups:
                why = self._watch_new_starts()
            why = why or self._planner.why_not_reached(self._job, self._sessions.access)
        except RefusedError as error:
            return str(error)
        if why:
            return why
        if _may_disconnect(work):
            # A timer on the node rolls such a repair back unless it is confirmed soon. There is no time to
            # measure the losses first, as that waits until the cluster has settled.
            return ""
        losses = self._unaccepted_losses()
        if (resumed := self._resumed_monitors()) and resumed.stopped:
            return ""  # A rollback would stop its recovery halfway.
        reversible = [loss for loss in losses if loss.kind not in _LOSSES_WITHOUT_ROLLBACK]
        return "; ".join(describe_losses(reversible))

    def _verify_commit(self) -> str:
        """Returns how the cluster differs from the wanted configuration and from the prediction. The
        losses are measured afterwards, as they cannot cause a rollback."""
        view = best_member_view(self._snapshots_before)
        try:
            why = why_not_settled(self._job, view and view.state, self._sessions, self._tell)
            why = self._planner.why_not_reached(self._job, self._sessions.access) or why
            self._planner.diagnose_again()
            return why or self._watch_new_starts()
        except (RefusedError, ConnectionLostError) as error:
            return str(error)

    def _new_failures(self) -> tuple[Failure, ...]:
        return self._retry.new_failures(self._planner.diagnosis.snapshots)

    def _resumed_monitors(self) -> ResumedMonitors | None:
        """Returns what the monitors have found so far; None unless the job ends maintenance."""
        if ClusterEvent.END_OF_MAINTENANCE not in self._job.events:
            return None
        return ResumedMonitors(self._snapshots_before, self._planner.diagnosis.snapshots)

    def _new_starts(self) -> tuple[NewStart, ...]:
        return self._watcher.new_starts(self._planner.diagnosis.snapshots)

    def _watch_new_starts(self) -> str:
        """Waits for the next monitors of what has started. Returns what has failed, or an empty string.

        If another job may restore a service that is still down, that job comes first and does the waiting."""
        now = self._planner.diagnosis.snapshots
        starts = latest_starts((*self._postponed_starts, *self._new_starts()))
        watched = [start for start in starts if start.can_be_watched]
        if not watched or (service_overview(now).outages and not self._is_last):
            return ""
        names = listed(start.resource for start in watched)
        seconds = max(start.interval for start in watched)
        verb = "are" if watched[1:] else "is"
        self._tell(f"{names} {verb} running; waiting up to {seconds:g} s for the next monitor")
        self._watched_starts = self._watcher.watch(starts, self._poll_status)
        failed = [
            start.resource
            for start in self._watched_starts
            if start.monitor is MonitorResult.FAILED
        ]
        if not failed:
            return ""
        if self._baseline:
            self._baseline.has_failing_service = True
        self._planner.diagnose_again()
        return f"{listed(failed)} failed soon after the start"

    def _poll_status(self) -> ClusterState | None:
        answer = self._operations.poll(self._sessions.access, self._nodes).pacemaker()
        return answer[1].cluster if answer else None

    def _force_new_connections(self) -> str:
        """Tests ssh where the job could have locked it out. Returns what has failed, or an empty string."""
        at_risk = _nodes_at_risk_of_lock_out(self._job)
        for node in self._snapshots_before.ssh_results:
            if node.name in at_risk and (why := self._operations.force_new_connection(node.route)):
                return f"{node.name} no longer answers a new connection: {why}"
        return ""

    def _fresh_report(self) -> Report:
        """Diagnoses again, and returns the report without the findings that the job is not to blame for."""
        self._planner.diagnose_again()
        if silent := set(self._nodes) - set(self._latest_facts()):
            raise RefusedError(f"{min(silent)} no longer answers")
        self._watcher.new_starts(self._planner.diagnosis.snapshots)
        if not self._has_announced:
            # Clients need not wait for the verification, whose own requests could go astray too.
            self._announce_addresses()
        report = self._planner.report_on(self._job.node)
        cured_codes = {symptom.code for symptom in self._job.cures}
        new_codes = new_errors(self._before, report) - cured_codes
        findings = []
        for finding in report.findings:
            if not self._is_excused(finding, is_new=finding.code in new_codes):
                findings.append(finding)
        return report._replace(findings=tuple(findings))

    def _is_excused(self, finding: Reported, *, is_new: bool) -> bool:
        if self._awaited() and is_due_to_waiting(finding, is_new=is_new):
            return True
        if self._job.is_retry and self._retry.excuses(finding, self._planner.diagnosis.snapshots):
            return True
        if not is_new:
            return self._is_for_other_nodes(finding)
        if finding.within(FAILURE_CODES) and (resumed := self._resumed_monitors()):
            failed = thing.resources(*resumed.recovering, *resumed.failed_earlier)
            if not set(failed).isdisjoint(finding.finding.about):
                return True
        if self._job.reveals(finding):
            # It was there before, such as behind a firewall that the job has opened.
            return True
        if any(risk.excuses == finding.code for risk in self._job.prediction.risks):
            # A person has accepted just that.
            return True
        # Only the baseline knows whether a refused request was answered before.
        requests = combined_requests(facts.get(Requests) for facts in self._latest_facts().values())
        return reports_refusal(finding, requests)

    def _is_for_other_nodes(self, finding: Reported) -> bool:
        """Returns whether a node that the job has not changed still has the fault that its own nodes had."""
        changed = set(_started_nodes(self._job) or self._job.changed_nodes)
        if self._job.node or not finding.on or not changed.isdisjoint(finding.on):
            return False
        return any(
            (old.code, old.finding.about) == (finding.code, finding.finding.about)
            and not changed.isdisjoint(old.on)
            for old in self._before.findings
        )

    def _latest_facts(self) -> dict[str, Facts]:
        """Returns the facts of each node that has answered the latest diagnosis."""
        return {node.name: node.facts for node in self._planner.diagnosis.snapshots.members}

    def _awaited(self) -> tuple[str, ...]:
        """Returns the nodes that this node waits for after the job, according to the latest diagnosis."""
        is_local_rollout = self._planner.scope is Scope.WITHOUT_SSH
        for name, facts in self._latest_facts().items():
            if is_local_rollout or name == self._job.node:
                return awaited_nodes(self._job.work, facts, is_local_rollout=is_local_rollout)
        return ()

    def _is_reacting(self) -> bool:
        """Returns whether the cluster or the node is still reacting to the change."""
        job = self._job
        access = self._sessions.access
        if self._awaited() or sets_cib_aside(job.work):
            return False
        if isinstance(job.work, Repair):
            facts = self._latest_facts()[job.node]
            return self._operations.is_reacting(job.work, facts, access.world(job.node))
        return self._operations.poll(access, self._nodes).in_transition

    def _rollback_harm(self, work: Repair | Transfer) -> str:
        """Returns the harm that a rollback would do, or an empty string."""
        if isinstance(work, Transfer):
            return ""
        commands = [step.undo for step in reversed(work.steps) if isinstance(step, Run)]
        gate = self._operations.gate(self._sessions.access, self._nodes)
        returning = work.cures
        if self._is_locked_out() and not self._cures_error():
            members = gate.members_before(self._job.node, work)
            if members and members == work.members_before:
                # The old rules have let corosync pass until a moment ago, and the new ones keep ssh out.
                returning = ()
        return "; ".join(gate.undo(self._job.node, returning, commands).objections)

    def _is_locked_out(self) -> bool:
        return bool(self._lock_out) or self._job.node not in self._latest_facts()

    def _cures_error(self) -> bool:
        errors = {item.code for item in self._before.findings if item.severity is Severity.ERROR}
        return any(symptom.code in errors for symptom in self._job.cures)

    def _unaccepted_losses(self) -> list[LiveLoss]:
        """Returns the losses beyond those that the user has accepted. They are measured only once."""
        # A node that waits was alone or down before, and the stop of its services was predicted.
        if self._losses is None and self._baseline and not self._awaited():
            job = self._job
            self._tell("comparing the cluster with before")
            losses = self._measure_losses(job.prediction.final_approval(job.disruption))
            if losses and (ClusterEvent.END_OF_MAINTENANCE in job.events or self._is_first_start):
                self._planner.diagnose_again()
            self._losses = [loss for loss in losses if not self._is_recovery(loss)]
        return self._losses or []

    @property
    def _is_commit(self) -> bool:
        return commit_of(self._job.work) is not None

    @property
    def _is_first_start(self) -> bool:
        """Returns whether the job starts Pacemaker while that runs nowhere."""
        is_start = bool(_started_nodes(self._job))
        return is_start and service_overview(self._snapshots_before).is_stack_down

    def _is_recovery(self, loss: LiveLoss) -> bool:
        """Returns whether a loss is only the way in which Pacemaker gets a resource running properly: the
        restart of one that had stopped unnoticed, with what depends on it, the move of one that has failed
        at the first start of Pacemaker, or the stop of a copy that a retry has found."""
        if self._is_first_start:
            retried = failed_with_dependents(self._planner.diagnosis.snapshots)
            return loss.kind in _RECOVERIES and without_instance_number(loss.subject) in retried
        if resumed := self._resumed_monitors():
            subject = without_instance_number(loss.subject)
            if loss.kind is LossKind.FAILURE:
                return subject in resumed.stopped | resumed.failed_earlier
            is_restart = loss.kind in (LossKind.INTERRUPTION, LossKind.MOVE)
            return is_restart and subject in resumed.recovering
        is_about_it = self._job.is_retry and loss.subject == self._retry.resource
        return is_about_it and loss.kind is LossKind.INTERRUPTION and self._retry.was_down

    def _measure_losses(self, accepted: Approval) -> list[LiveLoss]:
        """Returns the losses since the start of the job. A node that stops answering meanwhile counts as
        one, so that the job still gets a result."""
        try:
            losses = self._baseline.losses(accepted) if self._baseline else []
        except (RefusedError, ConnectionLostError) as error:
            why = f"the cluster cannot be compared with before: {error}"
            return [LiveLoss(LossKind.UNCHECKED, "", why)]
        self._restorable = tuple(loss for loss in losses if loss.way_back)
        return losses

    def _with_outages(self, result: JobResult) -> JobResult:
        outages = unexpected_outages(self._baseline.outages if self._baseline else (), self._job)
        has_moved = self._job.node and self._job.prediction.interrupts
        if result.succeeded and (outages or result.worse or has_moved) and not self._is_commit:
            # The latest diagnosis may be older than the cluster's reaction.
            self._planner.diagnose_again()
        return result._replace(outages=outages, restorable=self._restorable)

    def _completed(self, result: JobResult) -> JobResult:
        """Adds to a result how the cluster now differs from before."""
        if result.state is Status.LOST and self._is_commit:
            return result  # The node may still be at work.
        if result.state in (Status.KEPT, RunState.DONE):
            result = self._after_kept_job(result)
        elif result.has_changed:
            result = self._after_failed_job(result)
        if result.has_changed and self._job.cleanups:
            now = self._planner.diagnosis.snapshots
            result = result._replace(retry=self._retry.result(now))
        return self._with_new_starts(self._with_announcements(self._with_outages(result)))

    def _with_new_starts(self, result: JobResult) -> JobResult:
        """A job that can be rolled back is only watched after it is kept, because a rollback would not help
        a service that keeps failing."""
        if result.verified and not (self._job.cleanups or self._is_commit):
            started = [start.resource for start in self._new_starts()]
            try:
                with DeferSignals():
                    why = self._watch_new_starts()
                result = (
                    result._replace(worse=(why,))
                    if why and self._has_hit_running(started)
                    else result
                )
            except StoppedError:
                # The change is kept, and the user needs its result and its undo.
                result = result._replace(interrupted=True)
        return result._replace(starts=latest_starts((*self._new_starts(), *self._watched_starts)))

    def _has_hit_running(self, started: Collection[str]) -> bool:
        """Returns whether one of the services that this job has `started` ran before, and has now failed."""
        watched = self._watched_starts
        failed = {item.resource for item in watched if item.monitor is MonitorResult.FAILED}
        running = {
            service.name
            for service in service_overview(self._snapshots_before).services
            if service.state in (ServiceState.RUNNING, ServiceState.REFUSING)
        }
        return bool(failed & running & {*started})

    def _with_announcements(self, result: JobResult) -> JobResult:
        """Announces once more when the cluster has settled, as a copy may have gone only then."""
        if not result.has_changed:
            return result
        if doubled_addresses(self._snapshots_before, self._job.prediction.affected):
            self._planner.diagnose_again()
        return result._replace(announcements=self._announce_addresses())

    def _announce_addresses(self) -> tuple[Announcement, ...]:
        now = self._planner.diagnosis.snapshots
        due = due_announcements(self._snapshots_before, now, self._job.prediction.affected)
        return tuple(map(self._send_if_allowed, due))

    def _send_if_allowed(self, announcement: Announcement) -> Announcement:
        holder = self._sessions.reached([announcement.node])
        if not holder or announcement.address not in self._addresses_to_announce:
            return announcement
        try:
            self._sessions.execute(holder, announcement.command)
        except RefusedError as error:
            return announcement._replace(error=str(error))
        self._has_announced = True
        return announcement._replace(is_sent=True)

    def _after_kept_job(self, result: JobResult) -> JobResult:
        worse = tuple(describe_losses(self._unaccepted_losses()))
        awaited = self._awaited()
        can_start_without = bool(awaited) and has_quorum(self._planner.diagnosis)
        return result._replace(worse=worse, awaited=awaited, can_start_without=can_start_without)

    def _after_failed_job(self, result: JobResult) -> JobResult:
        """Every loss counts now, except the stops that the user has accepted."""
        job = self._job
        stops = Approval(affected=job.prediction.affected)
        if job.clears_failures and job.disruption >= Disruption.FAILOVER:
            # Nothing rolls a cleanup back, so its plan has said what moves if the start fails again.
            moves = (LiveLoss(LossKind.MOVE, name, "") for name in stops.affected)
            stops = stops._replace(losses=frozenset(moves))
        losses = (loss for loss in self._measure_losses(stops) if not self._is_failed_retry(loss))
        regressions = describe_losses([*losses])
        try:
            regressions += added_errors(self._before, self._fresh_report())
        except RefusedError as error:
            regressions.append(str(error))
        return result._replace(worse=tuple(regressions))

    def _is_failed_retry(self, loss: LiveLoss) -> bool:
        """A start that fails is the result of a retry and no harm, even if a monitor had failed before."""
        is_about_it = without_instance_number(loss.subject) == self._retry.resource
        if not (self._job.is_retry and loss.kind is LossKind.FAILURE and is_about_it):
            return False
        return {failure.task for failure in self._new_failures()} == {"start"}


def _restarted_by(job: Job) -> set[tuple[str, str]]:
    """Returns each resource and node where a commit starts it, also if it is running there before."""
    reactions = job.prediction.reactions if commit_of(job.work) else ()
    starts = (action for action in reactions if action.task == "start")
    return {(without_instance_number(action.resource), action.node) for action in starts}


def _started_nodes(job: Job) -> set[str]:
    return job.work.started_nodes if isinstance(job.work, Rollout) else set()


def _may_disconnect(work: Transfer | Repair | Rollout) -> bool:
    return isinstance(work, Repair) and work.may_disconnect


def _nodes_at_risk_of_lock_out(job: Job) -> set[str]:
    """Returns the nodes whose network, firewall or names the job changes."""
    work = job.work
    if isinstance(work, Transfer):
        return set()
    if isinstance(work, Rollout):
        commands = (action for action in flatten(work.actions) if isinstance(action, Execute))
        risky = (command for command in commands if command.do[0] in _NETWORK_PROGRAMS)
        return {node for command in risky for node in command.nodes}
    programs = {step.do[0] for step in work.steps if isinstance(step, Run)}
    return {job.node} if work.may_disconnect or programs & _NETWORK_PROGRAMS else set()
