"""Finds the resources that are colocated with a role of a promotable clone."""

from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import ConstraintPair, colocation_pairs
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.model.pacemaker.resources import Resource


def tied_to_role(
    pacemaker: Pacemaker, resource: Resource, clone: Resource, roles: tuple[str, ...]
) -> bool:
    """Returns whether the resource, or a resource that it runs with, has a colocation with one of these
    roles of the clone."""
    representatives, tied = pacemaker.once(_role_colocations)
    return any(
        (representatives.get(resource.top, resource.top), clone, role) in tied for role in roles
    )


def _role_colocations(
    pacemaker: Pacemaker,
) -> tuple[dict[Resource, Resource], set[tuple[Resource, Resource, str]]]:
    """Returns the representative of each resource, and a (representative, clone, role) for each colocation
    with a role of a promotable clone."""
    ties = pacemaker.once(colocation_pairs)
    representatives = _representatives(ties)
    tied = set()
    for tie in ties:
        for resource, clone, role in (
            (tie.follower, tie.leader, tie.as_leader.role),
            (tie.leader, tie.follower, tie.as_follower.role),
        ):
            if clone.promotable and role:
                role_name = "unpromoted" if tie.score < 0 and is_promoted(role) else role.lower()
                tied.add((representatives.get(resource.top, resource.top), clone.top, role_name))
    return representatives, tied


def _representatives(ties: tuple[ConstraintPair, ...]) -> dict[Resource, Resource]:
    """Maps all resources that are colocated with each other to one of them. Clones are left out."""
    neighbours: dict[Resource, list[Resource]] = {}
    for tie in ties:
        if tie.score > 0 and not tie.follower.clone and not tie.leader.clone:
            neighbours.setdefault(tie.follower.top, []).append(tie.leader.top)
            neighbours.setdefault(tie.leader.top, []).append(tie.follower.top)
    representatives: dict[Resource, Resource] = {}
    for representative in neighbours:
        todo = [representative]
        for resource in todo:
            if resource not in representatives:
                representatives[resource] = representative
                todo += neighbours[resource]
    return representatives
