"""Builds the graphs of the orders and colocations of a configuration, to find paths and cycles in
them. The behaviour of cycles was tested with crm_simulate of Pacemaker 2.1.5.

A vertex such as `("db", "start>")` is the beginning of the start of `db`, and `("db", "start.")` is
its end. Colocations use the same notation with the made-up action `stay`."""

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
    ConstraintMember,
    Order,
    ResourceSet,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES, UNPROMOTED_ROLES, Resource

NameResolver = Callable[[str], tuple[Resource, ...]]
"""Returns the resources that a name in a constraint stands for."""


def order_graph(pacemaker: Pacemaker, modes: tuple[str, ...], *, stopping: bool = False) -> Graph:
    """Returns a graph of the order in which resources start or are promoted. `modes` are the kinds of order
    constraints to include, in lower case.

    With `stopping`, it is the reversed order of their stops and demotions, with the same vertices."""
    graph, resolve = Graph(), make_name_resolver(pacemaker)
    chosen = [order for order in pacemaker.orders if order.mode.lower() in modes]
    for outermost in _top_level_resources(chosen, resolve):
        graph.add_resource(outermost, "start", backwards=False)
        # A clone or bundle may be promoted, but only after it has started.
        if outermost.kind not in ("primitive", "group"):
            for resource in outermost.walk():
                graph.add((resource.id, "start."), (resource.id, "promote>"))
            graph.add_resource(outermost, "promote", backwards=False)
    for order in chosen:
        if order.sets:
            actions = {resource_set.element.get("action") or "start" for resource_set in order.sets}
            if actions <= {"start", "promote"} and (order.symmetrical or not stopping):
                _add_set_order(graph, order, "action", resolve)
        elif order.first is not None and order.then is not None:
            _add_simple_order(graph, order, order.first, order.then, resolve, stopping=stopping)
    return graph


def _top_level_resources(
    constraints: Iterable[Constraint], resolve: NameResolver
) -> Iterable[Resource]:
    """Returns the top-level resources that the constraints refer to."""
    by_id: dict[str, Resource] = {}
    for constraint in constraints:
        for member in constraint.members():
            for resource in resolve(member.name):
                by_id.setdefault(resource.outermost.id, resource.outermost)
    return by_id.values()


class ConstraintGraphs:
    """The graphs of a configuration, each calculated when first used."""

    def __init__(self, pacemaker: Pacemaker) -> None:
        self._pacemaker = pacemaker

    @cached_property
    def all_orders(self) -> Graph:
        """Returns the graph of all order constraints."""
        return order_graph(self._pacemaker, ("mandatory", "optional", "serialize"))

    @cached_property
    def mandatory_orders(self) -> Graph:
        """Returns the graph of the mandatory order constraints."""
        return order_graph(self._pacemaker, ("mandatory",))

    @cached_property
    def mandatory_colocations(self) -> Graph:
        """Returns the graph of the colocations with a score of INFINITY."""
        return colocation_graph(self._pacemaker)

    @cached_property
    def positive_colocations(self) -> Graph:
        """Returns the graph of the colocations with any score above 0."""
        return colocation_graph(self._pacemaker, 1)


def starts_before(graph: Graph, first: Resource, second: Resource) -> bool | None:
    """Returns whether `first` starts or is promoted before `second`; None if the search takes too long."""
    return graph.reaches(
        ((first.id, "start."), (first.id, "promote.")),
        # An order for a promotion counts even if the resource is not promotable: the author did intend an
        # order.
        ((second.id, "start>"), *((outer.id, "promote>") for outer in second.self_and_ancestors)),
    )


def is_ordered_before(pacemaker: Pacemaker, first: Resource, second: Resource) -> bool | None:
    """Returns whether a group or any chain of orders starts `first` before `second`; None if the search takes
    too long."""
    # The graph has only the groups that an order names.
    if (group := first.parent) and group is second.parent and is_group_option_on(group, "ordered"):
        return group.children.index(first) < group.children.index(second)
    return starts_before(pacemaker.cached(ConstraintGraphs).all_orders, first, second)


def colocation_graph(pacemaker: Pacemaker, min_score: int = values.INFINITY) -> Graph:
    """Returns a graph of the colocations with at least `min_score`. Its edges lead from a dependent
    resource to its primary."""
    graph, resolve = Graph(), make_name_resolver(pacemaker)
    chosen = [
        colocation
        for colocation in pacemaker.colocations
        # A score that is missing or 0 becomes -1, which is below any `min_score` in use.
        if (colocation.score or -1) >= min_score and not colocation.element.get("node-attribute")
    ]
    for outermost in _top_level_resources(chosen, resolve):
        graph.add_resource(outermost, "stay", backwards=True)
    for colocation in chosen:
        for dependent, primary in constraint_pairs(colocation):
            if _is_unpromoted_or_stopped(dependent.role) or _is_unpromoted_or_stopped(primary.role):
                continue
            graph.add_edges(
                ((resource.id, "stay.") for resource in resolve(dependent.name)),
                ((resource.id, "stay>") for resource in resolve(primary.name)),
                colocation,
            )
    return graph


def is_colocated_with(graph: Graph, dependent: Resource, primary: Resource) -> bool | None:
    """Returns whether `dependent` is colocated with `primary`, directly or not; None if the search takes
    too long."""
    return graph.reaches(((dependent.id, "stay."),), ((primary.id, "stay>"),))


MAX_TAG_MEMBERS = 200
"""Tags and templates with more resources than this are left out of the graphs."""
MAX_SET_PAIRS = 2000
"""The sets of a constraint are not expanded to pairs if that would give more pairs than this."""


def constraint_pairs(
    constraint: Colocation | Order,
) -> Iterator[tuple[ConstraintMember, ConstraintMember]]:
    """Yields the pairs of members of a constraint; nothing if its sets are too large."""
    sizes = [
        sum(1 for _ in resource_set.element.all("resource_ref")) for resource_set in constraint.sets
    ]
    # Two neighbouring sets give at most one pair for each combination of their members.
    if sum(size * next_size for size, next_size in pairwise(sizes)) <= MAX_SET_PAIRS:
        yield from constraint.pairs()


def make_name_resolver(pacemaker: Pacemaker) -> NameResolver:
    """Returns a function that resolves a name in a constraint to resources. A tag or template with too many
    resources resolves to none."""

    def resolve(name: str) -> tuple[Resource, ...]:
        resources = pacemaker.resources_named(name)
        return resources if len(resources) <= MAX_TAG_MEMBERS else ()

    return resolve


def _add_simple_order(
    graph: Graph,
    order: Order,
    first: ConstraintMember,
    second: ConstraintMember,
    resolve: NameResolver,
    *,
    stopping: bool,
) -> None:
    """Adds the edges of an order constraint without sets. A symmetrical order of stops or demotions counts as
    the reverse order of starts or promotions."""
    first_action = (first.role or "start").lower()
    then_action = (second.role or first_action).lower()
    earlier, later = resolve(first.name), resolve(second.name)
    inverse = {"stop": "start", "demote": "promote"}
    is_about_stops = first_action in inverse and then_action in inverse
    if not order.symmetrical and is_about_stops != stopping:
        return
    if is_about_stops:
        earlier, later = later, earlier
        first_action, then_action = inverse[then_action], inverse[first_action]
    if first_action not in ("start", "promote") or then_action not in ("start", "promote"):
        return
    _add_order_edges(graph, order, (earlier, first_action), (later, then_action))


def _add_set_order(graph: Graph, order: Order, attribute: str, resolve: NameResolver) -> None:
    """Adds the sets of an order, one after the other. `attribute` is the attribute of a set that holds its
    action."""
    previous: tuple[Iterable[Resource], str] | None = None
    for resource_set in order.sets:
        phase = (resource_set.element.get(attribute) or "start").lower()
        members = [resolve(member.name) for member in resource_set.members(attribute)]
        members = [resources for resources in members if resources]
        if not members:
            continue
        if resource_set.sequential:
            for earlier, later in pairwise(members):
                _add_order_edges(graph, order, (earlier, phase), (later, phase))
        heads, tails = _set_ends(resource_set, members)
        if previous is not None:
            _add_order_edges(graph, order, previous, (heads, phase))
        previous = (tails, phase)


def _add_order_edges(
    graph: Graph,
    order: Order,
    first: tuple[Iterable[Resource], str],
    second: tuple[Iterable[Resource], str],
) -> None:
    """Adds edges from the end of an action of some resources to the beginning of an action of others.
    `first` and `second` each hold the resources and their action.

    A group or clone that is ordered before its own member gets no edge. Its end comes after that member, so
    the edge would close a cycle in this graph, but Pacemaker has none."""
    (earlier, first_action), (later, then_action) = first, second
    ancestors = {
        outer.id
        for resource in later
        for outer in resource.self_and_ancestors
        if outer is not resource
    }
    graph.add_edges(
        ((resource.id, first_action + ".") for resource in earlier if resource.id not in ancestors),
        ((resource.id, then_action + ">") for resource in later),
        order,
    )


def _set_ends(
    resource_set: ResourceSet, members: list[tuple[Resource, ...]]
) -> tuple[Iterable[Resource], Iterable[Resource]]:
    """Returns the first and the last resources of a set. If the set is not sequential, both are all its
    resources."""
    if resource_set.sequential:
        return members[0], members[-1]
    resources = [resource for member in members for resource in member]
    return resources, resources


def _is_unpromoted_or_stopped(role: str | None) -> bool:
    return (role or "").lower() in (*UNPROMOTED_ROLES, "stopped")


def is_promoted(role: str | None) -> bool:
    return (role or "").lower() in PROMOTED_ROLES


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
    """Yields the strongly connected components that contain a cycle (Tarjan's algorithm, without
    recursion)."""
    index: dict[Vertex, int] = {}
    lowlink: dict[Vertex, int] = {}
    stack: list[Vertex] = []
    on_stack: set[Vertex] = set()
    for root in edges:
        if root in index:
            continue
        work = [(root, iter(edges[root]))]
        index[root] = lowlink[root] = len(index)
        stack.append(root)
        on_stack.add(root)
        while work:
            current, outgoing = work[-1]
            for edge in outgoing:
                if edge.to not in index:
                    index[edge.to] = lowlink[edge.to] = len(index)
                    stack.append(edge.to)
                    on_stack.add(edge.to)
                    work.append((edge.to, iter(edges[edge.to])))
                    break
                if edge.to in on_stack:
                    lowlink[current] = min(lowlink[current], index[edge.to])
            else:
                work.pop()
                if work:
                    parent = work[-1][0]
                    lowlink[parent] = min(lowlink[parent], lowlink[current])
                if lowlink[current] == index[current]:
                    component = []
                    while True:
                        vertex = stack.pop()
                        on_stack.discard(vertex)
                        component.append(vertex)
                        if vertex == current:
                            break
                    if len(component) > 1 or any(edge.to == current for edge in edges[current]):
                        yield component[::-1]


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


def prerequisites(pacemaker: Pacemaker, resource: Resource) -> list[Resource]:
    """Returns a primitive, and all primitives without which it does not run."""
    dependencies, found = pacemaker.cached(mandatory_dependencies), {resource: None}
    todo = [resource]
    while todo:
        needed = (
            primitive
            for owner in todo.pop().self_and_ancestors
            for dependency in dependencies.get(owner.id, ())
            if dependency.relation != "apart"
            for other in pacemaker.resources_named(dependency.other)
            for primitive in other.primitives()
        )
        new = [primitive for primitive in dict.fromkeys(needed) if primitive not in found]
        found |= dict.fromkeys(new)
        todo += new
    return list(found)
