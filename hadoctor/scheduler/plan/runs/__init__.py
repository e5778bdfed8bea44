"""Reads a *run* as a whole Pacemaker configuration: the variables of the Ansible role `ha_cluster`, or a
script or playbook with `--load replace`. The user starts a run, so it is predicted literally, and `apply`
never takes it.

* `role` reads the role's variables, from the files that `role_files` chooses. `script` reads commands.
* `unknown_values` finds the values that are not in the files, and `completion` takes them from the cluster.

This module has the types."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.facts.subject import Subject
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element

UnknownValues = dict[Element, list[str]]
"""The names of the attributes that have a made-up value, by their elements."""


class RunKind(Enum):
    ROLE = "role"
    PLAYBOOK = "playbook"
    SCRIPT = "script"


class Run(NamedTuple):
    kind: RunKind
    subject: Subject
    """The configuration that it builds."""
    files: tuple[Source, ...]
    unknown: UnknownValues
    with_misspellings: tuple[Subject, ...] = ()
    """The syntax of each file in which a name of the role is misspelt."""


class UnknownRunError(Exception):
    """It is unknown which resources, constraints or settings exist after a run. Nothing is compared then,
    because whatever is unknown would seem to be removed."""

    def __init__(self, why: str, at: Span | str) -> None:
        if isinstance(at, Span):
            place = original_span(at)
            at = f"{place.source.name}:{place.line}"
        super().__init__(f"{at}: {why}")


UNKNOWN_STRUCTURE = "a variable decides which resources or settings exist, and its value is unknown"
