"""The goals and results of `hadoctor why`.

The search in `search.py` takes a goal, such as "'web' runs on alpha", and asks the scheduler which factors
of the CIB defeat it. The texts in the results are for people; code reads the other fields."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import Enum, IntEnum, auto
from typing import NamedTuple

from hadoctor.command import Command
from hadoctor.facts.node.cluster import NodeState, without_instance_number
from hadoctor.model.pacemaker.node_names import is_connection, remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.graph import NodesByResource, TransitionOutcome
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


class RemedyStep(NamedTuple):
    """One thing for the user to do."""

    text: str
    commands: tuple[Command, ...] = ()
    """Empty if no command can do it, e.g. repair a network."""


class Remedy(NamedTuple):
    """Steps that together reach a goal in a simulation."""

    steps: tuple[RemedyStep, ...]
    result: str
    """The state after the steps, such as `'web' runs on alpha`."""
    effects: tuple[str, ...] = ()
    """What else would be stopped, moved or restarted."""
    assumed: tuple[str, ...] = ()
    """The assumptions on which the result depends."""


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


UNRELATED_DISTANCE = 10**6
"""The distance of a resource that no chain of constraints ties to the goal; larger than any real one."""
_CLUSTER_WIDE_KINDS = (
    FactorKind.SETTING,
    FactorKind.PROPERTY,
    FactorKind.QUORUM,
    FactorKind.NO_FENCE_DEVICE,
    FactorKind.TICKET,
)
"""The kinds of factors that apply to all nodes alike."""


def constraint_distances(pacemaker: Pacemaker, goal: Goal) -> dict[str, int]:
    """Returns the number of constraints between the goal's resource and each related one, the closest
    first.

    Any resource may need a remote node, so the resources of remote nodes count as related."""
    ties: dict[str, list[list[Resource]]] = {}
    for constraint in (*pacemaker.orders, *pacemaker.colocations):
        tied = [
            resource.outermost
            for member in constraint.members()
            for resource in pacemaker.resources_named(member.name)
        ]
        for resource in tied:
            ties.setdefault(resource.id, []).append(tied)
    goal_resource = pacemaker.resources.get(goal.resource)
    remotes = [primitive.outermost for primitive in pacemaker.primitives if remote_name(primitive)]
    distance_by_id: dict[str, int] = {}
    seen: set[int] = set()
    distance = 0
    # A breadth-first search from the goal's resource, then from the remote nodes. `seen` has the
    # constraints that were followed, by the identity of their lists of resources.
    for frontier in ([goal_resource.outermost] if goal_resource else [], remotes):
        while frontier := [top for top in dict.fromkeys(frontier) if top.id not in distance_by_id]:
            distance_by_id.update(
                (member.id, distance) for top in frontier for member in top.walk()
            )
            unseen = {
                id(tied): tied
                for top in frontier
                for tied in ties.get(top.id, ())
                if id(tied) not in seen
            }
            seen.update(unseen)
            frontier = [resource for tied in unseen.values() for resource in tied]
            distance += 1
    return distance_by_id


def build_reason(pacemaker: Pacemaker, goal: Goal, factors: Sequence[Factor]) -> FactorChain:
    """Returns the reason that the factors make up. The factor closest to the goal's resource must come
    first."""
    ordered = sorted(
        factors, key=lambda factor: (not factor.kind.is_dependency, not factor.resources)
    )
    return FactorChain(
        _summarize_factors(goal, factors),
        tuple(dict.fromkeys(_with_implicit_links(pacemaker, goal, ordered))),
    )


def _with_implicit_links(
    pacemaker: Pacemaker, goal: Goal, factors: Sequence[Factor]
) -> Iterator[Factor]:
    """Yields the factors, and the dependencies that no constraint states: the order in a group, and the
    resource that a remote node needs."""
    mentioned = [resource for resource in [pacemaker.resources.get(goal.resource)] if resource]
    for factor in factors:
        named = [pacemaker.resources[id_] for id_ in factor.resources]
        relatives = [
            (other, resource)
            for resource in named
            for other in mentioned
            if other.outermost is resource.outermost
        ]
        # The factor is about a sibling of a resource that was mentioned before, so their group is the tie.
        if relatives and not any(
            earlier in later.self_and_ancestors or later in earlier.self_and_ancestors
            for earlier, later in relatives
        ):
            yield _group_factor(*relatives[0])
        if not relatives:
            for resource in named:
                if node := remote_name(resource):
                    what = "its connection" if is_connection(resource) else "its virtual machine"
                    text = f"the remote node {node} needs {what}, the resource '{resource.id}'"
                    yield Factor(FactorKind.CONNECTION, text, resource.span, (resource.id,), node)
        mentioned += (
            named
            if factor.kind.is_dependency
            else [resource for resource in named if resource.kind == "primitive"]
        )
        yield factor


def _group_factor(member: Resource, sibling: Resource) -> Factor:
    """Returns the factor that says how a resource depends on another member of its group."""
    group = sibling.parent or sibling
    members = [child.id for child in group.children]
    after = member.id in members and members.index(member.id) > members.index(sibling.id)
    text = f"group '{group.id}': '{member.id}' {'starts after' if after else 'runs with'} '{sibling.id}'"
    return Factor(FactorKind.GROUP, text, group.span, (member.id, sibling.id), id=group.id)


def _summarize_factors(goal: Goal, factors: Sequence[Factor]) -> str:
    """Returns one clause for the factors of a reason, which can follow "because"."""
    causes = [factor for factor in factors if not factor.kind.is_dependency]
    if not causes:
        kind = "constraints" if factors[1:] else "constraint"
        return f"of the {kind} {quoted([factor.id for factor in factors])}"
    if not causes[1:] or goal.node or any(cause.kind in _CLUSTER_WIDE_KINDS for cause in causes):
        return listed((cause.text for cause in causes), 2)
    ids = {id_ for cause in causes for id_ in cause.resources}
    # If the reason has dependencies, the causes may be about another resource than the goal's. Name it
    # then.
    name = f"'{ids.pop()}'" if len(ids) == 1 and factors != causes else "it"
    if goal.aim is Aim.PROMOTED or any(
        cause.kind is FactorKind.PROMOTION_SCORE for cause in causes
    ):
        return f"no node is left on which {name} can be promoted"
    return f"no node is left for {name}"


def primitive_ids(resource: Resource) -> list[str]:
    """Returns the ids under which a placement lists the resource: its primitives, or else its own id."""
    return [primitive.id for primitive in resource.primitives()] or [resource.id]


def nodes_of(
    resource: Resource, placement: NodesByResource, *, promoted: bool = False
) -> list[str]:
    """Returns the nodes on which any part of the resource runs, or is promoted."""
    instances = (placement.get(id_, {}).items() for id_ in primitive_ids(resource))
    return sorted(
        {node for nodes in instances for node, is_promoted in nodes if is_promoted or not promoted}
    )


def describe_placement(resource: Resource, placement: NodesByResource) -> str:
    """Returns the state of a resource as a phrase, such as `runs on alpha` or `is stopped`."""
    nodes, promoted = nodes_of(resource, placement), nodes_of(resource, placement, promoted=True)
    others = [node for node in nodes if node not in promoted]
    if promoted:
        return f"is promoted on {listed(promoted)}"
    if not nodes:
        return "is stopped"
    partly = "" if all(id_ in placement for id_ in primitive_ids(resource)) else "partly "
    return f"{partly}runs {'unpromoted ' if resource.promotable else ''}on {listed(others)}"


def is_available(node: NodeState) -> bool:
    return node.is_steady_member and not (node.standby or node.maintenance or node.health == "red")


def is_placed(goal: Goal, pacemaker: Pacemaker, placement: NodesByResource) -> bool:
    """Returns whether the resource has the role and the node of the goal."""
    promoted = goal.aim is Aim.PROMOTED
    matches = (
        any(
            goal.node in ("", node) and (is_promoted or not promoted)
            for node, is_promoted in placement.get(id_, {}).items()
        )
        for id_ in primitive_ids(pacemaker.resources[goal.resource])
    )
    return any(matches) if promoted else all(matches)


def is_reached(goal: Goal, pacemaker: Pacemaker, outcome: TransitionOutcome) -> bool:
    """Returns whether the goal holds after the transition."""
    if goal.aim is Aim.AVAILABLE:
        usable = (node.name for node in outcome.state.nodes if is_available(node))
        return goal.node in usable and goal.node not in outcome.fenced
    ids = set(primitive_ids(pacemaker.resources[goal.resource]))
    if goal.aim is Aim.MANAGED:
        return all(
            resource.managed and not resource.blocked
            for resource in outcome.state.resources
            if without_instance_number(resource.id) in ids or goal.resource in resource.parents
        )
    if goal.aim is Aim.UNDISTURBED and not ids.isdisjoint(outcome.stopping):
        return False
    return is_placed(goal, pacemaker, outcome.after)
