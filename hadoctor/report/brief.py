"""`--format brief` writes a line for each finding, as compilers do: `file:line:column: severity CODE
message`."""

from __future__ import annotations

from typing import TextIO

from hadoctor.engine import Report
from hadoctor.report.gaps import gaps
from hadoctor.report.text import printable
from hadoctor.report.uncounted import uncounted_as_infos


def render_brief(report: Report, stream: TextIO) -> None:
    for gap in gaps(report):
        stream.write(f"{printable(gap.path)}:1:1: error {printable(gap.text)}\n")
    for reported in (*report.findings, *uncounted_as_infos(report)):
        at = reported.finding.at
        line, column = at.first
        stream.write(
            f"{printable(at.source.name)}:{line}:{column}: {reported.severity.word}"
            f" {reported.code} {printable(reported.finding.message)}\n"
        )
