"""Splits a corosync.conf into lines, and each line into names, keys and values, as one release of corosync
does.

This follows the daemon's own parser; each release was tested. It strips one newline, one carriage
return, then blanks. Blanks are spaces and tabs, and since 3.1.8 also the single byte 0xA0. Releases
also differ on lines that are too long for the daemon's buffer, on lines with a NUL byte, and on several
braces on one line."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.source import Source
from hadoctor.syntax import make_token, tokenize
from hadoctor.syntax.corosync_tree import Problem, SyntaxProblemKind
from hadoctor.target import Target

if TYPE_CHECKING:
    from lark import Token


BLANKS = " \t"


class LineReader(NamedTuple):
    """Splits lines in the same way as one release of corosync."""

    nbsp_is_blank: bool
    """Whether the byte 0xA0 counts as a blank. If so, callers replace it with a space first."""
    strict: bool
    """Whether unusable lines are rejected (3.x) or silently ignored (2.x)."""
    refuses_empty_key: bool
    """Whether a line with nothing before its colon is rejected."""

    @staticmethod
    def of(target: Target) -> LineReader:
        """Returns the line reader for a release."""
        return LineReader(
            nbsp_is_blank=target.since("3.1.8"),
            strict=target.since("3.0"),
            refuses_empty_key=target.since("3.1.10"),
        )

    def content(self, line: str) -> str:
        """Returns the part of a line that corosync looks at: without the line end and trailing blanks."""
        if line.endswith("\n"):
            line = line[:-1]
        if line.endswith("\r"):
            line = line[:-1]
        return line.rstrip(BLANKS)

    def trim(self, text: str) -> tuple[int, int]:
        """Returns the bounds of a name or key in `text`, without blanks, trailing colons and braces.

        The first character always stays. 2.x does not trim the end of a name with a single character."""
        start = len(text) - len(text.lstrip(BLANKS))
        end = len(text)
        while end - 1 > start and text[end - 1] in BLANKS + ":{":
            end -= 1
        if not self.strict and end - 1 == start:
            end = len(text)
        return start, max(start, end)

    def start_after(self, text: str, index: int) -> int:
        """Returns the start of the text after the character at `index`, skipping blanks."""
        at = index + 1
        while at < len(text) and text[at] in BLANKS:
            at += 1
        return at

    def open(self, text: str) -> tuple[int, int, int]:
        """Returns the start and end of the section name on a line with `{`, and the start of the text after
        the brace."""
        after_brace = self.start_after(text, text.index("{"))
        if self.strict:
            start, end = self.trim(text[: after_brace - 1])
        else:
            # 2.x first trims the whole line and then cuts it after the brace, so text after the
            # brace leaves the brace in the name.
            start, end = self.trim(text)
            end = max(start, min(end, after_brace - 1))
        return start, end, after_brace

    def pair(self, text: str) -> tuple[int, int, int]:
        """Returns the start and end of the key on a line with `:`, and the start of the value."""
        value_start = self.start_after(text, text.index(":"))
        start, end = self.trim(text[: value_start - 1])
        return start, end, value_start


LINE_BUFFER_SIZE = 511
"""The size of the daemon's line buffer in bytes, including the line end."""


def tokenize_lines(source: Source, reader: LineReader) -> tuple[list[Token], list[Problem]]:
    """Returns a token for each line, and a problem for each line that corosync cannot read completely."""
    text = source.text
    if reader.nbsp_is_blank:
        text = text.replace("\xa0", " ")
    line_tokens = tokenize("corosync", text)
    problems: list[Problem] = []
    if "\0" in text or max(map(len, text.split("\n"))) >= LINE_BUFFER_SIZE:
        line_tokens = [
            part for line in line_tokens for part in _readable_parts(line, source, reader, problems)
        ]
    if reader.strict:
        line_tokens = [
            part
            for line in line_tokens
            for part in (_with_extra_closes(line) if line.type in ("OPEN", "CLOSE") else (line,))
        ]
    return line_tokens, problems


def _readable_parts(
    line: Token, source: Source, reader: LineReader, problems: list[Problem]
) -> Iterator[Token]:
    """Yields the tokens that corosync reads from a line that may be too long or contain a NUL byte.

    Corosync 2 splits long lines every 511 bytes, and ignores the rest of a line after a NUL. Corosync 3
    rejects both, unless the NUL comes first (then the line is empty) or the file ends without a newline."""
    if len(line) < LINE_BUFFER_SIZE and "\0" not in line:
        yield line
        return
    line_start = line.start_pos or 0
    reported = False
    for start in range(line_start, line_start + len(line), LINE_BUFFER_SIZE):
        piece = line[start - line_start : start - line_start + LINE_BUFFER_SIZE]
        visible = piece.partition("\0")[0]
        at_end = start + len(piece) == len(source.data) and len(piece) < LINE_BUFFER_SIZE
        if visible and not visible.endswith("\n") and not at_end and not reported:
            reported = True
            kind = SyntaxProblemKind.NUL if "\0" in piece else SyntaxProblemKind.LINE_TOO_LONG
            end = line_start + len(line.rstrip("\r\n"))
            at = source.span(start, max(start, end))
            problems.append(Problem(kind, at, rejects_file=reader.strict))
            if reader.strict:
                yield make_token("UNREADABLE", line, line_start)
                return
        yield from tokenize("corosync", visible, start)


def _with_extra_closes(line: Token) -> Iterator[Token]:
    """Yields a line, and an extra CLOSE token for each further section that it is meant to end.

    Corosync 3 rejects lines like `}}` and `node { nodeid: 1 }`. The first is meant to end two sections, and
    the second to end the section that it opens."""
    yield line
    closing = line.count("}")
    if line.type == "CLOSE":
        for _ in range(closing - 1):
            yield line
    elif closing >= line.count("{") and line.partition("{")[2].strip():
        yield make_token("CLOSE", line, line.start_pos or 0)
