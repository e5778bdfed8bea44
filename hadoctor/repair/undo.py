"""Chooses the repair or rollout to undo, asks for consent, undoes it, and judges the outcome."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from enum import Enum, auto
from typing import NamedTuple, Protocol

from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.command import in_order
from hadoctor.phrase import listed
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.gate.jobs import stops_cluster
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.gate.undo_risks import undo_risks
from hadoctor.repair.observe.health import Approval, LossKind, describe_losses
from hadoctor.repair.observe.run_record import RolloutRun, RunState
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.on_node.journal import JournalEntry
from hadoctor.repair.operations import Operations
from hadoctor.repair.permit.consent import StopConsent
from hadoctor.repair.permit.operator import Operator, UsageError
from hadoctor.repair.undo_commit import CommitUndo, Reversal
from hadoctor.repair.undo_items import UndoItem, undo_items
from hadoctor.repair.verify.commits import unexpected_outages
from hadoctor.repair.verify.outages import Outage
from hadoctor.repair.verify.verification import unit_losses
from hadoctor.repair.work.refusal import RefusedError, refuse_any
from hadoctor.repair.work.standby import risks_of_ending
from hadoctor.repair.work.step import ClusterEvent, Commit, Disruption, Repair, commit_of
from hadoctor.repair.work.step_events import work_events
from hadoctor.scheduler.transition import ClusterAction


class PlannedUndo(NamedTuple):
    """An undo that the gate allows, and that has not begun."""

    item: UndoItem
    prediction: Prediction
    node: str = ""
    """The node of a repair; empty for a rollout."""
    disruption: Disruption = Disruption.NONE
    """What the steps of a rollout may do, even if nothing of it is predicted."""
    stops_cluster: bool = False
    commit: Commit | None = None
    """The change of the CIB that reverts a commit."""

    @property
    def may_interrupt(self) -> bool:
        disruption = max(self.disruption, self.prediction.disruption)
        return disruption >= Disruption.FAILOVER or bool(self.prediction.affected)


class UndoOperator(Operator, Protocol):
    def undo_command(self, word: str) -> str:
        """Returns this person's `hadoctor undo` for the same nodes, with an ID or --list."""

    @property
    def fix_command(self) -> str:
        """Returns the command with which this person can repair the same nodes."""

    def confirm_undo(self, planned: PlannedUndo) -> bool:
        """Asks whether to undo a change."""

    def tell_recovered(self, node: str, entry: JournalEntry) -> None:
        """Reports an interrupted repair that its node has tried to roll back."""

    def tell_unreachable(self, node: str, why: str) -> None:
        """Reports a node whose journal cannot be read."""

    def tell_irreversible(self, item: UndoItem) -> None:
        """Reports a repair that is skipped, as it cannot be undone."""

    def tell_planned(self, planned: PlannedUndo, is_asked: bool) -> None:
        """Shows what the undo will do to the cluster."""


class UndoState(Enum):
    UNDONE = auto()
    ALREADY_UNDONE = auto()
    PARTLY_UNDONE = auto()
    FAILED = auto()
    LOST = auto()
    """The connection ended before the node had reported the result."""
    DECLINED = auto()
    """The user has answered no."""
    IRREVERSIBLE = auto()
    """None of the repairs in question can be undone."""


class UndoOutcome(NamedTuple):
    item: UndoItem
    state: UndoState
    why: str = ""
    """What was not undone."""
    regressions: tuple[str, ...] = ()
    """The unpredicted ways in which the cluster is now worse off."""
    skipped_newer: bool = False
    """Whether newer repairs were skipped, as they cannot be undone."""
    outages: tuple[Outage, ...] = ()
    """What ran before the undo and does not serve after it, even if that was predicted."""
    may_have_interrupted: bool = False
    """Whether a move or a restart was accepted, and so is not among the regressions."""
    postponed: tuple[ClusterAction, ...] = ()
    """What the undo will make Pacemaker do at the end of maintenance."""
    failed_services: tuple[str, ...] = ()
    """The resources that stay down after the undo of a commit, until their failures are cleared."""

    @property
    def succeeded(self) -> bool:
        is_undone = self.state in (UndoState.UNDONE, UndoState.ALREADY_UNDONE)
        return is_undone and not self.regressions and not self.skipped_newer


def must_ask(operator: Operator, *, yes: bool) -> bool:
    """Returns whether an undo needs a confirmation. Raises UsageError if nobody can give it."""
    if not (yes or operator.can_be_asked()):
        raise UsageError("nothing was undone: there is no terminal for the prompt (use --yes)")
    return not yes


class UndoRun:
    """One run of `hadoctor undo`. `stop_consent` is None if the run is for this node alone; of the rollouts
    (changes of the whole cluster), only this node's local rollouts can be undone then."""

    def __init__(
        self,
        sessions: Sessions,
        stop_consent: StopConsent | None,
        operator: UndoOperator,
        operations: Operations,
        *,
        ask: bool,
    ) -> None:
        self._sessions, self._stop_consent, self._ask = sessions, stop_consent, ask
        self._operator, self._operations = operator, operations
        self._all_nodes = stop_consent is not None

    def undo(self, identity: str | None, unreachable: Sequence[str] = ()) -> UndoOutcome:
        """Undoes the change with this ID; without one, an unfinished run or else the latest change.
        `unreachable` has the nodes that did not answer before the others were locked. Raises RefusedError
        or UsageError before anything is changed."""
        sessions, operator = self._sessions, self._operator
        if not self._all_nodes:
            refuse_any(sessions.unreachable.values())
        journals = {}
        for name, session in sessions.items():
            for entry in session.recovered:
                operator.tell_recovered(name, entry)
            # A node whose connection is lost counts as unreachable.
            with suppress(ConnectionLostError):
                journal = self._operations.read_journal(session.connection)
                # For this node alone, the key is empty, so that the IDs are shown without a node.
                journals[name if self._all_nodes else ""] = journal
        runs = [
            run
            for run in self._operations.read_runs(sessions)
            if self._all_nodes or run.rollout.peers
        ]
        for name, why in sessions.unreachable.items():
            operator.tell_unreachable(name, why)
        # An unfinished run comes first even if it is not the latest, as it blocks all changes to the
        # cluster.
        identity = identity or next((run.identity for run in runs if run.is_unfinished), None)
        if identity is None and (missing := [*unreachable, *sessions.unreachable]):
            where = listed(missing)
            raise RefusedError(
                in_order(
                    f"the latest repair may be on {where}, so specify an ID",
                    operator.undo_command("--list"),
                )
            )
        candidates = self._candidates(undo_items(journals, runs), identity)
        for number, item in enumerate(reversed(candidates)):
            if item.unreadable:
                # The user means this repair: undoing an older one instead would be a surprise.
                raise RefusedError(f"{item.name} {item.title}")
            if not item.lasting_effects:
                outcome = self._undo_item(item, runs, is_named=identity is not None)
                return outcome._replace(skipped_newer=number > 0)
            operator.tell_irreversible(item)
        return UndoOutcome(candidates[-1], UndoState.IRREVERSIBLE)

    def _candidates(self, items: Sequence[UndoItem], identity: str | None) -> list[UndoItem]:
        """Returns the items that the user may mean, oldest first. Raises UsageError if there is none."""
        if identity is None:
            # A person sees what is undone instead of a mere restart. A script would not.
            candidates = [
                item for item in items if item.in_effect and not (item.is_restart and self._ask)
            ]
            if not candidates:
                elsewhere = "" if self._all_nodes else " on this node; for all nodes, add --all"
                raise UsageError(f"there is no repair to undo{elsewhere}")
            return candidates
        candidates = [item for item in items if identity in (item.name, item.identity)]
        if not candidates:
            how_to_list = self._operator.undo_command("--list")
            raise UsageError(
                in_order(f"unknown repair {identity!r}; to list all repairs", how_to_list)
            )
        if len(candidates) > 1:
            names = " or ".join(item.name for item in candidates)
            raise UsageError(f"several nodes have a repair with this ID: use {names}")
        return candidates

    def _undo_item(
        self, item: UndoItem, runs: Sequence[RolloutRun], *, is_named: bool
    ) -> UndoOutcome:
        # Repairs and rollouts use the same word for this state.
        if item.state == RunState.UNDONE.value:
            return UndoOutcome(item, UndoState.ALREADY_UNDONE)
        run = next((run for run in runs if run.identity == item.identity), None)
        if run:
            return self._undo_rollout(item, run, is_named=is_named)
        if item.is_commit:
            return self._undo_commit(item, is_named=is_named)
        return self._undo_repair(item, is_named=is_named)

    def _undo_commit(self, item: UndoItem, *, is_named: bool) -> UndoOutcome:
        sessions, operator = self._sessions, self._operator
        access, node = sessions.access, item.node or next(iter(sessions))
        undo = CommitUndo(item, node, sessions)

        def plan() -> Reversal:
            with operator.progress("predicting the undo"):
                return undo.plan(self._operations.gate(access, access.routes))

        shown = current = plan()
        if shown.job is None:
            return UndoOutcome(item, UndoState.ALREADY_UNDONE)
        prediction = shown.job.prediction
        refuse_any(prediction.refusals)
        if shown.job.needs_person and not self._ask:
            risks = "; ".join(risk.text for risk in prediction.all_risks)
            raise RefusedError(f"{risks}; you can only accept that at the prompt on a terminal")
        self._require_consent_for(item, prediction, is_named=is_named)
        planned = PlannedUndo(item, prediction, node, commit=commit_of(shown.job.work))
        if not self._confirm(planned):
            return UndoOutcome(item, UndoState.DECLINED)
        if self._ask:
            current = plan()
            refuse_any(current.changes_since(shown))
        job = current.job
        assert job is not None
        assert isinstance(job.work, Repair)

        baseline = self._operations.baseline(access, operator.tell_step)
        with operator.progress("undoing"):
            result = sessions[node].begin(job.work, job.prediction)
            why = result.why
            if result.status is Status.WAITING:
                why = undo.why_not_verified(current, operator.tell_step)
                result = sessions[node].decide(objection=why)
        if result.status is Status.LOST:
            return UndoOutcome(item, UndoState.LOST, f"{node}: {result.why}")
        is_committed = result.status is Status.KEPT
        if not (is_committed or (planned.commit and planned.commit.stop_patch)):
            raise RefusedError(why)
        accepted = job.prediction.final_approval(job.disruption)
        regressions = describe_losses(
            baseline.losses(accepted if is_committed else Approval(affected=accepted.affected))
        )
        if is_committed:
            worse = tuple(filter(None, (why, *regressions)))
            outcome = UndoOutcome(
                item,
                UndoState.UNDONE,
                "",
                worse,
                postponed=job.prediction.postponed,
                failed_services=undo.failed_services(),
            )
        else:
            outcome = UndoOutcome(item, UndoState.FAILED, why, tuple(regressions))
        outages = unexpected_outages(baseline.outages, job)
        return outcome._replace(outages=outages, may_have_interrupted=planned.may_interrupt)

    def _require_consent_for(
        self, item: UndoItem, prediction: Prediction, *, is_named: bool
    ) -> None:
        """Refuses an undo for which --yes is not enough."""
        if prediction.needs_person and not self._ask:
            raise RefusedError(
                f"{prediction.risk}; you can only accept that at the prompt on a terminal"
            )
        if not (self._ask or is_named):
            _require_name(item, prediction.risk or _outage_in(prediction))

    def _undo_repair(self, item: UndoItem, *, is_named: bool) -> UndoOutcome:
        access, node = self._sessions.access, item.node or next(iter(self._sessions))
        try:
            commands = self._sessions[node].undo_commands(item.identity)
        except ConnectionLostError as error:
            raise RefusedError(f"{node}: {error}") from error

        def predict() -> Prediction:
            gate = self._operations.gate(access, access.routes)
            risks = undo_risks(gate.status, node, item.records, commands, item.cures)
            return gate.undo(node, item.cures, commands).with_risks(risks)

        prediction = predict()
        self._require_consent_for(item, prediction, is_named=is_named)
        planned = PlannedUndo(item, prediction, node)
        if not self._confirm(planned):
            return UndoOutcome(item, UndoState.DECLINED)
        if self._ask:
            # The cluster may have changed while the user was answering, so the prediction is repeated.
            current = predict()
            refuse_any(current.refusals)
            if current.risk not in ("", prediction.risk):
                raise RefusedError(f"the cluster has changed since the prompt: {current.risk}")
            if not current.outages <= prediction.outages:
                raise RefusedError(
                    f"the cluster has changed since the prompt: {_outage_in(current)}"
                )
        baseline = self._operations.baseline(access, self._operator.tell_step)
        with self._operator.progress("undoing"):
            result = self._sessions[node].undo(item.identity)
        if result.status is Status.UNCHANGED:
            raise RefusedError(result.why)
        if result.status is Status.HELD:
            raise RefusedError(self._steps_while_held(item, result.why))
        if result.status is Status.LOST:
            return UndoOutcome(item, UndoState.LOST, f"{node}: {result.why}")
        regressions = describe_losses(baseline.losses(prediction.approval(prediction.disruption)))
        ending = _outcome(item, result.why, regressions, undone=result.status is Status.UNDONE)
        return ending._replace(outages=baseline.outages, may_have_interrupted=planned.may_interrupt)

    def _steps_while_held(self, item: UndoItem, why: str) -> str:
        return in_order(
            f"the standby must stay for now, because {why}.",
            "If a node or a primary has failed, bring it back. Then try again",
            # The timer may end the standby first, and an undo without the ID would choose an older repair.
            self._operator.undo_command(item.name),
            f"if that is not possible, {risks_of_ending('the node in standby')}",
            self._operator.fix_command,
        )

    def _undo_rollout(self, item: UndoItem, run: RolloutRun, *, is_named: bool) -> UndoOutcome:
        sessions, operator = self._sessions, self._operator
        prediction, disruption = (
            self._operations.predict_undo(run, sessions),
            run.rollout.disruption,
        )
        if not run.is_unfinished:
            gate = self._operations.gate(sessions.access, sessions.access.routes)
            refuse_any(gate.modes_lost_with(run.rollout).refusals)
        if prediction.disruption > disruption and not (self._ask or run.is_unfinished):
            effect = (*prediction.lines, *prediction.unknown_effects)[-1]
            why = f"it disrupts more than the repair did, so it needs a confirmation: {effect}"
            refuse_any((*prediction.objections, why))
        if prediction.needs_person and not (self._ask or run.is_unfinished):
            refuse_any((*prediction.objections, f"it needs a confirmation: {prediction.risk}"))
        # The user has accepted such moves with the repair, and accepts a stop of all nodes by name.
        is_down = any(
            loss.kind in (LossKind.OUTAGE, LossKind.PRIMARY) for loss in prediction.losses
        )
        if is_down and not (self._ask or is_named or stops_cluster(run.rollout)):
            _require_name(item, _outage_in(prediction))
        disruption = max(disruption, prediction.disruption)
        planned = PlannedUndo(
            item, prediction, disruption=disruption, stops_cluster=stops_cluster(run.rollout)
        )
        if not self._confirm(planned):
            return UndoOutcome(item, UndoState.DECLINED)
        if self._stop_consent and planned.stops_cluster:
            refuse_any(filter(None, [self._stop_consent.refusal(operator, yes=not self._ask)]))
        baseline = self._operations.baseline(sessions.access, operator.tell_step)
        if ClusterEvent.JOIN in work_events(run.rollout):
            baseline.save_cibs(sessions)
        outcome = self._operations.undo_run(
            run, sessions, prediction.approval(disruption), operator.tell_step
        )
        if outcome.state is RunState.REFUSED:
            raise RefusedError(outcome.why)
        lost = baseline.losses(prediction.final_approval(disruption))
        if run.is_unfinished and outcome.state is RunState.UNDONE:
            lost += unit_losses(sessions.access, run.dependents)
        regressions = describe_losses(lost)
        ending = _outcome(item, outcome.why, regressions, undone=outcome.state is RunState.UNDONE)
        return ending._replace(outages=baseline.outages, may_have_interrupted=planned.may_interrupt)

    def _confirm(self, planned: PlannedUndo) -> bool:
        """Shows the prediction, asks the user if necessary, and returns whether to go on. Raises
        RefusedError if the prediction has objections."""
        refuse_any(planned.prediction.refusals)
        self._operator.tell_planned(planned, self._ask)
        return not self._ask or self._operator.confirm_undo(planned)


def _outage_in(prediction: Prediction) -> str:
    """Describes what clients would notice; empty if nothing, or if the undo is refused anyway."""
    if prediction.objections:
        return ""
    return "; ".join(describe_losses(sorted(prediction.outages, key=lambda loss: loss.text)))


def _require_name(item: UndoItem, danger: str) -> None:
    if danger:
        raise RefusedError(f"{danger}; to accept that, specify the repair: {item.name}")


def _outcome(item: UndoItem, why: str, regressions: Sequence[str], *, undone: bool) -> UndoOutcome:
    if not undone:
        return UndoOutcome(item, UndoState.FAILED, why, tuple(regressions))
    return UndoOutcome(
        item, UndoState.PARTLY_UNDONE if why else UndoState.UNDONE, why, tuple(regressions)
    )
