"""Writes styled lines to a terminal: wrapped to its width, in colour, and in ASCII if it lacks Unicode."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Iterator
from typing import TextIO

from hadoctor.command import commands_in
from hadoctor.report.text import Piece, width
from hadoctor.report.wrap import wrap_text, wrapped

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
    from hadoctor.report.command_rows import with_command_rows  # --help does not need it

    rows = with_command_rows(lines)
    shown = rows if supports_unicode(stream) else map(in_ascii, rows)
    if columns := columns_of(stream) or pipe_width:
        shown = _fit_to_width(shown, columns)
    if color:
        from hadoctor.report.color import write_color

        write_color(shown, stream)
        return
    for line in shown:
        stream.write("".join(text for _, text in line).rstrip() + "\n")


def print_text(text: str, stream: TextIO | None = None, *, flush: bool = False) -> None:
    """Prints a message on `stream`, or on standard output. On a terminal, it is wrapped between words."""
    stream = stream or sys.stdout
    if commands_in(text):
        write_terminal([[("plain", text)]], stream)
        stream.flush()
    else:
        print(wrap_text(text, columns_of(stream)), file=stream, flush=flush)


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
