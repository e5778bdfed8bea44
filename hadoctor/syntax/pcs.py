"""Parses the commands, rule expressions and configuration output of pcs, with positions."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple, cast

from hadoctor.source import Source, Span, shown
from hadoctor.syntax.element import NOWHERE, Value
from hadoctor.syntax.grammar import parser

# Commands of pcs: their words and options, with places.

_QUOTING = re.compile(r"""\\\r?\n|\\([\s\S])|'([^']*)'|"((?:[^"\\]|\\[\s\S])*)\"""")
_IN_DOUBLE_QUOTES = re.compile(r"""\\\r?\n|\\([$`"\\])""")


class Word(NamedTuple):
    """`text` is what pcs gets; `at` is the word as written, with its quotes."""

    text: str
    at: Span
    name_start: int = NOWHERE
    """For the value of `name=value`: where the name begins."""

    def pair(self) -> Pair | None:
        name, equals, value = self.text.partition("=")
        if not equals:
            return None
        source, start, end = self.at
        middle = source.data.index(b"=", start, end)
        return Pair(
            Word(name, Span(source, start, middle)),
            Word(value, Span(source, middle + 1, end), start),
            self.at,
        )

    def typed(self) -> tuple[str, Word]:
        """The parts of `regexp%PATTERN` and the like. A plain word has the empty type."""
        kind, percent, text = self.text.partition("%")
        if not percent:
            return "", self
        source, start, end = self.at
        return kind, Word(text, Span(source, source.data.index(b"%", start, end) + 1, end))

    def with_text(self, text: str) -> Word:
        """For a value that pcs stores in another spelling."""
        return self._replace(text=text)

    @property
    def value(self) -> Value:
        """The word as an attribute, whose place is within the quotes."""
        source, start, end = self.at
        start += start < end and source.data[start] in b"'\""
        end -= start < end and source.data[end - 1] in b"'\""
        return Value(self.text, start, end, self.name_start)


class Pair(NamedTuple):
    name: Word
    value: Word
    at: Span


class Option(NamedTuple):
    """`--name`, `--name=VALUE` or `--name VALUE`."""

    name: Word
    value: Word | None
    at: Span


class Invocation(NamedTuple):
    program: Word
    words: tuple[Word, ...]
    """The arguments that are not options."""
    options: Mapping[str, Option]
    """By name, with its hyphens."""
    at: Span
    comments: tuple[Span, ...] = ()
    """Those above it."""
    last_comment: Span | None = None
    """The one at its end."""


def commands(source: Source) -> Iterator[Invocation]:
    above: list[Span] = []
    for line in parser("pcs").parse(f"{source.text}\n").children:
        parts: list[Any] = cast(Any, line).children
        comment = _pcs_word(source, parts[-1]).at if isinstance(parts[-1], str) else None
        if not isinstance(parts[0], str):
            found = _command(source, parts[0].children)
            yield found._replace(comments=tuple(above), last_comment=comment)
            above.clear()
        elif comment is not None:
            above.append(comment)


def _command(source: Source, parts: list[Any]) -> Invocation:
    found = [
        _pcs_word(source, part) if isinstance(part, str) else _option(source, part.children)
        for part in parts
    ]
    first, *rest = found
    return Invocation(
        first if isinstance(first, Word) else first.name,
        # `--` comes before a negative score, which would look like an option.
        tuple(one for one in rest if isinstance(one, Word) and one.text != "--"),
        {one.name.text: one for one in rest if isinstance(one, Option)},
        Span(source, first.at.start, found[-1].at.end),
    )


def _option(source: Source, tokens: list[Any]) -> Option:
    name, *value = (_pcs_word(source, token) for token in tokens)
    if value:
        return Option(name, value[0], Span(source, name.at.start, value[0].at.end))
    pair = name.pair()
    return Option(pair.name, pair.value, name.at) if pair else Option(name, None, name.at)


def _pcs_word(source: Source, token: Any) -> Word:
    text = shown(unquoted(token).encode("latin-1"))
    return Word(text, Span(source, token.start_pos, token.start_pos + len(token)))


def unquoted(word: str) -> str:
    """A word of a POSIX shell without its quotes and escapes."""

    def inside(found: re.Match[str]) -> str:
        if found[3] is not None:
            return _IN_DOUBLE_QUOTES.sub(lambda escape: escape[1] or "", found[3])
        return found[1] or found[2] or ""

    return _QUOTING.sub(inside, word)


# Rule expressions of pcs, with places.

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
    first, *rest = (_joined(child, parts, level + 1) for child in tree.children[::2])
    operands, last = [first], operators[0]
    for operator, operand in zip(operators, rest, strict=True):
        if operator.text.lower() != last.text.lower():
            operands, last = [_rule(last, operands)], operator
        operands.append(operand)
    return _rule(last, operands)


def _rule(operator: Word, operands: Sequence[Expression]) -> Expression:
    depth = 1 + max(operand.depth for operand in operands)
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


# The lines of what `pcs config` prints: indentation, label and words, with places.

_GAP = "\x01"
"""Takes the place of what wrapping has added, so that all offsets stay valid."""
_HANGING = 4
"""On a terminal, pcs indents the rest of a long line by so much more."""
_NARROWEST = 40
_MAIL_WIDTH = 64
_TERMINAL = 80
_BEGINS = r"[A-Z][A-Za-z ()]{0,40}:(?!\S)|Level \d|[#$]|\[?[\w.-]{1,80}(?:@|:[~/])|(?:sudo )?pcs "
_ANNOTATED = r"""(?m)([=)]\S{0,200}) {1,80}# [^"'\r\n]{0,200}(?=\r?$)"""
"""The end of a line, with a comment that the author of a guide has added."""
_IN_ASIDE = r"""([^\s=:]{1,200})(?:=|: ?(?!\S{1,200}=))("[^"]*"|\S*)|\S+"""


class Aside(NamedTuple):
    """Something in parentheses: `(score:50)`, `(class=ocf type=Dummy)`, `(non-symmetrical)`."""

    items: tuple[Word | Pair, ...]
    at: Span


Item = Word | Pair | Aside


class Line(NamedTuple):
    indent: int
    label: str
    """Without its colon."""
    items: tuple[Item, ...]
    at: Span


class Typed(NamedTuple):
    """A line that pcs has not printed."""

    is_command: bool
    """A prompt with its command, or else a comment."""
    at: Span


def lines(source: Source) -> Iterator[Line | Typed]:
    text = source.text.replace("\xc2\xa0", f" {_GAP}")
    text = _unwrapped(re.sub(_ANNOTATED, lambda one: one[1].ljust(len(one[0])), text))
    found: list[Any] = parser("pcs_config").parse(f"{text}\n").children
    for line in found:
        tokens = line.children
        indent = _width(tokens.pop(0)) if tokens[0].type == "INDENT" else 0
        if not tokens:
            continue
        first, last = tokens[0], tokens[-1]
        start = first.start_pos + len(first) - len(first.lstrip(f" \t{_GAP}"))
        at = Span(source, start, last.start_pos + len(last.rstrip("\r")))
        if first.type in ("PROMPT", "COMMENT"):
            yield Typed(first.type == "PROMPT", at)
        else:
            label = tokens.pop(0).rstrip(": -") if first.type == "LABEL" else ""
            yield Line(indent, str(label), tuple(_item(source, token) for token in tokens), at)


def _width(indentation: str) -> int:
    return len(indentation.replace(_GAP, "").expandtabs())


def _item(source: Source, token: Any) -> Item:
    start = token.start_pos
    if token.type == "PAIR":
        middle = token.index("=", token.find('"=') if token[0] == '"' and '"=' in token else 0)
        return _pair(source, start, token[:middle], start + middle + 1, token[middle + 1 :])
    if token.type != "ASIDE":
        return _pcs_config_word(source, start, token)
    inside = re.finditer(_IN_ASIDE, token[1:-1], re.ASCII)
    items = (
        _pair(source, start + 1 + one.start(), one[1], start + 1 + one.start(2), one[2])
        if one[1]
        else _pcs_config_word(source, start + 1 + one.start(), one[0])
        for one in inside
    )
    return Aside(tuple(items), Span(source, start, start + len(token)))


def _pair(source: Source, start: int, name: str, value_start: int, value: str) -> Pair:
    given = _pcs_config_word(source, value_start, value)._replace(name_start=start)
    return Pair(_pcs_config_word(source, start, name), given, Span(source, start, given.at.end))


def _pcs_config_word(source: Source, start: int, written: str) -> Word:
    text = written.replace(_GAP, "")
    # pcs quotes only what needs it, so any other quotes belong to the value.
    if len(text) > 2 and text[0] == text[-1] in "\"'" and (" " in text or "=" in text):
        text = text[1:-1].replace('\\"', '"') if "'" in text[1:-1] else text[1:-1]
    at = Span(source, start, start + len(written))
    return Word(text if text.isascii() else shown(text.encode("latin-1")), at)


def _unwrapped(text: str) -> str:
    """Joins the lines that pcs, a terminal or a mail program has wrapped."""
    rows = text.split("\n")
    bare = [row.rstrip("\r").lstrip(f" \t{_GAP}") for row in rows]
    lengths = [len(row.rstrip("\r")) for row in rows]
    indents = [length - len(row) for length, row in zip(lengths, bare, strict=True)]
    margin = min((indent for indent, row in zip(indents, bare, strict=True) if row), default=0)
    widest, first = max(lengths), 0
    result = [rows[0]]
    for n in range(1, len(rows)):
        before, row = bare[n - 1], bare[n]
        needed = lengths[n - 1] + 1 + len(row.partition(" ")[0])
        hanging = indents[n] == indents[first] + _HANGING and needed > _NARROWEST
        broken = indents[n] <= margin + 1 < indents[first] + 1 and needed > _MAIL_WIDTH
        broken &= indents[n] < indents[first]
        if (
            not (before and row and (hanging or broken))
            or re.match(_BEGINS, row)
            or (
                bare[first][0] == "#"
                or (broken and indents[n] > margin and lengths[n - 1] < widest)
            )
        ):
            first = n
            result += ["\n", rows[n]]
            continue
        full = lengths[n - 1] == widest and (hanging or (widest >= _TERMINAL and not indents[n]))
        glued = _is_one_word(before.rpartition(" ")[2], row.partition(" ")[0], full, hanging)
        if result[-1].endswith("\r"):
            result[-1] = result[-1][:-1] + _GAP
        blank = "" if glued or before.endswith(" ") else " "
        result += [blank.ljust(indents[n] + 1, _GAP), rows[n][indents[n] :]]
    return "".join(result)


def _is_one_word(end: str, start: str, full: bool, by_pcs: bool) -> bool:
    """pcs breaks after a hyphen, and within a word that is longer than a line. A terminal breaks
    wherever the line is full."""
    if by_pcs and re.search(r"\w-\Z", end[-2:]):
        return True
    complete = "=" in end or end.endswith(")")
    if not full or (complete and re.match(r"\(|[\w-]+=.", start)):
        return False
    return not by_pcs or len(end) + len(start) > _NARROWEST
