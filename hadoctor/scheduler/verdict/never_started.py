"""Decides whether a resource that never starts in a simulation is a mistake.

It is not if somebody has switched it off, or something that it needs. It is doubtful if the result depends on
something that only the running cluster knows, such as a node attribute or the date."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from hadoctor.facts.reasons import SchedulerAnswer, WhyDownQuestion
from hadoctor.facts.simulation import NeverStarted
from hadoctor.model.pacemaker.constraints import Colocation, Location
from hadoctor.model.pacemaker.dependencies import prerequisites
from hadoctor.model.pacemaker.node_attributes import ping_resources
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.scheduler.stopped import DownResource
from hadoctor.syntax.element import Element

_FIXED_ATTRIBUTES = ("#uname", "#id", "#kind")
"""The node attributes that no agent or script can change."""
_ATTRIBUTE_REFERENCES = ("attribute", "score-attribute", "node-attribute")


def find_never_started(
    down_by_id: Mapping[str, DownResource],
    answers: Mapping[WhyDownQuestion, SchedulerAnswer],
    pacemaker: Pacemaker,
) -> Iterator[NeverStarted]:
    """Yields the resources in `answers` that are not down on purpose. A fence device works without being
    started, so it is left out."""
    for question, answer in answers.items():
        resource = pacemaker.resources[question.resource]
        is_switched_off = resource.is_left_inactive or any(
            reason.is_temporary for reason in answer.reasons
        )
        if not (is_switched_off or resource.is_fencing):
            doubt = next(_doubts(resource, answer, pacemaker), "")
            name, why = down_by_id[resource.id]
            member = _banned_member(pacemaker.resources[name], answer, pacemaker)
            yield NeverStarted(name, why, question.promoted, doubt, member)


def _banned_member(group: Resource, answer: SchedulerAnswer, pacemaker: Pacemaker) -> str:
    """Returns the member of a group that all locations in the reasons name; empty if there is none."""
    banned = {
        resource
        for location in pacemaker.locations
        if any(location.id in reason.element_ids for reason in answer.reasons)
        for resource in pacemaker.resources_in(location)
    }
    return next((member.id for member in group.children if banned == {member}), "")


def _doubts(resource: Resource, answer: SchedulerAnswer, pacemaker: Pacemaker) -> Iterator[str]:
    """Yields the reasons why the real cluster may start the resource."""
    if not answer.reasons:
        yield answer.why_incomplete or "the scheduler's reason was not found"
    if pacemaker.property("placement-strategy") and any(
        primitive.agent and primitive.agent.type == "NodeUtilization"
        for primitive in pacemaker.primitives
    ):
        yield "an agent sets the capacity of the nodes"
    in_reasons = {id_ for reason in answer.reasons for id_ in reason.element_ids}
    needed = {
        owner.id
        for primitive in prerequisites(pacemaker, resource)
        for owner in primitive.self_and_ancestors
    }
    # The simulation gives every node its best ping score, so such a rule only matters if it is a reason.
    pings = {f"the node attribute '{name}'" for name in ping_resources(pacemaker)}
    constraints: tuple[Location | Colocation, ...] = (*pacemaker.locations, *pacemaker.colocations)
    for constraint in constraints:
        inputs = set(_run_time_inputs(constraint.element))
        if constraint.id not in in_reasons:
            inputs -= pings
        if inputs and (
            constraint.id in in_reasons or not needed.isdisjoint(_named_ids(constraint, pacemaker))
        ):
            yield f"'{constraint.id}' depends on {min(inputs)}"


def _named_ids(constraint: Location | Colocation, pacemaker: Pacemaker) -> set[str]:
    if isinstance(constraint, Location):
        return {resource.id for resource in pacemaker.resources_in(constraint)}
    named = (pacemaker.resources_named(member.name) for member in constraint.members())
    return {resource.id for resources in named for resource in resources}


def _run_time_inputs(constraint: Element) -> Iterator[str]:
    """Yields what a constraint reads from the running cluster."""
    for element in constraint.walk():
        if element.tag == "date_expression":
            yield "the date"
        elif element.tag == "rule" and (other := element.get("id-ref")):
            yield f"the rule '{other}'"
        for name in map(element.get, _ATTRIBUTE_REFERENCES):
            if name and name not in _FIXED_ATTRIBUTES:
                yield f"the node attribute '{name}'"
