"""Carries out one job of a repair plan, verifies it, and decides whether it is kept or rolled back."""

from __future__ import annotations

from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.engine import Report
from hadoctor.engine.fix import new_errors
from hadoctor.facts.node.requests import Requests, combined_requests
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Severity
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.choose.copies import why_unverified
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.health import Approval, LiveLoss, LossKind, describe_losses
from hadoctor.repair.observe.run_record import RolloutRun, RunState
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.on_node.signals import DeferSignals, StoppedError
from hadoctor.repair.operations import Operations
from hadoctor.repair.permit.operator import RepairOperator
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.cib_aside import sets_cib_aside
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.verify.client_requests import reports_refusal
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.repair.verify.verification import added_errors, unit_losses, why_unresolved
from hadoctor.repair.verify.waiting_nodes import awaited_nodes, is_due_to_waiting
from hadoctor.repair.work.actions import Execute, Rollout, flatten
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import ClusterEvent, Repair, Run

SETTLE_SECONDS = 45.0
"""Seconds after a rollout within which its findings must be gone."""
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
    planner with a new diagnosis."""

    def __init__(
        self,
        job: Job,
        sessions: Sessions,
        planner: RepairPlanner,
        operator: RepairOperator,
        operations: Operations,
    ) -> None:
        self._job, self._sessions, self._planner = job, sessions, planner
        self._operator, self._operations = operator, operations
        self._tell = operator.tell_step
        self._nodes = [node.name for node in planner.diagnosis.snapshots.members]
        self._before = planner.report_on(job.node)
        # A copied file has no effect on the running daemons, so it needs no baseline.
        is_copy = isinstance(job.work, Transfer)
        self._baseline = None if is_copy else operations.baseline(sessions.access, self._tell)
        if self._baseline and ClusterEvent.JOIN in job.events:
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
                self._objection,
            )
            return self._with_outages(self._with_damage(JobResult(job, *outcome)))
        with self._operator.progress("  applying and verifying"):
            return self._with_outages(self._with_damage(self._apply_on_node(job.work, ask=ask)))

    def resume(self, run: RolloutRun) -> JobResult:
        """Continues an interrupted run in its direction, which may be an undo, and returns the result."""
        outcome = self._operations.resume_run(
            run, self._sessions, self._accepted_meanwhile, self._tell
        )
        result = JobResult(self._job, *outcome)
        goal = RunState.UNDONE if run.state is RunState.UNDOING else RunState.DONE
        if result.state is not goal:
            return result
        # The units that the run had stopped are missing from the baseline.
        lost = (*self._unaccepted_losses(), *unit_losses(self._sessions.access, run.dependents))
        return self._with_outages(result._replace(resumed=True, worse=tuple(describe_losses(lost))))

    def _apply_on_node(self, work: Repair | Transfer, *, ask: bool) -> JobResult:
        """Applies a repair or a file transfer on its node, and keeps it or rolls it back."""
        session, failed, interrupted = self._sessions[self._job.node], False, False
        with DeferSignals() as signals:
            try:
                with signals.deferring():
                    result = self._begin(work)
                why = self._objection() if result.status is Status.WAITING else result.why
                failed = bool(why)
                may_cut_connection = (
                    isinstance(work, Repair)
                    and work.may_disconnect
                    and result.status is Status.WAITING
                )
                if (
                    not why
                    and may_cut_connection
                    and ask
                    and self._planner.scope.is_local
                    and not self._operator.confirm_keeping()
                ):
                    why = "nobody confirmed it"
            except StoppedError as error:
                why, interrupted = str(error), True
            # The node waits for a decision: an empty string keeps the change, and a reason rolls it back.
            # None also rolls it back, and means an interruption or a missing confirmation.
            with signals.deferring(check=False):
                if result.status is Status.WAITING and why and (harm := self._rollback_harm(work)):
                    result, why = session.decide(""), f"{why}; not rolled back, as {harm}"
                elif result.status is Status.WAITING:
                    result = session.decide(why if failed or not why else None)
                    # The node has its own reason if it could not obey, or has rolled back already.
                    if not why or result.status is not Status.UNDONE:
                        why = result.why
        return JobResult(
            self._job, result.entry, result.status, why, (), result.backup, interrupted
        )

    def _begin(self, work: Repair | Transfer) -> Result:
        if isinstance(work, Transfer) and work.is_key:
            nodes = self._planner.diagnosis.snapshots.ssh_results
            try:
                self._operations.relay_key(work, self._sessions, nodes)
            except RefusedError as error:
                return Result(Status.UNCHANGED, str(error))
        return self._sessions[self._job.node].begin(work, self._job.prediction)

    def _objection(self) -> str:
        """Returns why the change must be rolled back, or an empty string."""
        work = self._job.work
        self._tell("verifying")
        if _may_affect_logins(work):
            # An open connection survives a change that locks new logins out.
            self._operations.log_out()
        if isinstance(work, Transfer):
            self._planner.diagnose_again()
            return why_unverified(work, self._planner.hosts())
        limit = work.settle_seconds if isinstance(work, Repair) else SETTLE_SECONDS
        try:
            why = why_unresolved(
                self._job.cures,
                self._before,
                self._fresh_report,
                limit,
                self._is_reacting,
                self._tell,
            )
        except RefusedError as error:
            return str(error)
        # If a repair could cut the connection, a timer on the node rolls it back unless it is confirmed
        # soon. There is then no time to measure the losses, as that waits until the cluster has settled.
        if why or (isinstance(work, Repair) and work.may_disconnect):
            return why
        return "; ".join(
            describe_losses(
                loss
                for loss in self._unaccepted_losses()
                if loss.kind not in _LOSSES_WITHOUT_ROLLBACK
            )
        )

    def _fresh_report(self) -> Report:
        """Diagnoses again and returns the report. It leaves out the errors that the job has not caused but
        only made visible, such as faults behind a firewall that it has opened. It also leaves out
        refused requests: only the baseline knows whether they were answered before."""
        self._planner.diagnose_again()
        answering = {node.name for node in self._planner.diagnosis.snapshots.members}
        # The first node that is missing ends the verification.
        for name in set(self._nodes) - answering:
            raise RefusedError(f"{name} no longer answers")
        report = self._planner.report_on(self._job.node)
        revealed = new_errors(self._before, report) - {symptom.code for symptom in self._job.cures}
        is_waiting = bool(self._awaited())
        members = self._planner.diagnosis.snapshots.members
        requests = combined_requests(member.facts.get(Requests) for member in members)
        findings = (
            reported
            for reported in report.findings
            if not (reported.code in revealed and reports_refusal(reported, requests))
            and not (reported.code in revealed and self._job.reveals(reported))
            and not (is_waiting and is_due_to_waiting(reported, is_new=reported.code in revealed))
        )
        return report._replace(findings=tuple(findings))

    def _awaited(self) -> tuple[str, ...]:
        """Returns the nodes that this node waits for after the job, according to the latest diagnosis."""
        is_share = self._planner.scope is Scope.OWN_SHARE
        for node in self._planner.diagnosis.snapshots.members:
            if is_share or node.name == self._job.node:
                return awaited_nodes(self._job.work, node.facts, is_share=is_share)
        return ()

    def _is_reacting(self) -> bool:
        """Returns whether the cluster or the node is still reacting to the change."""
        if self._awaited() or sets_cib_aside(self._job.work):
            return False
        access, work, name = self._sessions.access, self._job.work, self._job.node
        if not isinstance(work, Repair):
            return self._operations.poll(access, self._nodes).in_transition
        (node,) = (node for node in self._planner.diagnosis.snapshots.members if node.name == name)
        return self._operations.is_reacting(work, node.facts, access.world(name))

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
        members = self._planner.diagnosis.snapshots.members
        return all(node.name != self._job.node for node in members)

    def _cures_error(self) -> bool:
        errors = {item.code for item in self._before.findings if item.severity is Severity.ERROR}
        return any(symptom.code in errors for symptom in self._job.cures)

    def _unaccepted_losses(self) -> list[LiveLoss]:
        """Returns the losses beyond those that the user has accepted. They are measured only once."""
        # A node that waits was alone or down before, and the stop of its services was predicted.
        if self._losses is None and self._baseline and not self._awaited():
            job = self._job
            self._tell("comparing the cluster with before")
            self._losses = self._measure_losses(job.prediction.final_approval(job.disruption))
        return self._losses or []

    def _measure_losses(self, accepted: Approval) -> list[LiveLoss]:
        """Returns the losses since the start of the job. A node that stops answering meanwhile counts as
        one, so that the job still gets a result."""
        try:
            return self._baseline.losses(accepted) if self._baseline else []
        except (RefusedError, ConnectionLostError) as error:
            why = f"the cluster cannot be compared with before: {error}"
            return [LiveLoss(LossKind.UNCHECKED, "", why)]

    def _with_outages(self, result: JobResult) -> JobResult:
        outages = self._baseline.outages if self._baseline else ()
        has_moved = self._job.node and self._job.prediction.interrupts
        if result.succeeded and (outages or result.worse or has_moved):
            # The latest diagnosis may be older than the cluster's reaction.
            self._planner.diagnose_again()
        return result._replace(outages=outages)

    def _with_damage(self, result: JobResult) -> JobResult:
        """Returns the result with the ways in which the cluster is now worse than before. After a failed job,
        every loss counts, except the stops that the user has accepted."""
        if result.state in (Status.KEPT, RunState.DONE):
            worse = tuple(describe_losses(self._unaccepted_losses()))
            awaited = self._awaited()
            states = (
                node.facts.get(QuorumState) for node in self._planner.diagnosis.snapshots.members
            )
            is_quorate = any(isinstance(state, QuorumState) and state.quorate for state in states)
            return result._replace(
                worse=worse, awaited=awaited, can_start_without=bool(awaited) and is_quorate
            )
        if not result.has_changed:
            return result
        stops = Approval(affected=self._job.prediction.affected)
        regressions = describe_losses(self._measure_losses(stops))
        try:
            regressions += added_errors(self._before, self._fresh_report())
        except RefusedError as error:
            regressions.append(str(error))
        return result._replace(worse=tuple(regressions))


def _may_affect_logins(work: Transfer | Repair | Rollout) -> bool:
    """Returns whether the work does more than copy the cluster's files and restart its daemons."""
    if isinstance(work, Rollout):
        return any(isinstance(action, Execute) for action in flatten(work.actions))
    return isinstance(work, Repair)
