"""Moves findings from the tag of a variable to its value, which is where the user has to correct them.

This is the last step of a check. All others judge a finding by the task that it is about."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.engine.results import Report
from hadoctor.finding import Note, Reported


def with_findings_at_values(report: Report) -> Report:
    return report._replace(
        findings=tuple(at_values(report.findings)),
        uncounted=report.uncounted and with_findings_at_values(report.uncounted),
    )


def at_values(findings: Iterable[Reported]) -> list[Reported]:
    """Returns the findings at their values. A wrong value that several tasks use is reported once."""
    moved, seen = [], set()
    for reported in findings:
        finding, value = reported.finding, reported.finding.value_at
        if not (value or finding.noted_values):
            moved.append(reported)
            continue
        noted = list(finding.noted_values)
        notes = []
        for note in finding.notes:
            # The notes about several items of a loop can be equal, so each place is used once.
            if pair := next((pair for pair in noted if pair[0] == note), None):
                noted.remove(pair)
            notes.append(note._replace(at=pair[1]) if pair else note)
        if value:
            key = reported.code, value.source.name, value.start, finding.message
            if key in seen:
                continue
            seen.add(key)
            notes.append(Note(finding.at, "used here"))
        finding = finding._replace(
            at=value or finding.at, notes=tuple(notes), value_at=None, noted_values=()
        )
        moved.append(reported._replace(finding=finding))
    return moved
