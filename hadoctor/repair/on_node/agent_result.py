"""Defines what a node's agent answers about a repair or its undo. It also runs on the nodes, under
Python 3.6."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple


class Status(Enum):
    WAITING = "waiting"
    """The repair is applied, but not yet confirmed."""
    KEPT = "kept"
    UNCHANGED = "unchanged"
    UNDONE = "undone"
    STUCK = "stuck"  # the rollback or the undo has failed
    HELD = "held"
    """A drill's standby stays, because its end could do harm."""
    LOST = "lost"
    """The connection ended before the node had reported the result."""


class Result(NamedTuple):
    status: Status
    why: str = ""
    entry: str = ""
    """The ID of the repair in the node's journal."""
    backup: str = ""
    """The path of the journal's copy of the first replaced file."""


class DrillResult(Enum):
    """The values of the field `drill` in the system log."""

    PASSED = "passed"
    FAILED = "failed"
    ABORTED = "aborted"
