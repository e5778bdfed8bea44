"""The dependencies between resources, from orders, colocations, groups, clones and sets. The behaviour of
cycles was tested with crm_simulate of Pacemaker 2.1.5.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from itertools import pairwise
from typing import Literal, NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import (
    INFINITY,
    Colocation,
    Constraint,
    Member,
    Order,
    ResourceSet,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED, UNPROMOTED, Resource

Named = Callable[[str], tuple[Resource, ...]]


def orders(pacemaker: Pacemaker, modes: tuple[str, ...]) -> Graph:
    """A graph of what starts (or is promoted) before what, from the orders of these modes."""
    graph, named = Graph(), few(pacemaker)
    chosen = [order for order in pacemaker.orders if order.mode.lower() in modes]
    for one in _touched(chosen, named):
        graph.resource(one, "start", backwards=False)
        if one.kind not in ("primitive", "group"):
            for each in one.walk():
                graph.add((each.id, "start."), (each.id, "promote>"))
            graph.resource(one, "promote", backwards=False)
    for order in chosen:
        if order.sets:
            actions = {one.element.get("action") or "start" for one in order.sets}
            if actions <= {"start", "promote"}:
                _chain(graph, order, "action", named)
        elif order.first is not None and order.then is not None:
            _one_order(graph, order, order.first, order.then, named)
    return graph


def _touched(constraints: Iterable[Constraint], named: Named) -> Iterable[Resource]:
    """The outermost resources in some constraints."""
    found: dict[str, Resource] = {}
    for constraint in constraints:
        for member in constraint.members():
            for resource in named(member.name):
                found.setdefault(resource.top.id, resource.top)
    return found.values()


class Graphs:
    """The graphs of a configuration, each calculated when first used."""

    def __init__(self, pacemaker: Pacemaker) -> None:
        self._pacemaker = pacemaker

    @cached_property
    def in_time(self) -> Graph:
        """All orders."""
        return orders(self._pacemaker, ("mandatory", "optional", "serialize"))

    @cached_property
    def mandatory(self) -> Graph:
        """Mandatory orders."""
        return orders(self._pacemaker, ("mandatory",))

    @cached_property
    def together(self) -> Graph:
        """Colocations with INFINITY."""
        return dependencies(self._pacemaker)

    @cached_property
    def near(self) -> Graph:
        """Colocations with any score above 0."""
        return dependencies(self._pacemaker, 1)


def before(graph: Graph, first: Resource, then: Resource) -> bool | None:
    """Returns whether one resource starts or is promoted before another."""
    return graph.reaches(
        ((first.id, "start."), (first.id, "promote.")),
        # Also where the order is for a promotion that there is not: somebody thought of it.
        ((then.id, "start>"), *((outer.id, "promote>") for outer in then.lineage)),
    )


def dependencies(pacemaker: Pacemaker, least: int = values.INFINITY) -> Graph:
    """A graph of colocations with INFINITY, or with a score from `least` on: what follows what."""
    graph, named = Graph(), few(pacemaker)
    chosen = [
        colocation
        for colocation in pacemaker.colocations
        if (colocation.score or -1) >= least and not colocation.element.get("node-attribute")
    ]
    for one in _touched(chosen, named):
        graph.resource(one, "stay", backwards=True)
    for colocation in chosen:
        for dependent, primary in pairs(colocation):
            if _apart(dependent.role) or _apart(primary.role):
                continue
            graph.between(
                ((r.id, "stay.") for r in named(dependent.name)),
                ((r.id, "stay>") for r in named(primary.name)),
                colocation,
            )
    return graph


def depends(graph: Graph, dependent: Resource, primary: Resource) -> bool | None:
    """Returns whether a resource follows another one."""
    return graph.reaches(((dependent.id, "stay."),), ((primary.id, "stay>"),))


MOST_MEMBERS = 200
MOST_PAIRS = 2000
"""Larger products of neighbouring sets are not expanded to pairs."""


def pairs(constraint: Colocation | Order) -> Iterator[tuple[Member, Member]]:
    """The pairs of a constraint; none if its sets are too large."""
    sizes = [sum(1 for _ in one.element.all("resource_ref")) for one in constraint.sets]
    if sum(a * b for a, b in pairwise(sizes)) <= MOST_PAIRS:
        yield from constraint.pairs()


def few(pacemaker: Pacemaker) -> Named:
    """Resolves names to resources; to none for a tag with too many members."""

    def named(name: str) -> tuple[Resource, ...]:
        found = pacemaker.named(name)
        return found if len(found) <= MOST_MEMBERS else ()

    return named


def _one_order(graph: Graph, order: Order, first: Member, then: Member, named: Named) -> None:
    action = (first.role or "start").lower()
    after = (then.role or action).lower()
    ones, others = named(first.name), named(then.name)
    if action == after == "stop" and order.symmetrical:
        ones, others, action, after = others, ones, "start", "start"
    if action not in ("start", "promote") or after not in ("start", "promote"):
        return
    _after(graph, order, (ones, action), (others, after))


def _chain(graph: Graph, order: Order, attribute: str, named: Named) -> None:
    """Adds the sets of an order, one after the other."""
    last: tuple[Iterable[Resource], str] | None = None
    for one in order.sets:
        phase = (one.element.get(attribute) or "start").lower()
        rows = [named(member.name) for member in one.members(attribute)]
        rows = [row for row in rows if row]
        if not rows:
            continue
        if one.sequential:
            for row, other in pairwise(rows):
                _after(graph, order, (row, phase), (other, phase))
        entered, left = _edges(one, rows)
        if last is not None:
            _after(graph, order, last, (entered, phase))
        last = (left, phase)


def _after(
    graph: Graph,
    order: Order,
    first: tuple[Iterable[Resource], str],
    then: tuple[Iterable[Resource], str],
) -> None:
    """Adds edges from one phase of some resources to a phase of others. A group or clone that starts
    before its own members is not a cycle."""
    (ones, action), (others, after) = first, then
    around = {outer.id for other in others for outer in other.lineage if outer is not other}
    graph.between(
        ((one.id, action + ".") for one in ones if one.id not in around),
        ((other.id, after + ">") for other in others),
        order,
    )


def _edges(
    one: ResourceSet, rows: list[tuple[Resource, ...]]
) -> tuple[Iterable[Resource], Iterable[Resource]]:
    """The first and the last resources of a set."""
    if one.sequential:
        return rows[0], rows[-1]
    every = [resource for row in rows for resource in row]
    return every, every


def _apart(role: str | None) -> bool:
    return (role or "").lower() in (*UNPROMOTED, "stopped")


def is_promoted(role: str | None) -> bool:
    return (role or "").lower() in PROMOTED


# A directed graph of resources and the cycles in it: what waits for what, what depends on what.
#
# Each resource has two vertices, its beginning and its end: a group ends when its last member does, so the
# order `group then web` is an edge from the end of the group to the beginning of `web`. Colocations use the
# same graph, with the members of a group in reverse: the later depends on the earlier.

MAX_VISITED = 500
"""Limit for the search for a path between two resources."""

Vertex = tuple[str, str]
"""A resource's id and a phase: the name of the phase with `>` for its beginning, `.` for its end."""


class Edge(NamedTuple):
    """The edge to a vertex; without a constraint it is inside a resource."""

    to: Vertex
    constraint: Constraint | None


class Cycle(NamedTuple):
    """The resources of a cycle in order, and the constraints that cause it."""

    resources: tuple[str, ...]
    constraints: tuple[Constraint, ...]


class Graph:
    """Vertices with their outgoing edges."""

    def __init__(self) -> None:
        self.edges: dict[Vertex, list[Edge]] = {}
        self._sets = 0

    def add(self, start: Vertex, end: Vertex, constraint: Constraint | None = None) -> None:
        self.edges.setdefault(start, []).append(Edge(end, constraint))
        self.edges.setdefault(end, [])

    def reaches(self, starts: Iterable[Vertex], ends: Iterable[Vertex]) -> bool | None:
        """Returns whether a path leads from one of `starts` to one of `ends`; None if the search takes too
        long."""
        wanted = set(ends)
        seen = set(starts)
        todo = list(seen)
        while todo:
            here = todo.pop()
            if here in wanted:
                return True
            if len(seen) > MAX_VISITED:
                return None
            for edge in self.edges.get(here, ()):
                if edge.to not in seen:
                    seen.add(edge.to)
                    todo.append(edge.to)
        return False

    def cycles(self) -> Iterator[Cycle]:
        """One short cycle of each strongly connected component."""
        for component in _components(self.edges):
            inside = set(component)
            made = (
                (start, edge)
                for start in component
                for edge in self.edges[start]
                if edge.constraint is not None and edge.to in inside
            )
            start, edge = next(made, (None, None))
            if start is not None and edge is not None:
                yield self._cycle(start, edge, inside)

    def _cycle(self, start: Vertex, first: Edge, inside: set[Vertex]) -> Cycle:
        """The shortest cycle that begins with an edge."""
        came: dict[Vertex, tuple[Vertex, Constraint | None]] = {first.to: (start, first.constraint)}
        todo = [first.to]
        for here in todo:
            if here == start:
                break
            for edge in self.edges[here]:
                if edge.to in inside and edge.to not in came:
                    came[edge.to] = (here, edge.constraint)
                    todo.append(edge.to)
        vertices, constraints = [], []
        here = start
        while True:
            before, constraint = came[here]
            vertices.append(before)
            if constraint is not None:
                constraints.append(constraint)
            here = before
            if here == start:
                break
        names = [name for name, _ in reversed(vertices) if name]
        plain = [n for i, n in enumerate(names) if i == 0 or n != names[i - 1]]
        if len(plain) > 1 and plain[0] == plain[-1]:
            plain.pop()
        return Cycle(tuple(plain), tuple(dict.fromkeys(reversed(constraints))))

    def resource(self, one: Resource, phase: str, *, backwards: bool) -> None:
        """Add the edges inside a resource: through its members, one after the other or in parallel."""
        todo = [one]
        while todo:
            here = todo.pop()
            enter, leave = (here.id, phase + ">"), (here.id, phase + ".")
            if not here.children:
                self.add(enter, leave)
                continue
            todo += here.children
            children = here.children[::-1] if backwards else here.children
            if here.kind == "group" and _in_turn(
                here, "ordered" if not backwards else "collocated"
            ):
                for child, other in pairwise(children):
                    self.add((child.id, phase + "."), (other.id, phase + ">"))
                self.add(enter, (children[0].id, phase + ">"))
                self.add((children[-1].id, phase + "."), leave)
            else:
                for child in children:
                    self.add(enter, (child.id, phase + ">"))
                    self.add((child.id, phase + "."), leave)

    def between(
        self, left: Iterable[Vertex], entered: Iterable[Vertex], constraint: Constraint
    ) -> None:
        """Add edges from all vertices of `left` to all of `entered`."""
        left, entered = tuple(left), tuple(entered)
        if len(left) == 1 or len(entered) == 1:
            for start in left:
                for end in entered:
                    self.add(start, end, constraint)
            return
        self._sets += 1
        middle = ("", str(self._sets))
        for start in left:
            self.add(start, middle, constraint)
        for end in entered:
            self.add(middle, end, constraint)


def _in_turn(group: Resource, name: str) -> bool:
    setting = group.own_meta.get(name)
    return setting is None or values.boolean(setting.value or "") is not False


def _components(edges: dict[Vertex, list[Edge]]) -> Iterator[list[Vertex]]:
    """The strongly connected components with more than one vertex, and vertices with an edge to
    themselves (Tarjan's algorithm, without recursion)."""
    number: dict[Vertex, int] = {}
    lowest: dict[Vertex, int] = {}
    stack: list[Vertex] = []
    waiting: set[Vertex] = set()
    for root in edges:
        if root in number:
            continue
        work = [(root, iter(edges[root]))]
        number[root] = lowest[root] = len(number)
        stack.append(root)
        waiting.add(root)
        while work:
            here, outgoing = work[-1]
            for edge in outgoing:
                if edge.to not in number:
                    number[edge.to] = lowest[edge.to] = len(number)
                    stack.append(edge.to)
                    waiting.add(edge.to)
                    work.append((edge.to, iter(edges[edge.to])))
                    break
                if edge.to in waiting:
                    lowest[here] = min(lowest[here], number[edge.to])
            else:
                work.pop()
                if work:
                    parent = work[-1][0]
                    lowest[parent] = min(lowest[parent], lowest[here])
                if lowest[here] == number[here]:
                    component = []
                    while True:
                        vertex = stack.pop()
                        waiting.discard(vertex)
                        component.append(vertex)
                        if vertex == here:
                            break
                    if len(component) > 1 or any(edge.to == here for edge in edges[here]):
                        yield component[::-1]


# The mandatory relations of each resource: its group, its orders and its colocations.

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
