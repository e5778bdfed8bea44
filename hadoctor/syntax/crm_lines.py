"""Logical lines of crm text. Continued lines are joined before quotes are parsed, as in the shell."""

from __future__ import annotations

import re
from typing import NamedTuple


class Run(NamedTuple):
    """Characters of a logical line up to the index `end` that are contiguous in the source: the
    byte offset of each is its index plus `shift`. If `shift` is None, the mapping is not that
    simple."""

    end: int
    shift: int | None


class Logical:
    """One logical line: continued lines joined, without surrounding blanks, ASCII only.

    Other characters are XML character references, e.g. `&#233;` for é, as they end up in the CIB.
    """

    __slots__ = ("_places", "end", "runs", "start", "text")

    def __init__(
        self, text: str, start: int, end: int, runs: list[Run], places: list[int] | None = None
    ) -> None:
        self.text = text
        self.start = start
        self.end = end
        self.runs = runs
        """The runs that make up the line."""
        self._places = places

    @property
    def places(self) -> list[int]:
        """The byte offset of every character, and of the end."""
        if self._places is None:
            places: list[int] = []
            for end, shift in self.runs:
                places.extend(range(len(places) + (shift or 0), end + (shift or 0)))
            self._places = [*places, self.end]
        return self._places


_BLANKS = " \t\x0b\x0c\x1c\x1d\x1e\x1f"
_BLANK = r"[ \t\x0b\x0c\x1c-\x1f]|\xc2[\x85\xa0]|\xe1\x9a\x80|\xe2\x80[\x80-\x8a\xa8\xa9\xaf]"
_BLANK += r"|\xe2\x81\x9f|\xe3\x80\x80"
_LEADING = re.compile(f"(?:{_BLANK})*")
_WIDE = tuple(
    character.encode().decode("latin-1")
    for character in "\u0085\u00a0\u1680\u2028\u2029\u202f\u205f\u3000"
    + "".join(map(chr, range(0x2000, 0x200B)))
)
# A UTF-8 character as Latin-1 text, or a byte that is not valid UTF-8.
_CHARACTER = re.compile(
    r"[\x00-\x7f]+|[\xc2-\xdf][\x80-\xbf]|\xe0[\xa0-\xbf][\x80-\xbf]|\xed[\x80-\x9f][\x80-\xbf]"
    r"|[\xe1-\xec\xee\xef][\x80-\xbf]{2}|\xf0[\x90-\xbf][\x80-\xbf]{2}"
    r"|[\xf1-\xf3][\x80-\xbf]{3}|\xf4[\x80-\x8f][\x80-\xbf]{2}|[\x80-\xff]"
)


_PHYSICAL = re.compile(r"[^\r\n]+")


def logical(text: str, start: int) -> Logical:
    """A statement or comment of the grammar that begins at the byte `start`, as one line."""
    pieces: list[tuple[str, int]] = []
    continued = False
    for match in _PHYSICAL.finditer(text):
        i, j = _stripped(match[0])
        piece = match[0][i:j]
        continued = piece.endswith("\\")
        if continued:
            piece = piece.rstrip("\\")
        if piece:
            pieces.append((piece, start + match.start() + i))
    # Blanks before a backslash are kept, except at the end: there only a text without a final
    # newline keeps them.
    if not continued or text[-1] in "\r\n":
        piece, at = pieces[-1]
        pieces[-1] = (piece[: _stripped(piece)[1]], at)
    return _mapped(pieces)


def _stripped(text: str) -> tuple[int, int]:
    """The start and end of the text without surrounding blanks."""
    end = len(text.rstrip(_BLANKS))
    if text.isascii():
        return end - len(text[:end].lstrip(_BLANKS)), end
    start = _LEADING.match(text, 0, end)
    i = start.end() if start else 0
    while end > i:
        if text[end - 1] in _BLANKS:
            end -= 1
        elif text.endswith(_WIDE, i, end):
            end -= 2 if text[end - 2] == "\xc2" else 3
        else:
            break
    return i, end


def _mapped(pieces: list[tuple[str, int]]) -> Logical:
    start = pieces[0][1]
    end = pieces[-1][1] + len(pieces[-1][0])
    text = "".join([piece for piece, _ in pieces])
    if not text.isascii():
        return _with_references(pieces, start, end)
    runs: list[Run] = []
    size = 0
    for piece, at in pieces:
        runs.append(Run(size + len(piece), at - size))
        size += len(piece)
    return Logical(text, start, end, runs)


def _with_references(pieces: list[tuple[str, int]], start: int, end: int) -> Logical:
    texts: list[str] = []
    places: list[int] = []
    for piece, at in pieces:
        _referenced(piece, at, texts, places)
    text = "".join(texts)
    return Logical(text, start, end, [Run(len(text), None)], [*places, end])


def _referenced(piece: str, start: int, texts: list[str], places: list[int]) -> None:
    for match in _CHARACTER.finditer(piece):
        i, j = match.span()
        text = match[0]
        if text[0] < "\x80":
            texts.append(text)
            places.extend(range(start + i, start + j))
            continue
        reference = f"&#{ord(text.encode('latin-1').decode('utf-8', 'replace'))};"
        texts.append(reference)
        # The last character of the reference maps to the last byte, because a position ends after
        # it.
        places.extend([start + i] * (len(reference) - 1))
        places.append(start + j - 1)
