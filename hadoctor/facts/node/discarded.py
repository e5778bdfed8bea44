"""Configurations that Pacemaker found unusable at its start, and set aside."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import varying

FOLDER = "/var/lib/pacemaker/cib"


class DiscardedCib(NamedTuple):
    path: str
    modified: float
    """When it was last written, in seconds since the epoch."""
    resources: int
    """The number of its primitives."""
    complete: bool = True
    """Whether the XML is complete: a full disk can truncate it."""


@varying
class DiscardedCibs(NamedTuple):
    """Newest first."""

    files: tuple[DiscardedCib, ...] = ()
