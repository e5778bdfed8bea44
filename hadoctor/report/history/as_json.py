"""Writes incidents as JSON, which history-v1.schema.json describes."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any, TextIO

from hadoctor import __version__
from hadoctor.facts.logs.complaints import explain_complaint_line
from hadoctor.report.history import words
from hadoctor.report.history.report import HistoryReport
from hadoctor.report.history.series import find_series
from hadoctor.util.formats import HISTORY

if TYPE_CHECKING:
    from hadoctor.facts.logs.incidents import History, Incident, Line, Outage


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
            {"time": _iso_time(time, history), "node": node, "text": text, **_meaning(text, node)}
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


def _meaning(line: str, node: str) -> dict[str, str]:
    meaning = explain_complaint_line(line, node)
    return {"cause": meaning.sentence, "advice": meaning.next_step} if meaning else {}
