"""A procedure: what a human is told to do, and what hadoctor can do of it."""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum
from typing import NamedTuple

from hadoctor.repair.rollout.actions import Rollout
from hadoctor.repair.step import Repair, Symptom


class Turn(Enum):
    """When a human should follow a procedure."""

    FIRST = "before the repairs"
    AFTER = "after the repairs"
    LATER = "when nothing is broken"


class Procedure(NamedTuple):
    """Instructions for a human. Only `--fix-cluster` carries some of them out."""

    title: str
    cures: tuple[Symptom, ...]
    why: str
    """Why it is not done automatically."""
    lines: tuple[str, ...]
    """The steps; a line that begins with `$ ` is a command."""
    turn: Turn = Turn.AFTER
    rollouts: tuple[Rollout, ...] = ()
    """What the lines were written from, if hadoctor can do it: the first one whose requirements hold."""
    deed: str = ""
    """The title when hadoctor carries it out, if `title` asks a human to decide."""
    repair: Repair | None = None
    """The same change as an ordinary repair, if it is one that `--fix` has always left to a human."""


def conditional(lines: Iterable[str]) -> list[str]:
    """Lines of a procedure without `$`: a human must first check the condition above them."""
    return [f"  {line[2:]}" if line.startswith("$ ") else line for line in lines]
