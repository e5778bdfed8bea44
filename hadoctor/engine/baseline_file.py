"""Reads the baseline of a check before it begins, and applies or rewrites it afterwards."""

from __future__ import annotations

import os
from collections.abc import Iterable

from hadoctor.engine.baseline import (
    DamagedError,
    dump,
    entries_of,
    load,
    without_known,
)
from hadoctor.engine.new_secrets import about_new_secrets
from hadoctor.engine.results import Report
from hadoctor.engine.settings import BaselineError
from hadoctor.finding import Reported


class BaselineFile:
    """The baseline of a run. It is read first, so that a wrong name ends the run before --fix has changed
    anything. Raises BaselineError if it cannot be read or written."""

    def __init__(self, path: str, *, rewrite: bool = False) -> None:
        self.path = path
        self.rewrite = rewrite
        self.written_findings: tuple[Reported, ...] | None = None
        self.refused_findings: tuple[Reported, ...] = ()
        """The findings that were not recorded, because a secret is about to be committed."""
        is_empty = not os.path.isfile(path) or os.path.getsize(path) == 0
        try:
            self._entries = [] if rewrite and is_empty else load(path)
        except BaselineError as error:
            if not rewrite:
                raise
            if not isinstance(error, DamagedError):
                raise BaselineError(f"{error}; it was not overwritten") from error
            self._entries = []

    def apply(self, report: Report, checked_paths: Iterable[str]) -> Report:
        """Returns the report without the known findings. With `rewrite`, it first records the findings, but
        only if everything could be checked."""
        if self.rewrite and not (report.unreadable or report.broken):
            self._write(report)
        return without_known(report, self._entries, self.path, checked_paths)

    def _write(self, report: Report) -> None:
        from hadoctor.engine.withholding import withheld_report
        from hadoctor.util.safe_write import write_file

        refused, whole = about_new_secrets(report.findings), report
        self.refused_findings = tuple(report.findings[index] for index in sorted(refused))
        accepted = (item for index, item in enumerate(report.findings) if index not in refused)
        report = report._replace(findings=tuple(accepted))
        shown = withheld_report(report, whole).findings
        self._entries = [
            entry._replace(message=reported.finding.message)
            for entry, reported in zip(entries_of(report, self.path), shown, strict=True)
        ]
        try:
            write_file(self.path, dump(self._entries))
        except OSError as error:
            raise BaselineError(f"cannot write {self.path}: {error.strerror}") from error
        self.written_findings = report.findings
