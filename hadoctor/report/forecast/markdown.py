"""Writes Markdown that shows the names from a configuration literally."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

from hadoctor.report.text import printable


def code_span(text: str) -> str:
    """Returns the text as a Markdown code span. Outside one, sites such as GitHub would turn parts of a
    name into mentions, references, links or emoji."""
    text = printable(text)
    # The delimiter must be longer than any run of backticks in the text.
    ticks = "`" * (1 + max(map(len, re.findall("`+", text)), default=0))
    return f"{ticks} {text} {ticks}" if "`" in text or not text else f"`{text}`"


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> Iterator[str]:
    """Yields the lines of a Markdown table whose cells are Markdown.

    In a table, `|` ends a cell even inside a code span, so it gets a backslash. If the text already has a
    backslash there, some parsers would read the two as an escaped backslash and end the cell; a space keeps
    them apart."""
    for cells in (head, ["---"] * len(head), *rows):
        escaped = (cell.replace("\\|", "\\ |").replace("|", "\\|") for cell in cells)
        yield f"| {' | '.join(escaped)} |"
