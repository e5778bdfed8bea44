"""What a change would make Pacemaker do.

* `predict` is the entry point. `change` decides whether a text replaces the configuration or adds to it.
* `script` goes through a list of commands; `crm`, `pcs` and `operate` apply each to a `draft`.
* Each commit goes to the `trial`, a simulated cluster: `reaction` asks the scheduler and reads its
  `graph`, and `status` does what agents and the controller would do between two transitions.
* `blame` finds the edits (`model/versions/`) that cause each action.
"""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.scheduler.plan import Outcome
from hadoctor.scheduler.verdict import Verdict
from hadoctor.source import Span

# A prediction for Pacemaker, as the reports show it.


class Kind(Enum):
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
    def disturbs(self) -> bool:
        return self not in (Kind.RELOAD, Kind.START, Kind.PROMOTE)


class Action(NamedTuple):
    kind: Kind
    resource: str
    """A primitive; empty if a node is fenced."""
    node: str
    to: str = ""
    """The node that it moves to."""


class Mode(Enum):
    """How a text was taken."""

    REPLACE = "replace"
    UPDATE = "update"
    COMMANDS = "commands"


class Edit(NamedTuple):
    text: str
    """For people; never with a secret."""
    at: Span
    """For something that a new configuration leaves out: its place in the old one."""


class Cause(NamedTuple):
    """Edits that lead to these actions together, but not without one of them."""

    edits: tuple[Edit, ...]
    actions: tuple[Action, ...]
    links: dict[str, str]
    """For resources that were not edited: how they depend on one that has an action."""
    later: frozenset[Action] = frozenset()
    """The actions that follow in a later transition."""
    minimal: bool = True
    """False if the search did not narrow the edits down."""


class Effects(NamedTuple):
    """Of one commit, or of the end of maintenance."""

    actions: tuple[Action, ...] = ()
    causes: tuple[Cause, ...] = ()
    """An action is in several if each of them is enough."""
    harmless: tuple[Edit, ...] = ()


class Note(NamedTuple):
    text: str
    at: Span | None = None


class Prediction(NamedTuple):
    mode: Mode
    program: str = ""
    """The scheduler and its version."""
    commits: tuple[Effects, ...] = ()
    deferred: Effects = Effects()
    """What the change would add when maintenance ends and all resources are managed again."""
    pending: tuple[Action, ...] = ()
    """What the cluster would do without the change."""
    rejected: tuple[Note, ...] = ()
    unknown: tuple[Note, ...] = ()
    """What could not be predicted."""
    warnings: tuple[Note, ...] = ()
    assumed: tuple[str, ...] = ()
    verdict: Verdict | None = None
    """Whether the cluster survives the loss of each node afterwards."""
    survived: frozenset[str] | None = None
    """The nodes whose loss it survived before; only asked for if it does not survive all now."""

    @property
    def actions(self) -> tuple[Action, ...]:
        return tuple(action for commit in self.commits for action in commit.actions)

    @property
    def outcome(self) -> Outcome:
        if self.rejected or self.unknown:
            return Outcome.REJECTED if self.rejected else Outcome.INCOMPLETE
        disturbs = any(one.kind.disturbs for one in (*self.actions, *self.deferred.actions))
        return Outcome.DISRUPTIVE if disturbs else Outcome.HARMLESS
