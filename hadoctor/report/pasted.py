"""Shows the diagnosis of pasted text: the recognised input, the cause, and the lines with trouble."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.command import in_order
from hadoctor.defect import KeptFromRunning, UnexplainedLines
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.health import ONLY_AN_EXCERPT, HealthStatus, judge_health
from hadoctor.diagnosis.next_command import page_of, wanted_outputs
from hadoctor.diagnosis.services import service_overview
from hadoctor.finding import Reported, Severity
from hadoctor.phrase import listed
from hadoctor.report.board import headline_lines, remaining_lines
from hadoctor.report.causes import FoldedCause, covered_note, full_cause_lines
from hadoctor.report.detail import Detail
from hadoctor.report.entry import full_entry_lines
from hadoctor.report.fold import fold
from hadoctor.report.health import describe_verdict
from hadoctor.report.next_step import more_lines, next_rows
from hadoctor.report.services import services_line
from hadoctor.report.summary import describe_targets
from hadoctor.report.text import HANG, Lines, Piece, printable

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Pasted
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.report.short_report import ShortReport


LOOKS_NORMAL = "this looks normal: it shows none of the problems that hadoctor knows"
NO_KNOWN_PROBLEM = (
    "no known problem in this text; to check the cluster, run 'hadoctor diagnose' on a node"
)
ONLY_CONFIGURATION = (
    "only the configuration was checked, not how the cluster runs: no errors or warnings"
)
ONLY_PAST_INCIDENT = "the logs show an incident; the rules found no other problem"


def describe_recognised(pasted: Pasted) -> str:
    """Returns a line that names the kinds of output in the pasted text, grouped by the nodes they come
    from."""
    nodes: dict[str, list[str]] = {}
    for what, node in pasted.recognised:
        nodes.setdefault(what, []).extend(filter(None, [node]))
    kinds: dict[str, list[str]] = {}
    for what, names in nodes.items():
        kinds.setdefault(f" from {listed(names)}" if names else "", []).append(what)
    return "Recognised: " + "; ".join(
        listed(outputs, len(outputs)) + suffix for suffix, outputs in kinds.items()
    )


def requests_for_output(diagnosis: Diagnosis) -> Iterator[str]:
    if commands := wanted_outputs(diagnosis):
        yield in_order("without access to a node, ask for the output of", *commands)


def describe_lines(pasted: Pasted, *, verbose: bool) -> list[str]:
    """Returns the quoted lines, each with its node if the text has several."""
    has_several = len({output.node for output in pasted.recognised} - {""}) > 1
    return [
        f"{line.node}: {line.text}" if has_several and line.node else line.text
        for line in pasted.lines
        if verbose or not line.is_detail
    ]


def pasted_document(
    diagnosis: Diagnosis, short: ShortReport, pasted: Pasted, columns: int, *, verbose: bool
) -> Lines:
    yield from headline_lines(diagnosis.report)
    yield [HANG, ("path", printable(describe_recognised(pasted)))]
    if short.services.services:
        yield services_line(short.services)
    yield []
    yield from full_cause_lines(short.causes, columns, Detail.VERBOSE if verbose else Detail.SHORT)
    # Further leads would push a named cause off the screen.
    shows_leads = verbose or not _names_the_cause(short.causes)
    if shows_leads and (lines := describe_lines(pasted, verbose=verbose)):
        more = " (-v shows more)" if len(lines) < len(pasted.lines) else ""
        yield [
            ("plain", "lines that look like trouble or were not understood"),
            ("dim", more),
            ("plain", ":"),
        ]
        yield from ([("dim", "  > "), HANG, ("plain", printable(line))] for line in lines)
        yield []
    yield from _pasted_conclusion(diagnosis, short.causes, verbose, columns)
    if shows_leads:
        yield from ([HANG, ("plain", text)] for text in requests_for_output(diagnosis))
    if short.last_line:
        yield from next_rows(short.last_line)


def _names_the_cause(causes: Sequence[FoldedCause]) -> bool:
    """Returns whether the first finding is a probable cause, and not only a symptom, and no other finding
    refers to the quoted lines."""
    roots = [cause.shown.reported for cause in causes]
    if not roots or any(isinstance(root.finding.data, UnexplainedLines) for root in roots):
        return False
    role = causal_role(roots[0])
    explains_something = causes[0].consequences or causes[0].has_incident
    return bool(explains_something and role.causes and not role.shows)


def _pasted_conclusion(
    diagnosis: Diagnosis, causes: Sequence[FoldedCause], verbose: bool, columns: int
) -> Lines:
    """Yields the lines below the causes: the incident in the logs, and the verdict."""
    report = diagnosis.report
    stopped = _stopped_resources(diagnosis)
    if stopped and not verbose:
        yield from full_entry_lines(list(fold(stopped)), columns)
        yield []
    if diagnosis.history:
        from hadoctor.report.history.excerpt import excerpt_lines

        # People paste a log to learn what happened, but a status to learn what is wrong now.
        brief = bool(causes and service_overview(diagnosis.snapshots).services) and not verbose
        yield from excerpt_lines(diagnosis.history, diagnosis, verbose=verbose, brief=brief)
    yield from remaining_lines(report, verbose, columns)
    if causes:
        page = page_of(causes[0].shown.reported.code)
        yield from more_lines([] if verbose else ["-v (details)"], page)
    pasted = diagnosis.snapshots.pasted
    if pasted and not (causes or pasted.shows_state):
        yield [HANG, ("dim", f"target: {describe_targets(report)}; for other versions: --target")]
    style, verdict = describe_pasted_verdict(diagnosis)
    yield [(style, verdict + covered_note(causes))]


def _stopped_resources(diagnosis: Diagnosis) -> list[Reported]:
    """Returns the info findings that say why a resource does not run. They are shown even without -v."""
    return [
        reported
        for reported in diagnosis.report.findings
        if reported.severity is Severity.INFO and isinstance(reported.finding.data, KeptFromRunning)
    ]


def describe_pasted_verdict(diagnosis: Diagnosis) -> Piece:
    """Returns the verdict with its style. That the text is only an excerpt goes without saying."""
    verdict = judge_health(diagnosis.report)
    if verdict.status is HealthStatus.NOT_HEALTHY or verdict.has_gaps:
        return describe_verdict(verdict)
    if diagnosis.history:
        return "warning", ONLY_PAST_INCIDENT
    if diagnosis.report.dropped:
        return describe_verdict(verdict)
    if _stopped_resources(diagnosis):
        return "good", "no problems found, if that is intentional"
    if (pasted := diagnosis.snapshots.pasted) and not pasted.shows_state:
        return "good", ONLY_CONFIGURATION
    if ONLY_AN_EXCERPT in verdict.limits:
        return "good", LOOKS_NORMAL if pasted and pasted.is_status else NO_KNOWN_PROBLEM
    return describe_verdict(verdict)
