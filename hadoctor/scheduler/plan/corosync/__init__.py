"""Predicts what a change of corosync.conf needs and does. This module has the types of the result.

* `predict` is the entry point.
* `current_state` finds the settings that corosync uses now, and `pcs_commands` those after a script.
* `steps` orders the steps of the rollout, and `notes` adds warnings and advice."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import (
    AUTHKEY_OPTIONS,
    CIPHER_OPTIONS,
    NODE_PATH,
    CorosyncChange,
    Requires,
)
from hadoctor.scheduler.plan import PlanOutcome
from hadoctor.source import Source

_RING_OPTIONS = ("quorum.", *AUTHKEY_OPTIONS, *CIPHER_OPTIONS)


class CorosyncAction(Enum):
    """What the administrator does in one step of the rollout."""

    COPY_KEY = "copy-key"
    COPY = "copy"
    STOP = "stop"
    RELOAD = "reload"
    RESTART = "restart"
    START = "start"
    STOP_DEVICE = "stop-device"
    START_DEVICE = "start-device"


class StepQuorum(NamedTuple):
    """The votes at the worst moment of a step."""

    votes: int
    needed: int
    """The votes that quorum requires."""
    holds: bool
    """Whether the nodes have quorum. A tie breaker can keep it with one vote less than needed."""


class CorosyncStep(NamedTuple):
    """One step of the rollout, and the nodes on which it is done."""

    action: CorosyncAction
    nodes: tuple[str, ...]
    """Empty if the file lists no nodes."""
    quorum: StepQuorum | None = None
    """None if the votes are not counted for this step."""


class CorosyncNote(NamedTuple):
    """A warning or advice about the change."""

    kind: str
    """A fixed word for programs, such as `config-version`."""
    text: str
    """`{}` is replaced by the nodes."""
    nodes: tuple[str, ...] = ()
    disrupts: bool = False
    """Whether the note alone makes the change disruptive."""


class ProxmoxState(NamedTuple):
    """What the steps depend on, in a cluster of Proxmox VE."""

    is_writable: bool
    """Whether /etc/pve can be written, so that it passes the new file on."""
    has_watchdog: bool
    """Whether the HA manager is active, or that is not known."""


class CorosyncPlan(NamedTuple):
    """The edits of a new corosync.conf, and the steps that put them into effect."""

    release: str = ""
    """The release of corosync."""
    running: bool = False
    """Whether the settings of a running daemon were compared, and not only a file."""
    edits: tuple[CorosyncChange, ...] = ()
    required_action: Requires = Requires.NOTHING
    """What the change as a whole needs to take effect."""
    steps: tuple[CorosyncStep, ...] = ()
    notes: tuple[CorosyncNote, ...] = ()
    rejected: str = ""
    """Why corosync does not start with the new file."""
    unknown: tuple[str, ...] = ()
    """What could not be predicted."""
    text: Source | None = None
    """The new file, which pcs commands may have made."""
    proxmox: ProxmoxState | None = None
    before: Corosync | None = None
    after: Corosync | None = None
    """The new configuration, if corosync accepts it."""

    @property
    def with_new_votes(self) -> Corosync | None:
        """Returns the new configuration, if an edit can change whether the nodes have quorum."""
        changes_votes = any(edit.key == NODE_PATH or "quorum" in edit.key for edit in self.edits)
        return self.after if changes_votes else None

    @property
    def must_pause_ha(self) -> bool:
        """Returns whether the steps can cost a node its quorum, while a watchdog would then reset it."""
        risky = (CorosyncAction.STOP, CorosyncAction.RESTART, CorosyncAction.STOP_DEVICE)
        changes_ring = any(edit.key.startswith((NODE_PATH, *_RING_OPTIONS)) for edit in self.edits)
        may_cost_quorum = any(step.action in risky for step in self.steps) or changes_ring
        return bool(self.proxmox and self.proxmox.has_watchdog) and (
            may_cost_quorum or self.loses_quorum
        )

    @property
    def loses_quorum(self) -> bool:
        return any(step.quorum and not step.quorum.holds for step in self.steps)

    @property
    def outcome(self) -> PlanOutcome:
        if self.rejected:
            return PlanOutcome.REJECTED
        if self.unknown:
            return PlanOutcome.INCOMPLETE
        stops = any(
            step.action in (CorosyncAction.STOP, CorosyncAction.RESTART) for step in self.steps
        )
        if stops or self.loses_quorum or any(note.disrupts for note in self.notes):
            return PlanOutcome.DISRUPTIVE
        return PlanOutcome.HARMLESS
