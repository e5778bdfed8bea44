"""Evidence that no rule has judged: what changed before a problem began, and what differs."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple


class Kind(Enum):
    CHANGE = "change"
    DIFFERENCE = "difference"
    ORIGIN = "origin"
    """Who set something that may be intended, and when."""


class Lead(NamedTuple):
    """Unlike a finding, it does not change the exit code."""

    kind: Kind
    text: str
    """One short line, e.g. '/etc/hosts was edited 40 s before'."""
    node: str = ""
    """Empty if only one node was asked."""
    details: tuple[str, ...] = ()
    """Further lines, such as those of a diff."""
    time: float | None = None
    """Of a change, in seconds since the epoch."""


class Changed(NamedTuple):
    text: str
    state: bool = False
    """Whether it is how the cluster is doing, rather than how it is set up."""


class Comparison(NamedTuple):
    """A node against its own saved facts."""

    node: str
    path: str = ""
    """Of its saved facts; empty if there are none."""
    taken: float = 0.0
    differences: tuple[Changed, ...] = ()
    """The likeliest cause of the current problems first."""
    not_compared: tuple[str, ...] = ()
    """The parts that only one side knows."""
