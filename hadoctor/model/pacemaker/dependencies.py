"""The mandatory dependencies of each resource, from its group, its orders and its colocations."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from itertools import pairwise
from typing import Literal, NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.constraints import INFINITY, ConstraintMember
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource

Relation = Literal["group", "after", "with", "apart", "near"]
"""How a resource depends on another: it follows it in a `group`, starts `after` it, runs `with` it or
`apart` from it, or runs `near` it, on a node with the same value of an attribute."""


class MandatoryDependency(NamedTuple):
    """A mandatory dependency of a resource on `other`, or on its promoted instance if `other_promoted` is
    true."""

    relation: Relation
    cause_id: str
    """The id of the group or constraint that causes the dependency."""
    other: str
    """The id of a resource, tag or template."""
    other_promoted: bool = False
    is_only_for_promotion: bool = False
    """Whether only the promotion of the resource depends on it."""
    any_of: tuple[str, ...] = ()
    """The members of a set with `require-all=false`, of which one is enough."""


def mandatory_dependencies(pacemaker: Pacemaker) -> dict[str, list[MandatoryDependency]]:
    """Returns the mandatory dependencies by resource id. The dependencies of a group, clone or bundle also
    apply to the resources in it."""
    by_resource: dict[str, list[MandatoryDependency]] = {}
    for name, dependency in (
        *_group_dependencies(pacemaker),
        *_order_dependencies(pacemaker),
        *_colocation_dependencies(pacemaker),
    ):
        for resource in pacemaker.resources_named(name):
            by_resource.setdefault(resource.id, []).append(dependency)
    return by_resource


def _group_dependencies(pacemaker: Pacemaker) -> Iterator[tuple[str, MandatoryDependency]]:
    for group in pacemaker.resources.values():
        if group.kind != "group":
            continue
        for earlier, later in pairwise(group.children):
            yield later.id, MandatoryDependency("group", group.id, earlier.id)


def _order_dependencies(pacemaker: Pacemaker) -> Iterator[tuple[str, MandatoryDependency]]:
    for order in pacemaker.orders:
        if not order.is_mandatory:
            continue
        for first, second in order.pairs():
            awaited = first.role or "start"
            # Without sets, `then-action` defaults to `first-action`. The action of a set defaults to start.
            action = second.role or ("start" if second.set else awaited)
            if {awaited, action} <= {"start", "promote"}:
                dependency = MandatoryDependency(
                    "after", order.id, first.name, awaited == "promote", action == "promote"
                )
                if first.set and first.set.element.get("require-all") == "false":
                    dependency = dependency._replace(
                        any_of=tuple(member.name for member in first.set.members("action"))
                    )
                yield second.name, dependency


def _colocation_dependencies(pacemaker: Pacemaker) -> Iterator[tuple[str, MandatoryDependency]]:
    for colocation in pacemaker.colocations:
        by_node = (colocation.element.get("node-attribute") or "#uname") == "#uname"
        for dependent, primary in colocation.pairs():
            # Between two members of one set, the score of that set overrides the constraint's.
            set_score = (
                dependent.set.element.get("score")
                if dependent.set and dependent.set == primary.set
                else None
            )
            score = values.score(set_score) if set_score else colocation.score
            details = (
                colocation.id,
                primary.name,
                is_promoted(primary.role),
                is_promoted(dependent.role),
            )
            if score == INFINITY and _is_started_or_promoted(dependent):
                yield dependent.name, MandatoryDependency("with" if by_node else "near", *details)
            elif (
                score == -INFINITY
                and by_node
                and _is_started_or_promoted(dependent)
                and _is_started_or_promoted(primary)
            ):
                yield dependent.name, MandatoryDependency("apart", *details)


def _is_started_or_promoted(member: ConstraintMember) -> bool:
    return member.role in (None, "Started") or is_promoted(member.role)


def prerequisites(
    pacemaker: Pacemaker,
    resource: Resource,
    relations: Collection[Relation] = ("group", "after", "with", "near"),
) -> list[Resource]:
    """Returns a primitive, and all primitives without which it does not run because of these relations."""
    dependencies, found = pacemaker.cached(mandatory_dependencies), {resource: None}
    todo = [resource]
    while todo:
        needed = (
            primitive
            for owner in todo.pop().self_and_ancestors
            for dependency in dependencies.get(owner.id, ())
            if dependency.relation in relations
            for other in pacemaker.resources_named(dependency.other)
            for primitive in other.primitives()
        )
        new = [primitive for primitive in dict.fromkeys(needed) if primitive not in found]
        found |= dict.fromkeys(new)
        todo += new
    return list(found)
