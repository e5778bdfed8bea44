"""`hadoctor plan`: predicts what a change would do to a cluster. Repairs are planned in `repair/`.

The packages `pacemaker` and `corosync` each predict one part of the `Forecast`. `stop` predicts
what `diagnosis.stop` needs to say whether nodes may be stopped.

The scheduler gets two minutes for the change, and two more for the loss of nodes. To find the line behind
an action, hadoctor tries at most 100 sets of edits per commit.
"""

from __future__ import annotations

from enum import IntEnum
from typing import TYPE_CHECKING, NamedTuple, Protocol

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots
    from hadoctor.facts.subject import Subject
    from hadoctor.finding import Reported


class PlanOutcome(IntEnum):
    """How serious a change is. A forecast has the highest outcome of its parts."""

    HARMLESS = 0
    DISRUPTIVE = 1
    INCOMPLETE = 2
    """Some effects cannot be predicted."""
    REJECTED = 3
    """The real program would not accept the change."""

    @property
    def word(self) -> str:
        return self.name.lower()


class CurrentConfiguration(NamedTuple):
    """The current configuration, with which a change is compared."""

    name: str
    subjects: tuple[Subject, ...]
    """The inputs with their facts. For a file, these are the configurations in it. For a cluster, they are
    each node's configurations, followed by the node itself."""
    snapshots: Snapshots | None = None
    """The nodes of the cluster with their facts; None for a plain configuration file."""


class ForecastPart(Protocol):
    """The effects of a change on one program."""

    @property
    def outcome(self) -> PlanOutcome: ...


class Forecast(NamedTuple):
    """The predicted effects of a change on all programs."""

    change: str
    """The name of the input that has the change."""
    compared_with: str
    """The name of the current configuration, with which the change is compared."""
    parts: dict[str, ForecastPart]
    """By program, `pacemaker` or `corosync`; or the single part `stop`."""
    new_findings: tuple[Reported, ...] = ()
    """The findings that only the new configuration has."""
    removed: tuple[Reported, ...] = ()
    """The findings that only the current configuration has."""

    @property
    def outcome(self) -> PlanOutcome:
        return max(part.outcome for part in self.parts.values())
