"""Defines what the gate predicts about a change, and what a user accepts with it."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.repair.observe.health import (
    Approval,
    LiveLoss,
    LossKind,
)
from hadoctor.repair.work.refusal import Unmet
from hadoctor.repair.work.step import ClusterEvent, Disruption

_RESOLVE_FIRST = (
    "Resolve that first. This shows the state of all nodes:",
    "  hadoctor diagnose --all",
)


_OUTDATED_PEERS = (
    "The others may run with older settings than their files. Run this there, and decline ssh:",
    "  hadoctor diagnose --fix",
    "Or check that corosync.conf and the key are the same everywhere. Then stop the cluster on all nodes,"
    " which stops its services, and repair again.",
)


class Unchecked(NamedTuple):
    """What only ssh could show about a join, which is allowed all the same."""

    text: str
    is_grave: bool = False
    """Whether a person is asked for ssh first."""


class Prediction(NamedTuple):
    lines: tuple[str, ...] = ()  # what will happen, for the user to read
    losses: frozenset[LiveLoss] = frozenset()
    """The losses at any time during the change."""
    lasting_losses: tuple[LiveLoss, ...] = ()
    """The losses that remain at its end."""
    objections: tuple[str, ...] = ()
    applies: bool = True
    """Whether the rollout's requirements hold. If not, another rollout of the procedure may apply."""
    isolated_nodes: frozenset[str] = frozenset()
    """The nodes that start corosync, but do not join the others."""
    joining: frozenset[str] = frozenset()
    """The nodes that gain members."""
    unsafe_stops: tuple[str, ...] = ()
    """Those objections that are about the stop or standby of a node."""
    affected: frozenset[str] = frozenset()
    """The primitives that are stopped, moved, demoted or reloaded at any time."""
    risk: str = ""
    """What the user must accept in so many words, although nothing is lost."""
    unmet: tuple[Unmet, ...] = ()
    """Those objections that are preconditions of an event."""
    unchecked: tuple[Unchecked, ...] = ()
    checked_events: frozenset[ClusterEvent] = frozenset()

    def permits(self, events: frozenset[ClusterEvent]) -> bool:
        return not self.objections and events <= self.checked_events

    @property
    def way_forward(self) -> tuple[str, ...]:
        """Returns what the user can do about the objections."""
        if self.unmet:
            return self.unmet[0].way_forward
        return _OUTDATED_PEERS if self.isolated_nodes else _RESOLVE_FIRST

    @property
    def refusals(self) -> tuple[str, ...]:
        """Returns each objection on one line with the first way forward."""
        ways = {item.why: item.way_forward for item in self.unmet}
        return tuple(
            f"{why}. {' '.join(map(str.strip, ways.get(why, _RESOLVE_FIRST)[:2]))}"
            for why in self.objections
        )

    def approval(self, disruption: Disruption) -> Approval:
        """Returns what a user accepts with this prediction, for the time of the change."""
        return Approval(disruption, self.losses, self.affected)

    def final_approval(self, disruption: Disruption) -> Approval:
        """Returns what a user accepts with this prediction, for the verification at its end."""
        fencings = (loss for loss in self.losses if loss.kind is LossKind.FENCED)
        return Approval(disruption, frozenset((*self.lasting_losses, *fencings)), self.affected)

    @property
    def interrupts(self) -> bool:
        return any(loss.kind not in (LossKind.LINK, LossKind.FENCING) for loss in self.losses)

    @property
    def disruption(self) -> Disruption:
        return Disruption.FAILOVER if self.interrupts else Disruption.NONE
