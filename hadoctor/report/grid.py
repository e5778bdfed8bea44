"""Draws a table of status signs with a column for each node. It fits the terminal even with long names."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from os.path import commonprefix
from string import digits

from hadoctor.report.layer_status import LAYER_WIDTH
from hadoctor.report.text import HANG, Lines, Piece, printable, width

MARGIN = LAYER_WIDTH + 2
"""The number of columns to the left of the signs, for the indented name of a layer."""


def grid(names: Sequence[str], rows: Mapping[str, Sequence[Piece]], columns: int) -> Lines:
    """Yields the table. `rows` has the signs of each layer, in the order of `names`. Nodes that do not fit
    in the width continue in another block below."""
    room = columns - MARGIN
    headings, legend = _column_headings([printable(name) for name in names], room)
    widest = max(map(width, headings))
    cell = widest + (2 if (widest + 2) * len(headings) <= room else 1)
    nodes_per_block = max(1, room // cell)
    for start in range(0, len(headings), nodes_per_block):
        line = "".join(
            head + " " * (cell - width(head)) for head in headings[start : start + nodes_per_block]
        )
        yield [("plain", " " * (MARGIN + 1)), ("path", line.rstrip())]
        for title, signs in rows.items():
            *first, last = signs[start : start + nodes_per_block]
            padded = [(style, sign.ljust(cell)) for style, sign in first]
            yield [("plain", f"  {title:<{LAYER_WIDTH}} "), *padded, last]
    if legend:
        yield [("plain", "  "), HANG, ("dim", legend)]


def _common_prefix(names: list[str]) -> str:
    """Returns the common prefix of the names, without splitting a number."""
    return commonprefix(names).rstrip(digits)  # noqa: RUF071 not paths


def _column_headings(names: list[str], room: int) -> tuple[list[str], str]:
    """Returns the column headings and a legend for them. The headings are the first that fit of: the names,
    the parts in which they differ, or numbers."""
    prefix = _common_prefix(names)
    tails = [name.removeprefix(prefix) for name in names]
    suffix = _common_prefix([tail[::-1] for tail in tails])[::-1]
    short = [tail.removesuffix(suffix) for tail in tails]
    for headings, legend in ((names, ""), (short, f"nodes: {prefix}*{suffix}")):
        if all(headings) and (max(map(width, headings)) + 1) * len(headings) <= room:
            return headings, legend
    numbered = {str(number): name for number, name in enumerate(names, 1)}
    return list(numbered), "nodes: " + ", ".join(f"{n}={name}" for n, name in numbered.items())
