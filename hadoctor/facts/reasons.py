"""Holds the answers of Pacemaker's scheduler (`scheduler.why`) on why resources are stopped or not
promoted."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts import Facts


class WhyDownQuestion(NamedTuple):
    """The question why a resource is not running."""

    resource: str
    promoted: bool = False
    """If true, the resource runs, and the question is why no instance is promoted."""


class Reason(NamedTuple):
    """A set of circumstances that together keep a resource down."""

    summary: str
    description: str
    """A description of all the circumstances, beginning at the resource."""
    element_ids: frozenset[str]
    """The IDs of the constraints, tickets and settings involved."""
    is_temporary: bool = False
    """Whether it needs a state that is switched on and off, such as a standby or a target-role."""


class SchedulerAnswer(NamedTuple):
    """The scheduler's answer for one resource."""

    reasons: tuple[Reason, ...] = ()
    """The reasons, each of which is sufficient by itself."""
    can_start: bool = False
    """Whether nothing prevents the resource from starting."""
    why_incomplete: str = ""
    """Why the search for reasons ended early; empty if it was complete."""
    remedy: str = ""
    """The steps after which the resource starts in a simulation, as `hadoctor why` shows them first."""


class Reasons(NamedTuple):
    """The scheduler's answers for the resources of a cluster."""

    answers: Mapping[WhyDownQuestion, SchedulerAnswer] = {}
    why_not_asked: str = ""
    """Why the questions that are not in `answers` were not put to the scheduler."""

    @staticmethod
    def derived(_: Facts) -> Reasons:
        """Returns no answers. This is the default for inputs about which the scheduler was not asked."""
        return NOT_SEARCHED

    def of(self, question: WhyDownQuestion) -> SchedulerAnswer:
        return self.answers.get(question, SchedulerAnswer(why_incomplete=self.why_not_asked))


NOT_SEARCHED = Reasons()
