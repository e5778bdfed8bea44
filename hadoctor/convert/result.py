"""What can be converted, and what a conversion gives."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import NamedTuple

from hadoctor.source import Span

Messages = tuple[tuple[Span, str], ...]


class Converted(NamedTuple):
    text: str
    refusals: Messages = ()
    """Why the real program would not take the input, and what the text lacks."""
    notes: Messages = ()
    """What the user should know, although nothing is lost."""


class Configuration(NamedTuple):
    at: Span
    forms: Collection[str]
    convert: Callable[[str], Converted]
    refusals: Messages = ()
