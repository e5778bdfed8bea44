"""The findings that do not count, in words for people."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from hadoctor.finding import Severity
from hadoctor.report.text import plural

if TYPE_CHECKING:
    from hadoctor.engine.run import Report
    from hadoctor.finding import Reported


def marked(one: Reported) -> str:
    """The message, for formats that must not show such a finding as an error or warning."""
    return f"{one.finding.message} ({one.severity.word} that does not count)"


def as_infos(report: Report) -> Iterator[Reported]:
    """These findings for formats that have only a severity and a message."""
    for one in report.uncounted_findings:
        finding = one.finding._replace(message=marked(one), blocks=None)
        yield one._replace(severity=Severity.INFO, finding=finding)


def lines(report: Report) -> Iterator[str]:
    for one in report.uncounted_findings:
        at = one.finding.at
        if one.severity > Severity.INFO:
            yield f"{at.source.name}:{at.line}: {one.code} {marked(one)}"


def total(report: Report) -> str:
    """Empty if there are no errors or warnings among them."""
    number = sum(one.severity > Severity.INFO for one in report.uncounted_findings)
    return f"{plural(number, 'finding')} not counted" if number else ""
