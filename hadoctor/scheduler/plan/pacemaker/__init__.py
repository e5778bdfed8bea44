"""Predicts what a change would make Pacemaker do. This module has the types of the result.

* `predict` is the entry point. `proposed_change` decides whether a text replaces the configuration or adds
  to it, and `load_text` applies it. `as_applied` builds what `hadoctor apply` would make of a whole file,
  and `forgotten_parameters` finds what it must stop before a change.
* `commands` lists the commands of a script, and `script` goes through them, except for the
  `harmless_commands`.
* `crm`, `pcs` and `pacemaker_tools` apply each command to a `draft`, which is the configuration before it is
  committed. `object_edits` and `operations` have the changes that they make.
* `simulated_cluster` takes each commit. `reaction` simulates it, and `action_causes` finds the edits that
  cause each action.
* `simulated_status` does what agents and the controller would do between two transitions.
* `failover` compares the loss of each node before and after the change."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.scheduler.plan import PlanOutcome
from hadoctor.scheduler.verdict import Verdict
from hadoctor.source import Span


class ActionKind(Enum):
    FENCE = "fence"
    DEMOTE = "demote"
    STOP = "stop"
    RESTART = "restart"
    MOVE = "move"
    MIGRATE = "migrate"
    RELOAD = "reload"
    START = "start"
    PROMOTE = "promote"

    @property
    def interrupts_service(self) -> bool:
        """Returns whether the action can interrupt a service."""
        return self not in (ActionKind.RELOAD, ActionKind.START, ActionKind.PROMOTE)


class PredictedAction(NamedTuple):
    """An action that the cluster would take on a resource or node."""

    kind: ActionKind
    resource: str
    """A primitive; empty if a node is fenced."""
    node: str
    to: str = ""
    """The node that it moves to."""


class LoadMode(Enum):
    """How a text is applied to the current configuration."""

    REPLACE = "replace"
    UPDATE = "update"
    COMMANDS = "commands"


class ConfigurationEdit(NamedTuple):
    """One difference between the old and the new configuration."""

    text: str
    """A description for people, which never contains a secret."""
    at: Span
    """The position of the edit. For an object that the new configuration leaves out, its position in the
    old one."""


class ActionCause(NamedTuple):
    """A set of edits that together cause these actions, and from which no edit can be left out."""

    edits: tuple[ConfigurationEdit, ...]
    actions: tuple[PredictedAction, ...]
    links: dict[str, str]
    """Maps resources that were not edited to how they depend on another resource that has an action."""
    later_actions: frozenset[PredictedAction] = frozenset()
    """The actions that follow in a later transition."""
    minimal: bool = True
    """False if the search did not narrow the edits down."""


class Effects(NamedTuple):
    """The effects of one commit, or of the end of maintenance."""

    actions: tuple[PredictedAction, ...] = ()
    causes: tuple[ActionCause, ...] = ()
    """An action appears in several causes if each of them is enough to cause it."""
    harmless: tuple[ConfigurationEdit, ...] = ()
    """The edits that cause no action."""


class PredictionNote(NamedTuple):
    """A message for the user, with the position that it is about."""

    text: str
    at: Span | None = None


class Orphan(NamedTuple):
    """A resource that leaves the configuration, but keeps running."""

    resource: str
    nodes: tuple[str, ...]


class PacemakerPrediction(NamedTuple):
    """The predicted effects of a change on Pacemaker."""

    mode: LoadMode
    program: str = ""
    """The scheduler and its version."""
    commits: tuple[Effects, ...] = ()
    """The effects of each commit, in order."""
    effects_after_maintenance: Effects = Effects()
    """What the change would add when maintenance ends and all resources are managed again."""
    pending: tuple[PredictedAction, ...] = ()
    """What the cluster would do without the change."""
    rejected: tuple[PredictionNote, ...] = ()
    """Why the real program would refuse the change, or some of its commands."""
    unknown: tuple[PredictionNote, ...] = ()
    """What could not be predicted."""
    warnings: tuple[PredictionNote, ...] = ()
    assumed: tuple[str, ...] = ()
    """The assumptions on which the prediction rests."""
    verdict: Verdict | None = None
    """Whether the cluster survives the loss of each node afterwards."""
    losses_survived_before: frozenset[str] | None = None
    """The nodes whose loss the cluster survived before the change. None if that was not simulated, because
    the cluster survives every loss afterwards.
    """
    broken_failovers: tuple[str, ...] = ()
    """The nodes whose loss would leave resources down because of the change. A standby or maintenance
    mode neither counts as such a change, nor hides one."""
    orphans: tuple[Orphan, ...] = ()
    """The removed resources that the cluster will not stop, not even after maintenance."""

    @property
    def actions(self) -> tuple[PredictedAction, ...]:
        return tuple(action for commit in self.commits for action in commit.actions)

    @property
    def outcome(self) -> PlanOutcome:
        if self.rejected or self.unknown:
            return PlanOutcome.REJECTED if self.rejected else PlanOutcome.INCOMPLETE
        disturbs = bool(self.orphans) or any(
            action.kind.interrupts_service
            for action in (*self.actions, *self.effects_after_maintenance.actions)
        )
        return PlanOutcome.DISRUPTIVE if disturbs else PlanOutcome.HARMLESS
