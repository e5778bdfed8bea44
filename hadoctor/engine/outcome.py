"""Decides whether a check or a diagnosis has passed."""

from __future__ import annotations

from enum import Enum, auto
from typing import TYPE_CHECKING

from hadoctor.engine.results import Report
from hadoctor.finding import Severity

if TYPE_CHECKING:
    from hadoctor.engine.fix_files import Fixer


class Outcome(Enum):
    """How a run has ended."""

    CLEAN = auto()
    FINDINGS = auto()
    INCOMPLETE = auto()
    FIX_FAILED = auto()
    RULE_CRASHED = auto()


def outcome_of(
    report: Report,
    fail_on: Severity | None,
    *,
    only_selected_rules: bool,
    fixer: Fixer | None = None,
) -> Outcome:
    """Returns the outcome of a run. `fail_on` is the lowest severity that fails it; None if no finding
    does."""
    report = report.with_changes()
    if report.broken:
        return Outcome.RULE_CRASHED
    if fixer and fixer.failures:
        return Outcome.FIX_FAILED
    if report.unreadable:
        return Outcome.INCOMPLETE
    is_preview = fixer is not None and fixer.options.preview
    if fixer and is_preview and fixer.changed_kinds:
        return Outcome.FINDINGS
    if fail_on is None:
        return Outcome.CLEAN
    if is_preview:
        # An empty diff does not mean that a file is clean: some errors have no fix.
        if any(
            reported.severity is Severity.ERROR
            or (reported.finding.blocks and not reported.upgrade)
            for reported in report.findings
        ):
            return Outcome.FINDINGS
    elif any(reported.severity >= fail_on for reported in report.findings):
        return Outcome.FINDINGS
    elif not only_selected_rules and _lacks_facts(report):
        return Outcome.INCOMPLETE
    # A rule with too many findings lists only some. A baseline or a suppression may hide the listed ones, but
    # says nothing about the others, so the input does not count as clean.
    if any((skipped.cut_off or 0) >= fail_on for skipped in report.cut_off):
        return Outcome.INCOMPLETE
    return Outcome.CLEAN


def _lacks_facts(report: Report) -> bool:
    """Returns whether parts of a node's state could not be examined, or an upgrade check lacks inputs."""
    return bool(report.unseen or (report.upgrade and report.upgrade.missing))
