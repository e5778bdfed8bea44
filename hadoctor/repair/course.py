"""The course of `diagnose --fix`: which nodes it works on.

With --yes, a run stays in the scope that its options name. On a terminal, it widens from this node to the
others if it needs them and the user agrees. A saved plan takes the course of a terminal, but uses ssh only
if an option asks for it."""

from __future__ import annotations

from collections.abc import Callable

from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.repair.gate.jobs import RepairPlan
from hadoctor.repair.left_out import (
    MissedChange,
    missed_changes,
    unapplied_changes,
)
from hadoctor.repair.loop import RepairLoop
from hadoctor.repair.observe.run_record import RolloutRun
from hadoctor.repair.operations import Operations
from hadoctor.repair.outcome import RepairOutcome
from hadoctor.repair.permit import events
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.needs import (
    Need,
    codes_of_outage,
    codes_repaired_with_others,
    has_unchecked_services,
    need_for_other_nodes,
    need_to_look,
    other_nodes,
)
from hadoctor.repair.permit.operator import RepairOperator, UsageError
from hadoctor.repair.permit.outage_order import OutageOrder
from hadoctor.repair.permit.permissions import PERMISSIONS, Scope
from hadoctor.repair.permit.saved_plan import Approvals
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.remainder import has_problem
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step_events import starts_corosync


class RepairCourse:
    """One run of `diagnose --fix`. `make_planner` diagnoses the nodes of a scope; for a scope that is not
    local, it connects to them."""

    def __init__(
        self,
        make_planner: Callable[[Scope], RepairPlanner],
        consent: Consent,
        operator: RepairOperator,
        operations: Operations,
        *,
        is_root: bool,
    ) -> None:
        self._make_planner = make_planner
        self._consent = consent
        self._is_root = is_root
        self._is_reviewed = consent.is_reviewed(operator)
        self._operator = operator
        self._operations = operations
        self._loops: list[RepairLoop] = []
        self._outage_codes: set[str] = set()
        self._outage = OutageOrder()
        self._silent_nodes: tuple[str, ...] = ()
        self._ssh_failed = False
        self._ssh_denied = False
        self._approvals = Approvals(consent.approved) if consent.approved else None
        self.planner: RepairPlanner
        """The planner of the present scope, once `run` has begun."""

    @property
    def outcome(self) -> RepairOutcome:
        """Returns what has been planned and done so far, also if `run` has ended with an error."""
        total = RepairOutcome()
        for loop in self._loops:
            latest = loop.outcome
            total = latest._replace(
                shown=total.shown + latest.shown,
                results=total.results + latest.results,
                diagnoses_before=total.diagnoses_before + latest.diagnoses_before,
            )
        return total._replace(
            silent_nodes=self._silent_nodes,
            ssh_failed=self._ssh_failed,
            ssh_denied=self._ssh_denied,
        )

    def run(self, scope: Scope) -> RepairOutcome:
        """Repairs, beginning with the scope that the options name. Raises RefusedError as the loop does, and
        UsageError if --stop-cluster or the approved plan is for another cluster."""
        approved = self._consent.approved
        uses_ssh = not scope.is_local
        if approved and (why := approved.why_not_in(scope)):
            raise UsageError(why)

        if not self._is_reviewed:
            self._enter(scope)
            self._repair()
        elif uses_ssh:
            self._repair_with_ssh()
        elif self._has_interrupted_local_rollout():
            self._repair_without_ssh()
        else:
            self._begin_here()
        return self._with_unapplied_changes(self.outcome)

    def _with_unapplied_changes(self, outcome: RepairOutcome) -> RepairOutcome:
        """Says what has become of each planned change that has no result."""
        if self._approvals:
            changes = self._approvals.unused
        elif outcome.why_no_changes or (outcome.is_declined and not outcome.results):
            return outcome
        else:
            applied = [result.job for result in outcome.results]
            changes = unapplied_changes(outcome.shown, applied, outcome.last_plan)
        if outcome.failed:
            needed = [MissedChange(change, "the run has failed before it") for change in changes]
        else:
            needed = list(missed_changes(changes, outcome.last_plan, self.planner))
        still_open = [item.change for item in needed]
        gone = tuple(change for change in changes if change not in still_open)
        outcome = outcome._replace(no_longer_needed=gone)
        if self._approvals and not outcome.failed:
            return outcome._replace(missed=tuple(needed))
        return outcome._replace(not_tried=tuple(needed))

    def _begin_here(self) -> None:
        """Repairs this node if that is enough, and otherwise turns to the other nodes."""
        self._enter(Scope.NODE)
        with self.planner.access() as access:
            plan = PERMISSIONS[Scope.NODE].jobs(self.planner.plan(access))
        if not self._is_root:
            self._repair(plan)  # This only shows the plan.
            return
        if need := self._need_before_repairs(plan):
            self._widen(plan, need)
            return
        outcome = self._repair_this_node(plan)
        if not outcome.results or outcome.failed or outcome.is_declined or outcome.is_interrupted:
            return
        has_retried = any(result.job.is_retry for result in outcome.results)
        is_over = not (self._consent.select or has_problem(self.planner.diagnosis))
        if (has_retried or self._outage.has_seen_outage) and is_over:
            return  # The service is back, and all else can wait.
        # A repair may show that this node's fault was not the only one.
        if need := self._need(outcome.last_plan):
            self._widen(outcome.last_plan, need)

    def _repair_this_node(self, plan: RepairPlan) -> RepairOutcome:
        if any(starts_corosync(job.work) for job in plan.jobs):
            # As a local rollout, the start can wait for nodes that are down too.
            return self._repair_without_ssh()
        return self._repair(plan)

    def _need_before_repairs(self, plan: RepairPlan) -> Need | None:
        if need := self._need(plan):
            return need
        if self._consent.dialogue_with(self._operator) is None:
            return None
        diagnosis = self.planner.diagnosis
        if plan.jobs or self._consent.select or has_problem(diagnosis):
            return need_to_look(plan, diagnosis)
        return Need.SERVICES if has_unchecked_services(diagnosis.report) else None

    def _need(self, plan: RepairPlan) -> Need | None:
        """Returns why the other nodes are needed; None if they are not."""
        if self._unfinished_runs():
            return Need.REPAIR
        need = need_for_other_nodes(plan, self.planner.diagnosis.report)
        has_steps = any(node.procedures for node in plan.by_hand.values())
        if need is Need.CAUSE and self._consent.select and has_steps:
            # The user has asked for these steps, and not for a search on the other nodes.
            return None
        return need

    def _widen(self, plan: RepairPlan, need: Need) -> None:
        """Goes on with all nodes if a person allows ssh, and otherwise with this node alone."""
        person = self._consent.dialogue_with(self._operator)
        diagnosis = self.planner.diagnosis
        nodes = other_nodes(diagnosis.snapshots.members[0].facts)
        codes = codes_repaired_with_others(plan, diagnosis.report)
        if nodes and person and person.confirm_connecting(diagnosis, nodes, need, codes):
            self._repair_with_ssh()
        else:
            self._repair_without_ssh()

    def _has_interrupted_local_rollout(self) -> bool:
        return any(run.rollout.peers for run in self._unfinished_runs())

    def _unfinished_runs(self) -> list[RolloutRun]:
        try:
            runs = self._operations.read_local_runs()
        except RefusedError:
            # Records that cannot be read must not prevent the repairs of this node. They stop any rollout.
            return []
        return [run for run in runs if run.is_unfinished]

    def _repair_with_ssh(self) -> None:
        """Repairs all nodes; or only this one, if ssh reaches no other."""
        self._enter(Scope.CLUSTER)
        snapshots = self.planner.diagnosis.snapshots
        reached = [node.name for node in snapshots.members]
        is_alone = reached == [snapshots.local_member_name]
        if is_alone and snapshots.unreachable and self._is_root:
            silent = [node for node in snapshots.unreachable if node.kind is ConnectionFailure.OFF]
            self._silent_nodes = tuple(node.name for node in silent)
            self._ssh_failed = True
            self._ssh_denied = any(node.kind.is_denial for node in snapshots.unreachable)
            self._operator.tell(events.NoOtherNodeReached(snapshots.unreachable))
            self._repair_without_ssh()
        else:
            self._repair()

    def _repair_without_ssh(self) -> RepairOutcome:
        self._enter(Scope.WITHOUT_SSH)
        return self._repair()

    def _enter(self, scope: Scope) -> None:
        """Diagnoses the nodes of a scope."""
        self._operator.tell(events.ScopeEntered(scope))
        self.planner = self._make_planner(scope)
        if not scope.is_local:
            self.planner.find_unlisted_nodes(may_guess=self._is_reviewed)
        if not self._loops:
            self._check_approved_nodes()
        self._outage_codes |= codes_of_outage(self.planner.diagnosis.report)

    def _check_approved_nodes(self) -> None:
        approved = self._consent.approved
        if approved is None:
            return
        if why := approved.why_not_for(self.planner.diagnosis.snapshots.members):
            raise UsageError(f"the plan was not applied: {why}")

    def _repair(self, plan: RepairPlan | None = None) -> RepairOutcome:
        loop = RepairLoop(
            self.planner,
            self._consent,
            self._operator,
            self._operations,
            self._outage_codes,
            self._approvals,
            self._outage,
        )
        self._loops.append(loop)
        with self.planner.access() as access:
            return loop.run(access, is_root=self._is_root, first_plan=plan)
