"""The nodes on which location constraints forbid a resource, whatever else the configuration says.

A score of -INFINITY outweighs every other score. A constraint on a group, clone or bundle also applies
to the resources in it. Case does not matter in node names. Rules count only if they test nothing but
the node's name. Tested with crm_simulate of Pacemaker 2.1.5."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraint_graphs import (
    ConstraintGraphs,
)
from hadoctor.model.pacemaker.constraints import (
    Constraint,
    Location,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.syntax.element import Element

Bans = dict[str, dict[str, Location]]
"""For each resource id, the nodes that the resource is banned from, each with the constraint."""


def bans(pacemaker: Pacemaker, nodes: Iterable[str]) -> Bans:
    """Returns the bans by resource id: each node (in lower case) that the resource is banned from, with the
    constraint.

    `nodes` are the nodes for which rules such as `#uname ne node1` are evaluated."""
    all_nodes = tuple(nodes)
    by_resource: Bans = {}
    for location in pacemaker.locations:
        banned = tuple(banned_nodes(location, all_nodes))
        if not banned:
            continue
        for member in location.members():
            # A constraint for another role, such as Promoted, does not keep the resource from running.
            role = (member.role or "started").lower()
            if role != "started":
                continue
            for resource in pacemaker.resources_named(member.name):
                by_node = by_resource.setdefault(resource.id, {})
                for node in banned:
                    by_node.setdefault(node, location)
    return by_resource


def banned_from(resource: Resource, all_bans: Bans) -> dict[str, Location]:
    """Returns the nodes that a resource is banned from, by its own constraints and those of its group,
    clone or bundle."""
    by_node: dict[str, Location] = {}
    for owner in resource.self_and_ancestors:
        for node, location in all_bans.get(owner.id, {}).items():
            by_node.setdefault(node, location)
    return by_node


def banned_nodes(location: Location, nodes: Iterable[str]) -> Iterator[str]:
    """Yields the nodes that a location constraint always bans, in lower case."""
    # A constraint with a lifetime applies only for a time.
    if location.has_lifetime:
        return
    if location.node is not None:
        score = location.score
        scores = [resource_set.element.get("score") for resource_set in location.sets]
        # A resource set with a score of its own may override that of the constraint.
        if score == -values.INFINITY and not any(scores):
            yield location.node.lower()
        return
    for rule in location.rules:
        if rule.get("role") is not None and (rule.get("role") or "").lower() != "started":
            continue
        if values.score(rule.get("score") or "0") == -values.INFINITY:
            yield from (node for node in nodes if evaluate_rule(rule, node) is True)


def evaluate_rule(rule: Element, node: str) -> bool | None:
    """Returns whether a `<rule>` is true on a node, whose name is in lower case; None if it tests more than
    the node's name."""
    results: list[bool] = []
    for child in rule.children:
        value = child.get("value")
        about_name = child.tag == "expression" and child.get("attribute") == "#uname"
        operation = (child.get("operation") or "").lower()
        if not about_name or operation not in ("eq", "ne") or value is None:
            return None
        if (child.get("value-source") or "literal") != "literal" or child.get("type"):
            return None
        results.append((value.lower() == node) is (operation == "eq"))
    if not results:
        return None
    return any(results) if (rule.get("boolean-op") or "and").lower() == "or" else all(results)


def single_node_and_score(location: Constraint) -> tuple[str, int] | None:
    """Returns the node and the score of a location constraint for a single node; otherwise None.

    The constraint names the node either in its attribute `node` or in a rule with `#uname eq`."""
    if not isinstance(location, Location):
        return None
    if location.node is not None and location.score is not None:
        return location.node, location.score
    if len(location.rules) != 1:
        return None
    rule = location.rules[0]
    score = values.score(rule.get("score") or "INFINITY")
    name_tests = [
        expression
        for expression in rule.all("expression")
        if expression.get("attribute") == "#uname"
    ]
    others = [
        child
        for child in rule.children
        if child not in name_tests and child.tag != "date_expression"
    ]
    if score is None or others or len(name_tests) != 1 or name_tests[0].get("operation") != "eq":
        return None
    return name_tests[0].get("value") or "", score


def _exclusive_to_other_nodes(pacemaker: Pacemaker, node_names: Collection[str]) -> set[str]:
    """Returns the resources that cannot run on a node because of resource-discovery=exclusive, which limits
    a resource to the nodes of such constraints. `node_names` are the possible names of that node, in lower
    case."""
    allowed: set[str] = set()
    limited: set[str] = set()
    for location in pacemaker.locations:
        if location.element.get("resource-discovery") == "exclusive":
            ids = {resource.id for resource in pacemaker.resources_in(location)}
            limited |= ids
            if (location.node or "").lower() in node_names:
                allowed |= ids
    return limited - allowed


MAX_BANNED_RESOURCES = 200
"""If more resources are banned from a node, finding the resources that are colocated with them takes too
long."""


def make_exclusion_test(
    pacemaker: Pacemaker, node_names: Collection[str]
) -> Callable[[Resource], bool]:
    """Returns a function that tells whether a resource may be unable to run on a node.

    That is the case if the resource is banned, is colocated with a banned resource or is in a bundle, or if
    the cluster is opt-in. `node_names` are the possible names of the node, in lower case."""
    setting = pacemaker.property("symmetric-cluster")
    if setting is not None and values.boolean(setting.value or "") is not True:
        return lambda _: True
    all_bans = bans(pacemaker, node_names)
    excluded = [id_ for id_, nodes in all_bans.items() if any(name in nodes for name in node_names)]
    reserved = _exclusive_to_other_nodes(pacemaker, node_names)
    excluded += sorted(reserved)
    # The colocation graph has two vertices for each resource: edges arrive at `(id, "stay>")` and leave from
    # `(id, "stay.")`. So a path from `(a, "stay.")` to `(b, "stay>")` means that a must run with b.
    graph, ends = (
        pacemaker.cached(ConstraintGraphs).mandatory_colocations,
        [(id_, "stay>") for id_ in excluded],
    )

    def is_excluded(resource: Resource) -> bool:
        if resource.outermost.kind == "bundle" or len(excluded) > MAX_BANNED_RESOURCES:
            return True
        if any(owner.id in reserved for owner in resource.self_and_ancestors):
            return True
        if any(name in banned_from(resource, all_bans) for name in node_names):
            return True
        return bool(ends) and graph.reaches(((resource.id, "stay."),), ends) is not False

    return is_excluded
