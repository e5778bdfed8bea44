"""Commands of pcs: their words and options, with places."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple, cast

from hadoctor.source import Source, Span, shown
from hadoctor.syntax.element import NOWHERE, Value
from hadoctor.syntax.grammar import parser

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
        comment = _word(source, parts[-1]).at if isinstance(parts[-1], str) else None
        if not isinstance(parts[0], str):
            found = _command(source, parts[0].children)
            yield found._replace(comments=tuple(above), last_comment=comment)
            above.clear()
        elif comment is not None:
            above.append(comment)


def _command(source: Source, parts: list[Any]) -> Invocation:
    found = [
        _word(source, part) if isinstance(part, str) else _option(source, part.children)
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
    name, *value = (_word(source, token) for token in tokens)
    if value:
        return Option(name, value[0], Span(source, name.at.start, value[0].at.end))
    pair = name.pair()
    return Option(pair.name, pair.value, name.at) if pair else Option(name, None, name.at)


def _word(source: Source, token: Any) -> Word:
    text = shown(unquoted(token).encode("latin-1"))
    return Word(text, Span(source, token.start_pos, token.start_pos + len(token)))


def unquoted(word: str) -> str:
    """A word of a POSIX shell without its quotes and escapes."""

    def inside(found: re.Match[str]) -> str:
        if found[3] is not None:
            return _IN_DOUBLE_QUOTES.sub(lambda escape: escape[1] or "", found[3])
        return found[1] or found[2] or ""

    return _QUOTING.sub(inside, word)
