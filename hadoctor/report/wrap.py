"""Breaks lines between words, so that a terminal has no reason to break them inside words.

Words in single quotes stay together if a line can hold them. The row of a command has no `HANG`, and so is
never wrapped."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.report.text import HANG, Piece, width

FALLBACK_INDENT = 4
"""The indentation of continuation lines, if aligning them with the text would leave too little room."""
_WORD = re.compile(r"[^ ]+")
_QUOTATION_OR_WORD = re.compile(r"\(?'[^']{1,200}'[^ ]*|[^ ]+")


def wrap_text(text: str, columns: int) -> str:
    """Returns the text with each line wrapped to `columns`; 0 means no limit."""
    rows = wrapped(([HANG, ("plain", line)] for line in text.split("\n")), columns)
    return "\n".join("".join(part for _, part in row) for row in rows)


def wrapped(lines: Iterable[list[Piece]], columns: int) -> Iterator[list[Piece]]:
    """Yields the lines, wrapped to `columns` where the words allow it; 0 means no limit."""
    for line in lines:
        if columns and HANG in line and sum(width(text) for _, text in line) > columns:
            yield from _wrap_line(line, columns)
        else:
            yield line


def _wrap_line(line: list[Piece], columns: int) -> Iterator[list[Piece]]:
    at = line.index(HANG)
    pieces = line[at + 1 :]
    text = "".join(text for _, text in pieces)
    row = [*line[:at], ("plain", " " * (len(text) - len(text.lstrip(" "))))]
    used = sum(width(text) for _, text in row)
    # Continuation lines are aligned with the text if it begins in the first two fifths of the width.
    margin = used if 0 < used < columns * 2 // 5 else FALLBACK_INDENT
    row_has_word = False
    for start, end in _unbreakable_parts(text, columns - margin):
        length = width(text[start:end])
        if row_has_word and used + 1 + length > columns:
            yield row
            row, used, row_has_word = [("plain", " " * margin)], margin, False
        if row_has_word:
            row.append(("plain", " "))
            used += 1
        row += _slice_pieces(pieces, start, end)
        used += length
        row_has_word = True
    yield row


def _unbreakable_parts(text: str, room: int) -> Iterator[tuple[int, int]]:
    """Yields the start and the end of each word, or of a quotation that fits into the room."""
    for part in _QUOTATION_OR_WORD.finditer(text):
        if width(part[0]) <= room:
            yield part.span()
        else:
            yield from (word.span() for word in _WORD.finditer(text, *part.span()))


def _slice_pieces(pieces: Iterable[Piece], start: int, end: int) -> Iterator[Piece]:
    """Yields the styled pieces for the text from `start` to `end`."""
    for style, text in pieces:
        if part := text[max(0, start) : max(0, end)]:
            yield style, part
        start, end = start - len(text), end - len(text)
