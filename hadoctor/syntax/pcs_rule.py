"""Rule expressions of pcs, with places."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from hadoctor.source import Span, shown
from hadoctor.syntax.grammar import parser
from hadoctor.syntax.pcs import Word

DEEPEST = 30
"""The most levels of `and` and `or`. Each makes the ids longer."""
_PART = re.compile(r"[()]|[^\s()]+")
_BESIDE_PARENTHESES = re.compile(r"[()]|[^()]+")


class RuleError(Exception):
    def __init__(self, why: str, at: Span) -> None:
        super().__init__(why)
        self.why = why
        self.at = at


class Expression(NamedTuple):
    """An element of a rule, without its id. For the tag `rule`, `inside` has the operands."""

    tag: str
    attributes: Mapping[str, Word | str]
    at: Span
    inside: tuple[Expression, ...] = ()
    depth: int = 0


def words_in(at: Span) -> list[Word]:
    """The words of a text that no shell has read, such as a line that pcs prints."""
    return [
        Word(shown(found[0]), Span(at.source, at.start + found.start(), at.start + found.end()))
        for found in re.finditer(rb"[()]|[^\s()]+", at.source.data[at.start : at.end])
    ]


def expression(words: Sequence[Word]) -> Expression:
    """Reads at least one word: the whole expression in one, or a word for each of its parts."""
    from lark import UnexpectedInput

    pattern = _PART if len(words) == 1 else _BESIDE_PARENTHESES
    parts: dict[int, Word] = {}
    end = 0
    for word in words:
        for part in _split(word, pattern):
            parts[end] = part
            end += len(part.text) + 1
    if not parts:
        raise RuleError("the rule is empty", words[0].at)
    text = " ".join(part.text.replace(" ", "_") for part in parts.values())
    try:
        tree = parser("pcs_rule").parse(text)
    except UnexpectedInput as error:
        token: Any = getattr(error, "token", None)
        if token is None or token.type == "$END":
            raise RuleError("the rule is incomplete", parts[max(parts)].at) from None
        wrong = parts[token.start_pos]
        raise RuleError(f"unexpected '{wrong.text}' in the rule", wrong.at) from None
    return _joined(tree, parts, 0)


def _split(word: Word, pattern: re.Pattern[str]) -> Iterator[Word]:
    """A part that escapes keep from being found gets the place of the whole word."""
    texts = pattern.findall(word.text)
    if texts == [word.text]:
        yield word
        return
    source, start, end = word.at
    for text in texts:
        data = text.encode(errors="replace")
        found = source.data.find(data, start, min(end, start + len(data) + 200))
        if found >= 0:
            start = found + len(data)
        yield Word(text, word.at if found < 0 else Span(source, found, start))


def _joined(tree: Any, parts: Mapping[int, Word], level: int) -> Expression:
    while tree.data == "start" and len(tree.children) == 1:
        tree = tree.children[0]
    if tree.data != "start":
        return _single(tree, parts)
    operators = [parts[token.start_pos] for token in tree.children[1::2]]
    if level > DEEPEST:
        raise RuleError("the rule is nested too deeply", operators[0].at)
    first, *rest = (_joined(one, parts, level + 1) for one in tree.children[::2])
    operands, last = [first], operators[0]
    for operator, operand in zip(operators, rest, strict=True):
        if operator.text.lower() != last.text.lower():
            operands, last = [_rule(last, operands)], operator
        operands.append(operand)
    return _rule(last, operands)


def _rule(operator: Word, operands: Sequence[Expression]) -> Expression:
    depth = 1 + max(one.depth for one in operands)
    if depth > DEEPEST:
        raise RuleError("the rule is nested too deeply", operator.at)
    at = operands[0].at._replace(end=operands[-1].at.end)
    return Expression("rule", {"boolean-op": _lower(operator)}, at, tuple(operands), depth)


def _single(tree: Any, parts: Mapping[int, Word]) -> Expression:
    words = [parts[token.start_pos] for token in tree.scan_values(lambda _: True)]
    first, *rest = words
    at = first.at._replace(end=words[-1].at.end)
    attributes: dict[str, Word | str]
    if tree.data == "presence":
        return Expression("expression", {"attribute": rest[0], "operation": _lower(first)}, at)
    if tree.data == "date_spec":
        spec = Expression("date_spec", _pairs(rest), at)
        return Expression("date_expression", {"operation": "date_spec"}, at, (spec,))
    if tree.data == "operation":
        return Expression("op_expression", {"name": rest[0], **_pairs(rest[1:])}, at)
    if tree.data == "resource":
        return Expression("rsc_expression", _agent(rest[0]), at)
    if tree.data == "range":
        return _range(words, at)
    operation = _lower(rest[0])
    limit = {"gt": "start", "lt": "end"}.get(operation.text)
    if first.text.lower() == "date" and limit and len(rest) == 2:
        return Expression("date_expression", {"operation": operation, limit: rest[1]}, at)
    attributes = {"attribute": first, "operation": operation, "value": rest[-1]}
    if len(rest) == 3:
        attributes["type"] = _lower(rest[1])
    return Expression("expression", attributes, at)


def _range(words: Sequence[Word], at: Span) -> Expression:
    subject, operation, *rest = words
    if subject.text.lower() != "date":
        raise RuleError("only 'date' can be in a range", subject.at)
    attributes = {"operation": _lower(operation)}
    if rest[0].text.lower() != "to":
        attributes["start"] = rest.pop(0)
    if len(rest) == 2:
        return Expression("date_expression", {**attributes, "end": rest[1]}, at)
    duration = Expression("duration", _pairs(rest[2:]), at._replace(start=rest[1].at.start))
    return Expression("date_expression", attributes, at, (duration,))


def _agent(word: Word) -> dict[str, Word | str]:
    texts = word.text.split(":")
    if len(texts) != 3:
        raise RuleError("expected [STANDARD]:[PROVIDER]:[TYPE]", word.at)
    names = ("class", "provider", "type")
    return {name: word.with_text(text) for name, text in zip(names, texts, strict=True) if text}


def _pairs(words: Sequence[Word]) -> dict[str, Word | str]:
    return {pair.name.text: pair.value for word in words if (pair := word.pair())}


def _lower(word: Word) -> Word:
    return word.with_text(word.text.lower())
