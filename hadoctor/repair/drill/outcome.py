"""The result of a drill."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.node.cluster import Failure
from hadoctor.repair.drill.poll import Silence
from hadoctor.scheduler.moves import Down, Move


class Trip(NamedTuple):
    """A move that was actually observed."""

    move: Move
    seconds: float | None
    """The time from the change until arrival; None if it was not observed."""


class Leg(NamedTuple):
    """One half of a drill: putting the node on standby, or bringing it back."""

    seconds: float
    """The time until the cluster had settled."""
    trips: tuple[Trip, ...]
    down: tuple[Down, ...]
    """Resources that ran before the drill and are now down."""
    failures: tuple[Failure, ...] = ()
    """Actions that failed during this time."""


class Gap(NamedTuple):
    """How long a floating IP did not answer."""

    resource: str
    address: str
    away: Silence | None = None
    """While the node went on standby. None if unknown, with the reason in `why`."""
    back: Silence | None = None
    seen_from: str = ""
    """The node that sent the requests, and whether it had the address itself."""
    why: str = ""


class Outcome(NamedTuple):
    node: str
    away: Leg | None = None
    """None if the drill did not get that far."""
    back: Leg | None = None
    gaps: tuple[Gap, ...] = ()
    elsewhere: tuple[Move, ...] = ()
    """Resources that ended up on another node than before."""
    aborted: str = ""
    """Why it was aborted; the node was brought back online."""
    refused: str = ""
    """Why it was refused, so that nothing was changed."""
    stuck: str = ""
    """Why the node could not be brought back online."""
    problems: tuple[str, ...] = ()
    """Remaining problems at the end."""

    @property
    def passed(self) -> bool:
        return not (self.aborted or self.refused or self.stuck or self.problems)
