"""Defines the facts about configurations that Pacemaker found unusable at its start, and set aside."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import ignored_when_comparing_snapshots

CIB_FOLDER = "/var/lib/pacemaker/cib"


class DiscardedCib(NamedTuple):
    """A CIB file that Pacemaker has set aside."""

    path: str
    modified: float
    """When it was last written, in seconds since the epoch."""
    resources: int
    """The number of its primitives."""
    complete: bool = True
    """Whether the XML is complete: a full disk can truncate it."""


@ignored_when_comparing_snapshots
class DiscardedCibs(NamedTuple):
    """The discarded CIB files, newest first."""

    files: tuple[DiscardedCib, ...] = ()
