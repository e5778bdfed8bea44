"""Describes the advice that is shown, but does not affect the exit code. It is in files such as documents
and templates that a search of a directory found; `--count` makes it count."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from hadoctor.finding import Severity
from hadoctor.report.text import plural

if TYPE_CHECKING:
    from hadoctor.engine import Report
    from hadoctor.finding import Reported


def uncounted_message(reported: Reported) -> str:
    """Returns the message with its kind, for formats that must not show it as an error or warning."""
    return f"{reported.finding.message} (advice)"


def uncounted_as_infos(report: Report) -> Iterator[Reported]:
    """Yields the uncounted findings as infos, for formats that have only a severity and a message."""
    for uncounted_finding in report.uncounted_findings:
        finding = uncounted_finding.finding._replace(
            message=uncounted_message(uncounted_finding), blocks=None
        )
        yield uncounted_finding._replace(severity=Severity.INFO, finding=finding)


def uncounted_lines(report: Report) -> Iterator[str]:
    for uncounted_finding in report.uncounted_findings:
        at = uncounted_finding.finding.at
        if uncounted_finding.severity > Severity.INFO:
            yield (
                f"{at.source.name}:{at.line}: {uncounted_finding.code}"
                f" {uncounted_message(uncounted_finding)}"
            )


def uncounted_total(report: Report) -> str:
    """Returns `N findings in other files` for the uncounted errors and warnings, or an empty string."""
    number = sum(
        uncounted_finding.severity > Severity.INFO
        for uncounted_finding in report.uncounted_findings
    )
    return f"{plural(number, 'finding')} in other files" if number else ""
