"""`hadoctor plan`: predicts what a change would do to a cluster. Repairs are planned in `repair/`.

The packages `pacemaker` and `corosync` each predict one part of the `Forecast`. `stop` predicts
what `diagnosis.stop` needs to say whether nodes may be stopped. `drift` compares a cluster with its files.
`next_step` says how to apply the files afterwards. `runs` reads Ansible's variables and scripts as a whole
configuration.

The scheduler gets two minutes for the change, and two more for the loss of nodes. To find the line behind
an action, hadoctor tries at most 100 sets of edits per commit.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum, IntEnum
from typing import TYPE_CHECKING, NamedTuple, Protocol

from hadoctor.command import Instruction
from hadoctor.finding import Reported, Severity
from hadoctor.target import Target

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots
    from hadoctor.facts.subject import Subject

Rejection = Callable[[bytes, Target], str]
"""Returns why a release of corosync would not accept a file."""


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


class Failure(Enum):
    """A reason for the exit code 1. The values are those in JSON."""

    DISRUPTION = "disruption"
    BROKEN_FAILOVER = "broken-failover"
    NEW_ERROR = "new-error"
    DRIFT = "drift"


class CurrentConfiguration(NamedTuple):
    """The current configuration, with which a change is compared."""

    name: str
    subjects: tuple[Subject, ...]
    """The inputs with their facts. For a file, these are the configurations in it. For a cluster, they are
    each node's configurations, followed by the node itself."""
    snapshots: Snapshots | None = None
    """The nodes of the cluster with their facts; None for a plain configuration file."""
    has_compared_secrets: bool = False
    """Whether a secret in the CIBs is only hidden if it differs from those in the user's file."""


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
    """By program, `pacemaker` or `corosync`, after `drift` if that was checked; or the single part `stop`."""
    new_findings: tuple[Reported, ...] = ()
    """The findings that only the new configuration has."""
    removed: tuple[Reported, ...] = ()
    """The findings that only the current configuration has."""
    broken_failovers: tuple[str, ...] = ()
    """The nodes whose loss would leave resources down because of the change."""
    has_drift: bool | None = None
    """Whether the cluster is known to differ from the files; None if that was not the question."""
    apply: tuple[Instruction, ...] = ()
    """How to make the change. A step without commands is a remark."""

    @property
    def outcome(self) -> PlanOutcome:
        return max(part.outcome for part in self.parts.values())

    @property
    def failures(self) -> tuple[Failure, ...]:
        """Returns the reasons for the exit code 1. A rejected or incomplete plan has another code,
        unless it has found drift."""
        if self.has_drift is not None:
            return (Failure.DRIFT,) if self.has_drift else ()
        if self.outcome > PlanOutcome.DISRUPTIVE:
            return ()
        applies = {
            Failure.DISRUPTION: self.outcome is PlanOutcome.DISRUPTIVE,
            Failure.BROKEN_FAILOVER: bool(self.broken_failovers),
            Failure.NEW_ERROR: any(new.severity is Severity.ERROR for new in self.new_findings),
        }
        return tuple(failure for failure, is_true in applies.items() if is_true)
