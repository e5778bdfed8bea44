"""Decides which findings count, which means that they affect the exit code of a check or of the hook.

A mistake counts in every file, and advice only in some kinds of files. Severity says how much is at stake,
not whether it was meant: fencing that is off is an error, but advice, and a misspelt parameter is a warning,
but a mistake. A false stop is worse than a miss, so a mistake that other text could cure is advice.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping
from itertools import filterfalse

from hadoctor.engine.results import Report, empty_report
from hadoctor.finding import FindingKind, Reported


def is_mistake(reported: Reported) -> bool:
    """Returns whether a finding counts in any file."""
    return reported.kind is FindingKind.MISTAKE


def as_optional(reported: Reported) -> Reported:
    return reported._replace(finding=reported.finding._replace(is_in_optional_input=True))


def divided(
    report: Report, kind_by_path: Mapping[str, str], counted_kinds: Container[str]
) -> Report:
    """Returns the pipeline's report in its public form, in which `uncounted` has the findings that do not
    count. `Inputs` explains the other parameters."""

    def is_counted(reported: Reported) -> bool:
        if is_mistake(reported):
            return True
        kind = kind_by_path.get(reported.finding.at.source.name)
        return kind in counted_kinds if kind else not reported.finding.is_in_optional_input

    counted = tuple(filter(is_counted, report.findings))
    others = tuple(filterfalse(is_counted, report.findings))
    optional = report.uncounted or empty_report(report.version, report.targets)
    optional = optional._replace(findings=others)
    # Any file can fail the run, so only those with advice are listed apart.
    with_advice = _paths(others)
    with_only_advice = with_advice - _paths(counted)
    without_mistake = with_advice - _paths(filter(is_mistake, counted))
    inputs = (
        *(item for item in report.inputs if item.path not in with_only_advice),
        *(item for item in optional.inputs if item.path not in without_mistake),
    )
    apart = tuple(item for item in (*report.inputs, *optional.inputs) if item.path in with_advice)
    return report._replace(
        findings=counted,
        inputs=inputs,
        releases=tuple(dict.fromkeys((*report.releases, *optional.releases))),
        input_releases=(*report.input_releases, *optional.input_releases),
        targets=report.targets if report.inputs else optional.targets,
        uncounted=optional._replace(inputs=apart) if others else None,
    )


def _paths(findings: Iterable[Reported]) -> set[str]:
    return {reported.finding.at.source.name for reported in findings}
