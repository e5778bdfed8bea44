"""Says how much of a diagnosis is shown."""

from __future__ import annotations

from enum import Enum, auto


class Detail(Enum):
    SHORT = auto()
    """The first cause with its best evidence, and the message of each other problem."""
    FULL = auto()
    """All causes with their evidence and consequences."""
    VERBOSE = auto()
    """Also all hints, the info findings and the skipped checks."""
