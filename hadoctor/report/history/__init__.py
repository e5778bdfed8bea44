"""Writes incidents, for `hadoctor history` and for the commands that show one incident.

`as_text` and `as_json` write a `report`, and `excerpt` the incident within a diagnosis. The HTML page is
in `report/html/incidents.py`. `words` has the phrases that they share, and `series` finds recurring
incidents."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any, TextIO

from hadoctor import __version__
from hadoctor.command import sh
from hadoctor.diagnosis.account import bundle_paths, main_incident
from hadoctor.diagnosis.graph import is_current_problem
from hadoctor.report.history import words
from hadoctor.report.history.words import TITLE, HistoryReport, Series, find_series
from hadoctor.report.text import HANG, Piece, plural, printable, width
from hadoctor.util.formats import HISTORY

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.facts.logs.incidents import History, Incident, Line, Outage
    from hadoctor.report.text import Lines

__all__ = ["FORMATS", "HistoryReport", "render_history"]

FORMATS = ("human", "json", "html")


def render_history(
    format_name: str,
    report: HistoryReport,
    stream: TextIO,
    *,
    color: bool = False,
    verbose: bool = False,
) -> None:
    if format_name == "json":
        render_json(report, stream)
    elif format_name == "html":
        from hadoctor.report.html import incidents

        stream.write(incidents.document(report))
    else:
        from hadoctor.report.terminal import write_terminal

        write_terminal(text_document(report, verbose=verbose), stream, color=color)


def render_json(report: HistoryReport, stream: TextIO) -> None:
    json.dump(document(report), stream, indent=2)
    stream.write("\n")


def document(report: HistoryReport) -> dict[str, Any]:
    history = report.history
    return {
        "format": HISTORY.mark,
        "tool": {"name": "hadoctor", "version": __version__},
        "nodes": [{"name": node, "logs": logs} for node, logs in report.origins.items()],
        "not_read": list(report.gaps),
        "start": _iso_time(history.first or None, history),
        "end": _iso_time(history.last or None, history),
        "clock": {
            "node": history.clock_node or None,
            "utc_offset": history.zone,
            "skews": [
                {
                    "node": skew.node,
                    "seconds": round(skew.seconds, 3),
                    "lines": _line_objects(skew.lines),
                }
                for skew in history.skews
            ],
        },
        "incidents": incident_objects(history),
        "leads": [
            {"time": _iso_time(time, history), "node": node, "text": text}
            for time, node, text in history.suspicious_lines
        ],
        "repeated": [
            {
                "incidents": [number - 1 for number in group.numbers],
                "pattern": group.pattern or None,
            }
            for group in find_series(history)
            if group.recurrence
        ],
    }


def incident_objects(history: History) -> list[dict[str, Any]]:
    return [incident_object(incident, history) for incident in history.incidents]


def incident_object(incident: Incident, history: History) -> dict[str, Any]:
    return {
        "cause": incident.cause,
        "trigger": incident.trigger.value,
        "node": incident.node,
        "start": _iso_time(incident.start, history),
        "end": _iso_time(incident.end, history),
        "fenced": list(incident.fenced),
        "resources": list(incident.resources),
        "events": [
            {
                "time": _iso_time(step.time, history),
                "node": step.node,
                "kind": step.kind,
                "message": step.text,
                "decisive": step.shows_cause,
                "lines": _line_objects(step.lines),
            }
            for step in incident.steps
        ],
        "outages": [_outage_object(outage, history) for outage in incident.outages],
        "unknown": list(incident.open_questions),
        "wanted": list(incident.logs_wanted_from),
        "advice": list(words.next_steps(incident)),
    }


def _outage_object(outage: Outage, history: History) -> dict[str, Any]:
    shortest, longest = (
        None if outage.end is None else round(max(0, outage.end - start), 3)
        for start in (outage.latest_start, outage.earliest_start)
    )
    return {
        "resource": outage.resource,
        "start": _iso_time(outage.earliest_start, history),
        "latest_start": _iso_time(outage.latest_start, history),
        "end": _iso_time(outage.end, history),
        "min_seconds": shortest,
        "max_seconds": longest,
        "from": outage.node_before or None,
        "to": outage.node_after or None,
    }


def _line_objects(lines: tuple[Line, ...]) -> list[dict[str, Any]]:
    return [
        {"node": line.node, "path": line.origin, "line": line.number or None, "text": line.text}
        for line in lines
    ]


def _iso_time(seconds: float | None, history: History) -> str | None:
    if seconds is None:
        return None
    return words.to_datetime(seconds, history.zone).isoformat(timespec="milliseconds")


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
    more = ["--incident N (another one in full)"] if incidents[1:] else []
    if not verbose:
        more.append(f"-v ({'all incidents, with ' if incidents[1:] else ''}each step's log lines)")
    yield []
    yield [HANG, ("dim", f"more: {', '.join([*more, '--open (a picture)'])}")]


def short_incident(incident: Incident, history: History, *, verbose: bool = False) -> Lines:
    """Yields the cause, the chain of events and the outages of an incident."""
    yield [HANG, ("path", printable(words.headline(incident, history)))]
    yield []
    yield from _step_lines(incident, history, verbose)
    outages = list(words.describe_outages(incident, history))
    if not verbose and len(outages) > MAX_OUTAGES + 1:
        outages[MAX_OUTAGES:] = ["-v shows those of the other resources"]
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
        # A long chain is cut to its beginning, its last 4 steps and those that show the cause (`decisive`).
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


def excerpt_lines(history: History, diagnosis: Diagnosis, *, verbose: bool, brief: bool) -> Lines:
    """Yields the part of a diagnosis that shows the main incident: with `brief` only its cause, and with
    `verbose` all incidents."""
    more = _history_command(history, diagnosis.snapshots)
    # The incident that the diagnosis has linked to a cause takes precedence.
    main = diagnosis.report.account.incident or main_incident(history)
    causes = diagnosis.report.causes
    skews = [[HANG, ("warning", printable(words.describe_skew(skew)))] for skew in history.skews]
    if brief:
        # Even the shortest report has the messages of the first two current problems.
        shown = (
            *causes[:1],
            *(cause for cause in causes[1:2] if is_current_problem(cause.findings)),
        )
        if not any(main.cause in cause.finding.finding.message for cause in shown):
            yield [HANG, ("plain", f"{TITLE}: {printable(words.headline(main, history))}")]
        yield from skews
    else:
        yield [("plain", f"{TITLE}:")]
        yield from skews
        for incident in history.incidents if verbose else [main]:
            # If there are findings, they show the evidence and the next step, so the short form is enough.
            show = short_incident if causes and not verbose else full_incident
            yield from (*show(incident, history, verbose=verbose), [])
    if not more and not verbose and history.incidents[1:]:
        more = f"-v shows all {words.incident_count(history)}"
    if more:
        yield [HANG, ("dim", printable(more))]


def repeat_incident(history: History) -> Lines:
    """Yields the cause of the main incident and the first thing to do, for the end of a long report."""
    incident = main_incident(history)
    yield [("warning", "in short: "), HANG, ("plain", printable(words.headline(incident, history)))]
    yield from labelled_lines("next", list(words.next_steps(incident))[:1])


def _history_command(history: History, snapshots: Snapshots) -> str:
    """Returns a line with the `hadoctor history` command that shows more of these bundles. It is empty for
    pasted text, which has no path to give to the command."""
    paths = bundle_paths(snapshots)
    what = (
        f"all {words.incident_count(history)}"
        if history.incidents[1:]
        else "evidence and next steps"
    )
    return f"{what}: " + sh("hadoctor history -- {}", paths) if paths else ""


def timeline(history: History) -> list[dict[str, str]]:
    """Returns the steps of all incidents in order of time, for the `timeline` of the JSON report."""
    steps = dict.fromkeys(step for incident in history.incidents for step in incident.steps)
    return [
        {
            "time": words.to_datetime(step.time, 0).isoformat(),
            "node": step.lines[0].node if step.lines else step.node,
            "message": f"{step.node}: {step.text}",
        }
        for step in sorted(steps, key=lambda step: step.time)
    ]
