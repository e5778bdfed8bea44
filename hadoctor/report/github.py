"""`--format github` writes annotations for GitHub Actions: a workflow command for each finding."""

from __future__ import annotations

from typing import TextIO

from hadoctor.engine import Report
from hadoctor.finding import Severity
from hadoctor.report.gaps import gaps
from hadoctor.report.text import printable
from hadoctor.report.uncounted import uncounted_as_infos

GITHUB_LEVELS = {Severity.ERROR: "error", Severity.WARNING: "warning", Severity.INFO: "notice"}


def render_github(report: Report, stream: TextIO) -> None:
    for gap in gaps(report):
        stream.write(
            f"::error file={_escape_property(gap.path)},title=not checked::{_escape_message(gap.text)}\n"
        )
    for reported in (*report.findings, *uncounted_as_infos(report)):
        at = reported.finding.at
        first, last = at.first, at.last
        place = (
            f"file={_escape_property(at.source.name)},line={first.line},col={first.column}"
            f",endLine={last.line},endColumn={last.column}"
        )
        message = reported.finding.message
        if reported.finding.why:
            message += f": {reported.finding.why}"
        title = _escape_property(f"{reported.code} {reported.name}")
        stream.write(
            f"::{GITHUB_LEVELS[reported.severity]} {place},title={title}::{_escape_message(message)}\n"
        )


def _escape_message(text: str) -> str:
    return printable(text).replace("%", "%25")


def _escape_property(text: str) -> str:
    return _escape_message(text).replace(":", "%3A").replace(",", "%2C")
