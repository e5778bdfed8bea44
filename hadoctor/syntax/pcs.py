"""Parses pcs commands into words and options, with positions."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple, cast

from hadoctor.source import Source, Span, decode_for_display
from hadoctor.syntax import parser_for
from hadoctor.syntax.element import NOWHERE, Value

_QUOTING = re.compile(r"""\\\r?\n|\\([\s\S])|'([^']*)'|"((?:[^"\\]|\\[\s\S])*)\"""")
"""Matches a continued line, an escaped character (group 1), or the text in single quotes (2) or double
quotes (3)."""
_IN_DOUBLE_QUOTES = re.compile(r"""\\\r?\n|\\([$`"\\])""")
IMPLIED = -2
"""Marks a word that pcs adds by itself, so that it is not in the text. The mark is stored in
`Word.name_start`, which otherwise holds the offset of `name` for the value in `name=value`."""


class Word(NamedTuple):
    """A word of a pcs command. `text` is the argument that pcs gets; `at` is the word as written, with its
    quotes."""

    text: str
    at: Span
    name_start: int = NOWHERE
    """The offset of the name, if this word is the value in `name=value`."""

    @property
    def is_implied(self) -> bool:
        """Returns whether pcs adds this word by itself, so that it is not in the text."""
        return self.name_start == IMPLIED

    def pair(self) -> PcsPair | None:
        """Returns the word split at its first `=`; None if it has none."""
        name, equals, value = self.text.partition("=")
        if not equals:
            return None
        source, start, end = self.at
        equals_at = source.data.index(b"=", start, end)
        return PcsPair(
            Word(name, Span(source, start, equals_at)),
            Word(value, Span(source, equals_at + 1, end), start),
            self.at,
        )

    def split_type(self) -> tuple[str, Word]:
        """Returns the type and the value of a word such as `regexp%PATTERN`. A plain word has the empty
        type."""
        kind, percent, text = self.text.partition("%")
        if not percent:
            return "", self
        source, start, end = self.at
        return kind, Word(text, Span(source, source.data.index(b"%", start, end) + 1, end))

    def with_text(self, text: str) -> Word:
        """Returns the word with another text, for a value that pcs stores in another spelling."""
        return self._replace(text=text)

    @property
    def value(self) -> Value:
        """Returns the word as the value of an attribute, whose place is within the quotes."""
        source, start, end = self.at
        # Each condition counts as 1 if there is a quote to skip.
        start += start < end and source.data[start] in b"'\""
        end -= start < end and source.data[end - 1] in b"'\""
        return Value(self.text, start, end, self.name_start)


class PcsPair(NamedTuple):
    """An argument of the form `name=value`."""

    name: Word
    value: Word
    at: Span


class PcsOption(NamedTuple):
    """A command-line option: `--name`, `--name=VALUE` or `--name VALUE`."""

    name: Word
    value: Word | None
    at: Span


class Invocation(NamedTuple):
    """One pcs command."""

    program: Word
    words: tuple[Word, ...]
    """The arguments that are not options."""
    options: Mapping[str, PcsOption]
    """The options by name, including its hyphens."""
    at: Span
    comments: tuple[Span, ...] = ()
    """The comments on the lines above the command."""
    last_comment: Span | None = None
    """The comment at the end of the command."""
    name: tuple[Word, ...] = ()
    """The words that name the command, such as `resource op add`, once they are split off from `words`."""


def parse_commands(source: Source) -> Iterator[Invocation]:
    comments_above: list[Span] = []
    # Two line ends are appended, because a backslash at the end of the text would escape the first one.
    for line in parser_for("pcs").parse(f"{source.text}\n\n").children:
        # A line has a command, a comment, or both. The comment is a token, which is a `str`; the command is
        # a tree.
        parts: list[Any] = cast(Any, line).children
        comment = _command_word(source, parts[-1]).at if isinstance(parts[-1], str) else None
        if not isinstance(parts[0], str):
            command = _parse_command(source, parts[0].children)
            yield command._replace(comments=tuple(comments_above), last_comment=comment)
            comments_above.clear()
        elif comment is not None:
            comments_above.append(comment)


def _parse_command(source: Source, parts: list[Any]) -> Invocation:
    items = [
        _command_word(source, part)
        if isinstance(part, str)
        else _parse_option(source, part.children)
        for part in parts
    ]
    first, *arguments = items
    return Invocation(
        first if isinstance(first, Word) else first.name,
        # `--` comes before a negative score, which would look like an option.
        tuple(item for item in arguments if isinstance(item, Word) and item.text != "--"),
        {item.name.text: item for item in arguments if isinstance(item, PcsOption)},
        Span(source, first.at.start, items[-1].at.end),
    )


def _parse_option(source: Source, tokens: list[Any]) -> PcsOption:
    name, *value = (_command_word(source, token) for token in tokens)
    if value:
        return PcsOption(name, value[0], Span(source, name.at.start, value[0].at.end))
    pair = name.pair()
    return PcsOption(pair.name, pair.value, name.at) if pair else PcsOption(name, None, name.at)


def _command_word(source: Source, token: Any) -> Word:
    text = decode_for_display(unquote_word(token).encode("latin-1"))
    return Word(text, Span(source, token.start_pos, token.start_pos + len(token)))


def unquote_word(word: str) -> str:
    """Returns a word of a POSIX shell without its quotes and escapes."""

    def unquote_match(match: re.Match[str]) -> str:
        if match[3] is not None:
            return _IN_DOUBLE_QUOTES.sub(lambda escape: escape[1] or "", match[3])
        return match[1] or match[2] or ""

    return _QUOTING.sub(unquote_match, word)
