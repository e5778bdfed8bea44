"""Rules: `rule [$id=ID] [role=ROLE] [SCORE:] EXPRESSION`."""

from __future__ import annotations

import re
from typing import NoReturn

from hadoctor.model.crm.reading.cursor import IDENTIFIER, SCORE, Cursor, canonical, one_of
from hadoctor.syntax.element import Element, Value

OPERATORS = ("lt", "gt", "lte", "gte", "eq", "ne")
ROLE = re.compile(r"\$?role=(.+)", re.IGNORECASE)
_AND_OR = re.compile(r"(or|and)", re.IGNORECASE)
_UNARY = re.compile(r"(defined|not_defined)", re.IGNORECASE)
_VALUE = re.compile(r"([^\s{}]+)(?:\{(\S+)\})?")
FORM = "ATTRIBUTE OPERATOR VALUE | defined ATTRIBUTE | date ..."
_SIGNS = {"==": "eq", "=": "eq", "!=": "ne", "<": "lt", ">": "gt", "<=": "lte", ">=": "gte"}


def read_rules(cursor: Cursor) -> list[Element]:
    rules: list[Element] = []
    while cursor.more and cursor.keyword("rule"):
        rules.append(_read_rule(cursor))
    return rules


def _read_rule(cursor: Cursor) -> Element:
    rule = cursor.begin("rule", cursor.at - 1)
    referenced = False
    if found := cursor.id_or_reference():
        name, value = found
        rule.attributes[name] = value
        referenced = name == "id-ref"
    if role := cursor.match(ROLE):
        value = cursor.part(role, named=True)
        rule.attributes["role"] = value.with_text(cursor.dialect.role(value.text))
    if referenced:
        return cursor.end(rule)
    if score := cursor.match(SCORE):
        set_score(rule, cursor.part(score))
    else:
        rule.attributes["score"] = Value("INFINITY")
    _read_expressions(cursor, rule)
    return cursor.end(rule)


def _read_expressions(cursor: Cursor, rule: Element) -> None:
    rule.children.append(_read_expression(cursor))
    operator = ""
    while found := cursor.match(_AND_OR):
        if operator and found[1] != operator:
            cursor.fail(f"a rule cannot combine '{operator}' and '{found[1]}'", "", cursor.at - 1)
        if not operator and found[1].lower() != "and":
            rule.attributes["boolean-op"] = cursor.part(found)
        operator = found[1]
        rule.children.append(_read_expression(cursor))


def _read_expression(cursor: Cursor) -> Element:
    first = cursor.at
    if cursor.keyword("date"):
        return read_date(cursor)
    if unary := cursor.match(_UNARY):
        operation = cursor.part(unary)
        attribute = _attribute(cursor)
        made = cursor.begin("expression", first)
        made.attributes["operation"] = operation
        made.attributes["attribute"] = attribute
        return made
    attribute = _attribute(cursor)
    type, operation = _operator(cursor)
    number = cursor.take("a value")
    made = cursor.begin("expression", first)
    made.attributes["operation"] = operation
    made.attributes["attribute"] = attribute
    if type is not None:
        made.attributes["type"] = type
    _set_value(cursor, made, number)
    return made


def _attribute(cursor: Cursor) -> Value:
    cursor.need(IDENTIFIER, "the name of a node attribute", FORM)
    return cursor.whole()


def _operator(cursor: Cursor) -> tuple[Value | None, Value]:
    """`[TYPE:]OPERATOR`: the type, if written, and the operation."""
    types = cursor.dialect.lists.expression_types
    text = cursor.text
    before, colon, after = text.rpartition(":")
    if after.lower() not in OPERATORS or (colon and before.lower() not in types):
        if text in _SIGNS:
            cursor.fail(f"unknown operator '{text}'", near=_SIGNS[text])
        cursor.missing("an operator", f"[{'|'.join(types)}:]{'|'.join(OPERATORS)}")
    at = cursor.at
    cursor.at += 1
    split = len(before) + len(colon)
    type = cursor.piece(at, 0, len(before)) if colon else None
    return type, cursor.piece(at, split, len(text))


def _set_value(cursor: Cursor, made: Element, number: int) -> None:
    """`VALUE` or `SOURCE{VALUE}`."""
    found = _VALUE.fullmatch(cursor.texts[number])
    if not found:
        cursor.crash(
            f"invalid value '{cursor.texts[number]}' in a rule: it is empty or has spaces or braces",
            number,
            one_of(("VALUE", "literal{VALUE}", "param{NAME}", "meta{NAME}")),
        )
    if found[2] is None:
        made.attributes["value"] = cursor.part(found)
    else:
        made.attributes["value"] = cursor.part(found, 2)
        made.attributes["value-source"] = cursor.part(found)


# Dates in rules: `date lt TIME`, `date in start=TIME end=TIME`, `date spec hours=9-16`.

OPERATIONS = ("in_range", "gt", "lt", "date_spec", "spec", "in")
_SHORT = {"in": "in_range", "spec": "date_spec"}
_ENDS = ("start", "end")
_FIELDS = (
    "hours",
    "monthdays",
    "weekdays",
    "yearsdays",
    "months",
    "weeks",
    "years",
    "weekyears",
)


def fields(cursor: Cursor) -> tuple[str, ...]:
    """What a duration or a date specification may name."""
    return _FIELDS if cursor.dialect.five else (*_FIELDS, "moon")


def read_date(cursor: Cursor) -> Element:
    """The rest of a date expression; `date` was taken."""
    first = cursor.at - 1
    text = cursor.text
    if text.lower() not in OPERATIONS:
        cursor.missing("a date operation", one_of(OPERATIONS))
    cursor.at += 1
    made = cursor.begin("date_expression", first)
    value = cursor.whole()
    made.attributes["operation"] = value.with_text(_SHORT.get(text, text))
    if text.lower() in ("lt", "gt"):
        number = cursor.take("a time")
        made.attributes["end" if text.lower() == "lt" else "start"] = cursor.whole(number)
    elif text in ("in", "in_range"):
        _set(cursor, made, "duration", (*_ENDS, *fields(cursor)), 2)
    elif text in ("spec", "date_spec"):
        _set(cursor, made, "date_spec", fields(cursor), 1)
    else:
        cursor.fail(f"'{text}' must be in lower case", "", cursor.at - 1)
    return cursor.end(made)


def _set(cursor: Cursor, made: Element, tag: str, names: tuple[str, ...], least: int) -> None:
    """Reads the pairs with these names. Other names than `start` and `end` are attributes of a
    child, which only a range from start to end has not."""
    begin = cursor.at
    pairs: list[tuple[str, Value]] = []
    while cursor.more and (pair := _pair(cursor, names)):
        pairs.append(pair)
    if len(pairs) < least:
        form = "start=TIME end=TIME" if least == 2 else f"{names[0]}=RANGE"
        name = cursor.text.partition("=")[0]
        if "=" in cursor.text and name not in names:
            cursor.unknown(f"unknown date field '{name}'", name, names)
        cursor.missing("a date field", form)
    target = made
    if {name for name, _ in pairs} != set(_ENDS):
        target = cursor.begin(tag, begin)
        made.children.append(target)
    for name, value in pairs:
        (made if name in _ENDS else target).attributes[name] = value


def _pair(cursor: Cursor, names: tuple[str, ...]) -> tuple[str, Value] | None:
    """`name=value`, or the name alone, which means an empty value."""
    name, equals, value = cursor.text.partition("=")
    if name not in names or (equals and not value):
        return None
    word = cursor.words[cursor.at]
    cursor.at += 1
    start = word.place(0, 0)[0]
    at = len(name) + len(equals)
    return name, Value(value, *word.place(at, len(word.text)), start)


# Scores: the word before a colon in rules and constraints.

_NAMED = {"advisory": "0", "mandatory": "INFINITY"}
_NUMBER = re.compile(r"[+-]?(?:inf(?:inity)?|INF(?:INITY)?|[0-9]+)")
_INFINITY = re.compile(r"inf(?:inity)?|INF(?:INITY)?")


def number(text: str) -> str | None:
    """The score as the CIB has it, or None for a word that is none."""
    return _INFINITY.sub("INFINITY", text) if _NUMBER.fullmatch(text) else None


def no_score(cursor: Cursor, what: str, form: str) -> NoReturn:
    """Fails where a score and its colon should stand. The colon must stick to the score, and a blank
    must follow it."""
    text = cursor.text
    if cursor.more and cursor.at + 1 < cursor.count and cursor.texts[cursor.at + 1] == ":":
        cursor.fail(f"space between '{text}' and ':'", f"{text}: ...")
    score, colon, rest = text.partition(":")
    if colon and rest and (number(score) or score.lower() in _NAMED):
        cursor.fail(f"no space after the ':' in '{text}'", f"{score}: {rest}")
    if number(text) or text.lower() in _NAMED:
        cursor.fail(f"no ':' after the score '{text}'", f"{text}: ...")
    cursor.missing(what, form)


def set_score(element: Element, value: Value) -> None:
    """A word that is no score names a node attribute that has it; only rules may do that."""
    score = _NAMED.get(value.text.lower()) or number(value.text)
    if score is None:
        element.attributes["score-attribute"] = value
    else:
        element.attributes["score"] = value.with_text(score)


def set_kind(cursor: Cursor, element: Element, value: Value) -> None:
    """The kind of an order. A score implies one: 0 is Optional, any other is Mandatory."""
    score = number(value.text)
    if score is not None:
        kind: str | None = "Optional" if score == "0" else "Mandatory"
    else:
        kind = canonical(value.text, cursor.dialect.lists.kinds)
    if kind is None:
        kinds = cursor.dialect.lists.kinds
        cursor.unknown(f"unknown order kind '{value.text}'", value.text, kinds, cursor.at - 1)
    element.attributes["kind"] = value.with_text(kind)
