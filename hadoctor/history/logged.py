"""The events in the logs of one node, and the time that these logs cover."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.logs.events import Event


class Covered(NamedTuple):
    """A stretch of one log with lines of any kind. Between two stretches, the log is silent."""

    origin: str
    """As in `Event`."""
    first: float
    last: float


class NodeLog(NamedTuple):
    node: str
    events: tuple[Event, ...]
    """In order of time, by the node's own clock. Several logs may have the same event."""
    covered: tuple[Covered, ...] = ()
    zone: int | None = None
    """In seconds east of UTC. If it is unknown, times without a zone were read as UTC."""
    names: Mapping[str, str] = {}
    """The names of the nodes by ID, if a corosync.conf is at hand."""
