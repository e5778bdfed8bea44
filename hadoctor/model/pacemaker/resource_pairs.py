"""The resources that groups, colocations and orders tie to each other."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import islice, product
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraint_graphs import (
    MAX_SET_PAIRS,
    ConstraintGraphs,
    constraint_pairs,
    is_colocated_with,
    is_promoted,
    make_name_resolver,
    starts_before,
)
from hadoctor.model.pacemaker.constraints import Colocation, Constraint, ConstraintMember, Order
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text


def constrained_resources(pacemaker: Pacemaker, *kinds: type[Constraint]) -> set[str]:
    """Returns the ids of the top-level resources in these kinds of constraints, even if a constraint names
    only a member, tag or template."""
    ids: set[str] = set()
    for constraint in pacemaker.constraints:
        if isinstance(constraint, kinds):
            ids.update(resource.outermost.id for resource in pacemaker.resources_in(constraint))
    return ids


class ConstraintPair(NamedTuple):
    """Two resources that a constraint links: `follower` is placed with `leader`, or acts after it.

    Their members in the constraint have the role or action."""

    constraint: Colocation | Order
    follower: Resource
    leader: Resource
    follower_member: ConstraintMember
    leader_member: ConstraintMember

    @property
    def score(self) -> int:
        return self.constraint.score or 0

    @property
    def actions(self) -> tuple[str, str]:
        """Returns the actions of the leader and of the follower in an order constraint."""
        leader_action = (self.leader_member.role or "start").lower()
        # Without sets, `then-action` defaults to `first-action`. The action of a set defaults to start.
        default = "start" if self.constraint.sets else leader_action
        return leader_action, (self.follower_member.role or default).lower()


def colocation_pairs(pacemaker: Pacemaker) -> tuple[ConstraintPair, ...]:
    """Returns the resource pairs of all colocations without `node-attribute`. Call it through
    `pacemaker.cached`, which caches the result."""
    by_node = (
        colocation
        for colocation in pacemaker.colocations
        if not colocation.element.get("node-attribute")
    )
    return tuple(_resolve_pairs(pacemaker, by_node))


def order_pairs(pacemaker: Pacemaker) -> tuple[ConstraintPair, ...]:
    """Returns the resource pairs of all order constraints. Call it through `pacemaker.cached`, which caches
    the result."""
    return tuple(_resolve_pairs(pacemaker, pacemaker.orders))


def _resolve_pairs(
    pacemaker: Pacemaker, constraints: Iterable[Colocation | Order]
) -> Iterator[ConstraintPair]:
    resolve = make_name_resolver(pacemaker)
    for constraint in constraints:
        # A colocation yields the follower first, but an order yields the leader first.
        step = -1 if isinstance(constraint, Order) else 1
        pairs = (
            ConstraintPair(constraint, follower, leader, as_follower, as_leader)
            for as_follower, as_leader in (pair[::step] for pair in constraint_pairs(constraint))
            for follower, leader in product(resolve(as_follower.name), resolve(as_leader.name))
        )
        for pair in islice(pairs, MAX_SET_PAIRS):
            if pair.follower.outermost is not pair.leader.outermost:
                yield pair


def reversed_colocations(pacemaker: Pacemaker) -> Iterator[ConstraintPair]:
    """Yields the pairs of mandatory colocations whose follower has to start before its leader. The follower
    then stops wherever the resource that builds on it cannot run."""
    if not pacemaker.orders:
        return
    graphs = pacemaker.cached(ConstraintGraphs)
    for pair in pacemaker.cached(colocation_pairs):
        if (
            pair.score == values.INFINITY
            and starts_before(graphs.mandatory_orders, pair.follower, pair.leader)
            and is_colocated_with(graphs.mandatory_colocations, pair.leader, pair.follower) is False
        ):
            yield pair


_ResourceInRole = tuple[Resource, str]
"""A top-level resource with a role: `promoted`, `unpromoted`, or empty for any."""


class ColocatedResources:
    """Knows which resources are placed together: by groups and by chains of positive colocations, whichever
    of them follows the other. Create it through `pacemaker.cached`."""

    def __init__(self, pacemaker: Pacemaker) -> None:
        self._parents: dict[_ResourceInRole, _ResourceInRole] = {}
        """The places that are on one node, as the trees of a union-find structure."""
        with_clones: list[tuple[_ResourceInRole, _ResourceInRole]] = []
        for pair in pacemaker.cached(colocation_pairs):
            ends = [
                _resource_in_role(pair.follower, pair.follower_member, pair.score),
                _resource_in_role(pair.leader, pair.leader_member, pair.score),
            ]
            # Two resources that each run with some instance of a clone may still be on different nodes.
            if pair.score > 0 and all(map(_is_on_one_node, ends)):
                self._parents[self._root(ends[0])] = self._root(ends[1])
                continue
            for place, other in (ends, ends[::-1]):
                if pair.score > 0 or (pair.score < 0 and other[1]):
                    with_clones.append((place, other))
        self._with_clones = {(self._root(place), other) for place, other in with_clones}

    def _root(self, place: _ResourceInRole) -> _ResourceInRole:
        while (parent := self._parents.get(place, place)) != place:
            self._parents[place] = place = self._parents.get(parent, parent)
        return place

    def place(self, resource: Resource) -> _ResourceInRole:
        """Returns a value that is the same for all resources that are tied to one node."""
        return self._root((resource.outermost, ""))

    def roles(self, resource: Resource, other: Resource) -> set[str]:
        """Returns the roles of `other` that `resource` is placed with: `promoted`, `unpromoted`, or the empty
        string for no particular role. The set is empty if nothing places them together."""
        root = self.place(resource)
        places = ((other.outermost, role) for role in ("", "promoted", "unpromoted"))
        return {
            place[1]
            for place in places
            if self._root(place) == root or (root, place) in self._with_clones
        }


def has_one_primary(resource: Resource) -> bool:
    """Returns whether the resource is, or is in, a clone of which only one instance is promoted."""
    if not resource.promotable or resource.outermost.kind == "bundle":
        return False
    return setting_text(resource.meta("promoted-max") or resource.meta("master-max")) in ("", "1")


def _is_on_one_node(place: _ResourceInRole) -> bool:
    return not place[0].clone or (place[1] == "promoted" and has_one_primary(place[0]))


def _resource_in_role(resource: Resource, member: ConstraintMember, score: int) -> _ResourceInRole:
    """Returns what a member of a colocation stands for. To avoid one role means to run with the other."""
    if not resource.promotable or (member.role or "started").lower() == "started":
        return resource.outermost, ""
    return resource.outermost, "promoted" if is_promoted(member.role) == (
        score > 0
    ) else "unpromoted"


def sibling_primitives(resource: Resource) -> list[Resource]:
    """Returns the other primitives in the same top-level resource."""
    return [
        primitive for primitive in resource.outermost.primitives() if primitive.id != resource.id
    ]
