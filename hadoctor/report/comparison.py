"""Shows the result of `diagnose --compare`, for the terminal and as JSON."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime, timezone
from typing import TYPE_CHECKING, Any, TextIO

from hadoctor.phrase import listed
from hadoctor.report.terminal import write_terminal
from hadoctor.report.text import HANG, Piece, plural, printable

if TYPE_CHECKING:
    from hadoctor.hint import Comparison


MAX_DIFFERENCES = 15
"""The maximum number of differences shown for each node and kind without -v."""


def render_comparison(
    comparisons: Sequence[Comparison], stream: TextIO, *, color: bool, verbose: bool
) -> None:
    write_terminal(_comparison_lines(comparisons, verbose), stream, color=color)


def _comparison_lines(comparisons: Sequence[Comparison], verbose: bool) -> Iterator[list[Piece]]:
    for comparison in comparisons:
        yield []
        yield [("path", printable(_comparison_heading(comparison)))]
        settings = [
            difference.text for difference in comparison.differences if not difference.state
        ]
        yield from _difference_lines(settings, verbose)
        if states := [difference.text for difference in comparison.differences if difference.state]:
            yield [("dim", "  in the state of the cluster:")]
            yield from _difference_lines(states, verbose)
        if comparison.not_compared:
            parts = listed(comparison.not_compared, len(comparison.not_compared) if verbose else 4)
            yield [
                ("dim", "  not compared, because only one side has them: "),
                HANG,
                ("dim", printable(parts)),
            ]


def _comparison_heading(comparison: Comparison) -> str:
    if not comparison.path:
        return f"{comparison.node} was not compared: it has no saved facts"
    count = (
        plural(len(comparison.differences), "difference")
        if comparison.differences
        else "no differences"
    )
    when = f" (saved {saved_at:%Y-%m-%d %H:%M} UTC)" if (saved_at := _saved_at(comparison)) else ""
    return f"{comparison.node} compared with {comparison.path}{when}: {count}"


def _saved_at(comparison: Comparison) -> datetime | None:
    """Returns when the facts were saved, or None if that is unknown (0) or absurd: 2**34 is in the year
    2514."""
    return (
        datetime.fromtimestamp(comparison.taken, timezone.utc)
        if 0 < comparison.taken < 2**34
        else None
    )


def _difference_lines(texts: Sequence[str], verbose: bool) -> Iterator[list[Piece]]:
    shown = texts if verbose else texts[:MAX_DIFFERENCES]
    yield from ([("plain", "    "), HANG, ("plain", printable(text))] for text in shown)
    if omitted := len(texts) - len(shown):
        yield [("dim", f"    (+{omitted} more with -v)")]


def comparison_objects(comparisons: Sequence[Comparison]) -> list[dict[str, Any]]:
    return [
        {
            "node": comparison.node,
            "path": comparison.path or None,
            "saved": saved_at.isoformat(timespec="seconds")
            if (saved_at := _saved_at(comparison))
            else None,
            "differences": [difference._asdict() for difference in comparison.differences],
            "not_compared": list(comparison.not_compared),
        }
        for comparison in comparisons
    ]
