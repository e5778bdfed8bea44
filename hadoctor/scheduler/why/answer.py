"""The goals and results of `hadoctor why`.

The search in `search.py` takes a goal, such as "'web' runs on alpha", and asks the scheduler which factors
of the CIB defeat it. The texts in the results are for people; code reads the other fields."""

from __future__ import annotations

from enum import Enum, IntEnum, auto
from typing import NamedTuple

from hadoctor.command import Instruction
from hadoctor.source import Span


class Aim(Enum):
    """The state that a goal asks for."""

    RUNS = "runs"
    """All primitives of the resource run; for a clone, at least one instance."""
    PROMOTED = "promoted"
    MANAGED = "managed"
    UNDISTURBED = "undisturbed"
    """The resource runs, and is not restarted."""
    AVAILABLE = "available"
    """The node can run resources."""


class Goal(NamedTuple):
    """A state of a resource or node. The search explains why the cluster does not reach it."""

    aim: Aim
    resource: str
    """Empty for a goal of a node."""
    node: str = ""
    """Empty for any node."""


class FactorKind(IntEnum):
    """The kinds of factors. If a reason has several factors, the remedy prefers to change the one of the
    earliest kind."""

    FAILURE = auto()
    SETTING = auto()
    """A meta attribute of a resource, such as `target-role`."""
    PROPERTY = auto()
    """A cluster property, such as `maintenance-mode`."""
    LEFTOVER = auto()
    """A location constraint that a move or ban has left behind."""
    STANDBY = auto()
    MAINTENANCE = auto()
    QUORUM = auto()
    NO_FENCE_DEVICE = auto()
    FENCING_FAILED = auto()
    """The scheduler waits for a fencing that has failed."""
    TICKET = auto()
    """A ticket is not granted, or is in standby."""
    ABSENT = auto()
    """A node is offline, unclean, joining or leaving."""
    LOCK = auto()
    """`shutdown-lock` ties a resource to a node that was shut down."""
    HEALTH = auto()
    PROMOTION_SCORE = auto()
    BAN = auto()
    CAPACITY = auto()
    OPT_IN = auto()
    """With `symmetric-cluster=false`, a resource may only run where a location allows it."""
    PREFERENCE = auto()
    """A location prefers another node."""
    STICKINESS = auto()
    NO_PREFERENCE = auto()
    """Nothing makes the resource prefer the node of the goal."""
    NEEDS_TICKET = auto()
    """A ticket constraint."""
    COLOCATION = auto()
    ORDER = auto()
    GROUP = auto()
    CONNECTION = auto()
    """A remote or guest node needs a resource."""

    @property
    def is_dependency(self) -> bool:
        """Returns whether the factor only ties a resource to something else, as a constraint or a group
        does. Such a dependency is usually intended."""
        return self >= FactorKind.NEEDS_TICKET


class Factor(NamedTuple):
    """Something in the configuration or the status that helps to defeat a goal, such as a ban or a
    failure."""

    kind: FactorKind
    text: str
    """A whole clause: `beta is in standby`."""
    at: Span | None = None
    """The position in the configuration; None for a factor in the status."""
    resources: tuple[str, ...] = ()
    """The ids of the resources that the factor is about; empty if it can affect all."""
    node: str = ""
    id: str = ""
    """The id of the constraint or ticket, or the name of the setting."""
    details: tuple[str, ...] = ()
    """Further clauses, which are shown below the text."""


class FactorChain(NamedTuple):
    """A reason: factors that defeat a goal together, whatever else is changed."""

    summary: str
    """A clause that can follow "because"."""
    factors: tuple[Factor, ...]
    """The factors, beginning at the resource of the goal."""


class Remedy(NamedTuple):
    """Steps that together reach a goal in a simulation."""

    steps: tuple[Instruction, ...]
    result: str
    """The state after the steps, such as `'web' will run on alpha`."""
    effects: tuple[str, ...] = ()
    """What else would be stopped, moved or restarted."""
    assumed: tuple[str, ...] = ()
    """The assumptions on which the result depends."""
    conditions: tuple[str, ...] = ()
    """What a person must check first, because the steps would otherwise do lasting harm."""
    check: Instruction | None = None
    """If the steps move a running service, how to check first that its new node can run it."""

    @property
    def all_steps(self) -> tuple[Instruction, ...]:
        return (self.check, *self.steps) if self.check else self.steps

    @property
    def warning(self) -> str:
        return f"only if {', and only if '.join(self.conditions)}" if self.conditions else ""


class GoalExplanation(NamedTuple):
    """Why a goal is not reached, and how to reach it."""

    goal: Goal
    is_reached: bool
    """Whether the cluster reaches the goal by itself."""
    reasons: tuple[FactorChain, ...] = ()
    """Each reason is enough to defeat the goal. Empty if none was found."""
    remedies: tuple[Remedy, ...] = ()
    """Each remedy is enough to reach the goal; the best comes first."""
    limit: str = ""
    """Why the search ended early, so that there may be more reasons."""


class ExplainedClaim(NamedTuple):
    """A statement about a resource or node, with its reasons."""

    claim: str
    """What is explained: `'web' is stopped`."""
    explanation: GoalExplanation


class WhyAnswer(NamedTuple):
    """The answer of `hadoctor why` for one resource or node."""

    name: str
    kind: str
    """resource or node."""
    state: str
    """One word for programs, e.g. stopped or standby."""
    text: str
    """The state as a clause for people, such as `'web' is stopped`."""
    well: bool
    """Whether the resource or node is as it should be, or where the user expects it."""
    notes: tuple[str, ...] = ()
    """What the scheduler plans, and what was left out."""
    topics: tuple[ExplainedClaim, ...] = ()
    """The claims that the answer explains, each with its reasons and remedies."""
    assumed: tuple[str, ...] = ()
    """The assumptions on which the simulations rest."""
    scheduler: str = ""
    """`crm_simulate 2.1.5`; empty if the answer is not from the scheduler."""
    runs: int = 0
    """The number of simulations that the search has run."""
