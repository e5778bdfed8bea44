"""The mandatory relations of each resource: its group, its orders and its colocations."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from typing import Literal, NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import INFINITY, Member
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import is_promoted

Relation = Literal["group", "after", "with", "apart", "near"]
"""`near`: on a node that has the same value of an attribute."""


class Need(NamedTuple):
    relation: Relation
    by: str
    """The group or constraint."""
    other: str
    """A resource, tag or template."""
    other_promoted: bool = False
    to_promote: bool = False
    """Whether only the promotion of the resource depends on it."""
    any_of: tuple[str, ...] = ()
    """A set with `require-all=false`: one of these is enough."""


def needs(pacemaker: Pacemaker) -> dict[str, list[Need]]:
    """By resource. The needs of a group, clone or bundle also apply to what is in it."""
    found: dict[str, list[Need]] = {}
    for name, need in (*_groups(pacemaker), *_orders(pacemaker), *_colocations(pacemaker)):
        for resource in pacemaker.named(name):
            found.setdefault(resource.id, []).append(need)
    return found


def _groups(pacemaker: Pacemaker) -> Iterator[tuple[str, Need]]:
    for group in pacemaker.resources.values():
        for earlier, later in pairwise(group.children) if group.kind == "group" else ():
            yield later.id, Need("group", group.id, earlier.id)


def _orders(pacemaker: Pacemaker) -> Iterator[tuple[str, Need]]:
    for order in pacemaker.orders:
        for first, then in order.pairs() if order.mode == "Mandatory" else ():
            awaited = first.role or "start"
            action = then.role or ("start" if then.set else awaited)
            if {awaited, action} <= {"start", "promote"}:
                need = Need(
                    "after", order.id, first.name, awaited == "promote", action == "promote"
                )
                if first.set and first.set.element.get("require-all") == "false":
                    need = need._replace(any_of=tuple(m.name for m in first.set.members("action")))
                yield then.name, need


def _colocations(pacemaker: Pacemaker) -> Iterator[tuple[str, Need]]:
    for colocation in pacemaker.colocations:
        by_node = (colocation.element.get("node-attribute") or "#uname") == "#uname"
        for one, other in colocation.pairs():
            own = one.set.element.get("score") if one.set and one.set == other.set else None
            score = values.score(own) if own else colocation.score
            rest = colocation.id, other.name, is_promoted(other.role), is_promoted(one.role)
            if score == INFINITY and _usual(one):
                yield one.name, Need("with" if by_node else "near", *rest)
            elif score == -INFINITY and by_node and _usual(one) and _usual(other):
                yield one.name, Need("apart", *rest)


def _usual(member: Member) -> bool:
    return member.role in (None, "Started") or is_promoted(member.role)
