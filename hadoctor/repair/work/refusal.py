"""Defines why and how a change is refused. It also runs on the nodes, under Python 3.6."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from hadoctor.command import Command, instruction, sh
from hadoctor.repair.work.step import Harm

WITH_SSH = (
    instruction(
        "With SSH, hadoctor can check this", sh("hadoctor diagnose --all --fix"), needs_ssh=True
    ),
)
"""Begins a way forward, and is left out for a user whose ssh has just failed."""


def or_from_a_workstation(command: Command) -> Command:
    """Adds a comment to a command with --all, as the gate does not know where its user is."""
    return sh("{}    # from a workstation, add --on NODE", command)


class Unmet(NamedTuple):
    """A precondition that does not hold, or that could not be read."""

    why: str
    way_forward: tuple[str, ...]
    """Sentences, and indented commands."""
    needs_ssh: bool = False
    cibs_to_set_aside: tuple[str, ...] = ()
    """The nodes without whose CIBs it would hold."""
    risk: str = ""
    """If only a fact is missing: the risk that a person may accept instead of being refused."""
    harm: Harm = Harm.OTHER
    subjects: tuple[str, ...] = ()
    """The resources or nodes that its risk is about."""
    resources: tuple[str, ...] = ()
    """The resources that somebody has changed by hand. Its way forward also ends their findings."""


class RefusedError(Exception):
    """Nothing was done because the state is not as expected. The message says why, in lower case."""


def refuse_any(objections: Iterable[str]) -> None:
    """Raises RefusedError with the first objection, if there is one."""
    for why in objections:
        raise RefusedError(why)
