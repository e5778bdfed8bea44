"""Merges what several nodes report about one failed resource. Each has only examined its own failure."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.command import commands_in, joined
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.finding import Finding, Reported, guided


def is_open(finding: Finding) -> bool:
    """Returns whether the reporting node has examined its failure, and does not see the cause gone."""
    return isinstance(finding.data, FailedOn) and bool(finding.common) and not _corrected(finding)


def with_versions(best: Finding, reports: Iterable[Reported]) -> Finding:
    """Returns the finding about a failure with the news of the other nodes on which its cause is gone."""
    findings = (reported.finding for reported in reports)
    versions = {
        finding.data.seen_on: finding
        for finding in findings
        if isinstance(finding.data, FailedOn) and finding.data.seen_on
    }
    if len(versions) < 2 or not isinstance(best.data, FailedOn):
        return best
    news = [_corrected(finding) for node, finding in versions.items() if node != best.data.seen_on]
    cleanups = (
        command
        for finding in versions.values()
        if finding.fix
        for command in commands_in(finding.fix.title)
    )
    return best._replace(
        fix=guided(joined(" && ", cleanups)) if _corrected(best) and all(news) else best.fix,
        message="; ".join(filter(None, (best.message, *news))),
        common=best.common or best.message,
        data=best.data._replace(versions=tuple(versions.values())),
    )


def _corrected(finding: Finding) -> str:
    return finding.data.corrected if isinstance(finding.data, FailedOn) else ""
