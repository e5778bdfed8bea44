"""Splits a corosync.conf into lines as one release of the daemon reads them: the tokens for the
grammar.

Releases differ on lines that are too long for the daemon's buffer, on lines with a NUL byte, and on
several braces on one line.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from hadoctor.source import Source
from hadoctor.syntax.grammar import token, tokens
from hadoctor.syntax.reader import Reader
from hadoctor.syntax.tree import Kind, Problem

if TYPE_CHECKING:
    from lark import Token

BUFFER = 511
"""The size of the daemon's line buffer in bytes, including the line end."""


def lines(source: Source, reader: Reader) -> tuple[list[Token], list[Problem]]:
    """The tokens, and the lines that the daemon cannot read completely."""
    text = source.text
    if reader.nbsp_is_blank:
        text = text.replace("\xa0", " ")
    found = tokens("corosync", text)
    problems: list[Problem] = []
    if "\0" in text or max(map(len, text.split("\n"))) >= BUFFER:
        found = [part for line in found for part in _readable(line, source, reader, problems)]
    if reader.strict:
        found = [
            part
            for line in found
            for part in (_braces(line) if line.type in ("OPEN", "CLOSE") else (line,))
        ]
    return found, problems


def _readable(
    line: Token, source: Source, reader: Reader, problems: list[Problem]
) -> Iterator[Token]:
    """Corosync 2 splits long lines every 511 bytes, and ignores the rest of a line after a NUL.
    Corosync 3 rejects both, unless the NUL comes first (then the line is empty) or the file ends
    without a newline."""
    if len(line) < BUFFER and "\0" not in line:
        yield line
        return
    first = line.start_pos or 0
    reported = False
    for start in range(first, first + len(line), BUFFER):
        piece = line[start - first : start - first + BUFFER]
        seen = piece.partition("\0")[0]
        at_end = start + len(piece) == len(source.data) and len(piece) < BUFFER
        if seen and not seen.endswith("\n") and not at_end and not reported:
            reported = True
            kind = Kind.NUL if "\0" in piece else Kind.LINE_TOO_LONG
            end = first + len(line.rstrip("\r\n"))
            at = source.span(start, max(start, end))
            problems.append(Problem(kind, at, refused=reader.strict))
            if reader.strict:
                yield token("UNREADABLE", line, first)
                return
        yield from tokens("corosync", seen, start)


def _braces(line: Token) -> Iterator[Token]:
    """Corosync 3 rejects lines like `}}` and `node { nodeid: 1 }`. The first is meant to end two
    sections, the second its own."""
    yield line
    closing = line.count("}")
    if line.type == "CLOSE":
        for _ in range(closing - 1):
            yield line
    elif closing >= line.count("{") and line.partition("{")[2].strip():
        yield token("CLOSE", line, line.start_pos or 0)
