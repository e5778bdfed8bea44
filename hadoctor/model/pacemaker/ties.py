"""Resources that groups or constraints tie to each other."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import plain
from hadoctor.model.pacemaker.constraints import Colocation, Member, Order
from hadoctor.model.pacemaker.pacemaker import Hidden, Pacemaker
from hadoctor.model.pacemaker.relations import pairs
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.syntax.element import Element


def named(pacemaker: Pacemaker, *kinds: type[Colocation] | type[Order]) -> set[str]:
    """The outermost resources in colocations or orders, even if only a member, tag or template is named."""
    found: set[str] = set()
    for constraint in pacemaker.constraints:
        if isinstance(constraint, kinds):
            for member in constraint.members():
                found.update(one.top.id for one in pacemaker.named(member.name))
    return found


class Tie(NamedTuple):
    """One pair of a constraint: `follower` is placed with, or acts after, `leader`."""

    constraint: Colocation | Order
    follower: Resource
    leader: Resource
    as_follower: Member
    as_leader: Member

    @property
    def score(self) -> int:
        return self.constraint.score or 0

    @property
    def actions(self) -> tuple[str, str]:
        """For an order: the action of the leader, then that of the follower."""
        first = (self.as_leader.role or "start").lower()
        default = "start" if self.constraint.sets else first
        return first, (self.as_follower.role or default).lower()


def colocated(pacemaker: Pacemaker) -> tuple[Tie, ...]:
    """The pairs of colocations on the same node, without tags and templates. Use `pacemaker.once`."""
    by_node = (one for one in pacemaker.colocations if not one.element.get("node-attribute"))
    return tuple(_ties(pacemaker, by_node))


def ordered(pacemaker: Pacemaker) -> tuple[Tie, ...]:
    """The pairs of orders, without tags and templates. Use `pacemaker.once`."""
    return tuple(_ties(pacemaker, pacemaker.orders))


def _ties(pacemaker: Pacemaker, constraints: Iterable[Colocation | Order]) -> Iterator[Tie]:
    find = pacemaker.resources.get
    for constraint in constraints:
        for pair in pairs(constraint):
            one, other = pair[::-1] if isinstance(constraint, Order) else pair
            follower, leader = find(one.name), find(other.name)
            if follower is not None and leader is not None and follower.top is not leader.top:
                yield Tie(constraint, follower, leader, one, other)


def stickiness(resource: Resource) -> list[int]:
    """The stickiness of each primitive in a resource; 0 if a rule decides."""
    name = "resource-stickiness"
    return [
        0 if one.meta_depends(name) else values.score(plain(one.meta(name)) or "0") or 0
        for one in resource.primitives()
    ]


def placed_by_rule(pacemaker: Pacemaker) -> set[str]:
    """The outermost resources that follow a node attribute with which a service may publish its state.
    Permanent attributes and those about the network are not of that kind."""
    from hadoctor.model.pacemaker.connectivity import writers

    other = {name for node in pacemaker.nodes for name in node.attributes.names()}
    other.update(writers(pacemaker))
    found: set[str] = set()
    for location in pacemaker.locations:
        parts = (part for rule in location.rules for part in rule.walk())
        names = {part.get("attribute") or part.get("score-attribute") or "#" for part in parts}
        if any(not name.startswith(("#", "ping", "ethmonitor")) for name in names - other):
            found.update(r.top.id for one in location.members() for r in pacemaker.named(one.name))
    return found


def companions(resource: Resource) -> list[Resource]:
    """The other primitives of the outermost resource around it."""
    return [one for one in resource.top.primitives() if one.id != resource.id]


def complete(pacemaker: Pacemaker) -> bool:
    """Whether the configuration would contain existing constraints and properties: it is a whole
    configuration, or the commands for a new one, with properties and resources."""
    if pacemaker.whole:
        return True
    # The reader of pcs commands has judged them already.
    if Hidden.STATEMENTS in pacemaker.hidden or pacemaker.notation == "pcs":
        return False
    filled = {part.tag for part in pacemaker.configuration.children if part.children}
    return pacemaker.sure and "resources" in filled and has_properties(pacemaker.configuration)


def has_properties(configuration: Element) -> bool:
    """Maintenance mode does not count: it is switched for changes to a cluster that exists."""
    sets = (one for section in configuration.all("crm_config") for one in section.children)
    return any({pair.get("name") for pair in one.children} != {"maintenance-mode"} for one in sets)
