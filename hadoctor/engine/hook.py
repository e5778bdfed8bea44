"""Decides which findings count, which means that they affect the exit code of a check or of the hook.

The hook decides by the kind of finding. Severity says how much is at stake, not whether it was meant:
fencing that is off is an error, but advice, and a misspelt parameter is a warning, but a mistake. A false
stop is worse than a miss, so a mistake that other text could cure is advice. A plain `check` still decides
by the kind of file, so that pipelines keep passing.
"""

from __future__ import annotations

from collections.abc import Container
from functools import partial
from itertools import filterfalse

from hadoctor.engine.results import Report, empty_report
from hadoctor.finding import FindingKind, Reported


def is_mistake(reported: Reported) -> bool:
    """Returns whether a finding fails the hook in any file."""
    return reported.kind is FindingKind.MISTAKE


def as_optional(reported: Reported) -> Reported:
    return reported._replace(finding=reported.finding._replace(is_in_optional_input=True))


def counts(reported: Reported, *, is_hook: bool, scripts_and_notes: Container[str] = ()) -> bool:
    """Returns whether a finding affects the exit code. `Inputs` explains `scripts_and_notes`."""
    if is_hook and is_mistake(reported):
        return True
    finding = reported.finding
    return not finding.is_in_optional_input and finding.at.source.name not in scripts_and_notes


def divided(report: Report, *, is_hook: bool, scripts_and_notes: Container[str] = ()) -> Report:
    """Returns the pipeline's report in its public form, in which `uncounted` has the findings that do not
    count."""
    is_counted = partial(counts, is_hook=is_hook, scripts_and_notes=scripts_and_notes)
    counted = tuple(filter(is_counted, report.findings))
    others = tuple(filterfalse(is_counted, report.findings))
    optional = report.uncounted or empty_report(report.version, report.targets)
    optional = optional._replace(findings=others)
    if not is_hook:
        return report._replace(findings=counted, uncounted=optional if report.uncounted else None)
    # Any file can fail the hook, so only those with advice are listed apart.
    inputs, with_advice = (*report.inputs, *optional.inputs), _paths(others)
    with_only_advice = with_advice - _paths(counted)
    apart = tuple(item for item in inputs if item.path in with_advice)
    return report._replace(
        findings=counted,
        inputs=tuple(item for item in inputs if item.path not in with_only_advice),
        releases=tuple(dict.fromkeys((*report.releases, *optional.releases))),
        input_releases=(*report.input_releases, *optional.input_releases),
        targets=report.targets if report.inputs else optional.targets,
        uncounted=optional._replace(inputs=apart) if others else None,
    )


def _paths(findings: tuple[Reported, ...]) -> set[str]:
    return {reported.finding.at.source.name for reported in findings}
