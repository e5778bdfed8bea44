"""Shows incidents on the terminal: a line for each, and one in full with its cause and its chain of
events."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from hadoctor.report.history import words
from hadoctor.report.history.report import HistoryReport
from hadoctor.report.history.series import Series, find_series
from hadoctor.report.text import HANG, Piece, plural, printable, width

if TYPE_CHECKING:
    from hadoctor.facts.logs.incidents import History, Incident, Line
    from hadoctor.report.text import Lines


LABEL_WIDTH = len("evidence: ")
MAX_STEPS, MAX_ROWS, MAX_OUTAGES = 16, 30, 6
"""The maximum numbers of steps, listed incidents and outages shown without -v."""


def text_document(report: HistoryReport, *, verbose: bool = False) -> Lines:
    history, incidents = report.history, report.history.incidents
    style = (
        "path" if incidents else "warning" if report.gaps or history.suspicious_lines else "good"
    )
    yield [
        HANG,
        (style, printable(f"{words.incident_count(history)} in {words.describe_logs(history)}")),
    ]
    if verbose:
        for node, origins in report.origins.items():
            yield [("dim", printable(f"{node}: ")), HANG, ("dim", printable(", ".join(origins)))]
    yield [HANG, ("dim", printable(words.describe_clock(history)))]
    for skew in history.skews:
        yield [HANG, ("warning", printable(words.describe_skew(skew)))]
        if verbose:
            for line in skew.lines:
                yield from _quote_line(line, "  ")
    yield from ([HANG, ("warning", printable(gap))] for gap in report.gaps)
    if history.suspicious_lines:
        yield []
        for label, text in words.explain_leads(history):
            yield from labelled_lines(label, [text])
        yield from labelled_lines("lines", words.describe_leads(history))
    if not incidents:
        return
    all_series = find_series(history)
    if incidents[1:]:
        yield []
        yield from _series_lines(all_series if verbose else all_series[-MAX_ROWS:], history)
    chosen = report.chosen_number or len(incidents)
    for number in range(1, chosen + 1) if verbose and not report.chosen_number else [chosen]:
        yield []
        if incidents[1:]:
            yield [("plain", f"incident {number} of {len(incidents)}:")]
        yield from full_incident(incidents[number - 1], history, verbose=verbose)
    more = ["--incident N (details of another incident)"] if incidents[1:] else []
    if not verbose:
        more.append(f"-v ({'all incidents, with ' if incidents[1:] else ''}each step's log lines)")
    yield []
    yield [HANG, ("dim", f"more: {', '.join([*more, '--open (timeline in a browser)'])}")]


def short_incident(incident: Incident, history: History, *, verbose: bool = False) -> Lines:
    """Yields the cause, the chain of events and the outages of an incident."""
    yield [HANG, ("path", printable(words.headline(incident, history)))]
    yield []
    yield from _step_lines(incident, history, verbose)
    outages = list(words.describe_outages(incident, history))
    if not verbose and len(outages) > MAX_OUTAGES + 1:
        outages[MAX_OUTAGES:] = ["-v shows the outages of the other resources"]
    if outages:
        yield []
    yield from labelled_lines("outage", outages)


def full_incident(incident: Incident, history: History, *, verbose: bool = False) -> Lines:
    yield from short_incident(incident, history, verbose=verbose)
    details: list[list[Piece]] = []
    for number, line in enumerate(words.evidence(incident)):
        details += _quote_line(line, ("" if number else "evidence:").ljust(LABEL_WIDTH))
    details += labelled_lines("unknown", incident.open_questions)
    details += labelled_lines("next", words.next_steps(incident))
    if details and not incident.outages:
        yield []
    yield from details


def _series_lines(shown: Sequence[Series], history: History) -> Lines:
    if earlier := len(history.incidents) - sum(len(group.numbers) for group in shown):
        yield [("dim", f"  -v shows {plural(earlier, 'earlier incident')}")]
    digits = len(str(len(history.incidents)))
    for group in shown:
        first, last = (history.incidents[group.numbers[end] - 1] for end in (0, -1))
        repeats = f" ({group.recurrence}; first on {words.format_time(first.start, history)})"
        yield [
            ("plain", f"  {group.numbers[-1]:>{digits}}  "),
            ("dim", f"{words.format_time(last.start, history)}  "),
            HANG,
            ("plain", printable(last.cause)),
            ("warning", repeats if group.recurrence else ""),
        ]


def _step_lines(incident: Incident, history: History, verbose: bool) -> Lines:
    steps = incident.steps
    names = [printable(step.node) for step in steps]
    column, hidden = max(map(width, names), default=0), 0
    for number, (step, name) in enumerate(zip(steps, names, strict=True)):
        # A long chain is cut to its beginning, its last 4 steps and those that show the cause.
        if not verbose and not step.shows_cause and MAX_STEPS - 4 <= number < len(steps) - 4:
            hidden += 1
            continue
        if hidden:
            yield [("dim", f"  … -v shows {plural(hidden, 'more step')}")]
            hidden = 0
        yield [
            ("dim", f"  {words.clock_time(step.time, incident, history)}  "),
            ("note", name + " " * (column - width(name) + 2)),
            HANG,
            ("path" if step.shows_cause else "plain", printable(step.text)),
        ]
        if verbose:
            for line in step.lines:
                yield from _quote_line(line, " " * 12)


def _quote_line(line: Line, margin: str) -> Lines:
    yield [("plain", margin), ("gutter", printable(words.log_location(line)))]
    yield [("plain", " " * (len(margin) + 2)), HANG, ("dim", printable(words.log_text(line)))]


def labelled_lines(label: str, texts: Iterable[str]) -> Lines:
    for number, text in enumerate(texts):
        head = "" if number else f"{label}:"
        yield [("plain", head.ljust(LABEL_WIDTH)), HANG, ("plain", printable(text))]
