"""Parses the language of the crm shell ("the shell").

This module splits a text into statements of unquoted words. That never fails: errors are part of the result.

* `lines` joins continued lines.
* `words` splits a line into words, and removes their quotes.
* `parser` parses the words of a statement into a tree."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any, NamedTuple

from hadoctor.source import Source, Span
from hadoctor.syntax import parser_for
from hadoctor.syntax.crm.lines import LogicalLine, logical_line
from hadoctor.syntax.crm.words import CrmWord, plain_words, split_words, xml_words
from hadoctor.syntax.element import ElementComment

if TYPE_CHECKING:
    from lark import Token

__all__ = ["CrmScript", "CrmWord", "Fault", "Statement", "parse"]


class Fault(NamedTuple):
    """An error that stops the crm shell before it recognises the statement."""

    message: str
    at: Span


class Statement(NamedTuple):
    """One logical line that is not a comment, with the comments before it, which belong to it."""

    source: Source
    words: tuple[CrmWord, ...]
    comments: tuple[ElementComment, ...]
    start: int
    end: int
    raw: str | None = None
    """For an `xml` statement: the XML text, its words joined by single blanks."""
    fault: Fault | None = None

    @property
    def span(self) -> Span:
        return Span(self.source, self.start, self.end)

    def raw_offsets(self) -> Callable[[int], int]:
        """Returns a function that maps an index in `raw` to the byte offset of that character."""
        parts = self.words[1:]
        starts: list[int] = []
        at = 0
        for word in parts:
            starts.append(at)
            at += len(word.text) + 1

        def offset(index: int) -> int:
            number = bisect_right(starts, index) - 1
            word, index_in_word = parts[number], index - starts[number]
            if index_in_word >= len(word.text):
                return word.end
            return word.place(index_in_word, index_in_word)[0]

        return offset


class LazyStatements:
    """The statements of a text, as a lazy sequence. A statement is split into words only when it is
    accessed, because the words of a whole text would take thirty times its size."""

    def __init__(self, source: Source, lines: list[list[Token]]) -> None:
        self._source = source
        self._lines = lines

    def __len__(self) -> int:
        return len(self._lines)

    def __getitem__(self, number: int) -> Statement:
        *comments, code = self._lines[number]
        return _parse_statement(self._source, code, tuple(map(_parse_comment, comments)))

    def __iter__(self) -> Iterator[Statement]:
        return map(self.__getitem__, range(len(self)))


class CrmScript(NamedTuple):
    """A parsed crm text."""

    source: Source
    statements: LazyStatements
    problems: tuple[Fault, ...] = ()
    """Errors of the whole text. The error of a statement is in its `fault`."""
    dropped_comments: tuple[ElementComment, ...] = ()
    """Comments after the last statement, which the shell drops."""


MAX_STATEMENT_WORDS = 50_000
"""The maximum number of words in a statement. The longest statements of real clusters have a few
hundred."""


def parse(source: Source) -> CrmScript:
    items: list[Any] = parser_for("crm_lines").parse(source.text).children
    lines = [item.children for item in items if hasattr(item, "children")]
    trailing_comments = tuple(
        _parse_comment(item) for item in items if not hasattr(item, "children")
    )
    return CrmScript(source, LazyStatements(source, lines), _utf8_faults(source), trailing_comments)


def _logical_line_of(token: Token) -> LogicalLine:
    return logical_line(token, token.start_pos or 0)


def _parse_comment(token: Token) -> ElementComment:
    line = _logical_line_of(token)
    return ElementComment(line.text, 0, line.start, line.end)


def _parse_statement(
    source: Source, code: Token, comments: tuple[ElementComment, ...]
) -> Statement:
    # The fast path. A text with fewer characters than the limit cannot have too many words.
    if len(code) < MAX_STATEMENT_WORDS:
        simple_words = plain_words(code, code.start_pos or 0)
        if simple_words and not simple_words[0].text.lower().startswith("xml"):
            return Statement(
                source, tuple(simple_words), comments, simple_words[0].start, simple_words[-1].end
            )
    line = _logical_line_of(code)
    split = xml_words if line.text.startswith("xml") else split_words
    statement_words, message, at = split(line, MAX_STATEMENT_WORDS)
    fault = Fault(message, Span(source, at, at + 1)) if message else None
    raw = (
        _xml_text(statement_words)
        if statement_words and statement_words[0].text.lower() == "xml"
        else None
    )
    return Statement(source, statement_words, comments, line.start, line.end, raw, fault)


def _xml_text(statement_words: tuple[CrmWord, ...]) -> str:
    """Returns the XML text of an `xml` statement."""
    return " ".join(word.text for word in statement_words[1:])


def _utf8_faults(source: Source) -> tuple[Fault, ...]:
    try:
        source.data.decode("utf-8")
    except UnicodeDecodeError as error:
        byte = source.data[error.start]
        at = Span(source, error.start, error.start + 1)
        return (Fault(f"byte 0x{byte:02x} is not valid UTF-8", at),)
    return ()
