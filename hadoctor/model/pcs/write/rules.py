"""Writes rule expressions as the arguments of a pcs command.

For an element that pcs cannot express, these functions raise NoCommandError. The caller then writes
the element as XML."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.model.pcs.write.step import NoCommandError, allow_only, format_options, require_word
from hadoctor.syntax.element import Element
from hadoctor.target import Target

_COMPARISONS = ("lt", "gt", "lte", "gte", "eq", "ne")
_VALUE_PATTERNS = {
    "string": r".*",
    "integer": r"-?\d+",
    "number": r"-?[\d.]+",
    "version": r"\d+(\.\d+)*",
}
_RULE_KEYWORDS = (
    *("and", "or", "defined", "not_defined", "date", "date-spec", "in_range", "to", "duration"),
    *("resource", "op", *_COMPARISONS, *_VALUE_PATTERNS),
)
_TOKEN = r"-\d+|[^\s()='\"-][^\s()='\"]*"
"""A word that pcs reads as one token of a rule: a negative number, or a word without spaces, parentheses,
quotes or `=` that does not start with `-`."""
_DURATION_FIELDS = ("years", "months", "weeks", "hours")
_DATE_SPEC_FIELDS = (*_DURATION_FIELDS, "monthdays", "weekdays", "yeardays", "weekyears")
"""The fields that all releases of pcs know."""


def rule_arguments(rule: Element, allowed: Collection[str], pcs: Target) -> list[str]:
    """Returns the pcs arguments for a rule. `allowed` holds the tags of the expressions that it may
    contain."""
    words = _rule_words(rule, (*allowed, "rule"), pcs)
    return [" ".join(words)] if pcs.since("0.12") else words


def _rule_words(rule: Element, allowed: Collection[str], pcs: Target) -> list[str]:
    allow_only(rule, ("boolean-op", "score", "score-attribute", "role"), allowed)
    if not rule.children:
        raise NoCommandError("an empty rule")
    operator, words = require_word(rule.get("boolean-op") or "and", pattern="and|or"), []
    for child in rule.children:
        if child.tag != "rule":
            words += [operator, *_expression_words(child, pcs)]
        elif child.get("role") or child.get("score-attribute"):
            raise NoCommandError("the options of a nested rule")
        else:
            words += [operator, "(", *_rule_words(child, allowed, pcs), ")"]
    # Every operand was added after an operator, so the first operator is dropped.
    return words[1:]


def _expression_words(element: Element, pcs: Target) -> list[str]:
    if element.tag == "date_expression":
        return _date_words(element)
    if element.tag == "rsc_expression":
        allow_only(element, names := ("class", "provider", "type"))
        parts = (
            require_word(text, pattern=r"[\w.@/-]+") if (text := element.get(name)) else ""
            for name in names
        )
        return ["resource", _require_token(":".join(parts))]
    if element.tag == "op_expression":
        allow_only(element, ("name", "interval"))
        require_word(element.get("interval") or "0", pattern=r"\d+[a-z]*")
        return ["op", _require_token(element.get("name")), *format_options(element, ("interval",))]
    attribute, operation = _require_token(element.get("attribute")), element.get("operation")
    if operation in ("defined", "not_defined"):
        allow_only(element, ("attribute", "operation"))
        return [operation, attribute]
    literal = ("value-source",) if element.get("value-source") == "literal" else ()
    allow_only(element, ("attribute", "operation", "type", "value", *literal))
    words = [
        attribute,
        require_word(operation, pattern="|".join(_COMPARISONS)),
        _require_token(element.get("value")),
    ]
    if kind := element.get("type"):
        # Before 0.10.7, pcs stores the type integer as number.
        if kind not in _VALUE_PATTERNS or (
            kind in ("integer", "number") and not pcs.since("0.10.7")
        ):
            raise NoCommandError(f"the type {kind}")
        # The type goes between the operator and the value.
        words[2:] = [kind, require_word(words[2], pattern=_VALUE_PATTERNS[kind])]
    return words


def _date_words(element: Element) -> list[str]:
    operation = element.get("operation")
    if operation in ("gt", "lt"):
        limit = "start" if operation == "gt" else "end"
        allow_only(element, ("operation", limit))
        return ["date", operation, _require_token(element.get(limit))]
    if operation == "date_spec":
        allow_only(element, ("operation",), ("date_spec",))
        return ["date-spec", *_date_fields(element, _DATE_SPEC_FIELDS)]
    allow_only(element, ("operation", "start", "end"), () if element.get("end") else ("duration",))
    if not element.get("start") or not (element.get("end") or element.children):
        raise NoCommandError("an open range of dates")
    end = (
        ["duration", *_date_fields(element, _DURATION_FIELDS)]
        if element.children
        else [_require_token(element.get("end"))]
    )
    return ["date", "in_range", _require_token(element.get("start")), "to", *end]


def _date_fields(element: Element, names: tuple[str, ...]) -> list[str]:
    """Returns `name=value` for the fields of the `<date_spec>` or `<duration>` in a date expression."""
    for child in element.children:
        allow_only(child, names)
    fields = [field for child in element.children for field in format_options(child, names)]
    # Without any fields, the empty word makes `require_word` raise NoCommandError.
    return [require_word(field, pattern=r"\w+=\d+(-\d+)?") for field in fields or [""]]


def _require_token(text: str | None) -> str:
    return require_word(text, _RULE_KEYWORDS, _TOKEN)
