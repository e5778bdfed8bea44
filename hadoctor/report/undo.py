"""Describes an undo as a change, and how things stand after it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.command import in_order
from hadoctor.phrase import listed
from hadoctor.repair.next_steps import NextStep, step_after_outages
from hadoctor.repair.undo import PlannedUndo, UndoOutcome, UndoState
from hadoctor.repair.undo_items import UndoItem
from hadoctor.repair.work.step import Disruption, Harm
from hadoctor.report.change import FULL_STOP, Change
from hadoctor.report.ending import Ending, with_outages
from hadoctor.report.predicted import pending_lines, with_prediction
from hadoctor.report.repairs import colored_step
from hadoctor.report.text import Piece

_DISRUPTIONS = {
    Disruption.RELOAD: "a daemon will reload its configuration",
    Disruption.RESTART: "daemons will be started, stopped or restarted",
}
_NOT_UNDONE = (UndoState.DECLINED, UndoState.IRREVERSIBLE)
_INCOMPLETE = (UndoState.PARTLY_UNDONE, UndoState.FAILED, UndoState.LOST)


def undo_change(planned: PlannedUndo) -> Change:
    item = planned.item
    delayed = tuple(_delayed_risks(item, planned.node))
    change = Change(
        title=f"undo {item.name}: {item.description}",
        steps=tuple(colored_step(planned.commit)) if planned.commit else (),
        effects=tuple(_own_effects(planned)),
        risks=delayed,
        action=f'undo the change "{item.description}"',
        short_action="undo this change",
        harms=frozenset([Harm.OTHER] if delayed else ()),
    )
    change = with_prediction(change, planned.prediction)
    names_outage = change.outages or Harm.OUTAGE in change.harms
    if planned.disruption >= Disruption.FAILOVER and not names_outage:
        risk = "services may move or stop while the nodes are changed"
        return change._replace(risks=(*change.risks, risk), harms=change.harms | {Harm.OUTAGE})
    return change


def _own_effects(planned: PlannedUndo) -> Iterator[str]:
    if planned.stops_cluster:
        yield FULL_STOP
    elif planned.disruption in _DISRUPTIONS:
        yield _DISRUPTIONS[planned.disruption]
    if planned.item.cures:
        yield "the problem that this change repaired may come back"


def _delayed_risks(item: UndoItem, node: str) -> Iterator[str]:
    """Corosync only reads its files at a start or a reload."""
    file = item.copied_file
    if file is None:
        return
    if file.before is None:
        change, effect = "will delete", "cannot start again without it"
    else:
        change = "will restore the old"
        effect = "may be cut off from the other nodes at its next start or reload"
    yield f"this {change} {file.path} on {node}. A running corosync will not notice that, but {effect}"


def undo_ending(
    outcome: UndoOutcome,
    earlier: Sequence[UndoOutcome],
    untried: Sequence[str],
    *,
    diagnose_command: str,
    fix_command: str,
) -> Ending:
    """`earlier` are the outcomes of the same run, and `untried` the IDs that it has left out."""
    had_outage = any(other.outages for other in earlier)
    remarks = [f"skipped: {' '.join(untried)}"] if untried else []
    if had_outage:
        remarks.append("an earlier undo caused an outage, which may not be over yet")
    remarks += pending_lines(action for item in (*earlier, outcome) for action in item.postponed)
    ending = Ending(state=tuple(_state(outcome, earlier)), remarks=tuple(remarks))
    if outcome.outages:
        step = step_after_outages(outcome.outages, fix_command)
        return with_outages(ending, outcome.outages)._replace(steps=(step,))
    if outcome.failed_services and not outcome.regressions:
        return ending._replace(steps=(NextStep("next, to try it again", "", (fix_command,)),))
    if outcome.regressions or had_outage or outcome.state in _INCOMPLETE:
        step = NextStep("next", "find out what is wrong now", (diagnose_command,))
        return ending._replace(steps=(step,))
    if any(other.state is UndoState.UNDONE for other in (*earlier, outcome)):
        return ending._replace(later=(in_order("to check the cluster", diagnose_command),))
    return ending


def _state(outcome: UndoOutcome, earlier: Sequence[UndoOutcome]) -> Iterator[Piece]:
    outcomes = (*earlier, outcome)
    if outcome.regressions:
        yield "error", f"the cluster is not as before: {'; '.join(outcome.regressions)}"
    elif names := outcome.failed_services:
        yield (
            "error",
            f"still down after failures that an undo does not clear: {listed(names)}",
        )
    elif outcome.state in _NOT_UNDONE:
        yield "plain", f"{'nothing more' if earlier else 'nothing'} was undone"
    elif outcome.state is UndoState.LOST:
        yield "warning", "the services were not checked"
    elif outcome.state is UndoState.ALREADY_UNDONE or any(item.outages for item in outcomes):
        return
    elif any(item.may_have_interrupted for item in outcomes):
        yield "good", "services may have moved or restarted, but hadoctor did not see any stay down"
    else:
        yield "good", "hadoctor did not see any service stop or move"
