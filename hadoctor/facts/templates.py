"""Defines the fact about a template: a text with placeholders. The real configuration is unknown, so the
rules check sample renderings, which are called readings."""

from __future__ import annotations

from enum import Flag, auto
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts.subject import Subject
from hadoctor.finding import Finding, Unchecked
from hadoctor.source import Span

if TYPE_CHECKING:
    from hadoctor.syntax.derived import DerivedSource


Ranges = list[tuple[int, int]]
"""Offsets in the text with the placeholders."""


class Topic(Flag):
    """A part of a Pacemaker configuration that an unknown word may change."""

    LOCATIONS = auto()
    RELATIONS = auto()
    """Constraints of any kind, and the members of groups and clones."""
    SETTINGS = auto()
    """The agents, parameters, meta attributes and operations of resources."""
    SWITCHES = auto()
    """Whether resources are enabled and managed."""
    FENCE_DEVICES = auto()
    ANYTHING = auto()


class Doubt(NamedTuple):
    """What an unknown word may change outside its own statement."""

    topics: Topic
    resources: frozenset[str] = frozenset()
    """The ids of the resources to which that is limited; empty if it is not limited."""


class Reading(NamedTuple):
    """A sample rendering of a template: with made-up values for the placeholders, and with one branch of
    each condition. `included` has the ranges of the chosen branches."""

    subject: Subject
    text: DerivedSource
    included: Ranges
    placeholder_by_name: dict[str, str]
    """The placeholder behind each made-up name."""

    def place(self, at: Span) -> Span | None:
        """Returns the same place in the template; None if the place is in another file."""
        return self.text.place_in_base(at)


class Template(NamedTuple):
    """A text with placeholders, and its sample renderings."""

    placeholder_finding: Finding | Unchecked | None
    """What to report about the placeholders; None if `AlteredConf` or `PacemakerFile` already
    reports it."""
    readings: tuple[Reading, ...]
    literal_subject: Subject | None
    """If the text may be a finished configuration: the text as its program would read it, with the
    placeholders taken literally."""
    branches: list[tuple[int, dict[str, bool]]]
    """The offset of each piece of text, with the conditions that it depends on."""
    placeholder_ranges: Ranges
    """The words and values with placeholders, except for those in `name_ranges`."""
    dependent_ranges: Ranges
    """The options and statements whose meaning depends on the placeholders."""
    incomplete: bool
    """Whether it may have more statements or references than the readings show."""
    is_only_loaded_rendered: bool
    """Whether only the text that is rendered from it is ever loaded."""
    name_ranges: Ranges = []  # noqa: RUF012 never changed
    """The names of resources that have placeholders, or that a placeholder may define. Only their spelling is
    unknown."""
    doubts: frozenset[Doubt] = frozenset()
    """What may be different from the readings, if it is `incomplete`."""
    setting_ranges: Ranges = []  # noqa: RUF012 never changed
    """Those `dependent_ranges` that are one option, of which only the value is unknown."""
    repeated_ranges: Ranges = []  # noqa: RUF012 never changed
    """The text that a loop prints in each of its rounds."""
    open_ranges: Ranges = []  # noqa: RUF012 never changed
    """The words with placeholders that may be a keyword, an option or any number of words."""
    bare_header: Span | None = None
    """A tag `{{ ansible_managed }}` that is not in a comment."""
    unknown_values: frozenset[str] = frozenset()
    """The different placeholders, as they are written."""
