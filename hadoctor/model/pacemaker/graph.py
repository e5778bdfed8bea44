"""A directed graph of resources and the cycles in it: what waits for what, what depends on what.

Each resource has two vertices, its beginning and its end: a group ends when its last member does, so the
order `group then web` is an edge from the end of the group to the beginning of `web`. Colocations use the
same graph, with the members of a group in reverse: the later depends on the earlier.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import pairwise
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import Constraint
from hadoctor.model.pacemaker.resources import Resource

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
        """Whether a path leads from one of `starts` to one of `ends`; None if the search takes too long."""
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
