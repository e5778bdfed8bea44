"""Writes incidents, for `hadoctor history` and for the commands that show one incident.

`as_text` and `as_json` write a `report`, and `excerpt` the incident within a diagnosis. The HTML page is
in `report/html/incidents.py`. `words` has the phrases that they share, and `series` finds recurring
incidents."""

from __future__ import annotations

from typing import TextIO

from hadoctor.report.history.as_json import render_json
from hadoctor.report.history.as_text import text_document
from hadoctor.report.history.report import HistoryReport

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
