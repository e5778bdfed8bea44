"""Writes rule expressions."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.model.pcs.write.step import NoCommandError, only, options, word
from hadoctor.syntax.element import Element
from hadoctor.target import Target

_COMPARISONS = ("lt", "gt", "lte", "gte", "eq", "ne")
_TYPES = {"string": r".*", "integer": r"-?\d+", "number": r"-?[\d.]+", "version": r"\d+(\.\d+)*"}
_KEYWORDS = (
    *("and", "or", "defined", "not_defined", "date", "date-spec", "in_range", "to", "duration"),
    *("resource", "op", *_COMPARISONS, *_TYPES),
)
_TOKEN = r"-\d+|[^\s()='\"-][^\s()='\"]*"
_DURATION = ("years", "months", "weeks", "hours")
_DATE_SPEC = (*_DURATION, "monthdays", "weekdays", "yeardays", "weekyears")
"""The fields that all releases of pcs know."""


def expression(rule: Element, allowed: Collection[str], pcs: Target) -> list[str]:
    """The arguments for a rule that may have the `allowed` kinds of expressions."""
    words = _rule(rule, (*allowed, "rule"), pcs)
    return [" ".join(words)] if pcs.since("0.12") else words


def _rule(rule: Element, allowed: Collection[str], pcs: Target) -> list[str]:
    only(rule, ("boolean-op", "score", "score-attribute", "role"), allowed)
    if not rule.children:
        raise NoCommandError("an empty rule")
    operator, words = word(rule.get("boolean-op") or "and", pattern="and|or"), []
    for one in rule.children:
        if one.tag != "rule":
            words += [operator, *_simple(one, pcs)]
        elif one.get("role") or one.get("score-attribute"):
            raise NoCommandError("the options of a nested rule")
        else:
            words += [operator, "(", *_rule(one, allowed, pcs), ")"]
    return words[1:]


def _simple(one: Element, pcs: Target) -> list[str]:
    if one.tag == "date_expression":
        return _date(one)
    if one.tag == "rsc_expression":
        only(one, names := ("class", "provider", "type"))
        parts = (word(text, pattern=r"[\w.@/-]+") if (text := one.get(n)) else "" for n in names)
        return ["resource", _token(":".join(parts))]
    if one.tag == "op_expression":
        only(one, ("name", "interval"))
        word(one.get("interval") or "0", pattern=r"\d+[a-z]*")
        return ["op", _token(one.get("name")), *options(one, ("interval",))]
    attribute, operation = _token(one.get("attribute")), one.get("operation")
    if operation in ("defined", "not_defined"):
        only(one, ("attribute", "operation"))
        return [operation, attribute]
    literal = ("value-source",) if one.get("value-source") == "literal" else ()
    only(one, ("attribute", "operation", "type", "value", *literal))
    words = [attribute, word(operation, pattern="|".join(_COMPARISONS)), _token(one.get("value"))]
    if kind := one.get("type"):
        # Before 0.10.7, pcs stores the type integer as number.
        if kind not in _TYPES or (kind in ("integer", "number") and not pcs.since("0.10.7")):
            raise NoCommandError(f"the type {kind}")
        words[2:] = [kind, word(words[2], pattern=_TYPES[kind])]
    return words


def _date(one: Element) -> list[str]:
    operation = one.get("operation")
    if operation in ("gt", "lt"):
        limit = "start" if operation == "gt" else "end"
        only(one, ("operation", limit))
        return ["date", operation, _token(one.get(limit))]
    if operation == "date_spec":
        only(one, ("operation",), ("date_spec",))
        return ["date-spec", *_fields(one, _DATE_SPEC)]
    only(one, ("operation", "start", "end"), () if one.get("end") else ("duration",))
    if not one.get("start") or not (one.get("end") or one.children):
        raise NoCommandError("an open range of dates")
    end = ["duration", *_fields(one, _DURATION)] if one.children else [_token(one.get("end"))]
    return ["date", "in_range", _token(one.get("start")), "to", *end]


def _fields(one: Element, names: tuple[str, ...]) -> list[str]:
    for child in one.children:
        only(child, names)
    found = [field for child in one.children for field in options(child, names)]
    return [word(field, pattern=r"\w+=\d+(-\d+)?") for field in found or [""]]


def _token(text: str | None) -> str:
    return word(text, _KEYWORDS, _TOKEN)
