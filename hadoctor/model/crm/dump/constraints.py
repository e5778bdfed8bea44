"""Formats location, colocation, order and ticket constraints in the crm language. Each `format_`
function for an object returns the lines of its statement."""

from __future__ import annotations

from hadoctor.model.crm.dump.printing import (
    PrintContext,
    UnprintableError,
    format_pair,
    require_value,
)
from hadoctor.model.crm.dump.resources import description_lines
from hadoctor.model.crm.dump.rules import format_rule, format_score
from hadoctor.model.crm.dump.tree import TreeNode

TRUE_VALUES = frozenset({"yes", "true", "on", "1"})


def format_location(node: TreeNode, context: PrintContext) -> list[str]:
    words = ["location", require_value(node.get("id"))]
    resource, pattern = node.get("rsc"), node.get("rsc-pattern")
    if resource is not None:
        words.append(resource)
    elif pattern is not None:
        words.append(f"/{pattern}/")
    elif node.has("resource_set"):
        words.append(f"{{ {' '.join(format_resource_sets(node, 'location'))} }}")
    else:
        raise UnprintableError
    for name in ("role", "resource-discovery"):
        if (value := node.get(name)) is not None:
            words.append(f"{name}={value}")
    if (preferred := node.get("node")) is not None:
        words.append(f"{format_score(node)}: {preferred}")
    lines = [" ".join(words), *description_lines(node)]
    lines.extend(f"rule {format_rule(child, context)}" for child in node.all("rule"))
    return lines


def format_colocation(node: TreeNode, context: PrintContext) -> list[str]:
    if node.has("resource_set"):
        words = format_resource_sets(node, "colocation")
    else:
        words = [_resource_with_role(node, "rsc"), _resource_with_role(node, "with-rsc")]
    if attribute := node.get("node-attribute"):
        words.append(f"node-attribute={attribute}")
    return _format_with_score("colocation", node, words)


def format_order(node: TreeNode, context: PrintContext) -> list[str]:
    if node.has("resource_set"):
        words = format_resource_sets(node, "order")
    else:
        words = [_resource_with_action(node, "first"), _resource_with_action(node, "then")]
    if symmetrical := node.get("symmetrical"):
        words.append(f"symmetrical={symmetrical}")
    return _format_with_score("order", node, words)


def _format_with_score(keyword: str, node: TreeNode, words: list[str]) -> list[str]:
    """Returns the lines of a colocation or order constraint: keyword, id, score or kind, and then
    `words`."""
    value = format_score(node) or node.get("kind")
    head = [keyword, require_value(node.get("id")), *([f"{value}:"] if value else [])]
    return [" ".join(head + words), *description_lines(node)]


def format_ticket(node: TreeNode, context: PrintContext) -> list[str]:
    words = (
        format_resource_sets(node, "rsc_ticket")
        if node.has("resource_set")
        else [_resource_with_role(node, "rsc")]
    )
    if policy := node.get("loss-policy"):
        words.append(f"loss-policy={policy}")
    head = ["rsc_ticket", require_value(node.get("id")), f"{node.get('ticket')}:"]
    return [" ".join(head + words), *description_lines(node)]


def _resource_with_role(node: TreeNode, name: str) -> str:
    return _qualified_resource(node, name, node.get(f"{name}-role"))


def _resource_with_action(node: TreeNode, name: str) -> str:
    return _qualified_resource(node, name, node.get(f"{name}-action"))


def _qualified_resource(node: TreeNode, name: str, qualifier: str | None) -> str:
    """Returns `RESOURCE[:QUALIFIER]` for the attribute `name`. The qualifier is a role, an action or an
    instance number."""
    qualifier = qualifier or node.get(f"{name}-instance")
    resource = node.get(name)
    if qualifier:
        return f"{resource}:{qualifier}"
    return require_value(resource)


def format_resource_sets(node: TreeNode, kind: str) -> list[str]:
    """Returns the words for the resource sets of a constraint. Sets that are not sequential are in
    brackets.

    The marker `_rsc_set_` comes first if the words would otherwise be read as the form without sets."""
    words: list[str] = []
    count = 0
    in_sequence = False
    for resource_set in node.all("resource_set"):
        sequential, required = (
            _is_enabled(resource_set, "sequential"),
            _is_enabled(resource_set, "require-all"),
        )
        in_sequence = sequential and required
        if not required:
            words.append("[")
        elif not sequential:
            words.append("(")
        qualifier = resource_set.get("role")
        if kind == "order":
            qualifier = resource_set.get("action") or qualifier
        for member in resource_set.all("resource_ref"):
            identity = require_value(member.get("id"))
            words.append(f"{identity}:{qualifier}" if qualifier else identity)
            count += 1
        if not required:
            if sequential:
                words.append(format_pair("sequential", "true"))
            words.append("]")
        elif not sequential:
            words.append(")")
    # The form without sets has one resource for a ticket, and two for a colocation or an order.
    if kind == "rsc_ticket":
        needs_marker = count <= 1
    else:
        needs_marker = kind != "location" and in_sequence and count <= 2
    return ["_rsc_set_", *words] if needs_marker else words


def _is_enabled(node: TreeNode, name: str) -> bool:
    """Returns a boolean attribute of a resource set. By default, sets are sequential and require all their
    members."""
    value = node.get(name)
    return True if value is None else value.lower() in TRUE_VALUES
