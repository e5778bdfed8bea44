"""Adds to a finding what the agent or the service of a failed resource has logged."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.facts.logs.denials import parse_denial
from hadoctor.facts.logs.failed_actions import STOPPED
from hadoctor.facts.logs.quoting import quote_line
from hadoctor.facts.node.action_failures import headline_of, leading_failure, observations
from hadoctor.facts.node.cluster import Failure
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note


def with_agent_error(
    finding: Finding, failures: Sequence[Failure], mentioned_nodes: str = ""
) -> Finding:
    """Returns the finding with what the agent or its service logged, in a note and, for the log of a failed
    action, also in the message. `mentioned_nodes` is as for `describe_failure`.

    Many agents give Pacemaker no reason for a failure, or only a symptom. What the node shows now follows."""
    finding = _with_log(finding, leading_failure(failures), mentioned_nodes)
    seen = observations(failures)
    if not seen:
        return finding
    node = next(failure.node for failure in failures if failure.observed)
    place = f"on {node}, " if any(failure.node != node for failure in failures) else ""
    message = f"{finding.message}; {place}{'; '.join(item.text for item in seen)}"
    return finding._replace(message=message, common=finding.common or finding.message)


def _with_log(finding: Finding, failure: Failure | None, mentioned_nodes: str) -> Finding:
    if failure and failure.logged:
        at = evidence(failure.log, " | ".join(failure.logged))
        note = Note(at, f"logged by the failed {failure.task} on {failure.node}")
        if failure.ending:
            note = Note(at, f"logged on {failure.node} before the monitor failed")
        headline = headline_of(failure)
        if failure.ending == STOPPED:
            message = f"{finding.message}; someone had stopped it outside the cluster"
            finding = finding._replace(message=message, common=finding.message)
        elif headline and parse_denial(headline.line):
            message = f"{finding.message}; {quote_line(headline.line)}"
            finding = finding._replace(message=message, common=finding.common or finding.message)
        # The message already has the exit reason, and an observation says more than a general line.
        elif headline and headline.is_logged and (headline.is_specific or not failure.observed):
            program = "the service" if failure.by_service else "its agent"
            source = program if failure.node == mentioned_nodes else failure.node
            common = finding.common or finding.message
            finding = finding.quoting(source, quote_line(headline.line))._replace(common=common)
        return finding._replace(notes=(note, *finding.notes))
    if failure and failure.last_line:
        place = "" if failure.node == mentioned_nodes else f" on {failure.node}"
        message = (
            f"{finding.message}; its agent's last line{place} was {quote_line(failure.last_line)}"
        )
        return finding._replace(message=message, common=finding.common or finding.message)
    return finding
