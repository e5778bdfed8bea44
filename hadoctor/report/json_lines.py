"""`--format json-lines` writes the JSON report with a line for each finding, and a last line with the
rest."""

from __future__ import annotations

import json
from collections.abc import Hashable, Iterable
from typing import TYPE_CHECKING, TextIO

from hadoctor.engine import Cause, Report
from hadoctor.engine.duplicates import duplicate_key
from hadoctor.engine.withholding import withheld_findings, withheld_report
from hadoctor.finding import Reported
from hadoctor.report.json import document, finding_objects

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis


class JsonLinesWriter:
    """Writes each finding once, whether it arrives before the report is complete or with the report."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._written: set[Hashable] = set()
        """The keys of the findings that `write_findings` has written."""

    def write_findings(self, findings: list[Reported]) -> None:
        """Writes findings while the run is still going on."""
        findings = withheld_findings(findings)
        self._write_new(findings)
        self._written.update(map(duplicate_key, findings))

    def finish(self, report: Report, diagnosis: Diagnosis | None = None) -> None:
        report, diagnosis = withheld_report((report, diagnosis), report)
        self._write_new(report.findings, report.causes)
        summary = document(report, diagnosis)
        del summary["findings"]
        print(json.dumps({"type": "summary", **summary}), file=self._stream, flush=True)

    def _write_new(self, findings: Iterable[Reported], causes: Iterable[Cause] = ()) -> None:
        new = (reported for reported in findings if duplicate_key(reported) not in self._written)
        for fields in finding_objects(new, causes):
            print(json.dumps({"type": "finding", **fields}), file=self._stream)
        self._stream.flush()


def render_json_lines(report: Report, stream: TextIO, diagnosis: Diagnosis | None = None) -> None:
    JsonLinesWriter(stream).finish(report, diagnosis)
