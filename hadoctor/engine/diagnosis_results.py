"""The parts of a `Report` that `diagnosis/` provides: causes, incidents, planned work and coverage."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from hadoctor.facts.logs.incidents import History, Incident
    from hadoctor.finding import Reported
    from hadoctor.hint import Hint
    from hadoctor.scheduler.transition import ClusterAction


class Cause(NamedTuple):
    """A warning or error that no other finding explains."""

    finding: Reported
    consequences: tuple[Reported, ...] = ()
    """The consequences of the finding, the most severe first."""
    leads: tuple[Hint, ...] = ()
    """Hints at what is behind the finding, the most informative first."""
    incident: Incident | None = None
    """The incident in the logs whose effects the findings show."""
    earlier_stops: tuple[Incident, ...] = ()
    """The orderly stops before `incident` that explain why further nodes of the findings are down."""
    is_suspect: bool = False
    """Whether it is a defect in the setup of a resource that is in trouble now."""
    steps: tuple[str, ...] = ()
    """The title and the lines of a procedure that ends it, if that takes several nodes."""

    @property
    def orderly_stops(self) -> tuple[Incident, ...]:
        if self.incident and self.incident.is_orderly:
            return self.incident, *self.earlier_stops
        return self.earlier_stops

    @property
    def findings(self) -> tuple[Reported, ...]:
        return self.finding, *self.consequences


class PlannedState(NamedTuple):
    """A node that somebody has taken out of service."""

    node: str
    state: str
    """`maintenance`, `standby` or `stopped`."""
    since: float | None = None
    """When that began, in seconds since the epoch; None if that is unknown."""
    age: float | None = None
    """The seconds from then until the facts were collected."""
    exact: bool = False
    """Whether `since` is the beginning. Otherwise the state may be older."""


class Unmet(NamedTuple):
    """Something that `diagnose --wait` is waiting for."""

    condition: str
    """The name of an invariant, or `reachable`, `idle` or `replicas`."""
    text: str
    was_checked: bool = True
    node: str = ""
    resource: str = ""
    awaits_monitor: bool = False
    """Whether it holds according to an agent, whose last monitor may have run before the wait began."""


class Wait(NamedTuple):
    """The result of `diagnose --wait`. The cluster is ready if nothing is missing."""

    seconds: float
    missing: tuple[Unmet, ...]
    unchecked: tuple[str, ...] = ()
    """What the result does not cover."""


class UnexaminedNode(NamedTuple):
    """A node that only the other nodes have described."""

    name: str
    services: tuple[str, ...] = ()
    """The services that run there according to Pacemaker."""
    needs_all: bool = False
    """Whether `diagnose --all` would examine it."""


class Unproven(NamedTuple):
    """A running resource for which nothing shows that clients are served."""

    resource: str
    node: str
    why: str
    needs_all: bool = False
    """Whether `diagnose --all` would examine its node."""
    has_turned_away: bool = False
    """Whether the service has just turned a client away there, which is worth saying in any case."""


class Coverage(NamedTuple):
    """What a diagnosis does not cover. See `diagnosis/coverage.py`."""

    unexamined: tuple[UnexaminedNode, ...] = ()
    caveats: tuple[str, ...] = ()
    """What saved facts or support bundles lack, in sentences."""
    is_excerpt: bool = False
    """Whether the input is pasted text."""
    without_replica: tuple[str, ...] = ()
    """The promoted resources whose replicas are all known to be unfit to take over."""
    unproven: tuple[Unproven, ...] = ()


class Account(NamedTuple):
    """What has happened in a cluster, and what it is doing now. See `diagnosis/incident_causes.py` and
    `diagnosis/current_transition.py`."""

    incident: Incident | None = None
    """The incident behind the first cause that has one, or else the main one of `history`."""
    history: History | None = None
    recent: str = ""
    """A line about an incident that no finding describes."""
    headline: str = ""
    """A line about the running transition, or about a node that was lost a moment ago."""
    lost: tuple[str, ...] = ()
    """The lost nodes that the headline is about."""
    moves: tuple[ClusterAction, ...] = ()
    """The actions on services that are under way or planned."""
