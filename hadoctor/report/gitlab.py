"""A code quality report for GitLab, which shows new findings in merge requests."""

from __future__ import annotations

import json
import os
from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple, TextIO

from hadoctor.engine.fingerprint import digest, fingerprint
from hadoctor.engine.outcome import Report
from hadoctor.finding import Severity
from hadoctor.report.gaps import gaps
from hadoctor.report.uncounted import as_infos

LEVELS = {Severity.ERROR: "critical", Severity.WARNING: "major", Severity.INFO: "info"}


class _Issue(NamedTuple):
    check: str
    description: str
    level: str
    path: str
    line: int = 1
    mark: str = ""


def render(report: Report, stream: TextIO) -> None:
    root = os.environ.get("CI_PROJECT_DIR") or os.curdir
    seen: Counter[tuple[str, ...]] = Counter()
    issues = []
    for issue in _issues(report):
        path = os.path.relpath(issue.path or os.curdir, root)
        # GitLab shows only one issue per fingerprint.
        key = (path, issue.check, issue.mark)
        seen[key] += 1
        issues.append(
            {
                "check_name": issue.check,
                "description": issue.description,
                "severity": issue.level,
                "fingerprint": digest(*key, str(seen[key])),
                "location": {"path": path, "lines": {"begin": issue.line}},
            }
        )
    json.dump(issues, stream, indent=2)
    stream.write("\n")


def _issues(report: Report) -> Iterator[_Issue]:
    for gap in gaps(report):
        yield _Issue(gap.check, gap.text, "critical", gap.path)
    for one in (*report.findings, *as_infos(report)):
        at = one.finding.at
        level = "blocker" if one.finding.blocks else LEVELS[one.severity]
        yield _Issue(one.code, str(one), level, at.source.name, at.line, fingerprint(one))
