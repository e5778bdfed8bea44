"""`--format nagios` writes the status line of a monitoring plugin, and decides its state."""

from __future__ import annotations

from enum import IntEnum
from typing import TextIO

from hadoctor.diagnosis.health import judge_health
from hadoctor.engine import Report
from hadoctor.finding import Severity
from hadoctor.report.gaps import dropped_sentences, gap_sentences
from hadoctor.report.health import (
    describe_counts,
    describe_ill_health,
    describe_unexamined,
    describe_verdict,
)
from hadoctor.report.planned_work import planned_clauses, wait_lines
from hadoctor.report.text import printable
from hadoctor.report.uncounted import uncounted_total

MAX_MESSAGE_LENGTH = 300
"""The maximum length of the message. Old agents cut the line off at 1024 bytes, and the performance data is
at its end."""


class PluginState(IntEnum):
    OK = 0
    WARNING = 1
    CRITICAL = 2
    UNKNOWN = 3


def plugin_state(report: Report) -> PluginState:
    """Returns the plugin state. UNKNOWN outranks WARNING, as a warning must not hide that the cluster could
    not be checked. With --wait, only what is missing counts. A run that the user has limited to some rules
    or inputs is OK if these show no problem."""
    if report.wait:
        if any(unmet.was_checked for unmet in report.wait.missing):
            return PluginState.CRITICAL
        return PluginState.UNKNOWN if report.wait.missing else PluginState.OK
    if report.count(Severity.ERROR):
        return PluginState.CRITICAL
    verdict = judge_health(report)
    if verdict.has_gaps:
        return PluginState.UNKNOWN
    if report.count(Severity.WARNING) or verdict.faults:
        return PluginState.WARNING
    return PluginState.UNKNOWN if verdict.unobserved else PluginState.OK


def render_nagios(report: Report, stream: TextIO) -> None:
    status = plugin_state(report)
    # The performance data has the form `label=value;warning;critical;minimum`.
    data = " ".join(f"{level.word}s={report.count(level)};;;0" for level in reversed(Severity))
    stream.write(f"{plugin_line(status, _status_text(report, status))} | {data}\n")


def plugin_line(status: PluginState, text: str) -> str:
    """Returns the status line. A `|` in the text is replaced, as it would begin the performance data."""
    return f"HADOCTOR {status.name} - {printable(text).replace('|', '/')[:MAX_MESSAGE_LENGTH]}"


def _status_text(report: Report, status: PluginState) -> str:
    if report.wait:
        head, *details = map(str.strip, wait_lines(report, report.wait))
        return f"{head} {'; '.join(details)}" if report.wait.missing else head
    verdict = judge_health(report)
    unexamined = describe_unexamined(verdict)
    planned = "; ".join(planned_clauses(report.planned))
    if status is PluginState.UNKNOWN:
        why = "; ".join(filter(None, (planned, (*gap_sentences(report), *verdict.unobserved)[0])))
        return _with_ending(why, describe_ill_health(verdict), unexamined)
    counts = describe_counts(report.count(Severity.ERROR), report.count(Severity.WARNING))
    if not counts:
        summary = describe_verdict(verdict)[1] if verdict.faults else "no errors or warnings"
        limits = verdict.limits if report.coverage else dropped_sentences(report.dropped)
        parts = summary, planned, report.account.headline, *limits
        text = "; ".join(filter(None, (*parts, uncounted_total(report))))
        return _with_ending(text, unexamined)
    worst = max(
        report.findings,
        key=lambda reported: (reported.severity, reported.finding.blocks is not None),
    )
    # The likeliest cause is named instead, if it or a consequence of it is as severe as the worst finding.
    first = report.causes[0].findings if report.causes else ()
    named = first[0] if any(reported.severity is worst.severity for reported in first) else worst
    text = f"{counts}: " + "; ".join(filter(None, (report.account.headline, str(named))))
    # The finding about an orderly stop gives its age itself.
    incident = report.causes[0].incident if first and named is first[0] else None
    dated = {(node, "stopped") for node in incident.absent} if incident else set()
    undated = tuple(item for item in report.planned if (item.node, item.state) not in dated)
    return _with_ending(text, *planned_clauses(undated), unexamined)


def _with_ending(text: str, *clauses: str) -> str:
    """Returns the text followed by the clauses. A long text is cut, so that it cannot push them out of the
    line."""
    ending = "".join(f"; {clause}" for clause in clauses if clause)[: MAX_MESSAGE_LENGTH // 2]
    return text[: MAX_MESSAGE_LENGTH - len(ending)] + ending
