"""`--format gitlab` writes a code quality report, from which GitLab shows new findings in merge
requests."""

from __future__ import annotations

import json
import os
from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple, TextIO

from hadoctor.engine import Report
from hadoctor.engine.fingerprint import digest, fingerprint
from hadoctor.finding import Severity
from hadoctor.report.entry import may_block
from hadoctor.report.gaps import gaps
from hadoctor.report.uncounted import uncounted_as_infos

GITLAB_LEVELS = {Severity.ERROR: "critical", Severity.WARNING: "major", Severity.INFO: "info"}


class _Issue(NamedTuple):
    """An entry of GitLab's code quality report."""

    check: str
    """The code of the rule, or `gaps.NOT_CHECKED` for an input that could not be checked."""
    description: str
    level: str
    path: str
    line: int = 1
    fingerprint: str = ""
    """Identifies the finding across runs. Empty for a check that was not possible."""


def render_gitlab(report: Report, stream: TextIO) -> None:
    root = os.environ.get("CI_PROJECT_DIR") or os.curdir
    seen: Counter[tuple[str, ...]] = Counter()
    issues = []
    for issue in _issues(report):
        path = os.path.relpath(issue.path or os.curdir, root)
        # GitLab shows only one issue per fingerprint, so issues with the same key are numbered.
        key = (path, issue.check, issue.fingerprint)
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
    for reported in (*report.findings, *uncounted_as_infos(report)):
        at = reported.finding.at
        level = "blocker" if may_block(reported) else GITLAB_LEVELS[reported.severity]
        yield _Issue(
            check=reported.code,
            description=str(reported),
            level=level,
            path=at.source.name,
            line=at.line,
            fingerprint=fingerprint(reported),
        )
