"""The `<rule>` elements that pcs makes from an expression."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.model.pcs.arguments import InvalidCommandError
from hadoctor.model.pcs.cib import Attributes, Cib
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Word
from hadoctor.syntax.pcs_rule import Expression, RuleError, parse_expression

_ID_SUFFIXES = {"rule": "rule", "date_spec": "datespec", "duration": "duration"}


def parse_rule(words: Sequence[Word]) -> Expression:
    """Parses a rule expression. Raises InvalidCommandError if it is invalid, and TooLargeError."""
    try:
        return parse_expression(words)
    except RuleError as error:
        raise InvalidCommandError(error.why, error.at) from None


def add_rule(
    cib: Cib, parent: Element, rule: Expression, attributes: Attributes, index: int | None = None
) -> Element:
    """Adds a `<rule>` for an expression. Before 0.12, pcs has a separate parser for location constraints,
    which nests rules less deeply."""
    flat = parent.tag == "rsc_location" and cib.targets.pcs.before("0.12")
    if rule.tag != "rule":
        rule = Expression("rule", {} if flat else {"boolean-op": "and"}, rule.at, (rule,))
    return add_expression(cib, parent, _flatten_rule(rule) if flat else rule, attributes, index)


def add_expression(
    cib: Cib, parent: Element, expr: Expression, attributes: Attributes, index: int | None = None
) -> Element:
    """Adds the element for an expression and its operands. `attributes` override the expression's
    attributes. If they have no id, it is generated as pcs does."""
    merged: dict[str, Word | str | None] = {"id": None, **expr.attributes}
    if expr.tag == "rule" and parent.tag == "rule" and needs_scores(cib):
        merged["score"] = "0"
    if _attribute_text(expr, "type") == "integer" and cib.targets.pacemaker.before("2.0.5"):
        merged["type"] = "number"
    merged.update(attributes)
    merged["id"] = merged["id"] or cib.new_id(f"{parent.id}-{_id_suffix(expr)}")
    element = cib.add(parent, expr.tag, expr.at, merged, index=index)
    for operand in expr.children:
        add_expression(cib, element, operand, {})
    return element


def needs_scores(cib: Cib) -> bool:
    """Returns whether pcs gives a score to rules in which it has no meaning, as older schemas require."""
    return cib.targets.pcs.before("0.12") or cib.targets.pacemaker.before("2.1.5")


def _flatten_rule(outer: Expression) -> Expression:
    """Returns a rule with `a and (b and c)` flattened to `a and b and c`."""

    def operands(rule: Expression) -> Iterator[Expression]:
        for operand in rule.children:
            if operand.tag != "rule":
                yield operand
            elif _attribute_text(operand, "boolean-op") == _attribute_text(outer, "boolean-op"):
                yield from operands(operand)
            else:
                yield _flatten_rule(operand)

    return outer._replace(children=tuple(operands(outer)))


def _id_suffix(expr: Expression) -> str:
    if expr.tag == "op_expression":
        return f"op-{_attribute_text(expr, 'name')}"
    if expr.tag == "rsc_expression":
        return "rsc-" + "-".join(_attribute_text(expr, name) for name in expr.attributes)
    return _ID_SUFFIXES.get(expr.tag, "expr")


def _attribute_text(expr: Expression, name: str) -> str:
    value = expr.attributes.get(name, "")
    return value if isinstance(value, str) else value.text
