"""Parses crm shell text into statements of unquoted words. Any input gives a script."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any, NamedTuple

from hadoctor.source import Source, Span
from hadoctor.syntax.crm_lines import Logical, logical
from hadoctor.syntax.crm_words import Word, plain_words, words, xml_words
from hadoctor.syntax.element import Comment
from hadoctor.syntax.grammar import parser

if TYPE_CHECKING:
    from lark import Token

__all__ = ["Fault", "Script", "Statement", "Word", "parse"]


class Fault(NamedTuple):
    """An error that stops the shell before it recognises the statement."""

    message: str
    at: Span


class Statement(NamedTuple):
    """One logical line that is not a comment, with the comments before it, which belong to it."""

    source: Source
    words: tuple[Word, ...]
    comments: tuple[Comment, ...]
    start: int
    end: int
    raw: str | None = None
    """For an `xml` statement: the XML text, its words joined by single blanks."""
    fault: Fault | None = None

    @property
    def span(self) -> Span:
        return Span(self.source, self.start, self.end)

    def raw_offsets(self) -> Callable[[int], int]:
        """Returns a function from an index in `raw` to the byte offset of that character."""
        parts = self.words[1:]
        starts: list[int] = []
        at = 0
        for word in parts:
            starts.append(at)
            at += len(word.text) + 1

        def offset(index: int) -> int:
            number = bisect_right(starts, index) - 1
            word, inside = parts[number], index - starts[number]
            if inside >= len(word.text):
                return word.end
            return word.place(inside, inside)[0]

        return offset


class Statements:
    """Each statement is split into words when it is asked for: the words of a whole text would take
    thirty times its size."""

    def __init__(self, source: Source, lines: list[list[Token]]) -> None:
        self._source = source
        self._lines = lines

    def __len__(self) -> int:
        return len(self._lines)

    def __getitem__(self, number: int) -> Statement:
        *comments, code = self._lines[number]
        return _statement(self._source, code, tuple(map(_comment, comments)))

    def __iter__(self) -> Iterator[Statement]:
        return map(self.__getitem__, range(len(self)))


class Script(NamedTuple):
    source: Source
    statements: Statements
    problems: tuple[Fault, ...] = ()
    """Faults of the whole text; a statement has its own fault."""
    lost: tuple[Comment, ...] = ()
    """Comments after the last statement, which the shell drops."""


MAX_STATEMENT = 50_000
"""Maximum words in a statement. The longest ones of real clusters have a few hundred."""


def parse(source: Source) -> Script:
    top: list[Any] = parser("crm").parse(source.text).children
    lines = [item.children for item in top if hasattr(item, "children")]
    lost = tuple(_comment(item) for item in top if not hasattr(item, "children"))
    return Script(source, Statements(source, lines), _not_utf8(source), lost)


def _logical(token: Token) -> Logical:
    return logical(token, token.start_pos or 0)


def _comment(token: Token) -> Comment:
    line = _logical(token)
    return Comment(line.text, 0, line.start, line.end)


def _statement(source: Source, code: Token, comments: tuple[Comment, ...]) -> Statement:
    if len(code) < MAX_STATEMENT:
        plain = plain_words(code, code.start_pos or 0)
        if plain and not plain[0].text.lower().startswith("xml"):
            return Statement(source, tuple(plain), comments, plain[0].start, plain[-1].end)
    line = _logical(code)
    split = xml_words if line.text.startswith("xml") else words
    found, message, at = split(line, MAX_STATEMENT)
    fault = Fault(message, Span(source, at, at + 1)) if message else None
    raw = _raw(found) if found and found[0].text.lower() == "xml" else None
    return Statement(source, found, comments, line.start, line.end, raw, fault)


def _raw(found: tuple[Word, ...]) -> str:
    return " ".join(word.text for word in found[1:])


def _not_utf8(source: Source) -> tuple[Fault, ...]:
    try:
        source.data.decode("utf-8")
    except UnicodeDecodeError as error:
        byte = source.data[error.start]
        at = Span(source, error.start, error.start + 1)
        return (Fault(f"byte 0x{byte:02x} is not valid UTF-8", at),)
    return ()
