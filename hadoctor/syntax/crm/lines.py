"""Joins the continued lines of crm text into logical lines. The shell does this before it parses quotes."""

from __future__ import annotations

import re
from typing import NamedTuple


class ContiguousRun(NamedTuple):
    """A stretch of a logical line, up to the index `end`, that is contiguous in the source.

    The byte offset of each character is its index plus `shift`. `shift` is None if the line has character
    references, so that each offset must be looked up."""

    end: int
    shift: int | None


class LogicalLine:
    """One logical line: continued lines joined, without surrounding blanks, ASCII only.

    Other characters are XML character references, e.g. `&#233;` for é, as they end up in the CIB.
    """

    __slots__ = ("_places", "end", "runs", "start", "text")

    def __init__(
        self,
        text: str,
        start: int,
        end: int,
        runs: list[ContiguousRun],
        places: list[int] | None = None,
    ) -> None:
        self.text = text
        self.start = start
        self.end = end
        self.runs = runs
        """The runs that make up the line."""
        self._places = places

    @property
    def places(self) -> list[int]:
        """Returns the byte offset of every character, and of the end."""
        if self._places is None:
            places: list[int] = []
            for end, shift in self.runs:
                places.extend(range(len(places) + (shift or 0), end + (shift or 0)))
            self._places = [*places, self.end]
        return self._places


_BLANKS = " \t\x0b\x0c\x1c\x1d\x1e\x1f"
# A pattern for one blank that Python's str.strip() removes, as UTF-8 bytes in a Latin-1 text.
_BLANK = r"[ \t\x0b\x0c\x1c-\x1f]|\xc2[\x85\xa0]|\xe1\x9a\x80|\xe2\x80[\x80-\x8a\xa8\xa9\xaf]"
_BLANK += r"|\xe2\x81\x9f|\xe3\x80\x80"
_LEADING_BLANKS = re.compile(f"(?:{_BLANK})*")
_MULTIBYTE_BLANKS = tuple(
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


_PHYSICAL_LINE = re.compile(r"[^\r\n]+")


def logical_line(text: str, start: int) -> LogicalLine:
    """Returns the logical line for a statement or comment that begins at the byte `start`."""
    # The text of each physical line, and its byte offset.
    pieces: list[tuple[str, int]] = []
    continued = False
    for match in _PHYSICAL_LINE.finditer(text):
        i, j = _strip_bounds(match[0])
        piece = match[0][i:j]
        continued = piece.endswith("\\")
        if continued:
            piece = piece.rstrip("\\")
        if piece:
            pieces.append((piece, start + match.start() + i))
    # Blanks before a backslash are kept. At the end of the line they are stripped, unless the text has no
    # final newline.
    if not continued or text[-1] in "\r\n":
        piece, at = pieces[-1]
        pieces[-1] = (piece[: _strip_bounds(piece)[1]], at)
    return _join_pieces(pieces)


def _strip_bounds(text: str) -> tuple[int, int]:
    """Returns the start and end of the text without surrounding blanks."""
    end = len(text.rstrip(_BLANKS))
    if text.isascii():
        return end - len(text[:end].lstrip(_BLANKS)), end
    leading = _LEADING_BLANKS.match(text, 0, end)
    i = leading.end() if leading else 0
    while end > i:
        if text[end - 1] in _BLANKS:
            end -= 1
        elif text.endswith(_MULTIBYTE_BLANKS, i, end):
            # In UTF-8, the blanks that begin with 0xC2 have two bytes, and the others three.
            end -= 2 if text[end - 2] == "\xc2" else 3
        else:
            break
    return i, end


def _join_pieces(pieces: list[tuple[str, int]]) -> LogicalLine:
    """Joins pieces, each with its byte offset, into a logical line."""
    start = pieces[0][1]
    end = pieces[-1][1] + len(pieces[-1][0])
    text = "".join([piece for piece, _ in pieces])
    if not text.isascii():
        return _join_with_references(pieces, start, end)
    runs: list[ContiguousRun] = []
    size = 0
    for piece, at in pieces:
        runs.append(ContiguousRun(size + len(piece), at - size))
        size += len(piece)
    return LogicalLine(text, start, end, runs)


def _join_with_references(pieces: list[tuple[str, int]], start: int, end: int) -> LogicalLine:
    texts: list[str] = []
    places: list[int] = []
    for piece, at in pieces:
        _append_with_references(piece, at, texts, places)
    text = "".join(texts)
    return LogicalLine(text, start, end, [ContiguousRun(len(text), None)], [*places, end])


def _append_with_references(piece: str, start: int, texts: list[str], places: list[int]) -> None:
    """Appends a piece to `texts`, with references for characters outside ASCII, and their byte offsets to
    `places`."""
    for match in _CHARACTER.finditer(piece):
        i, j = match.span()
        text = match[0]
        if text[0] < "\x80":
            texts.append(text)
            places.extend(range(start + i, start + j))
            continue
        reference = f"&#{ord(text.encode('latin-1').decode('utf-8', 'replace'))};"
        texts.append(reference)
        # The last character of the reference maps to the last byte, so that a span that ends with it covers
        # the whole UTF-8 character.
        places.extend([start + i] * (len(reference) - 1))
        places.append(start + j - 1)
