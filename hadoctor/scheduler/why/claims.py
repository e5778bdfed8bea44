"""Completes the answer for a resource or node: explains its claims, and words the scheduler's plans."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.scheduler.simulate import CRM_SIMULATE
from hadoctor.scheduler.transition import SummaryEntry
from hadoctor.scheduler.why.answer import ExplainedClaim, Goal, WhyAnswer
from hadoctor.scheduler.why.search import MAX_REMEDIES, Search

MAX_COMPARED = 3
"""How many other nodes are explained for a running resource, or how many resources for an idle node."""
MAX_NOTES = 6
"""The maximum number of notes in an answer."""
_CAUSE_TEXTS = {"resource definition change": "its parameters have changed since it started"}
"""Plainer words for the causes that the scheduler gives."""
ClaimsAndGoals = Sequence[tuple[str, Goal]]
"""Pairs of a claim and a goal. The reasons why the goal fails explain the claim."""


def complete_answer(
    search: Search, partial_answer: WhyAnswer, goals: ClaimsAndGoals = (), *, remedies: bool = True
) -> WhyAnswer:
    """Returns the answer completed by the details of the search, and by an explained
    claim for each goal that is not reached."""
    explained = (
        ExplainedClaim(claim, search.explain(goal, MAX_REMEDIES if remedies else 0))
        for claim, goal in goals
    )
    topics = tuple(topic for topic in explained if not topic.explanation.is_reached)
    simulator = search.simulator
    program = f"{CRM_SIMULATE} {simulator.version}".strip()
    return partial_answer._replace(
        topics=topics, assumed=simulator.assumed, scheduler=program, runs=simulator.runs
    )


def format_planned(entry: SummaryEntry) -> str:
    resource = f"'{entry.resource}' " if entry.resource else ""
    place = f"from {entry.node} to {entry.destination}" if entry.destination else f"on {entry.node}"
    action = f"{entry.task} {resource}{place if resource else entry.node}"
    cause = f": {_CAUSE_TEXTS.get(entry.cause, entry.cause)}" if entry.cause else ""
    return f"the scheduler {'cannot' if entry.blocked else 'plans to'} {action}{cause}"
