"""Evidence that no rule has judged, such as the changes before a problem began and the differences between
nodes."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple


class HintKind(Enum):
    CHANGE = "change"
    DIFFERENCE = "difference"
    ORIGIN = "origin"
    """Who set something that may be intended, and when."""


class Hint(NamedTuple):
    """A change or difference that may explain a problem. Unlike a finding, it does not affect the exit
    code."""

    kind: HintKind
    text: str
    """One short line, e.g. '/etc/hosts was edited 40 s before'."""
    node: str = ""
    """The node that the hint is about; empty if only one node was examined."""
    details: tuple[str, ...] = ()
    """Further lines, such as those of a diff."""
    time: float | None = None
    """The time of a change, in seconds since the epoch."""
    is_related: bool = True
    """Whether it is about the same thing as the finding. Only a verbose report shows other hints."""


class FactDifference(NamedTuple):
    """One difference between a node and its saved facts."""

    text: str
    state: bool = False
    """Whether the difference is in the cluster's runtime state rather than in its configuration."""


class Comparison(NamedTuple):
    """The result of comparing a node with its own saved facts."""

    node: str
    path: str = ""
    """The path of the saved facts; empty if there are none."""
    taken: float = 0.0
    """When the saved facts were collected, in seconds since the epoch."""
    differences: tuple[FactDifference, ...] = ()
    """The differences, with the likeliest cause of the current problems first."""
    not_compared: tuple[str, ...] = ()
    """The parts that are known on only one side of the comparison."""
