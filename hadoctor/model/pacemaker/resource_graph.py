"""A directed graph of resources, and the cycles in it.

Each resource has two vertices per phase: its beginning and its end. A group ends when its last member
does, so the order `group then web` is an edge from the end of the group to the beginning of `web`.
Colocations use the same kind of graph, with the members of a group in reverse, because a later member
depends on the earlier one."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import pairwise
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import Constraint
from hadoctor.model.pacemaker.resources import Resource

MAX_VISITED = 500
"""The number of vertices after which the search for a path gives up."""

Vertex = tuple[str, str]
"""A resource's id and a phase, followed by `>` for the beginning of the phase or `.` for its end.

The phases are `start` and `promote` for orders, and `stay` for colocations."""


class Edge(NamedTuple):
    """An edge to a vertex, with the constraint that causes it. Edges inside a resource have no
    constraint."""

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
        self._extra_vertices = 0
        """The number of extra vertices that `add_edges` has added."""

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
            vertex = todo.pop()
            if vertex in wanted:
                return True
            if len(seen) > MAX_VISITED:
                return None
            for edge in self.edges.get(vertex, ()):
                if edge.to not in seen:
                    seen.add(edge.to)
                    todo.append(edge.to)
        return False

    def cycles(self) -> Iterator[Cycle]:
        """Yields one short cycle of each strongly connected component."""
        for component in _cyclic_components(self.edges):
            members = set(component)
            constraint_edges = (
                (start, edge)
                for start in component
                for edge in self.edges[start]
                if edge.constraint is not None and edge.to in members
            )
            start, edge = next(constraint_edges, (None, None))
            if start is not None and edge is not None:
                yield self._shortest_cycle(start, edge, members)

    def _shortest_cycle(self, start: Vertex, first_edge: Edge, component: set[Vertex]) -> Cycle:
        """Returns the shortest cycle that begins with `first_edge` and stays in `component`."""
        came_from: dict[Vertex, tuple[Vertex, Constraint | None]] = {
            first_edge.to: (start, first_edge.constraint)
        }
        todo = [first_edge.to]
        for vertex in todo:
            if vertex == start:
                break
            for edge in self.edges[vertex]:
                if edge.to in component and edge.to not in came_from:
                    came_from[edge.to] = (vertex, edge.constraint)
                    todo.append(edge.to)
        vertices, constraints = [], []
        vertex = start
        while True:
            previous, constraint = came_from[vertex]
            vertices.append(previous)
            if constraint is not None:
                constraints.append(constraint)
            vertex = previous
            if vertex == start:
                break
        # The extra vertices of `add_edges` have no name. A resource has several vertices in a row, but is
        # listed once.
        names = [name for name, _ in reversed(vertices) if name]
        ids = [name for i, name in enumerate(names) if i == 0 or name != names[i - 1]]
        if len(ids) > 1 and ids[0] == ids[-1]:
            ids.pop()
        return Cycle(tuple(ids), tuple(dict.fromkeys(reversed(constraints))))

    def add_resource(self, outermost: Resource, phase: str, *, backwards: bool) -> None:
        """Adds the edges inside a resource for one phase, which lead through its members in sequence or in
        parallel.

        `backwards` is for colocations, where a later member of a group depends on the earlier one."""
        todo = [outermost]
        while todo:
            resource = todo.pop()
            enter, leave = (resource.id, phase + ">"), (resource.id, phase + ".")
            if not resource.children:
                self.add(enter, leave)
                continue
            todo += resource.children
            children = resource.children[::-1] if backwards else resource.children
            if resource.kind == "group" and is_group_option_on(
                resource, "ordered" if not backwards else "collocated"
            ):
                for child, following in pairwise(children):
                    self.add((child.id, phase + "."), (following.id, phase + ">"))
                self.add(enter, (children[0].id, phase + ">"))
                self.add((children[-1].id, phase + "."), leave)
            else:
                for child in children:
                    self.add(enter, (child.id, phase + ">"))
                    self.add((child.id, phase + "."), leave)

    def add_edges(
        self, starts: Iterable[Vertex], ends: Iterable[Vertex], constraint: Constraint
    ) -> None:
        """Adds edges from all `starts` to all `ends`. If there are several of both, the edges go through
        one extra vertex, which keeps their number small."""
        starts, ends = tuple(starts), tuple(ends)
        if len(starts) == 1 or len(ends) == 1:
            for start in starts:
                for end in ends:
                    self.add(start, end, constraint)
            return
        self._extra_vertices += 1
        middle = ("", str(self._extra_vertices))
        for start in starts:
            self.add(start, middle, constraint)
        for end in ends:
            self.add(middle, end, constraint)


def is_group_option_on(group: Resource, name: str) -> bool:
    """Returns whether the group's meta attribute `ordered` or `collocated` is true, as it is by default."""
    setting = group.own_meta.get(name)
    return setting is None or values.boolean(setting.value or "") is not False


def _cyclic_components(edges: dict[Vertex, list[Edge]]) -> Iterator[list[Vertex]]:
    """Yields the strongly connected components that contain a cycle."""
    search = _ComponentSearch(edges)
    for root in edges:
        for component in search.components_from(root):
            first = component[0]
            if len(component) > 1 or any(edge.to == first for edge in edges[first]):
                yield component


class _ComponentSearch:
    """Tarjan's algorithm for strongly connected components, without recursion."""

    def __init__(self, edges: dict[Vertex, list[Edge]]) -> None:
        self._edges = edges
        self._index: dict[Vertex, int] = {}
        self._lowlink: dict[Vertex, int] = {}
        self._stack: list[Vertex] = []
        self._on_stack: set[Vertex] = set()

    def components_from(self, root: Vertex) -> Iterator[list[Vertex]]:
        """Yields the components that `root` leads to, except those of earlier calls."""
        if root in self._index:
            return
        path = [self._visit(root)]
        while path:
            current, outgoing = path[-1]
            if edge := self._edge_to_unvisited(current, outgoing):
                path.append(self._visit(edge.to))
                continue
            path.pop()
            if path:
                parent, _ = path[-1]
                self._lowlink[parent] = min(self._lowlink[parent], self._lowlink[current])
            if self._lowlink[current] == self._index[current]:
                yield self._pop_component(current)

    def _visit(self, vertex: Vertex) -> tuple[Vertex, Iterator[Edge]]:
        self._index[vertex] = self._lowlink[vertex] = len(self._index)
        self._stack.append(vertex)
        self._on_stack.add(vertex)
        return vertex, iter(self._edges[vertex])

    def _edge_to_unvisited(self, vertex: Vertex, outgoing: Iterator[Edge]) -> Edge | None:
        """Returns the next edge to follow. Those that lead back to the stack lower the vertex's lowlink."""
        for edge in outgoing:
            if edge.to not in self._index:
                return edge
            if edge.to in self._on_stack:
                self._lowlink[vertex] = min(self._lowlink[vertex], self._index[edge.to])
        return None

    def _pop_component(self, first: Vertex) -> list[Vertex]:
        component = [self._stack.pop()]
        while component[-1] != first:
            component.append(self._stack.pop())
        self._on_stack.difference_update(component)
        return component[::-1]
