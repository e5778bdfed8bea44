"""Colours and links for terminals, as plain escape sequences."""

from __future__ import annotations

import os
from collections.abc import Iterable
from typing import TextIO

from hadoctor.report.frame import Piece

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


def write(lines: Iterable[list[Piece]], stream: TextIO) -> None:
    links = stream.isatty() and not os.environ.get("TERM", "dumb").startswith(WITHOUT_LINKS)
    for line in lines:
        stream.write("".join(_painted(style, text, links) for style, text in line) + "\n")


def _painted(style: str, text: str, links: bool) -> str:
    if not text or style not in STYLES:
        return text
    painted = f"\x1b[{STYLES[style]}m{text}\x1b[0m"
    page = _page(text.strip()) if links and style == "code" else ""
    return f"\x1b]8;;{page}\x1b\\{painted}\x1b]8;;\x1b\\" if page else painted


def _page(code: str) -> str:
    from hadoctor.report.links import terminal_url

    return terminal_url(code)
