"""Writes the short report as JSON. `short_report` in report-v1.schema.json describes it."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from hadoctor.collect.inputs.quotations import quote_line
from hadoctor.diagnosis.health import judge_health
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.report.causes import MAX_EVIDENCE, FoldedCause, main_consequences
from hadoctor.report.entry import cited_outputs, has_lines, marks_of
from hadoctor.report.fencing import plugs_field
from hadoctor.report.frame import line_text
from hadoctor.report.gaps import gap_sentences
from hadoctor.report.health import describe_unexamined
from hadoctor.report.hints import format_hint, redact_hint
from hadoctor.report.short_entry import with_best_evidence
from hadoctor.report.short_report import short_report

if TYPE_CHECKING:
    from hadoctor.diagnosis.next_command import NextCommand
    from hadoctor.diagnosis.run import Diagnosis

_MAX_QUOTED_LINE = 200
"""Of a longer line, such as a CIB without line breaks, only the position is given."""


def summary_object(diagnosis: Diagnosis) -> dict[str, Any]:
    short, verdict = short_report(diagnosis), judge_health(diagnosis.report)
    overview, operation = short.services, short.operation
    services = [
        {
            "name": service.name,
            "state": service.state.name.lower().replace("_", "-"),
            "nodes": service.nodes,
            **({"promoted_on": service.promoted_on} if service.promoted_on else {}),
        }
        for service in overview.services
    ]
    gaps = (
        overview.why_unknown and f"services: {overview.why_unknown}",
        *(gap_sentences(diagnosis.report) or verdict.unobserved),
        *verdict.limits,
        describe_unexamined(verdict),
    )
    return {
        "works": operation.works,
        "services": None if overview.why_unknown or overview.is_stack_down else services,
        **plugs_field(short.plugs),
        "causes": [_cause_object(cause, diagnosis) for cause in short.causes],
        "not_checked": [*filter(None, gaps)],
        "next": next_object(short.next_command),
    }


def next_object(step: NextCommand | None) -> dict[str, Any] | None:
    return {"command": step.command, "node": step.node or None} if step else None


def _cause_object(cause: FoldedCause, diagnosis: Diagnosis) -> dict[str, Any]:
    reported = cause.shown.reported
    finding, roots = reported.finding, (reported, *cause.similar)
    return {
        "code": reported.code,
        "severity": reported.severity.word,
        "current": is_current_problem(cause.findings),
        "nodes": [*dict.fromkeys(node for root in roots for node in root.on)],
        "message": finding.message,
        "why": finding.why or None,
        "evidence": [*filter(None, _evidence(cause))],
        "consequences": [item.finding.message for item in main_consequences(cause)],
        "advice": finding.fix.title if finding.fix else None,
        "repairable": diagnosis.is_repairable(roots, (*cause.consequences, *cause.shown.covered)),
    }


def _evidence(cause: FoldedCause) -> Iterator[str]:
    reported = with_best_evidence(cause.shown.reported, MAX_EVIDENCE)
    for at, note, _ in (mark for mark in marks_of(reported) if has_lines(mark.at)):
        text = f"{at.source.name}:{at.line}"
        if len(at.source.line_bytes(at.line)) <= _MAX_QUOTED_LINE:
            text += f": {line_text(quote_line(at.source, at.line, [at]).text).strip()}"
        yield f"{text} ({note})" if note else text
    yield from cited_outputs(reported)
    related = [hint for hint in cause.hints if hint.is_related]
    yield from (format_hint(redact_hint(hint)) for hint in related[:1])
