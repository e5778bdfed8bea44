"""Puts the factors of a reason in order, so that they lead from the goal's resource to the cause."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.model.pacemaker.node_names import is_connection, remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.why.answer import Aim, Factor, FactorChain, FactorKind, Goal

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
        return f"{name} cannot be promoted on any node"
    return f"no node can run {name}"
