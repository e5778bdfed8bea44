"""`--baseline` and `--write-baseline` of `hadoctor check`."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable

from hadoctor.cli.exit import Exit, fail
from hadoctor.engine.baseline import (
    BaselineError,
    DamagedError,
    dump,
    entries_of,
    load,
    without_known,
)
from hadoctor.engine.outcome import Report
from hadoctor.report.text import plural, printable


class BaselineFile:
    """Read before the run, so that a wrong name ends it before --fix has changed anything."""

    def __init__(self, path: str, *, rewrite: bool) -> None:
        self.path = path
        self.rewrite = rewrite
        empty = not os.path.isfile(path) or os.path.getsize(path) == 0
        try:
            self.known = [] if rewrite and empty else load(path)
        except BaselineError as error:
            if not (rewrite and isinstance(error, DamagedError)):
                fail(f"{error}; it was not overwritten" if rewrite else str(error), Exit.USAGE)
            self.known = []

    def applied(self, report: Report, given: Iterable[str]) -> Report:
        if self.rewrite and (report.unreadable or report.broken):
            self._say("not written, as not everything could be checked")
        elif self.rewrite:
            self._write(report)
        return without_known(report, self.known, self.path, given)

    def _write(self, report: Report) -> None:
        from hadoctor.util.write import put

        self.known = entries_of(report, self.path)
        try:
            put(self.path, dump(self.known))
        except OSError as error:
            fail(f"cannot write {self.path}: {error.strerror}", Exit.USAGE)
        blocking = sum(one.finding.blocks is not None for one in report.findings)
        note = f" ({blocking} blocking)" if blocking else ""
        self._say(f"recorded {plural(len(self.known), 'finding')}{note}")

    def _say(self, text: str) -> None:
        print(f"hadoctor: {printable(self.path)}: {text}", file=sys.stderr)
