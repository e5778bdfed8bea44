"""Searches for the reasons of many stopped resources at once, with one line for each reason."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.command import from_steps, in_order, under_condition
from hadoctor.facts.node.shell import Shell
from hadoctor.facts.reasons import Reason, Reasons, SchedulerAnswer, WhyDownQuestion
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.situation import Situation
from hadoctor.scheduler.why.answer import Aim, Factor, FactorKind, Goal, Remedy
from hadoctor.scheduler.why.search import Search

RUN_LIMIT_RANGE = range(20, 101)
"""The bounds for the number of scheduler runs. Within them, `MAX_TOTAL_BYTES` decides."""
MAX_TOTAL_BYTES = 4_000_000
"""The limit for the size of the CIBs of all runs together. Unlike a time limit, it gives the same answers
on a busy machine."""
MAX_FACTORS = 6
"""The maximum number of clauses in the line for one reason."""
MAX_REMEDIED = 2
"""The maximum number of resources for which a remedy is searched."""
_FAILURE_KINDS = (FactorKind.FAILURE, FactorKind.FENCING_FAILED)
_DESIGN_KINDS = (
    FactorKind.LEFTOVER,
    FactorKind.NO_FENCE_DEVICE,
    FactorKind.BAN,
    FactorKind.CAPACITY,
    FactorKind.OPT_IN,
)
"""The kinds of factors, besides dependencies, that stay until somebody corrects the configuration."""


def find_reasons(
    scheduler: Scheduler,
    situation: Situation,
    questions: Sequence[WhyDownQuestion],
    lost_node: str = "",
    shell: Shell | None = None,
) -> Reasons:
    """Answers the questions in order, until a limit is reached.

    `lost_node` is a node that the reader already knows to be lost or in standby. With a `shell`, the first
    answers also get a remedy with its commands."""
    answers: dict[WhyDownQuestion, SchedulerAnswer] = {}
    runs = max(RUN_LIMIT_RANGE[0], min(RUN_LIMIT_RANGE[-1], MAX_TOTAL_BYTES // len(situation.cib)))
    try:
        search = Search(scheduler, situation, shell or Shell.CRM, runs)
    except SchedulerError as error:
        return Reasons(why_not_asked=str(error))
    curable = []
    for question in questions:
        explanation = search.explain(_goal(question), max_remedies=0)
        lines = tuple(
            _format_reason(reason.summary, reason.factors, lost_node)
            for reason in explanation.reasons
        )
        answers[question] = SchedulerAnswer(lines, explanation.is_reached, explanation.limit)
        if explanation.limit:
            return Reasons(answers, explanation.limit)
        # A failure has its own fix, which deals with its cause first.
        kinds = {factor.kind for reason in explanation.reasons for factor in reason.factors}
        if shell and kinds and kinds.isdisjoint(_FAILURE_KINDS):
            curable.append(question)
    # The reasons come first, because all of this shares one limit.
    for question in curable[:MAX_REMEDIED]:
        for remedy in search.explain(_goal(question), max_remedies=1).remedies:
            answers[question] = answers[question]._replace(remedy=_format_remedy(remedy))
    return Reasons(answers)


def _goal(question: WhyDownQuestion) -> Goal:
    return Goal(Aim.PROMOTED if question.promoted else Aim.RUNS, question.resource)


def _format_remedy(remedy: Remedy) -> str:
    """Returns the steps of a remedy, after what they assume and what else they disturb."""
    steps = from_steps(remedy.steps)
    return in_order(
        f"this assumes that {' and that '.join(remedy.assumed)}" if remedy.assumed else "",
        f"this will also {' and '.join(remedy.effects)}" if remedy.effects else "",
        under_condition(remedy.warning, steps) if remedy.conditions else steps,
    )


def _format_reason(summary: str, factors: Sequence[Factor], lost_node: str) -> Reason:
    """Returns a reason as one line. That `lost_node` is absent or in standby is left out, unless nothing
    else remains."""
    known_kinds = (FactorKind.ABSENT, FactorKind.STANDBY)
    new_factors = [
        factor
        for factor in factors
        if not (factor.kind in known_kinds and factor.node == lost_node)
    ] or factors
    texts = list(map(_format_factor, new_factors))
    if len(texts) > MAX_FACTORS:
        # The cause comes last, so the middle is shortened: the first two clauses and the last three stay.
        texts[2 : 3 - MAX_FACTORS] = [f"{len(texts) - MAX_FACTORS + 1} more facts"]
    ids = frozenset(factor.id for factor in factors if factor.id)
    return Reason(summary, "; ".join(texts), ids, any(map(_is_temporary, factors)))


def _is_temporary(factor: Factor) -> bool:
    # Unlike the other restrictive meta attributes, `clone-min` is never used to switch a resource off.
    return not (
        factor.kind.is_dependency or factor.kind in _DESIGN_KINDS or factor.id == "clone-min"
    )


def _format_factor(factor: Factor) -> str:
    if not factor.details:
        return factor.text
    start = f"{factor.text[:-1]}; " if factor.text.endswith(")") else f"{factor.text} ("
    return f"{start}{'; '.join(factor.details)})"
