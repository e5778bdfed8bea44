"""Everything besides the object itself that affects how it is printed."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.target import Target


class UnprintableError(Exception):
    """The crm language cannot express it, or the shell crashes on it."""


class Look(NamedTuple):
    crmsh: Target
    nodes: tuple[str, ...] = ()
    """The names of the cluster's nodes, sorted."""
    references: Mapping[str, str] = {}
    """The ids that the shell has seen referenced, each with the kind of list."""
    masked: bool = False
    """True if the output is for people: secrets are replaced by stars."""

    def referenced(self, kind: str, identity: str | None) -> bool:
        return identity is not None and self.references.get(identity) == kind


def need(value: str | None) -> str:
    """A value that the notation requires."""
    if value is None:
        raise UnprintableError
    return value
