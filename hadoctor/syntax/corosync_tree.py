"""The tree of a corosync.conf: sections, pairs, comments and unusable lines.

Nodes are immutable and hold offsets; spans are created on demand, which keeps a file with a hundred
thousand nodes cheap.
"""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.source import Source, Span, decode_for_display


class Pair(NamedTuple):
    """A line `key: value`."""

    source: Source
    start: int
    end: int
    key_start: int
    key_end: int
    value_start: int
    value_end: int

    @property
    def key(self) -> str:
        """Returns the key as corosync reads it (Latin-1, see `Source.text`)."""
        return self.source.text[self.key_start : self.key_end]

    @property
    def value(self) -> str:
        return self.source.text[self.value_start : self.value_end]

    @property
    def key_span(self) -> Span:
        return Span(self.source, self.key_start, self.key_end)

    @property
    def value_span(self) -> Span:
        """Returns the span of the value; for an empty value, the place where it belongs."""
        return Span(self.source, self.value_start, self.value_end)

    @property
    def span(self) -> Span:
        """Returns the span from key to value, without surrounding blanks and line end."""
        return Span(self.source, self.key_start, max(self.key_end, self.value_end))

    @property
    def line_span(self) -> Span:
        """Returns the span of the whole line including its line end, for deleting the pair."""
        return Span(self.source, self.start, self.end)


class Comment(NamedTuple):
    """A comment line. `start` and `end` are the offsets of the whole line."""

    source: Source
    start: int
    end: int

    @property
    def text(self) -> str:
        return (
            decode_for_display(self.source.data[self.start : self.end]).strip().lstrip("#").strip()
        )

    @property
    def span(self) -> Span:
        return Span(self.source, self.start, self.end)


class Junk(NamedTuple):
    """A line that the daemon cannot use."""

    source: Source
    start: int
    end: int

    @property
    def text(self) -> str:
        return self.source.text[self.start : self.end].strip(" \t\r\n")

    @property
    def span(self) -> Span:
        """Returns the span of the line without surrounding blanks."""
        raw = self.source.text[self.start : self.end]
        indent = len(raw) - len(raw.lstrip(" \t"))
        stop = max(indent, len(raw.rstrip(" \t\r\n")))
        return Span(self.source, self.start + indent, self.start + stop)

    @property
    def line_span(self) -> Span:
        return Span(self.source, self.start, self.end)


class Section:
    """`name {` … `}`. Sections are compared by identity, not content: trees may be very deep."""

    __slots__ = (
        "children",
        "close_end",
        "close_start",
        "end",
        "name",
        "name_end",
        "name_start",
        "source",
        "start",
    )

    def __init__(
        self,
        source: Source,
        name: str,
        start: int,
        end: int,
        name_start: int,
        name_end: int,
    ) -> None:
        self.source = source
        self.name = name
        self.start = start
        """`start` and `end` are the offsets of the opening line, including its line end."""
        self.end = end
        self.name_start = name_start
        self.name_end = name_end
        self.children: list[Node] = []
        self.close_start = -1
        """Offset of the closing line, or -1 if there is none."""
        self.close_end = -1

    def __repr__(self) -> str:
        return f"Section({self.name!r}, {len(self.children)} children)"

    @property
    def closed(self) -> bool:
        """Returns whether the section has a closing brace."""
        return self.close_start >= 0

    @property
    def name_span(self) -> Span:
        return Span(self.source, self.name_start, self.name_end)

    @property
    def head_span(self) -> Span:
        """Returns the span of the opening line, from the name to its last visible character."""
        stop = len(self.source.text[self.start : self.end].rstrip(" \t\r\n"))
        return Span(self.source, self.name_start, max(self.name_start, self.start + stop))

    @property
    def indent(self) -> int:
        return self.name_start - self.start


Node = Pair | Comment | Junk | Section


class SyntaxProblemKind(Enum):
    """The kind of a syntax error in a line or in the nesting."""

    LINE_TOO_LONG = "line too long"
    NUL = "NUL byte inside a line"
    NO_SECTION_NAME = "no name before {"
    TEXT_AFTER_OPEN = "text after {"
    TEXT_AROUND_CLOSE = "text around }"
    NOT_A_DIRECTIVE = "no directive"
    EMPTY_KEY = "empty key"
    STRAY_CLOSE = "closing brace without a section"
    UNCLOSED = "section without a closing brace"


class Problem(NamedTuple):
    """A syntax error.

    `rejects_file` is True if this release of corosync rejects the file because of it; otherwise corosync
    silently drops the text that it cannot use. `cause_at` is a second place that explains the error."""

    kind: SyntaxProblemKind
    at: Span
    rejects_file: bool = True
    cause_at: Span | None = None
    text: str = ""


class Document(NamedTuple):
    """A whole file: the tree, its problems, and whether the nesting is certain."""

    source: Source
    root: Section
    problems: tuple[Problem, ...]
    has_balanced_braces: bool
    """False if braces are missing or surplus. Sections were then closed by indentation, which is good
    enough for hints, but not for reporting that a section lacks something."""
