"""The parts of a text that are public or withheld, and the stars that replace the withheld ones."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

_PLACEHOLDER = (
    rb"\{\{-? *[A-Za-z_][\w.]* *-?\}\}|\$\{[A-Za-z_]\w*\}|<%= *@?[a-z_][\w.]* *%>"
    rb"|(?<![^\s\"'=])\$[A-Z_]+(?![^\s\"'])"
)
"""Matches the name of a variable in a script or template. The value is elsewhere."""
_DIRECTIVE = rb"[\s#]*hadoctor: *[a-z-]*(?: ?\[[\w\s,-]*\]?)?(?: +until[ =:][\d-]+)?"
"""Matches a suppression comment up to its reason."""
_HIDDEN_BYTE = re.compile(rb"(\xc2\xa0|\xe2\x80[\x8b-\x9f]|[\s\"'\\{}])|.", re.S)
"""Group 1 has the characters that stay, because findings can be about them: blanks, quotes and braces."""


class Part(NamedTuple):
    """A range of bytes in a text."""

    start: int
    end: int
    is_public: bool = False
    is_prose: bool = False
    """Whether it is a comment. Only a message about its own line can repeat it."""


def withheld(data: bytes, start: int, end: int) -> Iterator[Part]:
    """Yields the parts that withhold a range, except the names of variables."""
    if start == end:
        return
    for placeholder in re.compile(_PLACEHOLDER).finditer(data, start, end):
        yield from _unless_empty(data, Part(start, placeholder.start()))
        start = placeholder.end()
    yield from _unless_empty(data, Part(start, end))


def comment(data: bytes, start: int, end: int) -> Iterator[Part]:
    """Yields the part that withholds the text of a comment."""
    if directive := re.compile(_DIRECTIVE).match(data, start, end):
        start = directive.end()
    yield from _unless_empty(data, Part(start, end, is_prose=True))


def _unless_empty(data: bytes, part: Part) -> Iterator[Part]:
    if re.compile(rb"[^\s\"'\\{}#*=-]").search(data, part.start, part.end):
        yield part


def stars(text: bytes) -> bytes:
    return _HIDDEN_BYTE.sub(lambda match: match[1] or b"*", text)


def with_stars(data: bytes, parts: Iterable[Part]) -> bytes:
    """Returns the text with stars for its withheld parts. Positions stay valid."""
    result = bytearray(data)
    for part in parts:
        if not part.is_public:
            result[part.start : part.end] = stars(data[part.start : part.end])
    return bytes(result)
