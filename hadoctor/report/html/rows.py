"""The resources as rows: related ones next to each other, and in the order in which they start."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import islice, product
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import Colocation, Member, Order
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import few, pairs
from hadoctor.model.pacemaker.resources import Resource

LANES = 4
"""How many lines fit beside the names. Further constraints are only shown in words."""
TIES_MAX = 20_000


class Row(NamedTuple):
    id: str
    kind: str
    """The agent, or `group`, with the clone around it."""
    names: tuple[str, ...] = ()
    """The ids of the clones that this row also represents."""
    heading: bool = False
    """A group: only its members have cells."""
    inner: bool = False
    ties: tuple[str, ...] = ()
    """Its constraints in words."""
    lines: tuple[str, ...] = ()
    """The CSS classes of each piece of a line in this row."""


class Tie(NamedTuple):
    dependent: Resource
    primary: Resource
    words: str
    line: str


def rows(pacemaker: Pacemaker) -> list[Row]:
    ties = list(dict.fromkeys(islice(_ties(pacemaker), TIES_MAX)))
    found = [_row(r) for top in _ordered(pacemaker, ties) for r in top.walk() if not _is_clone(r)]
    index = {name: n for n, row in enumerate(found) for name in (row.id, *row.names)}
    words: list[list[str]] = [[] for _ in found]
    spans = set()
    for tie in ties:
        if tie.dependent.id in index and tie.primary.id in index:
            start, end = index[tie.primary.id], index[tie.dependent.id]
            words[end].append(tie.words)
            if tie.line and start != end:
                spans.add((abs(end - start), start, end, tie.line))
    lanes: list[dict[int, str]] = [{} for _ in range(LANES)]
    for _, start, end, style in sorted(spans):
        _draw(lanes, start, end, style)
    return [
        row._replace(ties=tuple(words[n]), lines=tuple(lane[n] for lane in lanes if n in lane))
        for n, row in enumerate(found)
    ]


def _draw(lanes: list[dict[int, str]], start: int, end: int, style: str) -> None:
    """Each row has its own piece of a line, so that lines survive wrapped text and page breaks."""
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
    parent = resource.parent
    clone = parent if parent is not None and _is_clone(parent) else None
    return Row(
        resource.id,
        f"{kind}, clone {clone.id}" if clone else kind,
        (clone.id,) if clone else (),
        heading=resource.kind == "group",
        inner=parent is not clone,
    )


def _ties(pacemaker: Pacemaker) -> Iterator[Tie]:
    named = few(pacemaker)
    for order in pacemaker.orders:
        for first, then in pairs(order):
            for one, other in product(named(then.name), named(first.name)):
                yield Tie(one, other, *_order(order, first, then))
    for colocation in pacemaker.colocations:
        for dependent, primary in pairs(colocation) if colocation.score else ():
            for one, other in product(named(dependent.name), named(primary.name)):
                yield Tie(one, other, *_colocation(colocation, dependent, primary))


def _order(order: Order, first: Member, then: Member) -> tuple[str, str]:
    mode = order.mode.lower()
    action = (first.role or "start").lower()
    own = (then.role or action).lower()
    words = f"after {first.name}" if action == "start" else f"after {action} of {first.name}"
    words = words if own == "start" else f"{own} {words}"
    return (words, "order") if mode == "mandatory" else (f"{words} ({mode})", "")


def _colocation(colocation: Colocation, dependent: Member, primary: Member) -> tuple[str, str]:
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


def _role(member: Member) -> str:
    role = (member.role or "").lower()
    return "" if role == "started" else role


def _ordered(pacemaker: Pacemaker, ties: Sequence[Tie]) -> Iterator[Resource]:
    """Each resource after those that it needs, and followed by those that need it. Cycles are cut."""
    needs: dict[Resource, list[Resource]] = {}
    needed: dict[Resource, list[Resource]] = {}
    for tie in ties:
        one, other = tie.dependent.top, tie.primary.top
        # Orders come first, and win against a colocation in the other direction.
        if tie.line and one not in needs.get(other, ()):
            needs.setdefault(one, []).append(other)
            needed.setdefault(other, []).append(one)
    waiting = sorted(pacemaker.top, key=lambda one: one.is_fencing)[::-1]
    seen: set[Resource] = set()
    while waiting:
        path = [] if (first := waiting.pop()) in seen else [first]
        while path:
            seen.add(path[-1])
            earlier = next((one for one in needs.get(path[-1], ()) if one not in seen), None)
            if earlier is None:
                waiting += reversed(needed.get(path[-1], ()))
                yield path.pop()
            else:
                path.append(earlier)
