"""Answers `hadoctor why` without the scheduler: only the state, and the reasons that are certain."""

from __future__ import annotations

from hadoctor.facts.down_explainer import DownExplainer
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.reasons import NOT_SEARCHED, WhyDownQuestion
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.outcome import idle_outcome
from hadoctor.scheduler.stopped import failure_reason
from hadoctor.scheduler.why.answer import Aim, Goal, WhyAnswer
from hadoctor.scheduler.why.goals import describe_placement, is_available, is_placed, primitive_ids
from hadoctor.scheduler.why.node import unavailable_state


def _fallback_notes(error: str) -> tuple[str, ...]:
    return (f"no simulation was run, so reasons may be missing: {error}",)


def explain_resource_without_scheduler(
    pacemaker: Pacemaker, state: ClusterState, name: str, not_on: str, error: str
) -> WhyAnswer:
    resource, placement = pacemaker.resources[name], idle_outcome(state).now
    text, state_word = f"'{name}' {describe_placement(resource, placement)}", "running"
    down = [WhyDownQuestion(id_) for id_ in primitive_ids(resource) if id_ not in placement]
    if down:
        state_word = "stopped"
    elif not is_placed(Goal(Aim.RUNS, name, not_on), pacemaker, placement):
        text, state_word = f"{text}; no reason found why it is not running on {not_on}", "elsewhere"
    elif resource.promotable:
        state_word = (
            "promoted"
            if is_placed(Goal(Aim.PROMOTED, name), pacemaker, placement)
            else "unpromoted"
        )
        if state_word == "unpromoted":
            down = [WhyDownQuestion(primitive_ids(resource)[0], promoted=True)]
    if down:
        text += f": {DownExplainer(pacemaker, state, NOT_SEARCHED).why(down[0])}"
    failures = (
        f"the {failure.task} of '{failure.resource}' failed on {failure.node}"
        f" ({failure_reason(failure) or failure.status})"
        for failure in state.failures
        if without_instance_number(failure.resource) in primitive_ids(resource)
    )
    is_as_expected = state_word in ("running", "promoted")
    return WhyAnswer(
        name=name,
        kind="resource",
        state=state_word,
        text=text,
        well=is_as_expected,
        notes=(*failures, *_fallback_notes(error)),
    )


def explain_node_without_scheduler(state: ClusterState, name: str, error: str) -> WhyAnswer:
    node = next((node for node in state.nodes if node.name == name), None)
    state_word = (
        "unknown" if node is None else "online" if is_available(node) else unavailable_state(node)
    )
    return WhyAnswer(
        name=name,
        kind="node",
        state=state_word,
        text=f"the state of {name} is: {state_word}",
        well=state_word == "online",
        notes=_fallback_notes(error),
    )
