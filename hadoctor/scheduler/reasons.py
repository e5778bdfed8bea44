"""The search of `hadoctor why` for many resources at once, with one line for each reason."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.facts.reasons import Answer, Question, Reason, Reasons
from hadoctor.scheduler.preview import Situation
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.why.answer import Aim, Fact, Goal, Kind
from hadoctor.scheduler.why.search import Search

RUNS = range(20, 101)
BYTES = 4_000_000
"""Of the CIBs of all runs together. Unlike a time limit, this gives the same answers on a busy machine."""
FACTS_MAX = 6


def reasons(
    scheduler: Scheduler, situation: Situation, questions: Sequence[Question], gone: str = ""
) -> Reasons:
    """The first questions are answered first. `gone`: a node of which the reader knows that it is lost
    or in standby."""
    answers: dict[Question, Answer] = {}
    runs = max(RUNS[0], min(RUNS[-1], BYTES // len(situation.cib)))
    try:
        search = Search(scheduler, situation, runs=runs)
    except SchedulerError as error:
        return Reasons(unasked=str(error))
    for question in questions:
        goal = Goal(Aim.PROMOTED if question.promoted else Aim.RUNS, question.resource)
        found = search.explain(goal, remedies=False)
        lines = tuple(_line(reason.summary, reason.facts, gone) for reason in found.reasons)
        answers[question] = Answer(lines, found.met, found.limit)
        if found.limit:
            return Reasons(answers, found.limit)
    return Reasons(answers)


def _line(summary: str, facts: Sequence[Fact], gone: str) -> Reason:
    known = (Kind.ABSENT, Kind.STANDBY)
    news = [fact for fact in facts if not (fact.kind in known and fact.node == gone)] or facts
    texts = list(map(_detailed, news))
    if len(texts) > FACTS_MAX:  # A chain ends with its cause.
        texts[2 : 3 - FACTS_MAX] = [f"{len(texts) - FACTS_MAX + 1} more facts"]
    return Reason(summary, "; ".join(texts), frozenset(fact.id for fact in facts if fact.id))


def _detailed(fact: Fact) -> str:
    if not fact.details:
        return fact.text
    start = f"{fact.text[:-1]}; " if fact.text.endswith(")") else f"{fact.text} ("
    return f"{start}{'; '.join(fact.details)})"
