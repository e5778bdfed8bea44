"""The CIB's schema for rules, which decide when a set of name-value pairs or a location constraint
applies.

`shape` explains the notation. In a `group`, a child is written as `<tag>`."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.model.cib.schema.attribute_types import (
    ID,
    IDREF,
    SCORE,
    collapse_whitespace,
    enumeration,
)
from hadoctor.model.cib.schema.choice_checks import quote_member
from hadoctor.model.cib.schema.shape import (
    MANY,
    AttributeSpec,
    Shape,
    attribute,
    child,
    either_of,
    group,
)
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.syntax.element import Element
from hadoctor.target import Release

_RULE_PARTS = "<expression> <date_expression> <rsc_expression> <op_expression> <rule>"
# The parts that each operation of a date expression requires besides its id. `start` and `end` are
# attributes.
_REQUIRED_DATE_PARTS = {
    "in_range": (),
    "gt": ("start",),
    "lt": ("end",),
    "date_spec": ("<date_spec>",),
}


def _check_date_expression(expression: Element, schema: Release) -> Iterator[ConfigRefusal]:
    """Yields an error for each part that the operation of a date expression lacks or does not allow."""
    operation = collapse_whitespace(expression.get("operation") or "")
    if operation not in _REQUIRED_DATE_PARTS:
        return
    required = _REQUIRED_DATE_PARTS[operation]
    allowed = set(required)
    present = {name for name in expression.attributes if name in ("start", "end")}
    present |= {f"<{part.tag}>" for part in expression.children}
    if operation == "in_range":
        allowed |= {"start", "end", "<duration>"}
        yield from _check_date_range(expression, schema, present)
    for name in required:
        if name not in present:
            message = f"operation '{operation}' without {quote_member(name)}"
            yield ConfigRefusal(RefusalStage.SCHEMA, message, expression.span)
    for name in ("start", "end", "<duration>", "<date_spec>"):
        if name in present - allowed:
            message = f"{quote_member(name)} cannot be combined with operation '{operation}'"
            part = expression.first(name.strip("<>"))
            at = part.span if name.startswith("<") and part else expression.place(name)
            yield ConfigRefusal(RefusalStage.SCHEMA, message, at)


def _check_date_range(
    expression: Element, schema: Release, present: set[str]
) -> Iterator[ConfigRefusal]:
    """Yields the errors of a date range. Before schema 3.9 a duration replaced the end; since then a range
    may have both."""
    if schema < (3, 9):
        if "<duration>" in present:
            if "start" not in present:
                message = "range with a duration but without 'start'"
                yield ConfigRefusal(RefusalStage.SCHEMA, message, expression.span)
            if "end" in present:
                message = "range with both 'end' and a duration"
                yield ConfigRefusal(RefusalStage.SCHEMA, message, expression.place("end"))
        elif "end" not in present:
            message = "range without 'end' or a duration"
            yield ConfigRefusal(RefusalStage.SCHEMA, message, expression.span)
    elif not present & {"start", "end"}:
        yield ConfigRefusal(RefusalStage.SCHEMA, "range without 'start' or 'end'", expression.span)


def _date_fields(names: str, since: str = "0", until: str = "99") -> tuple[AttributeSpec, ...]:
    """Returns an optional attribute for each of the space-separated `names`. By default all schemas have
    them."""
    return tuple(attribute(name, since=since, until=until) for name in names.split())


_COMMON_DATE_FIELDS = "hours monthdays weekdays yearsdays months weeks years weekyears"


def _rule_shapes(suffix: str, source_since: str, parts_since: str) -> tuple[Shape, Shape]:
    """Returns the shapes of a rule and of its expression in one context.

    Recent schemas allow the same rules everywhere, but the contexts gained features at different times.
    `suffix` names the context: none for resources and nodes, `:options` for properties and defaults, and
    `:constraints-alerts` for constraints and alerts. `source_since` is the first schema with `value-source`,
    and `parts_since` the first with `<rsc_expression>` and `<op_expression>`."""
    rule = Shape(
        f"rule{suffix}",
        (
            attribute("id", ID),
            attribute("id-ref", IDREF),
            attribute("boolean-op", enumeration("or and")),
            attribute("role"),
            attribute("score", SCORE),
            attribute("score-attribute"),
        ),
        (
            child("expression", f"expression{suffix}", most=MANY),
            child("date_expression", most=MANY),
            child("rsc_expression", most=MANY, since=parts_since),
            child("op_expression", most=MANY, since=parts_since),
            child("rule", f"rule{suffix}", most=MANY),
        ),
        (
            either_of(
                group("id-ref"),
                group(
                    "id",
                    at_least_one_of=_RULE_PARTS,
                    allows="boolean-op role score score-attribute",
                ),
            ),
            either_of(group("id-ref"), group("score"), group("score-attribute"), until="3.9"),
            either_of(group("score"), group("score-attribute"), required=False, since="3.9"),
        ),
    )
    expression = Shape(
        f"expression{suffix}",
        (
            attribute("id", ID, required=True),
            attribute("attribute", required=True),
            attribute(
                "operation",
                enumeration("lt gt lte gte eq ne defined not_defined"),
                required=True,
            ),
            attribute("value"),
            attribute("type", enumeration("string number version"), until="3.5"),
            attribute("type", enumeration("string integer number version"), since="3.5"),
            attribute("value-source", enumeration("literal param meta"), since=source_since),
        ),
    )
    return rule, expression


RULE_SHAPES = (
    # The arguments are the context, the first schema with `value-source`, and the first schema with
    # `<rsc_expression>`.
    *_rule_shapes("", "2.9", "3.4"),
    *_rule_shapes(":options", "3.0", "3.4"),
    *_rule_shapes(":constraints-alerts", "2.9", "3.5"),
    Shape(
        "date_expression",
        (
            attribute("id", ID, required=True),
            attribute("operation", enumeration("in_range gt lt date_spec"), required=True),
            attribute("start"),
            attribute("end"),
        ),
        (child("duration"), child("date_spec")),
        check=_check_date_expression,
    ),
    Shape(
        "rsc_expression",
        (
            attribute("id", ID, required=True),
            attribute("class"),
            attribute("provider"),
            attribute("type"),
        ),
    ),
    Shape(
        "op_expression",
        (
            attribute("id", ID, required=True),
            attribute("name", required=True),
            attribute("interval"),
        ),
    ),
    Shape(
        "duration",
        (
            attribute("id", ID, required=True),
            *_date_fields(_COMMON_DATE_FIELDS + " moon"),
            *_date_fields("days minutes seconds", since="3.9"),
        ),
    ),
    Shape(
        "date_spec",
        (
            attribute("id", ID, required=True),
            *_date_fields(_COMMON_DATE_FIELDS),
            *_date_fields("moon", until="4.0"),
            *_date_fields("minutes seconds yeardays", since="3.9"),
        ),
    ),
)
