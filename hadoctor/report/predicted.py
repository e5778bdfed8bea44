"""Puts a prediction of the gate into the effects and risks of a change."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.phrase import either, listed
from hadoctor.repair.gate.gate import NOTHING_MOVES
from hadoctor.repair.gate.jobs import NOT_PREDICTED_YET
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.health import LossKind, describe_losses
from hadoctor.repair.observe.interruptions import planned_stops
from hadoctor.repair.plan.planners.cib import NO_EFFECT
from hadoctor.repair.work.step import Harm
from hadoctor.report.change import Change
from hadoctor.scheduler.transition import ClusterAction

_SHORT_OUTAGES = (LossKind.MOVE, LossKind.INTERRUPTION)
_TOLD_BY_ACTIONS = (*_SHORT_OUTAGES, LossKind.INSTANCE, LossKind.FENCED)
_SENTENCES = {
    NOTHING_MOVES: "Pacemaker predicts that nothing will move or stop",
    NO_EFFECT: "Pacemaker predicts that nothing will move, start or stop",
    NOT_PREDICTED_YET: "unknown until the changes above are applied (hadoctor will ask again if"
    " it finds a risk)",
}
_PASSIVE_VERBS = {"promote": "be promoted", "demote": "be demoted", "reload": "be reloaded"}


def with_prediction(
    change: Change, prediction: Prediction, preview: Sequence[str] = (), *, retried: str = ""
) -> Change:
    """Adds all that a prediction knows. `preview` has the lines of a planner that has made its own.
    `retried` is a resource whose start has failed before."""
    joins = [join for join in prediction.joins if join.has_services]
    risks = [risk.sentence or risk.text for risk in prediction.all_risks]
    risks += (
        f"the effect was not predicted, so any service may stop or move: {why}"
        for why in prediction.unknown_effects
    )
    harms = prediction.harms | ({Harm.OUTAGE} if prediction.unknown_effects else set())
    unchecked = {item.text for item in prediction.unchecked}
    effects = (text for text in _effects(prediction, preview, retried) if text not in unchecked)
    outages = prediction.outages
    fenced = set(prediction.fenced_nodes)
    services = {*change.outages} or {loss.subject for loss in outages}
    # What was on a lost node is down already, and its move is the cure.
    rescued = [action for action in prediction.reactions if action.origin in fenced]
    if rescued and len(rescued) == len(list(planned_stops(prediction.reactions))):
        services = set()
    return change._replace(
        notes=_once(change.notes, unchecked_notes(prediction)),
        effects=_once(change.effects, effects),
        risks=_once(risks, change.risks),
        outages=tuple(sorted(services - fenced)),
        is_outage_short=bool(outages) and all(loss.kind in _SHORT_OUTAGES for loss in outages),
        harms=change.harms | harms,
        fenced=tuple(sorted(fenced)),
        may_be_fenced=prediction.subjects_of(Harm.FENCING),
        restarted=prediction.subjects_of(Harm.RESTART),
        purpose=_rescue_sentence(rescued),
        lets_nodes_join=bool(joins),
    )


def _once(*groups: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(text for group in groups for text in group))


def _effects(prediction: Prediction, preview: Sequence[str], retried: str) -> Iterator[str]:
    if not prediction.reactions:
        yield from (_SENTENCES.get(line, line) for line in preview or prediction.effect_lines)
        return
    yield from action_sentences(prediction.reactions, retried)
    lasting = (loss for loss in prediction.losses if loss.kind not in _TOLD_BY_ACTIONS)
    yield from describe_losses(sorted(lasting, key=lambda loss: loss.text))
    yield from prediction.other_effects
    told = {*map(str, prediction.reactions), *prediction.lines, NO_EFFECT}
    yield from (line for line in preview if line not in told)


def pending_lines(postponed: Iterable[ClusterAction]) -> list[str]:
    return [f"pending until maintenance ends: {text}" for text in action_sentences(postponed)]


def action_sentences(actions: Iterable[ClusterAction], retried: str = "") -> Iterator[str]:
    """Yields one sentence for all resources to which the same happens."""
    groups: dict[tuple[str, str, str], list[str]] = {}
    for task, resource, node, origin in actions:
        groups.setdefault((task, node, origin), []).append(without_instance_number(resource))
    for (task, node, origin), resources in groups.items():
        names = list(dict.fromkeys(filter(None, resources)))
        if not names:
            yield f"the cluster will fence {node}" if task == "fence" else f"{node} will shut down"
            continue
        verb = _PASSIVE_VERBS.get(task, task)
        place = f"from {origin} to {node}" if origin else f"on {node}"
        condition = ", if the cause is gone" if task == "start" and retried in names else ""
        yield f"{listed(names, len(names))} will {verb} {place}{condition}"


def _rescue_sentence(moves: Sequence[ClusterAction]) -> str:
    """Returns where the services of a lost node will start."""
    if not moves:
        return ""
    services = dict.fromkeys(without_instance_number(move.resource) for move in moves)
    return (
        f"{listed(services, 4)} will start on {listed(dict.fromkeys(move.node for move in moves))}."
    )


def unchecked_notes(prediction: Prediction) -> Iterator[str]:
    """Yields what was not checked, except what a risk says already."""
    names_second_instance = Harm.SECOND_INSTANCE in prediction.harms
    for gap in prediction.unchecked:
        if gap.harm is None and not (gap.is_unread_node and names_second_instance):
            yield gap.text
    unsearched = {name for join in prediction.joins for name in join.unsearched_services}
    unsearched -= set(prediction.subjects_of(Harm.SECOND_INSTANCE))
    if unsearched:
        yield f"not checked: whether {either(sorted(unsearched))} was also started manually"
