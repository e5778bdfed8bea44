"""Runs the search of `hadoctor why` for many resources at once, with one line for each reason."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.facts.reasons import Answer, Question, Reason, Reasons
from hadoctor.scheduler.preview import Situation
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.why.answer import Aim, Fact, Goal, Kind
from hadoctor.scheduler.why.search import Search

RUNS = range(20, 101)
BYTES = 4_000_000
"""The limit for the size of the CIBs of all runs together. Unlike a time limit, it gives the same answers
on a busy machine."""
FACTS_MAX = 6


def reasons(
    scheduler: Scheduler, situation: Situation, questions: Sequence[Question], gone: str = ""
) -> Reasons:
    """Answers the questions in order, until a limit is reached.

    `gone` is a node that the reader already knows to be lost or in standby."""
    answers: dict[Question, Answer] = {}
    runs = max(RUNS[0], min(RUNS[-1], BYTES // len(situation.cib)))
    try:
        search = Search(scheduler, situation, runs=runs)
    except SchedulerError as error:
        return Reasons(unasked=str(error))
    for question in questions:
        goal = Goal(Aim.PROMOTED if question.promoted else Aim.RUNS, question.resource)
        explanation = search.explain(goal, remedies=False)
        lines = tuple(_line(reason.summary, reason.facts, gone) for reason in explanation.reasons)
        answers[question] = Answer(lines, explanation.met, explanation.limit)
        if explanation.limit:
            return Reasons(answers, explanation.limit)
    return Reasons(answers)


def _line(summary: str, facts: Sequence[Fact], lost_node: str) -> Reason:
    known_kinds = (Kind.ABSENT, Kind.STANDBY)
    new_facts = [
        fact for fact in facts if not (fact.kind in known_kinds and fact.node == lost_node)
    ] or facts
    texts = list(map(_detailed, new_facts))
    if len(texts) > FACTS_MAX:  # A chain ends with its cause.
        texts[2 : 3 - FACTS_MAX] = [f"{len(texts) - FACTS_MAX + 1} more facts"]
    return Reason(summary, "; ".join(texts), frozenset(fact.id for fact in facts if fact.id))


def _detailed(fact: Fact) -> str:
    if not fact.details:
        return fact.text
    start = f"{fact.text[:-1]}; " if fact.text.endswith(")") else f"{fact.text} ("
    return f"{start}{'; '.join(fact.details)})"
