"""Defines the ways in which a node can go, and the objections to that."""

from __future__ import annotations

from enum import Enum, auto
from typing import NamedTuple


class Risk(Enum):
    """What an objection is about. The comments name its subject."""

    NOT_READY = auto()  # none
    """The cluster is busy or broken, or no other node is online."""
    FINDING = auto()  # the code of the rule
    QUORUM = auto()  # none
    WATCHDOG = auto()  # the node that SBD resets
    DLM = auto()  # the node
    FENCING = auto()  # the node that can no longer be fenced
    REBOOT = auto()  # the node whose next boot does harm
    TRANSITION = auto()  # the node that is fenced, if any
    """The scheduler fences a node, or does not finish."""
    OUTAGE = auto()  # the resource
    LOCKED = auto()  # none
    """shutdown-lock keeps resources down."""
    UNMANAGED = auto()  # none
    FAILED_STOP = auto()  # the resource
    TAKEOVER = auto()  # the resource that would not work on the remaining nodes
    REPLICA = auto()  # the resource that would lose data, or its primary
    REJOIN = auto()  # the resource whose primary does not come back as a replica


RISKS_OF_LEAVING = frozenset(
    {Risk.QUORUM, Risk.WATCHDOG, Risk.DLM, Risk.FENCING, Risk.REBOOT, Risk.LOCKED}
)
"""A mere standby does not have these."""


class Objection(NamedTuple):
    """A reason not to stop a node."""

    risk: Risk
    subject: str
    text: str


class StopKind(Enum):
    """How a node goes."""

    SHUTDOWN = auto()
    """It stops for planned work, and may be rebooted."""
    DRILL = auto()
    """It goes on standby, to show that it could stop. So all that speaks against a shutdown counts."""
    DRAIN = auto()
    """It goes on standby for a shutdown. Unlike a mere test, that may be needed in a cluster with faults."""
    LOSS = auto()
    """It fails without warning."""
    STANDBY = auto()
    """It hands its resources over for a repair."""
    RESTART = auto()
    """Its Pacemaker stops for a repair, without a standby before."""
    RECOVERY = auto()
    """It hands its resources over to undo or complete a repair, which only a loss of data may prevent."""

    @property
    def risks(self) -> frozenset[Risk]:
        """Returns the risks that speak against this kind of stop."""
        return _RISKS[self]

    @property
    def is_repair(self) -> bool:
        return self in (StopKind.STANDBY, StopKind.RESTART, StopKind.RECOVERY)


# A repair is for a broken cluster, and reboots nothing. Its votes and daemons depend on its earlier steps,
# so the gate follows those, and asks `daemons` when corosync is to stop.
_HANDOVER = frozenset(
    {Risk.FENCING, Risk.OUTAGE, Risk.UNMANAGED, Risk.FAILED_STOP, Risk.TAKEOVER, Risk.REPLICA}
)
_RISKS = {
    # For a shutdown, a primary that does not rejoin is part of what the reboot brings.
    StopKind.SHUTDOWN: frozenset(Risk) - {Risk.REJOIN},
    StopKind.DRILL: frozenset(Risk),
    StopKind.DRAIN: frozenset(Risk) - {Risk.REJOIN, Risk.LOCKED},
    # The simulation of a loss shows what quorum and fencing do to the resources.
    StopKind.LOSS: frozenset({Risk.WATCHDOG, Risk.DLM, Risk.OUTAGE, Risk.TAKEOVER, Risk.REPLICA}),
    StopKind.STANDBY: _HANDOVER,
    StopKind.RESTART: _HANDOVER | {Risk.LOCKED},
    StopKind.RECOVERY: frozenset({Risk.REPLICA}),
}
