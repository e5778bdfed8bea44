"""Writes styled lines with the escape sequences for colours and links."""

from __future__ import annotations

import os
from collections.abc import Iterable
from typing import TextIO

from hadoctor.report.text import Piece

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
    from hadoctor.report.rule_urls import terminal_url

    return terminal_url(code)
