"""Decides which findings fail the hook: mistakes in any file, and advice only in a configuration file."""

from __future__ import annotations

from collections.abc import Container

from hadoctor.engine.results import Report
from hadoctor.finding import FindingKind, Reported


def is_mistake(reported: Reported) -> bool:
    """Returns whether a finding fails the hook in any file."""
    return reported.kind is FindingKind.MISTAKE


def with_mistakes_counted(report: Report) -> Report:
    """Returns the report with the mistakes of the uncounted files among its own findings."""
    if (uncounted := report.uncounted) is None:
        return report
    mistakes = tuple(filter(is_mistake, uncounted.findings))
    advice = tuple(reported for reported in uncounted.findings if not is_mistake(reported))
    with_advice = _paths(advice)
    with_only_advice = with_advice - _paths(mistakes)
    inputs = tuple(item for item in uncounted.inputs if item.path in with_advice)
    return report._replace(
        findings=(*report.findings, *mistakes),
        inputs=(
            *report.inputs,
            *(item for item in uncounted.inputs if item.path not in with_only_advice),
        ),
        releases=tuple(dict.fromkeys((*report.releases, *uncounted.releases))),
        targets=report.targets if report.inputs else uncounted.targets,
        uncounted=uncounted._replace(findings=advice, inputs=inputs) if advice else None,
    )


def with_advice_uncounted(report: Report, paths: Container[str]) -> Report:
    """Returns the report with the advice on these files among the uncounted findings."""

    def is_moved(reported: Reported) -> bool:
        return reported.finding.at.source.name in paths and not is_mistake(reported)

    if not (advice := tuple(filter(is_moved, report.findings))):
        return report
    remaining = tuple(reported for reported in report.findings if not is_moved(reported))
    with_advice = _paths(advice)
    with_only_advice = with_advice - _paths(remaining)
    inputs = (item for item in report.inputs if item.path in with_advice)
    uncounted = report.uncounted or Report(
        report.version, report.targets, (), (), (), (), 0, 0, (), releases=report.releases
    )
    return report._replace(
        findings=remaining,
        inputs=tuple(item for item in report.inputs if item.path not in with_only_advice),
        uncounted=uncounted._replace(
            findings=(*advice, *uncounted.findings), inputs=(*inputs, *uncounted.inputs)
        ),
    )


def _paths(findings: tuple[Reported, ...]) -> set[str]:
    return {reported.finding.at.source.name for reported in findings}
