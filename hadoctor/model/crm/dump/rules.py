"""Formats rules and their expressions in the crm language."""

from __future__ import annotations

from hadoctor.model.crm.dump.printing import PrintContext, format_pair, quote, require_value
from hadoctor.model.crm.dump.tree import TreeNode

DATE_KEYWORDS = {"in_range": "in", "date_spec": "spec"}
"""The crm keywords for those operations of date expressions that have a different name in the CIB."""


def format_score(node: TreeNode) -> str:
    """Returns the score of a constraint or rule as the shell writes it, or an empty string if it has
    none."""
    value = node.get("score")
    if value:
        return value.replace("INFINITY", "inf")
    return node.get("score-attribute") or ""


def format_rule(node: TreeNode, context: PrintContext) -> str:
    """Returns the text after the keyword `rule`. For a rule with an id-ref, this is only the reference."""
    words = []
    identity = node.get("id")
    if identity and context.is_referenced("rule", identity):
        words.append(format_pair("$id", identity))
    elif reference := node.get("id-ref"):
        return format_pair("$id-ref", reference)
    if role := node.get("role"):
        words.append(format_pair("$role", role))
    # INFINITY is the default score of a rule, so the shell leaves it out.
    if node.get("score") != "INFINITY" and (value := format_score(node)):
        words.append(f"{value}:")
    words.append(_format_expressions(node))
    return " ".join(words)


def _format_expressions(node: TreeNode) -> str:
    """Returns the expressions of a rule, joined by its boolean operator.

    The crm language cannot express nested rules, so they are left out. The text then does not read back
    to the same XML, so the object is printed as an XML block."""
    operator = node.get("boolean-op") or "and"
    words = []
    for child in node.children:
        if child.tag == "expression":
            words.append(_format_expression(child))
        elif child.tag == "date_expression":
            words.append(_format_date_expression(child))
    return f" {operator} ".join(words)


def _format_expression(node: TreeNode) -> str:
    operation = require_value(node.get("operation"))
    if kind := node.get("type"):
        operation = f"{kind}:{operation}"
    attribute, value = node.get("attribute"), node.get("value")
    if not value:
        return f"{operation} {attribute}"
    source = node.get("value-source")
    if source and source != "literal":
        value = f"{source}{{{value}}}"
    return f"{attribute} {operation} {value}"


def _format_date_expression(node: TreeNode) -> str:
    operation = require_value(node.get("operation"))
    words = ["date", DATE_KEYWORDS.get(operation, operation)]
    if operation.lower() in ("lt", "gt"):
        limit = node.get("end" if operation.lower() == "lt" else "start")
        words.append(quote(require_value(limit)))
        return " ".join(words)
    if operation == "in_range":
        words.extend(
            format_pair(name, node.get(name))
            for name in ("start", "end")
            if node.get(name) is not None
        )
    for child in node.children:
        if child.tag in ("duration", "date_spec"):
            words.extend(
                format_pair(name, value) for name, value in child.attributes.items() if name != "id"
            )
    return " ".join(words)
