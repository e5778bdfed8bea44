"""What the search returns. Texts are for people; code reads the other fields."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import Enum, IntEnum, auto
from typing import NamedTuple

from hadoctor.command import Command
from hadoctor.facts.node.cluster import NodeState, plain
from hadoctor.model.pacemaker.node_names import is_connection, remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.graph import Outcome, Places
from hadoctor.source import Span


class Aim(Enum):
    RUNS = "runs"
    """All its primitives run; of a clone, at least one instance."""
    PROMOTED = "promoted"
    MANAGED = "managed"
    UNDISTURBED = "undisturbed"
    """It runs, and is not restarted."""
    AVAILABLE = "available"
    """The node can run resources."""


class Goal(NamedTuple):
    aim: Aim
    resource: str
    """Empty for a goal of a node."""
    node: str = ""
    """Empty for any node."""


class Kind(IntEnum):
    """The kinds of facts, in the order in which one would rather change them."""

    FAILURE = auto()
    SETTING = auto()
    PROPERTY = auto()
    LEFTOVER = auto()
    """A location from a move or ban."""
    STANDBY = auto()
    MAINTENANCE = auto()
    QUORUM = auto()
    NO_FENCE_DEVICE = auto()
    TICKET = auto()
    ABSENT = auto()
    """A node is offline, unclean, joining or leaving."""
    LOCK = auto()
    HEALTH = auto()
    PROMOTION_SCORE = auto()
    BAN = auto()
    CAPACITY = auto()
    OPT_IN = auto()
    PREFERENCE = auto()
    STICKINESS = auto()
    NO_PREFERENCE = auto()
    NEEDS_TICKET = auto()
    COLOCATION = auto()
    ORDER = auto()
    GROUP = auto()
    CONNECTION = auto()
    """A remote or guest node needs a resource."""

    @property
    def link(self) -> bool:
        """Returns whether it only ties a resource to something else. Such a fact is usually intended."""
        return self >= Kind.NEEDS_TICKET


class Fact(NamedTuple):
    kind: Kind
    text: str
    """A whole clause: `beta is in standby`."""
    at: Span | None = None
    """None for a fact of the status."""
    resources: tuple[str, ...] = ()
    node: str = ""
    id: str = ""
    """The constraint, ticket or name of the setting."""
    details: tuple[str, ...] = ()


class Reason(NamedTuple):
    """Facts that defeat a goal together, whatever else is changed. The chain begins at the resource."""

    summary: str
    """A clause that can follow "because"."""
    facts: tuple[Fact, ...]


class Step(NamedTuple):
    text: str
    commands: tuple[Command, ...] = ()
    """Empty if no command can do it, e.g. repair a network."""


class Remedy(NamedTuple):
    """Steps that together reach a goal in a simulation."""

    steps: tuple[Step, ...]
    result: str
    """`'web' runs on alpha`"""
    effects: tuple[str, ...] = ()
    """What else would be stopped, moved or restarted."""
    assumed: tuple[str, ...] = ()


class Explanation(NamedTuple):
    goal: Goal
    met: bool
    """Whether the cluster reaches the goal by itself."""
    reasons: tuple[Reason, ...] = ()
    """Each is enough to defeat it. Empty if none was found."""
    remedies: tuple[Remedy, ...] = ()
    """Each is enough to reach it; the best comes first."""
    limit: str = ""
    """Why the search ended early, so that there may be more reasons."""


class Topic(NamedTuple):
    claim: str
    """What is explained: `'web' is stopped`."""
    explanation: Explanation


class Answer(NamedTuple):
    name: str
    kind: str
    """resource or node."""
    state: str
    """One word for programs, e.g. stopped or standby."""
    text: str
    well: bool
    """Whether it is as it should be, or where the user expects it."""
    notes: tuple[str, ...] = ()
    """What the scheduler plans, and what was left out."""
    topics: tuple[Topic, ...] = ()
    assumed: tuple[str, ...] = ()
    scheduler: str = ""
    """`crm_simulate 2.1.5`; empty if the answer is not from the scheduler."""
    runs: int = 0


# How resources are related, and how the facts of a reason lead from one to the next.

FAR = 10**6
_EVERYWHERE = (Kind.SETTING, Kind.PROPERTY, Kind.QUORUM, Kind.NO_FENCE_DEVICE, Kind.TICKET)
"""These do not rule out single nodes."""


def distances(pacemaker: Pacemaker, goal: Goal) -> dict[str, int]:
    """The number of constraints between the resource of the goal and each related one, closest first.
    Any resource may need a remote node."""
    ties: dict[str, list[list[Resource]]] = {}
    for constraint in (*pacemaker.orders, *pacemaker.colocations):
        tied = [one.top for member in constraint.members() for one in pacemaker.named(member.name)]
        for one in tied:
            ties.setdefault(one.id, []).append(tied)
    own = pacemaker.resources.get(goal.resource)
    remotes = [primitive.top for primitive in pacemaker.primitives if remote_name(primitive)]
    found: dict[str, int] = {}
    seen: set[int] = set()
    distance = 0
    for ring in ([own.top] if own else [], remotes):
        while ring := [one for one in dict.fromkeys(ring) if one.id not in found]:
            found.update((one.id, distance) for top in ring for one in top.walk())
            unseen = {id(t): t for top in ring for t in ties.get(top.id, ()) if id(t) not in seen}
            seen.update(unseen)
            ring = [one for tied in unseen.values() for one in tied]
            distance += 1
    return found


def reason(pacemaker: Pacemaker, goal: Goal, facts: Sequence[Fact]) -> Reason:
    """`facts`: the closest first."""
    ordered = sorted(facts, key=lambda one: (not one.kind.link, not one.resources))
    return Reason(_summary(goal, facts), tuple(dict.fromkeys(_linked(pacemaker, goal, ordered))))


def _linked(pacemaker: Pacemaker, goal: Goal, facts: Sequence[Fact]) -> Iterator[Fact]:
    """With what no constraint says: the order in a group, and the resource behind a remote node."""
    known = [one for one in [pacemaker.resources.get(goal.resource)] if one]
    for fact in facts:
        named = [pacemaker.resources[id_] for id_ in fact.resources]
        kin = [(other, one) for one in named for other in known if other.top is one.top]
        if kin and not any(a in b.lineage or b in a.lineage for a, b in kin):
            yield _in_group(*kin[0])
        for one in () if kin else named:
            if node := remote_name(one):
                what = "its connection" if is_connection(one) else "its virtual machine"
                text = f"the remote node {node} needs {what}, the resource '{one.id}'"
                yield Fact(Kind.CONNECTION, text, one.span, (one.id,), node)
        known += named if fact.kind.link else [one for one in named if one.kind == "primitive"]
        yield fact


def _in_group(known: Resource, other: Resource) -> Fact:
    group = other.parent or other
    members = [child.id for child in group.children]
    after = known.id in members and members.index(known.id) > members.index(other.id)
    text = (
        f"group '{group.id}': '{known.id}' {'starts after' if after else 'runs with'} '{other.id}'"
    )
    return Fact(Kind.GROUP, text, group.span, (known.id, other.id), id=group.id)


def _summary(goal: Goal, facts: Sequence[Fact]) -> str:
    causes = [fact for fact in facts if not fact.kind.link]
    if not causes:
        kind = "constraints" if facts[1:] else "constraint"
        return f"of the {kind} {quoted([fact.id for fact in facts])}"
    if not causes[1:] or goal.node or any(cause.kind in _EVERYWHERE for cause in causes):
        return listed((cause.text for cause in causes), 2)
    whom = {id_ for cause in causes for id_ in cause.resources}
    name = f"'{whom.pop()}'" if len(whom) == 1 and facts != causes else "it"
    if goal.aim is Aim.PROMOTED or any(cause.kind is Kind.PROMOTION_SCORE for cause in causes):
        return f"no node is left on which {name} can be promoted"
    return f"no node is left for {name}"


# When a goal is reached, and how to say where a resource is.


def parts(resource: Resource) -> list[str]:
    """Its names in `Places`."""
    return [one.id for one in resource.primitives()] or [resource.id]


def nodes_of(resource: Resource, places: Places, *, promoted: bool = False) -> list[str]:
    """The nodes on which any part of it runs, or is promoted."""
    found = (places.get(id_, {}).items() for id_ in parts(resource))
    return sorted({node for some in found for node, high in some if high or not promoted})


def where(resource: Resource, places: Places) -> str:
    """`runs on alpha`, `is stopped`"""
    nodes, promoted = nodes_of(resource, places), nodes_of(resource, places, promoted=True)
    others = [node for node in nodes if node not in promoted]
    if promoted:
        return f"is promoted on {listed(promoted)}"
    if not nodes:
        return "is stopped"
    partly = "" if all(id_ in places for id_ in parts(resource)) else "partly "
    return f"{partly}runs {'unpromoted ' if resource.promotable else ''}on {listed(others)}"


def available(node: NodeState) -> bool:
    return node.steady and not (node.standby or node.maintenance or node.health == "red")


def placed(goal: Goal, pacemaker: Pacemaker, places: Places) -> bool:
    """Returns whether the resource has the role and the node of the goal."""
    promoted = goal.aim is Aim.PROMOTED
    found = (
        any(
            goal.node in ("", node) and (high or not promoted)
            for node, high in places.get(id_, {}).items()
        )
        for id_ in parts(pacemaker.resources[goal.resource])
    )
    return any(found) if promoted else all(found)


def reached(goal: Goal, pacemaker: Pacemaker, outcome: Outcome) -> bool:
    if goal.aim is Aim.AVAILABLE:
        usable = (node.name for node in outcome.state.nodes if available(node))
        return goal.node in usable and goal.node not in outcome.fenced
    own = set(parts(pacemaker.resources[goal.resource]))
    if goal.aim is Aim.MANAGED:
        return all(
            resource.managed and not resource.blocked
            for resource in outcome.state.resources
            if plain(resource.id) in own or goal.resource in resource.parents
        )
    if goal.aim is Aim.UNDISTURBED and not own.isdisjoint(outcome.stopping):
        return False
    return placed(goal, pacemaker, outcome.after)
