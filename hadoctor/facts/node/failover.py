"""Defines what happens when a node is lost, and whether the other nodes can take over."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.node.start_obstacles import StartObstacle
from hadoctor.facts.stored_names import stored_as


class OutageCause(Enum):
    """Why a resource would run nowhere after the loss of a node."""

    CLUSTER = "cluster"
    """The remaining nodes have no quorum, cannot fence, or are not all available."""
    REPLICATION = "replication"
    FAILURE = "failure"
    """It has failed on the other nodes."""
    LEFTOVER = "leftover"
    """A move or ban has left a constraint."""
    INTENDED = "intended"
    """The configuration limits it to some nodes."""
    OTHER = "other"


class LostResource(NamedTuple):
    resource: str
    why: str
    cause: OutageCause = OutageCause.OTHER


class TakeoverTarget(NamedTuple):
    """A node that would start or promote a primitive."""

    resource: str
    node: str
    promotes: bool = False
    """Whether it already runs there, and only needs to be promoted."""


@stored_as(lost_node="lost")
class Failover(NamedTuple):
    """What happens when a node is lost, and whether the nodes that take over can do so."""

    lost_node: str
    targets: tuple[TakeoverTarget, ...] = ()
    down: tuple[LostResource, ...] = ()
    """The resources for which the scheduler finds no node."""
    obstacles: tuple[StartObstacle, ...] = ()
    """Why the targets would fail to start their resources, or would lose data."""
    unchecked: tuple[str, ...] = ()
    """What could not be checked, each with the reason."""

    @property
    def works(self) -> bool | None:
        """Returns whether everything would run again; None if nothing speaks against that, but a part was
        not checked."""
        return False if self.down or self.obstacles else None if self.unchecked else True


@ignored_when_comparing_snapshots
@stored_as(restart_obstacles="restarts")
class Takeovers(NamedTuple):
    """Whether the other nodes could take over after the loss of each node. It is the result of
    `scheduler.verdict.takeovers.check_takeovers`, as one node reports it."""

    node: str = ""
    """The node that reports it."""
    failovers: tuple[Failover, ...] = ()
    restart_obstacles: tuple[StartObstacle, ...] = ()
    """Why resources would not start again on the nodes where they run or have failed."""
    present_obstacles: tuple[StartObstacle, ...] = ()
    """What keeps running resources from serving their clients now."""
