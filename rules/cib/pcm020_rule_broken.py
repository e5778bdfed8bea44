"""# PCM020 rule-broken

A rule in the configuration is always true, never true, or ignored.

## Why

Pacemaker reads rules leniently. You notice an error in a rule only when the cluster does not do what it
should. `hours=22-6` is never true, because a range cannot cross midnight. Pacemaker 2.1 ignores a field that
it
cannot read, such as `hours=9-17,20`, so the rule is true at any time; with Pacemaker 3 it is never true. The
crm shell writes `yearsdays`, which is not a valid field. Nothing sets the attributes `#UNAME` and `uname`.
`#uname ne a or #uname ne b` is true for every node.

## When to ignore it

Never.

## Bad

```crm
primitive web apache
location web-at-night web \\
    rule 100: date spec hours=22-6
```

## Good

```crm
primitive web apache
location web-at-night web \\
    rule 100: date spec hours=22-23 \\
    rule 100: date spec hours=0-6
location web-not-there web \\
    rule -inf: #uname ne alice and #uname ne bob
```

## Sources
crm_simulate of Pacemaker 2.1.5 at given times; crm_verify of 2.1.10 and 3.0.2; Pacemaker Explained, "Rules"
"""

import re
from collections.abc import Iterator

from hadoctor.finding import Finding, FindingKind, Severity
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import did_you_mean, must_be
from hadoctor.rule import Findings, Reach, rule
from hadoctor.spelling import suggest
from hadoctor.syntax.element import Element

BUILTIN_ATTRIBUTES = (
    "#uname",
    "#id",
    "#kind",
    "#site-name",
    "#cluster-name",
    "#is_dc",
    "#ra-version",
)
"""Node attributes that Pacemaker itself provides to rules."""
DAEMON_ATTRIBUTES = re.compile(r"#(?:health|attrd|feature-set|node-unfenced|digests)")
"""Further attributes with `#` that the daemons set."""
DATE_SPEC_RANGES = {
    "seconds": (0, 59),
    "minutes": (0, 59),
    "hours": (0, 23),
    "monthdays": (1, 31),
    "weekdays": (1, 7),
    "yeardays": (1, 366),
    "months": (1, 12),
    "weeks": (1, 53),
    "years": (0, 9999),
    "weekyears": (0, 9999),
}
IGNORED_FIELDS = {"id", "yearsdays"}
"""`yearsdays` is what the crm shell writes; Pacemaker does not know it."""
RANGE = re.compile(r"(\d{1,9})(?:-(\d{1,9}))?", re.ASCII)
"""Matches a valid field of a date_spec: a number, or two with a hyphen."""
NOT_A_RANGE = re.compile(r"[^0-9\s-]")
"""Matches a character that no number or range contains."""
DATE = re.compile(r"\d{4}-\d\d-\d\d(?:[ T]\d\d:\d\d(?::\d\d)?)?", re.ASCII)


@rule(
    "PCM020",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    depends_only_on=Reach.STATEMENT,
)
def rule_broken(pacemaker: Pacemaker) -> Findings:
    """Checks the rules of the CIB. Tested with crm_simulate of Pacemaker 2.1.5 at given times, and with
    crm_verify of 3.0.2."""
    defined_names = {name for node in pacemaker.nodes for name in node.attributes.names()}
    is_version_3 = pacemaker.target.since("3.0")
    for element in pacemaker.elements:
        if element.tag == "expression":
            yield from _check_attribute(element, defined_names)
            yield from _check_value(element, is_version_3=is_version_3)
        elif element.tag == "date_spec":
            yield from _check_date_spec(element, is_version_3=is_version_3)
        elif element.tag == "date_expression":
            yield from _check_date_range(element)
        elif element.tag == "rule":
            yield from _check_node_names(element)
        elif element.tag == "rsc_location":
            yield from _check_scores(element, is_version_3=is_version_3)


def _check_attribute(expression: Element, defined_names: set[str]) -> Iterator[Finding]:
    name = expression.get("attribute") or ""
    if name in BUILTIN_ATTRIBUTES or name in defined_names or DAEMON_ATTRIBUTES.match(name):
        return
    meant = None
    if name == "uname":
        meant = "#uname"
    elif name.startswith("#"):
        matches = [
            builtin for builtin in BUILTIN_ATTRIBUTES if builtin == name.lower().replace("_", "-")
        ]
        meant = matches[0] if matches else suggest(name, BUILTIN_ATTRIBUTES)
    if meant:
        yield Finding(
            f"unknown node attribute '{name}'{did_you_mean(meant)}",
            expression.place("attribute"),
            why="no node has this attribute, so the expression gives the same result everywhere",
            fix=fix(f"rename it to {meant}", set_value(expression, "attribute", meant)),
        )


def _check_value(expression: Element, *, is_version_3: bool) -> Iterator[Finding]:
    name, operation = expression.get("attribute") or "", expression.get("operation") or ""
    unary = operation.lower() in ("defined", "not_defined")
    if not unary and expression.get("value") is None and operation:
        outcome = (
            "never true"
            if is_version_3
            else "true where the attribute is not set (Pacemaker 3: never)"
        )
        yield Finding(
            f"'{name} {operation}' has no value to compare with",
            expression.span,
            why=f"the expression is {outcome}",
        )
    elif unary and is_version_3 and expression.get("value") is not None:
        yield Finding(
            f"'{operation} {name}' must not have a value",
            expression.place("value"),
            why="with one, the expression is never true in Pacemaker 3",
        )


def _check_date_spec(spec: Element, *, is_version_3: bool) -> Iterator[Finding]:
    if not set(spec.attributes) - IGNORED_FIELDS:
        yield Finding(
            f"unknown field 'yearsdays' in a date_spec{did_you_mean('yeardays')}"
            if "yearsdays" in spec.attributes
            else "empty date_spec",
            spec.span,
            why="a date_spec without a valid field is always true",
        )
    for name in DATE_SPEC_RANGES:
        text = spec.get(name)
        if text is not None:
            yield from _check_date_field(spec, name, text, is_version_3=is_version_3)


def _check_date_field(
    spec: Element, name: str, text: str, *, is_version_3: bool
) -> Iterator[Finding]:
    low, high = DATE_SPEC_RANGES[name]
    at, match = spec.place(name), RANGE.fullmatch(text)
    if match is None:
        if NOT_A_RANGE.search(text):
            why = (
                "it is never true"
                if is_version_3
                else "Pacemaker 2.1 ignores it; in 3.0 it is never true"
            )
            message = must_be(name, f"a number or a range such as {low}-{high}", text)
            yield Finding(message, at, why=why)
        return
    start, end = int(match[1]), int(match[2] or match[1])
    if start > end:
        yield Finding(
            f"{name} is '{text}': the range ends before it starts",
            at,
            why=f"the expression is never true. Use two rules, {start}-{high} and {low}-{end}",
        )
    elif start > high or end < low:
        message = f"{name} is '{text}', outside the range {low}-{high}"
        yield Finding(message, at, why="it is never true")
    elif name == "weekdays" and start == 0:
        message = f"weekdays is '{text}': Monday is 1 and Sunday is 7"
        yield Finding(message, at, why="the range does not include Sunday")


def _check_date_range(expression: Element) -> Iterator[Finding]:
    start, end = expression.get("start") or "", expression.get("end") or ""
    if not (DATE.fullmatch(start) and DATE.fullmatch(end)):
        return
    # These dates sort as text. An end that only adds a time to the start is not before it.
    if start.replace("T", " ") > end.replace("T", " ") and not end.startswith(start):
        yield Finding(
            f"the date range starts at '{start}', after its end at '{end}'",
            expression.place("start"),
            why="it is never true",
        )


def _check_node_names(rule_element: Element) -> Iterator[Finding]:
    """Reports a rule that compares `#uname` with several names and always has the same result.

    `#uname eq a and #uname eq b` is never true; `#uname ne a or #uname ne b` is always true."""
    is_or = (rule_element.get("boolean-op") or "and").lower() == "or"
    operation = "ne" if is_or else "eq"
    comparisons = [
        expression
        for expression in rule_element.all("expression")
        if expression.get("attribute") == "#uname"
        and expression.get("operation") == operation
        and expression.get("value")
    ]
    names = {(comparison.get("value") or "").lower() for comparison in comparisons}
    if len(names) < 2 or any(
        (comparison.get("value-source") or "literal") != "literal" for comparison in comparisons
    ):
        return
    first, second = (
        comparisons[0],
        next(
            comparison
            for comparison in comparisons
            if comparison.get("value") != comparisons[0].get("value")
        ),
    )
    used_op, meant_op = ("or", "and") if is_or else ("and", "or")
    yield Finding(
        f"'#uname {operation} {first.get('value')} {used_op} #uname {operation} {second.get('value')}' is"
        f" {'always' if is_or else 'never'} true",
        first.span,
        why="every name differs from at least one of them; 'and' was probably meant"
        if is_or
        else "a node has only one name; 'or' was probably meant",
        fix=fix(f"use '{meant_op}'", set_value(rule_element, "boolean-op", meant_op))
        if len(rule_element.children) == 2
        else None,
    )


def _check_scores(location: Element, *, is_version_3: bool) -> Iterator[Finding]:
    for rule_element in location.all("rule"):
        if not {"score", "score-attribute", "id-ref"} & set(rule_element.attributes):
            yield Finding(
                f"rule without a score in '{location.id}'",
                rule_element.span,
                why="Pacemaker 3 ignores the constraint"
                if is_version_3
                else "the score defaults to 0; Pacemaker 3 ignores the constraint",
            )
