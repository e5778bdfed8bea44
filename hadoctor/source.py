"""Input texts and positions in them.

Corosync reads its file as bytes, so offsets are byte offsets. A source is decoded as Latin-1 for parsing
(one character per byte, never fails) and as UTF-8 only for display.

Columns for people count characters.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Callable, MutableSequence
from functools import cached_property, lru_cache
from typing import Any, NamedTuple, TypeVar

from hadoctor.util.encoding import encoding_of
from hadoctor.util.secret_values import starred
from hadoctor.util.secrets import secret_places

_T = TypeVar("_T")

LARGE_TEXT_BYTES = 1_000_000
"""The size in bytes above which line offsets are kept in an array. For smaller texts, the saved memory is
not worth importing `array`."""

_secrets_in = lru_cache(maxsize=8)(secret_places)
"""Finds the secrets in a text. Cached, because the nodes of a cluster have the same texts under different
names."""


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
        """Returns the user's file from which this source was derived; by default, the source itself."""
        return self

    def cached(self, derive: Callable[[Source], _T]) -> _T:
        """Returns `derive(self)`. The result is kept with this source, so all stages of a run share one
        call."""
        if derive not in self._derived:
            self._derived[derive] = derive(self)
        result: _T = self._derived[derive]
        return result

    @cached_property
    def _derived(self) -> dict[Callable[[Source], Any], Any]:
        return {}

    @cached_property
    def text(self) -> str:
        """Returns the bytes as characters U+0000..U+00FF, so that an index is a byte offset."""
        return self.data.decode("latin-1")

    @property
    def encoding(self) -> str:
        """Returns the codec in which the file was saved. `text` does not use it."""
        return encoding_of(self.data)

    @cached_property
    def line_starts(self) -> MutableSequence[int]:
        """Returns the offset at which each line begins."""
        starts: MutableSequence[int] = [0]
        if len(self.data) > LARGE_TEXT_BYTES:
            from array import array

            starts = array("I", starts)
        find = self.data.find
        offset = find(b"\n")
        while offset >= 0:
            starts.append(offset + 1)
            offset = find(b"\n", offset + 1)
        return starts

    def line_number(self, offset: int) -> int:
        """Returns the number of the line that contains the byte at `offset`; the first line is 1."""
        return bisect_right(self.line_starts, offset)

    def line_bytes(self, line: int) -> bytes:
        """Returns line number `line` (from 1) without its line ending."""
        start = self.line_starts[line - 1]
        stop = self.line_starts[line] if line < len(self.line_starts) else len(self.data)
        return self.data[start:stop].rstrip(b"\r\n")

    @cached_property
    def _secrets(self) -> list[tuple[int, int]]:
        """Returns the start and end offsets of all secrets in the text, such as passwords, in order."""
        return _secrets_in(self.data)

    def secrets_within(self, start: int, end: int) -> list[tuple[int, int]]:
        """Returns the start and end offsets of the secrets that overlap a range."""
        # The slice runs from the first secret that ends after `start` to the last one that begins before
        # `end`.
        first = bisect_right(self._secrets, start, key=lambda place: place[1])
        return self._secrets[first : bisect_left(self._secrets, (end, end))]

    def masked(self, start: int, end: int) -> bytes:
        """Returns a part of the text with its secrets masked, even if their names are outside that part."""
        ranges = self.secrets_within(start, end)
        relative = (
            (max(secret_start, start) - start, secret_end - start)
            for secret_start, secret_end in ranges
        )
        return starred(self.data[start:end], relative)

    def position(self, offset: int) -> Position:
        line = self.line_number(offset)
        return Position(
            line, len(decode_for_display(self.data[self.line_starts[line - 1] : offset])) + 1
        )

    def span(self, start: int, end: int) -> Span:
        return Span(self, start, end)

    @property
    def whole(self) -> Span:
        """Returns the span of the whole text."""
        return Span(self, 0, len(self.data))

    def renamed(self, name: str) -> Source:
        return type(self)(name, self.data)


class Evidence(Source):
    """The output of a command, or something observed at a path. Unlike a file, it cannot be opened at a
    line."""


class VariablesFile(Source):
    """A file whose values the file `user` puts into its commands. Those decide what a report may show."""

    def __init__(self, name: str, data: bytes, user: Source) -> None:
        super().__init__(name, data)
        self.user = user

    def renamed(self, name: str) -> Source:
        return VariablesFile(name, self.data, self.user)


class Position(NamedTuple):
    """Line and column, both from 1; columns count characters, not bytes."""

    line: int
    column: int


class Span(NamedTuple):
    """A half-open range of byte offsets in a source, such as the location of a finding."""

    source: Source
    start: int
    end: int

    @property
    def text(self) -> str:
        return decode_for_display(self.source.data[self.start : self.end])

    @property
    def line(self) -> int:
        return self.source.line_number(self.start)

    @property
    def first(self) -> Position:
        """Returns the position of the span's first character."""
        return self.source.position(self.start)

    @property
    def last(self) -> Position:
        """Returns the position right after the span; on the same line if the span ends with a newline."""
        end = self.end
        if end > self.start and self.source.data[end - 1 : end] == b"\n":
            end -= 1
        return self.source.position(end)


def decode_for_display(data: bytes) -> str:
    """Decodes bytes for display: as UTF-8, with U+FFFD for invalid bytes."""
    return data.decode("utf-8", "replace")
