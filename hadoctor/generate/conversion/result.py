"""Defines what can be converted, and what a conversion gives."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import NamedTuple

from hadoctor.source import Span

Messages = tuple[tuple[Span, str], ...]
"""Messages for the user, each with its place in the input."""


class Converted(NamedTuple):
    """The result of a conversion."""

    text: str
    refusals: Messages = ()
    """The reasons why the real program would reject the input, and the parts that are missing from
    `text`."""
    notes: Messages = ()
    """Remarks for the user that do not mean that anything was lost."""


class Convertible(NamedTuple):
    """A configuration in an input: its location, the formats that it supports, and a function that converts
    it."""

    at: Span
    formats: Collection[str]
    """The names of the output formats, such as `json`."""
    convert: Callable[[str], Converted]
    """Converts the configuration to the format with the given name."""
    warnings: Messages = ()
    """Warnings that apply to every format; `convert.convert` adds them to the
    result."""
