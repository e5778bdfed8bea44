"""A text with placeholders as a fact. Its configuration is unknown; the rules check its readings."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts.subject import Subject
from hadoctor.finding import Finding, Unchecked
from hadoctor.source import Span

if TYPE_CHECKING:
    from hadoctor.syntax.derived import Derived

Ranges = list[tuple[int, int]]
"""Offsets in the text with the placeholders."""


class Reading(NamedTuple):
    """The text with stand-ins, and with one branch of each condition."""

    subject: Subject
    text: Derived
    included: Ranges
    names: dict[str, str]
    """The placeholder behind each made-up name."""

    def place(self, at: Span) -> Span | None:
        """The same place in the text with the placeholders; None if it is in another file."""
        return self.text.place_in_base(at)


class Template(NamedTuple):
    answer: Finding | Unchecked | None
    """What to say about the placeholders; None if the fact about altered texts says it."""
    readings: tuple[Reading, ...]
    literal: Subject | None
    """For a finished configuration: the text as its program would read it."""
    branches: list[tuple[int, dict[str, bool]]]
    """Where each piece of text begins, and the conditions that it is under."""
    unknown: Ranges
    """The words and values with placeholders, and the names that those may define."""
    near: Ranges
    """The options and statements whose meaning depends on them."""
    incomplete: bool
    """Whether it may have more statements or references than the readings show."""
    rendered: bool
    """Whether only the text that is rendered from it is ever loaded."""
