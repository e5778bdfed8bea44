"""Keeps the hook from repeating its advice about the files that a commit does not change."""

from __future__ import annotations

from itertools import filterfalse

from hadoctor.engine import Report
from hadoctor.engine.hook import is_mistake
from hadoctor.engine.partial_texts import paths_of
from hadoctor.finding import Reported, Severity
from hadoctor.report.entry import is_ignored_value
from hadoctor.report.fold import fold, without_covered
from hadoctor.report.text import plural


def without_old_advice(report: Report, stops_commit: Severity | None) -> tuple[Report, str]:
    """Returns the report without that advice, unless it stops the commit, and a line that counts it."""
    untouched = report.untouched_paths

    def is_old(reported: Reported) -> bool:
        return not is_mistake(reported) and paths_of(reported.finding) <= untouched

    def stays(reported: Reported) -> bool:
        return bool(stops_commit and reported.severity >= stops_commit) or not is_old(reported)

    findings = tuple(filter(stays, report.findings))
    uncounted = tuple(filterfalse(is_old, report.uncounted_findings))
    old = (*filterfalse(stays, report.findings), *filter(is_old, report.uncounted_findings))
    entries = fold(without_covered(old, findings))
    advice = sum(entry.reported.severity > Severity.INFO for entry in entries)
    advice += sum(map(is_ignored_value, old))
    gaps = {file.path for file in report.unread} | {part.path for part in report.dropped}
    counts = [f"{plural(advice, 'piece')} of advice"] if advice else []
    if gaps := gaps & untouched:
        counts.append(f"{plural(len(gaps), 'file')} not fully checked")
    if not counts:
        return report, ""
    quiet = report._replace(
        findings=findings,
        uncounted=report.uncounted and report.uncounted._replace(findings=uncounted),
        unread=tuple(file for file in report.unread if file.path not in untouched),
        dropped=tuple(part for part in report.dropped if part.path not in untouched),
    )
    return quiet, f"outside this commit: {', '.join(counts)}; see hadoctor check --pre-commit -v"


def has_news(report: Report, lowest: Severity) -> bool:
    """Returns whether a report has more to say than its summary. `lowest` is the lowest severity shown."""
    findings = (*report.findings, *report.uncounted_findings)
    gaps = (
        report.unreadable,
        report.unread,
        report.dropped,
        report.broken,
        report.cut_off,
        report.unseen,
    )
    answers = report.verdicts, report.upgrade, report.coverage, report.failed_actions
    leftovers = report.unused, report.baseline and report.baseline.gone
    shows_finding = any(item.severity >= lowest or is_ignored_value(item) for item in findings)
    return shows_finding or any((*gaps, *answers, *leftovers))
