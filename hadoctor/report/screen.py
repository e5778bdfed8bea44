"""Fits a diagnosis on one screen, with as much detail as there is room for."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import TYPE_CHECKING

from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.finding import Severity
from hadoctor.report.causes import FoldedCause, full_cause_lines, select_causes
from hadoctor.report.detail import Detail
from hadoctor.report.short_entry import repeated_lines
from hadoctor.report.text import HANG, Lines, Piece, printable
from hadoctor.report.wrap import wrapped

if TYPE_CHECKING:
    from hadoctor.engine import Report

SCREEN_LINES = 23
"""The lines that a terminal of 24 shows above the next prompt."""


SCREEN_DETAILS = (
    Detail(evidence=4, consequences=5, causes=12, less_urgent_causes=3),
    Detail(evidence=3, consequences=4, causes=12, less_urgent_causes=3, short=True),
    Detail(evidence=3, consequences=2, causes=6, less_urgent_causes=0, short=True),
    Detail(evidence=2, consequences=1, causes=4, less_urgent_causes=0, short=True),
    Detail(
        evidence=2, consequences=2, causes=4, less_urgent_causes=0, short=True, one_line_causes=True
    ),
    Detail(
        evidence=2, consequences=1, causes=3, less_urgent_causes=0, short=True, one_line_causes=True
    ),
    Detail(
        evidence=1,
        consequences=1,
        causes=3,
        less_urgent_causes=0,
        short=True,
        one_line_causes=True,
        minimal_hints=True,
    ),
)
"""The levels of detail without -v, in the order in which they are tried."""
LONG_REPORT_DETAIL = SCREEN_DETAILS[3]
"""The level for a report that does not fit anyway, so that cutting more would gain nothing."""
LAST_CAUSE_LINES = 17
"""The lines for a cause at the end of a long report. The rest of the screen is for the closing lines."""


def fit_screen(
    report: Report,
    causes: Sequence[FoldedCause],
    render: Callable[[Detail], Lines],
    columns: int,
    *,
    verbose: bool,
    ending: Iterable[list[Piece]] = (),
) -> Lines:
    """Yields a headline on what the cluster is doing, and the report with the most detail that fits a screen.

    If the report is too long even with the least detail and without empty lines, its start scrolls away. The
    first cause then moves to the end; with -v, it is repeated there. `ending` is what a long report ends with
    if it has no cause.
    """
    headline = _headline(report)
    for detail in [Detail(verbose=True)] if verbose else SCREEN_DETAILS:
        lines = [*headline, *render(detail)]
        # Empty lines go before the details of the first cause do.
        may_pack = detail in SCREEN_DETAILS[-2:]
        for layout in (lines, [line for line in lines if line]) if may_pack else (lines,):
            if _height(layout, columns) <= SCREEN_LINES:
                yield from layout
                return
    # A warning that can wait need not stay on the screen.
    is_urgent = bool(causes) and (
        is_current_problem(causes[0].findings)
        or causes[0].shown.reported.severity is Severity.ERROR
    )
    if not verbose:
        lines = [*headline, *render(LONG_REPORT_DETAIL._replace(cause_last=is_urgent))]
    elif is_urgent:
        ending = repeated_lines(causes[0].shown.reported, columns)
    yield from lines
    if repeated := list(ending):
        yield from ([], *headline, *repeated)


def _headline(report: Report) -> list[list[Piece]]:
    """Returns the line that says what the cluster is doing now, if it does anything."""
    doing = printable(report.account.headline)
    return [[HANG, ("warning", doing)]] if doing else []


def _height(lines: Iterable[list[Piece]], columns: int) -> int:
    return sum(1 for _ in wrapped(lines, columns))


def last_cause_lines(report: Report, causes: Sequence[FoldedCause], columns: int) -> Lines:
    """Yields the headline and the first cause for the end of a long report, in as much detail as fits."""
    for detail in SCREEN_DETAILS:
        first = select_causes(causes, detail)[0][:1]
        lines = [*_headline(report), *full_cause_lines(first, columns, detail)]
        if _height(lines, columns) <= LAST_CAUSE_LINES:
            break
    yield from ([], *lines)
