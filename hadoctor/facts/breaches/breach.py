"""Defines what the check of an invariant yields."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple, TypeVar

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.facts import Facts, Unknown
from hadoctor.finding import Severity
from hadoctor.thing import Thing

T = TypeVar("T")
CRM_MON, QUORUMTOOL = sh("crm_mon -1 -r"), sh("corosync-quorumtool -s")


class Breach(NamedTuple):
    """A fact that breaks an invariant. It is also the data of the finding that reports it."""

    text: str
    command: str
    """The command that shows it."""
    explained_by: Condition = Condition.NONE
    """A finding that shows or causes one of these conditions makes a separate finding unnecessary."""
    about: tuple[Thing, ...] = ()
    severity: Severity = Severity.ERROR
    age: float = 0.0
    """For a series of failures, the seconds since the last one."""


def known_or_none(facts: Facts, kind: type[T]) -> T | None:
    """Returns a fact, or None if it is unknown."""
    fact = facts.get(kind)
    return None if isinstance(fact, Unknown) else fact


CheckResults = Iterator[Breach | Unknown | str]
"""What each check yields: the breaches that the known facts show; an `Unknown` if it cannot decide for a
reason other than a missing `ClusterPart` (`_observe` adds those); a text if the invariant does not apply."""
