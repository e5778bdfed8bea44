"""The syntax tree of shell text. Places are offsets in that text."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, auto
from typing import NamedTuple


class Kind(Enum):
    TEXT = auto()
    MARK = auto()
    """A quote, or a backslash with its line end: the program does not get it."""
    STRAY = auto()
    """A quote that is not closed."""
    ESCAPE = auto()
    VARIABLE = auto()
    UNKNOWN = auto()
    """A placeholder, or something that only a running shell can expand."""


class Bit(NamedTuple):
    """A part of a word. `steps`: the commands in `$(…)`."""

    kind: Kind
    start: int
    end: int
    quoted: bool = False
    steps: Sequence[Step] = ()


Word = list[Bit]


class Line(NamedTuple):
    """A comment, or a line in another language."""

    kind: str
    start: int
    end: int


class Document(NamedTuple):
    """A here-document. `literal`: its marker is quoted. `indented`: it begins with `<<-`."""

    marker: str
    literal: bool
    indented: bool
    bits: list[Bit]


class SimpleCommand:
    """A simple command. `lead`: where it begins with its prompt and words such as `if`."""

    def __init__(self, lead: int, start: int, end: int) -> None:
        self.lead, self.start, self.end = lead, start, end
        self.words: list[Word] = []
        self.redirections: list[tuple[str, Word]] = []
        self.document: Document | None = None
        self.comment: Line | None = None


class Compound(NamedTuple):
    """The bodies of `if`, `case` and loops come in pairs: a condition, and what depends on it."""

    keyword: str
    start: int
    end: int
    bodies: list[list[Step]]
    name: str = ""
    """Of a function, or of the variable of `for`."""
    words: Sequence[Word] = ()


Node = SimpleCommand | Compound | Line


class Step(NamedTuple):
    node: Node
    after: str
    """The operator before it, such as `&&` or `|`."""
