"""Annotations for GitHub Actions: workflow commands, one a finding."""

from __future__ import annotations

from typing import TYPE_CHECKING, TextIO

from hadoctor.finding import Severity
from hadoctor.report.gaps import gaps
from hadoctor.report.text import printable
from hadoctor.report.uncounted import as_infos

if TYPE_CHECKING:
    from hadoctor.engine.run import Report

LEVELS = {Severity.ERROR: "error", Severity.WARNING: "warning", Severity.INFO: "notice"}


def render(report: Report, stream: TextIO) -> None:
    for gap in gaps(report):
        stream.write(f"::error file={_property(gap.path)},title=not checked::{_text(gap.text)}\n")
    for reported in (*report.findings, *as_infos(report)):
        at = reported.finding.at
        first, last = at.first, at.last
        place = (
            f"file={_property(at.source.name)},line={first.line},col={first.column}"
            f",endLine={last.line},endColumn={last.column}"
        )
        message = reported.finding.message
        if reported.finding.why:
            message += f": {reported.finding.why}"
        title = _property(f"{reported.code} {reported.name}")
        stream.write(f"::{LEVELS[reported.severity]} {place},title={title}::{_text(message)}\n")


def _text(text: str) -> str:
    return printable(text).replace("%", "%25")


def _property(text: str) -> str:
    return _text(text).replace(":", "%3A").replace(",", "%2C")
