"""Parses the rule expressions of pcs, with the grammar `pcs_rule.lark`."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from hadoctor.source import Span, TooLargeError
from hadoctor.syntax import parser_for
from hadoctor.syntax.pcs import Word

MAX_RULE_DEPTH = 30
"""The maximum nesting depth of `and` and `or`. Each level makes the generated ids longer."""
_TOO_DEEP = f"too large: the limit is {MAX_RULE_DEPTH} levels in a rule"
_RULE_PART = re.compile(r"[()]|[^\s()]+")
_PARENTHESIS_OR_TEXT = re.compile(r"[()]|[^()]+")


class RuleError(Exception):
    """An invalid rule expression: `why` is the message, and `at` the place."""

    def __init__(self, why: str, at: Span) -> None:
        super().__init__(why)
        self.why = why
        self.at = at


class Expression(NamedTuple):
    """An element of a rule, without its id. The children of a `rule` element are its operands."""

    tag: str
    attributes: Mapping[str, Word | str]
    at: Span
    children: tuple[Expression, ...] = ()
    depth: int = 0
    """The number of levels of `rule` elements in this expression, including itself."""


def parse_expression(words: Sequence[Word]) -> Expression:
    """Parses a rule expression, or raises RuleError. `words` is either one word with the whole expression,
    or a word for each of its parts."""
    from lark import UnexpectedInput

    pattern = _RULE_PART if len(words) == 1 else _PARENTHESIS_OR_TEXT
    words_by_offset: dict[int, Word] = {}
    end = 0
    for word in words:
        for part in _split_word(word, pattern):
            words_by_offset[end] = part
            end += len(part.text) + 1
    if not words_by_offset:
        raise RuleError("the rule is empty", words[0].at)
    # The grammar splits at blanks, so those inside a part are replaced.
    text = " ".join(part.text.replace(" ", "_") for part in words_by_offset.values())
    try:
        tree = parser_for("pcs_rule").parse(text)
    except UnexpectedInput as error:
        token: Any = getattr(error, "token", None)
        if token is None or token.type == "$END":
            raise RuleError(
                "the rule is incomplete", words_by_offset[max(words_by_offset)].at
            ) from None
        unexpected = words_by_offset[token.start_pos]
        raise RuleError(f"unexpected '{unexpected.text}' in the rule", unexpected.at) from None
    return _compound_expression(tree, words_by_offset, 0)


def _split_word(word: Word, pattern: re.Pattern[str]) -> Iterator[Word]:
    """Yields the parts of a word. If escapes prevent finding a part in the source, it gets the place of the
    whole word."""
    texts = pattern.findall(word.text)
    if texts == [word.text]:
        yield word
        return
    source, start, end = word.at
    for text in texts:
        data = text.encode(errors="replace")
        # The search is limited to 200 bytes beyond the previous part, which keeps the time linear.
        offset = source.data.find(data, start, min(end, start + len(data) + 200))
        if offset >= 0:
            start = offset + len(data)
        yield Word(text, word.at if offset < 0 else Span(source, offset, start))


def _compound_expression(tree: Any, parts: Mapping[int, Word], level: int) -> Expression:
    """Returns the expression for a tree with `and` and `or`. They have equal precedence and group from the
    left. `parts` has the words by their offset in the parsed text."""
    # `start` is the grammar's rule for operands with operators between them. With one child, it only wraps
    # that operand.
    while tree.data == "start" and len(tree.children) == 1:
        tree = tree.children[0]
    if tree.data != "start":
        return _simple_expression(tree, parts)
    operators = [parts[token.start_pos] for token in tree.children[1::2]]
    if level > MAX_RULE_DEPTH:
        raise TooLargeError(_TOO_DEEP)
    first, *others = (_compound_expression(child, parts, level + 1) for child in tree.children[::2])
    operands, last_operator = [first], operators[0]
    for operator, operand in zip(operators, others, strict=True):
        if operator.text.lower() != last_operator.text.lower():
            operands, last_operator = [_rule_expression(last_operator, operands)], operator
        operands.append(operand)
    return _rule_expression(last_operator, operands)


def _rule_expression(operator: Word, operands: Sequence[Expression]) -> Expression:
    depth = 1 + max(operand.depth for operand in operands)
    if depth > MAX_RULE_DEPTH:
        raise TooLargeError(_TOO_DEEP)
    at = operands[0].at._replace(end=operands[-1].at.end)
    return Expression("rule", {"boolean-op": _lower(operator)}, at, tuple(operands), depth)


def _simple_expression(tree: Any, parts: Mapping[int, Word]) -> Expression:
    """Returns the expression for a tree without `and` and `or`."""
    words = [parts[token.start_pos] for token in tree.scan_values(lambda _: True)]
    first, *arguments = words
    at = first.at._replace(end=words[-1].at.end)
    attributes: dict[str, Word | str]
    if tree.data == "presence":
        return Expression("expression", {"attribute": arguments[0], "operation": _lower(first)}, at)
    if tree.data == "date_spec":
        spec = Expression("date_spec", _pair_attributes(arguments), at)
        return Expression("date_expression", {"operation": "date_spec"}, at, (spec,))
    if tree.data == "operation":
        return Expression(
            "op_expression", {"name": arguments[0], **_pair_attributes(arguments[1:])}, at
        )
    if tree.data == "resource":
        return Expression("rsc_expression", _agent_attributes(arguments[0]), at)
    if tree.data == "range":
        return _date_range(words, at)
    # A comparison remains: ATTRIBUTE OPERATION [TYPE] VALUE.
    operation = _lower(arguments[0])
    bound = {"gt": "start", "lt": "end"}.get(operation.text)
    if first.text.lower() == "date" and bound and len(arguments) == 2:
        return Expression("date_expression", {"operation": operation, bound: arguments[1]}, at)
    attributes = {"attribute": first, "operation": operation, "value": arguments[-1]}
    if len(arguments) == 3:
        attributes["type"] = _lower(arguments[1])
    return Expression("expression", attributes, at)


def _date_range(words: Sequence[Word], at: Span) -> Expression:
    """Returns the expression for `date in_range [START] to END` or `date in_range [START] to duration
    NAME=VALUE…`."""
    subject, operation, *arguments = words
    if subject.text.lower() != "date":
        raise RuleError("only 'date' can be in a range", subject.at)
    attributes = {"operation": _lower(operation)}
    if arguments[0].text.lower() != "to":
        attributes["start"] = arguments.pop(0)
    if len(arguments) == 2:
        return Expression("date_expression", {**attributes, "end": arguments[1]}, at)
    duration = Expression(
        "duration", _pair_attributes(arguments[2:]), at._replace(start=arguments[1].at.start)
    )
    return Expression("date_expression", attributes, at, (duration,))


def _agent_attributes(word: Word) -> dict[str, Word | str]:
    """Returns the attributes for `STANDARD:PROVIDER:TYPE`, without the empty ones."""
    texts = word.text.split(":")
    if len(texts) != 3:
        raise RuleError("expected [STANDARD]:[PROVIDER]:[TYPE]", word.at)
    names = ("class", "provider", "type")
    return {name: word.with_text(text) for name, text in zip(names, texts, strict=True) if text}


def _pair_attributes(words: Sequence[Word]) -> dict[str, Word | str]:
    return {pair.name.text: pair.value for word in words if (pair := word.pair())}


def _lower(word: Word) -> Word:
    return word.with_text(word.text.lower())
