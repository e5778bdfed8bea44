"""Defines why and how a change is refused. It also runs on the nodes, under Python 3.6."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from hadoctor.repair.work.step import Harm

OR_FROM_A_WORKSTATION = "    # from a workstation, add --on NODE"
"""Follows a command with --all in a way forward, as the gate does not know where its user is."""
WITH_SSH = ("With ssh, hadoctor can check this:", "  hadoctor diagnose --all --fix")
"""Begins a way forward, and is left out for a user whose ssh has just failed."""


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
