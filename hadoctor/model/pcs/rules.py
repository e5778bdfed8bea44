"""The `<rule>` elements that pcs makes from an expression."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.cib import Attributes, Cib
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Word
from hadoctor.syntax.pcs_rule import Expression, RuleError, expression

_SUFFIXES = {"rule": "rule", "date_spec": "datespec", "duration": "duration"}


def parsed(words: Sequence[Word]) -> Expression:
    try:
        return expression(words)
    except RuleError as error:
        raise NotUnderstoodError(error.why, error.at) from None


def add_rule(
    cib: Cib, parent: Element, found: Expression, attributes: Attributes, index: int | None = None
) -> Element:
    """Before 0.12, pcs has a parser of its own for locations, whose rules are flatter."""
    flat = parent.tag == "rsc_location" and cib.targets.pcs.before("0.12")
    if found.tag != "rule":
        found = Expression("rule", {} if flat else {"boolean-op": "and"}, found.at, (found,))
    return add_expression(cib, parent, _flat(found) if flat else found, attributes, index)


def add_expression(
    cib: Cib, parent: Element, found: Expression, attributes: Attributes, index: int | None = None
) -> Element:
    """`attributes` are added to its own. pcs makes up an id unless they have one."""
    made: dict[str, Word | str | None] = {"id": None, **found.attributes}
    if found.tag == "rule" and parent.tag == "rule" and needs_scores(cib):
        made["score"] = "0"
    if _text(found, "type") == "integer" and cib.targets.pacemaker.before("2.0.5"):
        made["type"] = "number"
    made.update(attributes)
    made["id"] = made["id"] or cib.new_id(f"{parent.id}-{_suffix(found)}")
    element = cib.add(parent, found.tag, found.at, made, index=index)
    for one in found.inside:
        add_expression(cib, element, one, {})
    return element


def needs_scores(cib: Cib) -> bool:
    """Whether pcs gives a score to rules in which it has no meaning, as older schemas require."""
    return cib.targets.pcs.before("0.12") or cib.targets.pacemaker.before("2.1.5")


def _flat(found: Expression) -> Expression:
    """`a and (b and c)` as `a and b and c`."""

    def operands(rule: Expression) -> Iterator[Expression]:
        for one in rule.inside:
            if one.tag != "rule":
                yield one
            elif _text(one, "boolean-op") == _text(found, "boolean-op"):
                yield from operands(one)
            else:
                yield _flat(one)

    return found._replace(inside=tuple(operands(found)))


def _suffix(found: Expression) -> str:
    if found.tag == "op_expression":
        return f"op-{_text(found, 'name')}"
    if found.tag == "rsc_expression":
        return "rsc-" + "-".join(_text(found, name) for name in found.attributes)
    return _SUFFIXES.get(found.tag, "expr")


def _text(found: Expression, name: str) -> str:
    value = found.attributes.get(name, "")
    return value if isinstance(value, str) else value.text
