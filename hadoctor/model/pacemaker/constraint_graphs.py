"""Builds the graphs of the orders and colocations of a configuration, to find paths and cycles in
them. The behaviour of cycles was tested with crm_simulate of Pacemaker 2.1.5.

A vertex such as `("db", "start>")` is the beginning of the start of `db`, and `("db", "start.")` is
its end. Colocations use the same notation with the made-up action `stay`."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from itertools import pairwise

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import (
    Colocation,
    Constraint,
    ConstraintMember,
    Order,
    ResourceSet,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_graph import Graph, is_group_option_on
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


def starts_before(graph: Graph, first: Resource, second: Resource) -> bool | None:
    """Returns whether `first` starts or is promoted before `second`; None if the search takes too long."""
    return graph.reaches(
        ((first.id, "start."), (first.id, "promote.")),
        # An order for a promotion counts even if the resource is not promotable: the author did intend an
        # order.
        ((second.id, "start>"), *((outer.id, "promote>") for outer in second.self_and_ancestors)),
    )


def waits_for_promotion(pacemaker: Pacemaker, resource: Resource, clone: Resource) -> bool:
    """Returns whether mandatory orders let the resource start only after the clone is promoted."""
    graph = pacemaker.cached(ConstraintGraphs).mandatory_orders
    return bool(graph.reaches([(clone.id, "promote.")], [(resource.id, "start>")]))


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
