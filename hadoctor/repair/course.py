"""The course of `diagnose --fix`: which nodes it works on. A script gets the scope that its options name. On
a terminal, the run widens from this node to the others if it needs them and the user agrees. A saved
plan takes the course of a terminal, but uses ssh only if an option asks for it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress

from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.repair.gate.jobs import RepairPlan
from hadoctor.repair.left_out import jobs_for_a_person, missed_changes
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
    has_unchecked_join,
    need_for_other_nodes,
    other_nodes,
)
from hadoctor.repair.permit.operator import DialogueOperator, RepairOperator, UsageError
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.permit.saved_plan import Approvals
from hadoctor.repair.planning import RepairPlanner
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
        self._make_planner, self._consent, self._is_root = make_planner, consent, is_root
        self._operator, self._operations = operator, operations
        self._loops: list[RepairLoop] = []
        self._outage_codes: set[str] = set()
        self._silent_nodes: tuple[str, ...] = ()
        self._approvals = Approvals(consent.approved) if consent.approved else None
        self.planner: RepairPlanner
        """The planner of the present scope, once `run` has begun."""

    @property
    def outcome(self) -> RepairOutcome:
        """Returns what has been planned and done so far, also if `run` has ended with an error."""
        outcomes = [loop.outcome for loop in self._loops] or [RepairOutcome()]
        shown = tuple(job for part in outcomes for job in part.shown)
        results = tuple(item for part in outcomes for item in part.results)
        before = tuple(item for part in outcomes for item in part.diagnoses_before)
        return outcomes[-1]._replace(
            shown=shown, results=results, diagnoses_before=before, silent_nodes=self._silent_nodes
        )

    def run(self, scope: Scope) -> RepairOutcome:
        """Repairs, beginning with the scope that the options name. Raises RefusedError as the loop does, and
        UsageError if --stop-cluster or the approved plan is for another cluster."""
        approved = self._consent.approved
        if approved and approved.uses_ssh == scope.is_local:
            how = "with" if approved.uses_ssh else "without"
            raise UsageError(f"the plan was made {how} --all or --on: approve it in the same way")
        if not self._consent.is_reviewed(self._operator):
            self._enter(scope)
            outcome = self._repair()
            if outcome.failed or outcome.first_plan is None:
                return outcome
            return outcome._replace(
                for_a_person=jobs_for_a_person(self.planner, outcome.shown, self._operator.say)
            )
        if not scope.is_local:
            self._repair_with_ssh()
        elif any(run.rollout.peers for run in self._unfinished_runs()):
            self._enter(Scope.OWN_SHARE)
            self._repair()
        else:
            self._enter(Scope.NODE)
            self._begin_here(self._consent.dialogue_with(self._operator))
        outcome = self.outcome
        if self._approvals and not outcome.failed:
            missed = missed_changes(self._approvals.unused, outcome.last_plan, self.planner)
            return outcome._replace(missed=tuple(missed))
        return outcome

    def _begin_here(self, person: DialogueOperator | None) -> None:
        with self.planner.access() as access:
            plan = self.planner.plan(access)
        need = self._need(plan) if self._is_root else None
        if need is None and person and self._is_root and has_unchecked_join(plan):
            need = Need.JOIN
        if need is None:
            if self._is_root and any(starts_corosync(job.work) for job in plan.jobs):
                # As a share, the start may wait for nodes that are down too.
                self._enter(Scope.OWN_SHARE)
                outcome = self._repair()
            else:
                outcome = self._repair(plan)
            # A repair may show that this node's fault was not the only one.
            is_going_well = outcome.results and not outcome.failed and not outcome.is_declined
            plan = outcome.last_plan
            need = self._need(plan) if is_going_well else None
        if need is None:
            return
        diagnosis = self.planner.diagnosis
        nodes = other_nodes(diagnosis.snapshots.members[0].facts)
        codes = codes_repaired_with_others(plan, diagnosis.report)
        if nodes and person and person.confirm_connecting(diagnosis, nodes, need, codes):
            self._repair_with_ssh()
        else:
            self._enter(Scope.OWN_SHARE)
            self._repair()

    def _unfinished_runs(self) -> Iterator[RolloutRun]:
        # Records that cannot be read must not prevent the repairs of this node. They stop any rollout.
        with suppress(RefusedError):
            yield from (run for run in self._operations.read_local_runs() if run.is_unfinished)

    def _need(self, plan: RepairPlan) -> Need | None:
        if any(self._unfinished_runs()):
            return Need.REPAIR
        need = need_for_other_nodes(plan, self.planner.diagnosis.report)
        has_steps = any(node.procedures for node in plan.by_hand.values())
        # With --select, the user has asked for these steps, and not for a search on the other nodes.
        return None if need is Need.CAUSE and self._consent.select and has_steps else need

    def _repair_with_ssh(self) -> None:
        """Repairs all nodes; or this node's share, if ssh reaches no other."""
        self._enter(Scope.CLUSTER)
        snapshots = self.planner.diagnosis.snapshots
        is_alone = [node.name for node in snapshots.members] == [snapshots.local_member_name]
        if is_alone and snapshots.unreachable and self._is_root:
            self._silent_nodes = tuple(
                node.name for node in snapshots.unreachable if node.kind is ConnectionFailure.OFF
            )
            self._operator.tell(events.NoOtherNodeReached(snapshots.unreachable))
            self._enter(Scope.OWN_SHARE)
        self._repair()

    def _enter(self, scope: Scope) -> None:
        self._operator.tell(events.ScopeEntered(scope))
        self.planner = self._make_planner(scope)
        approved, members = self._consent.approved, self.planner.diagnosis.snapshots.members
        if approved and not self._loops and (why := approved.why_not_for(members)):
            raise UsageError(f"the plan was not applied: {why}")
        self._outage_codes |= codes_of_outage(self.planner.diagnosis.report)

    def _repair(self, plan: RepairPlan | None = None) -> RepairOutcome:
        loop = RepairLoop(
            self.planner,
            self._consent,
            self._operator,
            self._operations,
            self._outage_codes,
            self._approvals,
        )
        self._loops.append(loop)
        with self.planner.access() as access:
            return loop.run(access, is_root=self._is_root, first_plan=plan)
