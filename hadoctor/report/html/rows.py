"""Arranges the resources as the rows of a table: related ones next to each other, in the order in which
they start."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import islice, product
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraint_graphs import constraint_pairs, make_name_resolver
from hadoctor.model.pacemaker.constraints import Colocation, ConstraintMember, Order
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource

MAX_LANES = 4
"""The number of constraint lines that fit next to the names. Further constraints are only shown as text."""
MAX_DEPENDENCIES = 20_000
"""The maximum number of pairs of dependent resources that `rows` considers. Large resource sets have very
many."""


class Row(NamedTuple):
    """A row of the table, for a primitive, group or bundle."""

    id: str
    kind: str
    """The agent, or `group`, with the clone around it."""
    clone_ids: tuple[str, ...] = ()
    """The ids of the clones that this row also represents."""
    is_group: bool = False
    """Whether this is a group, of which only the members have cells."""
    is_nested: bool = False
    """Whether the resource is inside a group or bundle, and therefore indented."""
    constraints: tuple[str, ...] = ()
    """The constraints of the resource as text."""
    line_classes: tuple[str, ...] = ()
    """The CSS classes of each segment of a constraint line in this row."""


class RowDependency(NamedTuple):
    """An order or colocation between two resources. `line_class` is empty if no line is drawn for it."""

    dependent: Resource
    primary: Resource
    words: str
    """The constraint as text, such as `after db`."""
    line_class: str


def rows(pacemaker: Pacemaker) -> list[Row]:
    dependencies = list(dict.fromkeys(islice(_dependencies(pacemaker), MAX_DEPENDENCIES)))
    table_rows = [
        _row(resource)
        for top in _sort_resources(pacemaker, dependencies)
        for resource in top.walk()
        if not _is_clone(resource)
    ]
    index = {name: n for n, row in enumerate(table_rows) for name in (row.id, *row.clone_ids)}
    words: list[list[str]] = [[] for _ in table_rows]
    spans = set()
    for dependency in dependencies:
        if dependency.dependent.id in index and dependency.primary.id in index:
            start, end = index[dependency.primary.id], index[dependency.dependent.id]
            words[end].append(dependency.words)
            if dependency.line_class and start != end:
                spans.add((abs(end - start), start, end, dependency.line_class))
    lanes: list[dict[int, str]] = [{} for _ in range(MAX_LANES)]
    # A span begins with its length, so short lines get the lanes first.
    for _, start, end, style in sorted(spans):
        _draw_line(lanes, start, end, style)
    return [
        row._replace(
            constraints=tuple(words[n]), line_classes=tuple(lane[n] for lane in lanes if n in lane)
        )
        for n, row in enumerate(table_rows)
    ]


def _draw_line(lanes: list[dict[int, str]], start: int, end: int, style: str) -> None:
    """Draws a line in the first lane that is free in all its rows, or not at all if there is none.

    Each row has its own segment, so that lines survive wrapped text and page breaks. A lane maps row
    numbers to classes of page.css: `l0` to `l3` is the lane, `top` and `end` are the outer segments, and
    `tip` has the arrowhead of an order."""
    span = range(min(start, end), max(start, end) + 1)
    for number, lane in enumerate(lanes):
        if not any(row in lane for row in span):
            lane.update(dict.fromkeys(span, f"{style} l{number}"))
            lane[span[0]] += " top"
            lane[span[-1]] += " end"
            lane[end] += " tip"
            return


def _is_clone(resource: Resource) -> bool:
    return resource.kind not in ("primitive", "group", "bundle")


def _row(resource: Resource) -> Row:
    kind = resource.agent.type if resource.agent else resource.kind
    # In a damaged statement, any word can be in the place of the agent.
    kind = kind if re.fullmatch(r"[\w.-]+(?:@[\w-]*(?:\.service)?)?", kind) else "?"
    parent = resource.parent
    clone = parent if parent is not None and _is_clone(parent) else None
    return Row(
        resource.id,
        f"{kind}, clone {clone.id}" if clone else kind,
        (clone.id,) if clone else (),
        is_group=resource.kind == "group",
        # `clone` is the parent or None, so the two only differ if the parent is not a clone.
        is_nested=parent is not clone,
    )


def _dependencies(pacemaker: Pacemaker) -> Iterator[RowDependency]:
    resolve_name = make_name_resolver(pacemaker)
    for order in pacemaker.orders:
        for first, second in constraint_pairs(order):
            for later, earlier in product(resolve_name(second.name), resolve_name(first.name)):
                yield RowDependency(later, earlier, *_describe_order(order, first, second))
    for colocation in pacemaker.colocations:
        if not colocation.score:
            continue
        for dependent, primary in constraint_pairs(colocation):
            for follower, leader in product(
                resolve_name(dependent.name), resolve_name(primary.name)
            ):
                yield RowDependency(
                    follower, leader, *_describe_colocation(colocation, dependent, primary)
                )


def _describe_order(
    order: Order, first: ConstraintMember, second: ConstraintMember
) -> tuple[str, str]:
    """Returns the text of an order, and the CSS class of its line. Only a mandatory order gets a line."""
    mode = order.mode.lower()
    action = (first.role or "start").lower()
    then_action = (second.role or action).lower()
    words = f"after {first.name}" if action == "start" else f"after {action} of {first.name}"
    words = words if then_action == "start" else f"{then_action} {words}"
    return (words, "order") if mode == "mandatory" else (f"{words} ({mode})", "")


def _describe_colocation(
    colocation: Colocation, dependent: ConstraintMember, primary: ConstraintMember
) -> tuple[str, str]:
    """Returns the text of a colocation, and the CSS class of its line. Only a mandatory colocation on the
    same node gets a line."""
    score = colocation.score or 0
    attribute = colocation.element.get("node-attribute")
    words = (
        _role(dependent),
        "preferably" if abs(score) < values.INFINITY else "",
        "with" if score > 0 else "not with",
        _role(primary),
        primary.name,
        f"(by {attribute})" if attribute else "",
    )
    drawn = score >= values.INFINITY and not attribute
    return " ".join(filter(None, words)), "with" if drawn else ""


def _role(member: ConstraintMember) -> str:
    role = (member.role or "").lower()
    return "" if role == "started" else role


def _sort_resources(
    pacemaker: Pacemaker, dependencies: Sequence[RowDependency]
) -> Iterator[Resource]:
    """Yields each top-level resource after those that it needs, followed by those that need it. Cycles are
    cut."""
    prerequisites: dict[Resource, list[Resource]] = {}
    dependents: dict[Resource, list[Resource]] = {}
    for dependency in dependencies:
        dependent, primary = dependency.dependent.outermost, dependency.primary.outermost
        # `_dependencies` yields the orders first, so an order wins against a colocation in the other
        # direction.
        if dependency.line_class and dependent not in prerequisites.get(primary, ()):
            prerequisites.setdefault(dependent, []).append(primary)
            dependents.setdefault(primary, []).append(dependent)
    # `waiting` is a stack, with the fence devices at the bottom so that they come last. `path` follows the
    # prerequisites depth first.
    waiting = sorted(pacemaker.top_level_resources, key=lambda resource: resource.is_fencing)[::-1]
    seen: set[Resource] = set()
    while waiting:
        path = [] if (first := waiting.pop()) in seen else [first]
        while path:
            seen.add(path[-1])
            earlier = next(
                (resource for resource in prerequisites.get(path[-1], ()) if resource not in seen),
                None,
            )
            if earlier is None:
                waiting += reversed(dependents.get(path[-1], ()))
                yield path.pop()
            else:
                path.append(earlier)
