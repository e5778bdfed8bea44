"""Finds the resources that went down between two states of the cluster, and says why."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from hadoctor.facts.down_explainer import DownExplainer
from hadoctor.facts.node.action_failures import headline_of
from hadoctor.facts.node.cluster import ClusterState, Failure, without_instance_number
from hadoctor.facts.reasons import NOT_SEARCHED, Reasons, WhyDownQuestion
from hadoctor.facts.waits import WaitFinder
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.display_names import ids_by_display_name
from hadoctor.scheduler.moves import ActiveNodes, active_nodes

StoppedResources = dict[str, bool]
"""Maps each resource that went down to True if it still runs but is no longer promoted anywhere."""


class DownResource(NamedTuple):
    """A resource that is down, and why."""

    resource: str
    why: str


def find_stopped(
    before: ClusterState, after: ClusterState, pacemaker: Pacemaker
) -> StoppedResources:
    """Returns the resources that ran before and are now down, without fence devices."""
    placed_after, down_resources = active_nodes(after, pacemaker), {}
    for id_, old in active_nodes(before, pacemaker).items():
        new = placed_after.get(id_, ActiveNodes())
        lost = (old.nodes and not new.nodes) or (old.promoted and not new.promoted)
        if lost and not pacemaker.resources[id_].is_fencing:
            down_resources[id_] = bool(new.nodes)
    return down_resources


def explain_stopped(
    down_resources: StoppedResources,
    state: ClusterState,
    pacemaker: Pacemaker,
    search: Callable[[Sequence[WhyDownQuestion]], Reasons] = lambda _: NOT_SEARCHED,
    cause: str = "",
) -> tuple[DownResource, ...]:
    """Returns the stopped resources with their reasons.

    `cause` is a reason that stops the whole cluster; if it is given, `search` is not called."""
    questions = {
        name: WhyDownQuestion(id_, down_resources[id_])
        for name, id_ in ids_by_display_name(down_resources, pacemaker).items()
    }
    # For each resource, this is the stopped resource that it waits for in the end, or else itself.
    blockers = WaitFinder(pacemaker, state).root_blockers(down_resources)
    # A resource that waits for another stopped resource has no reason of its own.
    independent = [
        question
        for question in questions.values()
        if blockers[question.resource] == question.resource
    ]
    explanation = DownExplainer(
        pacemaker, state, search(independent) if independent and not cause else NOT_SEARCHED
    )

    def why(question: WhyDownQuestion) -> str:
        reason = cause or explanation.why(question)
        return f"nothing is promoted: {reason}" if question.promoted else reason

    return tuple(DownResource(name, why(question)) for name, question in questions.items())


def failure_reason(failure: Failure) -> str:
    """Returns why an action failed: what its node has logged, or else what Pacemaker knows."""
    headline = headline_of(failure)
    if headline and headline.is_logged:
        return f'it logged "{headline.line}"'
    return headline.line if headline else failure.meaning


def explain_by_failures(
    down: Iterable[DownResource], failures: Sequence[Failure], pacemaker: Pacemaker
) -> tuple[DownResource, ...]:
    """Returns stopped resources with a failed action of theirs as the reason, if they have one."""

    def explained(stopped: DownResource) -> DownResource:
        resource = pacemaker.resources.get(stopped.resource)
        members = {member.id for member in resource.walk()} if resource else set()
        for failure in failures:
            if (name := without_instance_number(failure.resource)) in members:
                action = f"the {failure.task} of '{name}' failed on {failure.node}"
                return stopped._replace(why=f"{action}: {failure_reason(failure)}")
        return stopped

    return tuple(map(explained, down))
