"""Writes styled lines to a terminal: wrapped to its width, in colour, and in ASCII if it lacks Unicode."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterable, Iterator
from typing import TextIO

from hadoctor.report.text import HANG, PROGRAM, Piece, width

PAGE_WIDTH = 120
"""The default of `page_width`."""
ASCII_TERMINALS = ("linux", "vt100", "vt102", "vt220", "dumb")
"""Consoles whose fonts have no check marks."""
TO_ASCII = str.maketrans(
    {"✓": "+", "✗": "x", "–": "-", "│": "|", "┆": ":", "→": "->", "…": "...", "—": "-", "•": "*"}
)
SOURCE_TO_ASCII = str.maketrans({**TO_ASCII, ord("…"): "~"})
"""The translation for source lines. It keeps `…` one column wide, so that the marks below stay aligned."""


def write_terminal(
    lines: Iterable[list[Piece]], stream: TextIO, *, color: bool = False, pipe_width: int = 0
) -> None:
    """Writes the lines. `pipe_width` is the width to use for a file or pipe; with 0, their lines stay whole
    and can be searched."""
    shown = lines if supports_unicode(stream) else map(in_ascii, lines)
    if columns := columns_of(stream) or pipe_width:
        shown = _fit_to_width(shown, columns)
    if color:
        write_color(shown, stream)
        return
    for line in shown:
        stream.write("".join(text for _, text in line).rstrip() + "\n")


def print_text(text: str, stream: TextIO | None = None, *, flush: bool = False) -> None:
    """Prints a message on `stream`, or on standard output. On a terminal, it is wrapped between words."""
    stream = stream or sys.stdout
    print(wrap_text(text, columns_of(stream)), file=stream, flush=flush)


def wrap_text(text: str, columns: int) -> str:
    """Returns the text with each line wrapped to `columns`; 0 means no limit."""
    lines = ([HANG, ("plain", line)] for line in text.split("\n"))
    rows = wrapped(lines, columns, _COMMAND_IN_MESSAGE)
    return "\n".join("".join(part for _, part in row) for row in rows)


def _fit_to_width(lines: Iterable[list[Piece]], columns: int) -> Iterator[list[Piece]]:
    for line in lines:
        if sum(width(text) for _, text in line) <= columns:
            yield line
        else:
            yield from wrapped([line], columns)


def page_width() -> int:
    """Returns the width for a report that is read in a pager or a ticket; 0 means no limit."""
    # Only nine characters are read, as `int` rejects a number with thousands of digits.
    setting = os.environ.get("HADOCTOR_WIDTH", "")[:9]
    return int(setting) if setting.isascii() and setting.isdecimal() else PAGE_WIDTH


def columns_of(stream: TextIO) -> int:
    """Returns the width of a terminal, or 0 for a file or a pipe."""
    if not stream.isatty():
        return 0
    from shutil import get_terminal_size

    return get_terminal_size().columns


def supports_unicode(stream: TextIO) -> bool:
    if _is_c_locale():
        return False
    if stream.isatty() and os.environ.get("TERM") in ASCII_TERMINALS:
        return False
    try:
        "✓│".encode(getattr(stream, "encoding", None) or "utf-8")
    except (UnicodeError, LookupError):
        return False
    return True


def _is_c_locale() -> bool:
    """Returns whether the user has chosen the locale C or POSIX, which has no UTF-8.

    The encoding of the stream does not show that: Python switches to UTF-8 in these locales, and sets
    LC_CTYPE to C.UTF-8. So that value is ignored, and the first of the variables that is set decides."""
    ctype = os.environ.get("LC_CTYPE", "")
    locales = (os.environ.get("LC_ALL"), ctype.replace("C.UTF-8", ""), os.environ.get("LANG"))
    return next(filter(None, locales), "") in ("C", "POSIX")


def in_ascii(line: list[Piece]) -> list[Piece]:
    return [
        (
            style,
            text
            if text.isascii()
            else text.translate(SOURCE_TO_ASCII if style == "source" else TO_ASCII),
        )
        for style, text in line
    ]


STYLES = {
    "error": "1;31",
    "warning": "1;33",
    "info": "1;34",
    "good": "1;32",
    "code": "1",
    "path": "1",
    "gutter": "34",
    "mark": "1;31",
    "note": "36",
    "fixed": "32",
    "dim": "2",
}
"""The parameters of the escape sequence SGR for each style of a piece."""
WITHOUT_LINKS = ("dumb", "linux", "screen")
"""Values of TERM that begin like this belong to terminals that could print a link as garbage."""


def write_color(lines: Iterable[list[Piece]], stream: TextIO) -> None:
    links = stream.isatty() and not os.environ.get("TERM", "dumb").startswith(WITHOUT_LINKS)
    for line in lines:
        stream.write("".join(_colorize(style, text, links) for style, text in line) + "\n")


def _colorize(style: str, text: str, links: bool) -> str:
    if not text or style not in STYLES:
        return text
    painted = f"\x1b[{STYLES[style]}m{text}\x1b[0m"
    page = _rule_url(text.strip()) if links and style == "code" else ""
    # OSC 8 is the escape sequence for a hyperlink.
    return f"\x1b]8;;{page}\x1b\\{painted}\x1b]8;;\x1b\\" if page else painted


def _rule_url(code: str) -> str:
    from hadoctor.report.text import terminal_url

    return terminal_url(code)


FALLBACK_INDENT = 4
"""The indentation of continuation lines, if aligning them with the text would leave too little room."""
LINE_CONTINUATION = " \\"
_SHELL_WORD = r"""(?:\\.|'[^']*'|"[^"]*"|[^ ])+"""
_HADOCTOR_COMMAND = r"(?<![\w/.-])hadoctor(?= (?:history|plan|rule|show|why)\b)"
"""Matches those of hadoctor's commands that are not followed by prose in a report."""
_COMMAND_IN_MESSAGE = r"(?<![\w/.-])hadoctor(?= (?:diagnose|history|plan|rule|show|undo|why)\b)"
"""The pattern that `wrap_text` uses instead for plain messages. It also matches `diagnose` and `undo`."""
TextRange = tuple[int, int]


def wrapped(
    lines: Iterable[list[Piece]], columns: int, hadoctor_command: str = _HADOCTOR_COMMAND
) -> Iterator[list[Piece]]:
    """Yields the lines, wrapped to `columns` where the words allow it; 0 means no limit. A command stays on
    one line or is continued with a backslash; `hadoctor_command` matches the start of hadoctor's own."""
    for line in lines:
        if columns and HANG in line and sum(width(text) for _, text in line) > columns:
            yield from _wrap_line(line, columns, hadoctor_command)
        else:
            yield line


def _wrap_line(line: list[Piece], columns: int, hadoctor_command: str) -> Iterator[list[Piece]]:
    at = line.index(HANG)
    pieces = line[at + 1 :]
    text = "".join(text for _, text in pieces)
    row = [*line[:at], ("plain", " " * (len(text) - len(text.lstrip(" "))))]
    used = sum(width(text) for _, text in row)
    # Continuation lines are aligned with the text if it begins in the first two fifths of the width.
    margin = used if 0 < used < columns * 2 // 5 else FALLBACK_INDENT
    # `has_text` says whether the current row has a word yet, and `in_command` whether it ends inside a
    # command.
    has_text = in_command = False
    for (start, end), continues in _unbreakable_parts(text, columns - margin, hadoctor_command):
        length = width(text[start:end])
        reserved = len(LINE_CONTINUATION) if continues else 0
        if has_text and used + 1 + length + reserved > columns:
            yield [*row, ("plain", LINE_CONTINUATION if in_command else "")]
            row, used, has_text = [("plain", " " * margin)], margin, False
        if has_text:
            row.append(("plain", " "))
            used += 1
        row += _slice_pieces(pieces, start, end)
        used += length
        has_text, in_command = True, continues
    yield row


def _unbreakable_parts(
    text: str, room: int, hadoctor_command: str
) -> Iterator[tuple[TextRange, bool]]:
    """Yields the range of each unbreakable part of the text, and whether a command continues after it."""
    starts = [match.start() for match in re.finditer(f"{PROGRAM}|{hadoctor_command}", text)]
    position = 0
    for word in re.finditer(r"[^ ]+", text):
        start, end = word.span()
        if start < position:
            continue
        program = next((offset for offset in starts if start <= offset < end), None)
        words = [(start, end)] if program is None else _command_words(text, start, program)
        position = words[-1][1]
        if width(text[start:position]) <= room:
            yield (start, position), False
        else:
            yield from ((word, word[1] < position) for word in words)


def _command_words(text: str, start: int, program: int) -> list[TextRange]:
    """Returns the ranges of a command's words, including adjacent punctuation.

    `program` is the offset of the program's name, and `start` that of the word that contains it, which may
    begin with a quote or parenthesis. The command ends at the matching closing character, before a word in
    parentheses, or after a word that ends with punctuation."""
    closing = {"'": "'", "(": ")"}.get(text[start], "")
    end = text.find(closing, program) if closing else -1
    words = []
    for word in re.compile(_SHELL_WORD).finditer(text, program, end if end > 0 else len(text)):
        if word[0].startswith("("):
            break
        words.append(word.span())
        if word[0].endswith((";", ",", ":", ")")):
            break
    words[0] = start, words[0][1]
    after = text.find(" ", words[-1][1])
    words[-1] = words[-1][0], after if after > 0 else len(text)
    return words


def _slice_pieces(pieces: Iterable[Piece], start: int, end: int) -> Iterator[Piece]:
    """Yields the styled pieces for the text from `start` to `end`."""
    for style, text in pieces:
        if part := text[max(0, start) : max(0, end)]:
            yield style, part
        start, end = start - len(text), end - len(text)
