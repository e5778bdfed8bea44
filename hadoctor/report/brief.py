"""One line a finding, as compilers write it: `file:line:column: severity CODE message`."""

from __future__ import annotations

from typing import TYPE_CHECKING, TextIO

from hadoctor.report.gaps import gaps
from hadoctor.report.text import printable
from hadoctor.report.uncounted import as_infos

if TYPE_CHECKING:
    from hadoctor.engine.run import Report


def render(report: Report, stream: TextIO) -> None:
    for gap in gaps(report):
        stream.write(f"{printable(gap.path)}:1:1: error {printable(gap.text)}\n")
    for reported in (*report.findings, *as_infos(report)):
        at = reported.finding.at
        line, column = at.first
        stream.write(
            f"{printable(at.source.name)}:{line}:{column}: {reported.severity.word}"
            f" {reported.code} {printable(reported.finding.message)}\n"
        )
