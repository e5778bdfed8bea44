"""Sources and positions: where a text comes from, and positions in it.

Corosync reads its file as bytes, so offsets are byte offsets. A source is decoded as Latin-1 for
parsing (one character per byte, never fails) and as UTF-8 only for display.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import MutableSequence
from functools import cached_property, lru_cache
from typing import NamedTuple

from hadoctor.util.secrets import secrets, starred

LARGE = 1_000_000
"""From this size on, saving memory is worth an import."""

_secrets_in = lru_cache(maxsize=8)(secrets)
"""The nodes of a cluster have the same texts under different names."""


class TooLargeError(Exception):
    """An input exceeds a limit. The text is for the user."""


class Source:
    """The text of one input, immutable. `name` is the name given by the user."""

    def __init__(self, name: str, data: bytes) -> None:
        self.name = name
        self.data = data

    def __repr__(self) -> str:
        return f"Source({self.name!r}, {len(self.data)} bytes)"

    @property
    def file(self) -> Source:
        """The user's text, if this one was derived from it."""
        return self

    @cached_property
    def text(self) -> str:
        """The bytes as characters U+0000..U+00FF: an index here is a byte offset."""
        return self.data.decode("latin-1")

    @cached_property
    def line_starts(self) -> MutableSequence[int]:
        starts: MutableSequence[int] = [0]
        if len(self.data) > LARGE:
            from array import array

            starts = array("I", starts)
        find = self.data.find
        at = find(b"\n")
        while at >= 0:
            starts.append(at + 1)
            at = find(b"\n", at + 1)
        return starts

    def line_number(self, offset: int) -> int:
        """The number of the line that contains the byte at `offset`; the first line is 1."""
        return bisect_right(self.line_starts, offset)

    def line_bytes(self, line: int) -> bytes:
        """Line `line` (from 1) without its line end."""
        start = self.line_starts[line - 1]
        stop = self.line_starts[line] if line < len(self.line_starts) else len(self.data)
        return self.data[start:stop].rstrip(b"\r\n")

    @cached_property
    def _secrets(self) -> list[tuple[int, int]]:
        return _secrets_in(self.data)

    def secrets_within(self, start: int, end: int) -> list[tuple[int, int]]:
        """The places of the secrets that lie in a range, even in part."""
        first = bisect_right(self._secrets, start, key=lambda place: place[1])
        return self._secrets[first : bisect_left(self._secrets, (end, end))]

    def masked(self, start: int, end: int) -> bytes:
        """A part of the text without secrets, whose names may be outside that part."""
        within = self.secrets_within(start, end)
        moved = ((max(first, start) - start, last - start) for first, last in within)
        return starred(self.data[start:end], moved)

    def position(self, offset: int) -> Position:
        line = self.line_number(offset)
        return Position(line, len(shown(self.data[self.line_starts[line - 1] : offset])) + 1)

    def span(self, start: int, end: int) -> Span:
        return Span(self, start, end)

    @property
    def whole(self) -> Span:
        return Span(self, 0, len(self.data))

    def renamed(self, name: str) -> Source:
        return type(self)(name, self.data)


class Evidence(Source):
    """The output of a command, or something observed at a path. It is not a file whose lines could
    be opened."""


class Position(NamedTuple):
    """Line and column, both from 1; columns count characters, not bytes."""

    line: int
    column: int


class Span(NamedTuple):
    """A half-open range of byte offsets in a source: the place of a finding in a file."""

    source: Source
    start: int
    end: int

    @property
    def text(self) -> str:
        return shown(self.source.data[self.start : self.end])

    @property
    def line(self) -> int:
        return self.source.line_number(self.start)

    @property
    def first(self) -> Position:
        return self.source.position(self.start)

    @property
    def last(self) -> Position:
        """The position right after the span; on the same line if the span ends with a newline."""
        end = self.end
        if end > self.start and self.source.data[end - 1 : end] == b"\n":
            end -= 1
        return self.source.position(end)


def shown(data: bytes) -> str:
    """Bytes for display: decoded as UTF-8, with U+FFFD for invalid bytes."""
    return data.decode("utf-8", "replace")


def suggest(word: str, candidates: tuple[str, ...] | list[str], distance: int = 2) -> str | None:
    """The candidate that `word` is most likely a misspelling of (Damerau-Levenshtein), if any.

    Short words need a closer match: at a distance of 2, a word of four letters is a different word.
    """
    best: str | None = None
    allowed = min(distance, max(1, len(word) // 3)) + 1
    letters = set(word.lower())
    for candidate in candidates:
        if abs(len(candidate) - len(word)) >= allowed:
            continue
        # Each letter that the other word lacks takes an edit.
        if len(letters.difference(candidate.lower())) >= allowed:
            continue
        found = _edits(word.lower(), candidate.lower())
        if found < allowed and candidate != word:
            best, allowed = candidate, found
            if allowed == 0:
                break
    return best


def _edits(one: str, two: str) -> int:
    """Optimal string alignment distance: insert, delete, replace, swap of neighbours."""
    before: list[int] = []
    row = list(range(len(two) + 1))
    for i, a in enumerate(one, 1):
        earlier, before, row = before, row, [i]
        for j, b in enumerate(two, 1):
            cost = min(before[j] + 1, row[j - 1] + 1, before[j - 1] + (a != b))
            if i > 1 and j > 1 and a == two[j - 2] and one[i - 2] == b:
                cost = min(cost, earlier[j - 2] + 1)
            row.append(cost)
    return row[-1]
