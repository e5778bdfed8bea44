"""Shows the causes of a diagnosis, each with its evidence and its consequences."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.defect import KeptFromRunning
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.urgency import (
    WHEN_BY_URGENCY,
    count_urgent,
    is_current_problem,
    layer_of,
    report_section,
)
from hadoctor.engine.registry import is_selected, rule_of
from hadoctor.finding import Reported, Severity
from hadoctor.hint import Hint, HintKind
from hadoctor.report.detail import Detail
from hadoctor.report.entry import full_entry_lines, labelled
from hadoctor.report.fold import ShownFinding, covers, fold
from hadoctor.report.hints import hint_lines
from hadoctor.report.short_entry import (
    group_by_defect,
    scheduler_reason,
    severity_and_code,
    short_lines,
    with_best_evidence,
    with_reason_once,
)
from hadoctor.report.text import HANG, Lines, printable
from hadoctor.rule import When
from hadoctor.thing import ThingKind

if TYPE_CHECKING:
    from hadoctor.engine import Cause

MAX_EVIDENCE = 2
"""The number of pieces of evidence for the first cause of a short report."""
MAX_CONSEQUENCES = 2
"""The number of its consequences."""


class FoldedCause(NamedTuple):
    """A cause with the findings that it covers, its consequences and its hints."""

    shown: ShownFinding
    """The cause itself, with the findings that it makes redundant."""
    consequences: tuple[Reported, ...]
    """The consequences that are listed below it."""
    hints: tuple[Hint, ...] = ()
    """The hints at what is behind it."""
    similar: tuple[Reported, ...] = ()
    """The same finding for other peers or directions."""
    has_incident: bool = False
    """Whether the logs show the incident that belongs to it."""
    is_suspect: bool = False
    """See `Cause.is_suspect`."""

    @property
    def findings(self) -> tuple[Reported, ...]:
        return self.shown.reported, *self.consequences


def covered_note(causes: Sequence[FoldedCause]) -> str:
    """Returns the words that explain why the totals are higher than the number of entries above them."""
    covered = (reported for cause in causes for reported in (*cause.shown.covered, *cause.similar))
    count = sum(reported.severity > Severity.INFO for reported in covered)
    return f" ({count} merged into the findings above)" if count else ""


def fold_causes(causes: Sequence[Cause]) -> list[FoldedCause]:
    """Returns the causes, with each cause that another one covers merged into that one."""
    by_finding = {id(cause.finding): cause for cause in causes}
    shown = list(fold(cause.finding for cause in causes))
    # The first cause stays first if a later one covers it, so that all formats begin with the same defect.
    if causes and causes[0].consequences:
        shown.sort(key=lambda entry: all(other is not causes[0].finding for other in entry.covered))
    return [_with_consequences(shown_finding, by_finding) for shown_finding in shown]


def _with_consequences(shown_finding: ShownFinding, by_finding: dict[int, Cause]) -> FoldedCause:
    """Returns a folded finding as a cause, with the consequences and hints of all causes that were folded
    into it. `by_finding` has each cause under the `id()` of its finding."""
    causes = [
        by_finding[id(reported)]
        for reported in (shown_finding.reported, *shown_finding.covered)
        if id(reported) in by_finding
    ]
    consequences = [consequence for cause in causes for consequence in cause.consequences]
    covered = tuple(
        reported for reported in consequences if covers(shown_finding.reported, reported)
    )
    uncovered = tuple(reported for reported in consequences if reported not in covered)
    hints = tuple(dict.fromkeys(hint for cause in causes for hint in cause.leads))
    return FoldedCause(
        shown_finding._replace(covered=(*shown_finding.covered, *covered)),
        uncovered,
        hints,
        has_incident=any(cause.incident for cause in causes),
        is_suspect=any(cause.is_suspect for cause in causes),
    )


def merge_repeats(causes: Sequence[FoldedCause]) -> list[FoldedCause]:
    """Returns the causes with one that is repeated for each peer or direction listed once."""
    merged = []
    for group in _same_defects(causes):
        first, *others = (causes[number] for number in group)
        follows = tuple(reported for cause in (first, *others) for reported in cause.consequences)
        similar = tuple(cause.shown.reported for cause in others)
        merged.append(first._replace(consequences=follows, similar=similar))
    return merged


def causes_by_section(causes: Sequence[FoldedCause]) -> dict[When, list[FoldedCause]]:
    """Returns the causes under the sections of a report, in the order in which these are shown. A defect
    that ranks before a current problem stays before it."""
    count = count_urgent([cause.findings for cause in causes])
    sections: dict[When, list[FoldedCause]] = {when: [] for when in WHEN_BY_URGENCY}
    for number, cause in enumerate(causes):
        sections[When.NOW if number < count else report_section(cause.findings)].append(cause)
    return sections


def _same_defects(causes: Sequence[FoldedCause]) -> list[list[int]]:
    """Returns the indexes of the causes in groups that have one defect."""
    groups: list[list[int]] = []
    urgent: list[list[int]] = []
    for group in group_by_defect([cause.shown.reported for cause in causes]):
        reported = causes[group[0]].shown.reported
        if same := next((same for same in urgent if _restates(reported, causes[same[0]])), None):
            same += group
            continue
        groups.append(group)
        if is_current_problem(causes[group[0]].findings):
            urgent.append(group)
    return groups


def _restates(reported: Reported, cause: FoldedCause) -> bool:
    """Returns whether a finding shows the defect of a cause once more.

    It does if its rule causes the same outage on the same nodes for the same reason, as with a second name
    that does not resolve, or a second file with the wrong owner. It also does if it is another node's view of
    the same address."""
    first, finding = cause.shown.reported, reported.finding
    if (first.code, first.on, first.finding.why) == (reported.code, reported.on, finding.why):
        # Findings from log messages share one rule, and each resource fails by itself.
        is_separate = finding.shows or any(
            thing.kind is ThingKind.RESOURCE for thing in finding.about
        )
        rule = rule_of(reported.code)
        return bool(finding.why and rule and rule.causes and not is_separate)
    addresses = {thing for thing in finding.about if thing.kind is ThingKind.ADDRESS}
    return any(
        addresses.intersection(other.finding.about)
        and is_selected(reported, causal_role(other).explains)
        for other in cause.findings
    )


def full_cause_lines(causes: Sequence[FoldedCause], columns: int, detail: Detail) -> Lines:
    """Yields each cause with its evidence, hints and consequences. In a short report, all but the first
    have only their message, their fix and their origin."""
    for number, cause in enumerate(causes):
        # The first cause gets a title, and all others share one.
        if number < 2:
            first = "probable cause" if cause.consequences or cause.has_incident else "found"
            yield [("plain", f"{'also found' if number else first}:")]
        if number and detail is Detail.SHORT:
            yield from short_cause_lines(cause)
        else:
            yield from cause_lines(cause, detail, columns)
        if not number or number == len(causes) - 1 or detail is not Detail.SHORT:
            yield []


def cause_lines(cause: FoldedCause, detail: Detail, columns: int) -> Lines:
    reported = with_reason_once(cause.shown.reported)
    if detail is Detail.SHORT:
        reported = with_best_evidence(_without_repeated_clause(reported), MAX_EVIDENCE)
    yield from full_entry_lines([cause.shown._replace(reported=reported)], columns)
    yield from _similar_lines(cause)
    yield from hint_lines(reported, cause.hints, detail)
    yield from _consequences(cause, detail)


def _without_repeated_clause(reported: Reported) -> Reported:
    first, _, rest = reported.finding.why.partition("; ")
    if not reported.finding.message.endswith(first):
        return reported
    return reported._replace(finding=reported.finding._replace(why=rest))


def short_cause_lines(cause: FoldedCause, *, with_fix: bool = True) -> Lines:
    yield from short_lines(cause.shown, with_fix=with_fix)
    yield from _similar_lines(cause)
    origins = [hint for hint in cause.hints if hint.kind is HintKind.ORIGIN]
    yield from hint_lines(cause.shown.reported, origins, Detail.SHORT)


def _similar_lines(cause: FoldedCause) -> Lines:
    for first in cause.similar[:1]:
        line = labelled("likewise", first.finding.message)
        yield [*line, ("dim", _count_more(len(cause.similar) - 1))]


def _count_more(number: int) -> str:
    return f" (+{number} more)" if number else ""


def main_consequences(cause: FoldedCause) -> tuple[Reported, ...]:
    """Returns the consequences that users notice most. One that is repeated for each peer counts once."""
    findings = cause.consequences
    firsts = (group[0] for group in group_by_defect(findings))
    ranked = sorted(firsts, key=lambda number: _impact_key(findings[number]))
    return tuple(findings[number] for number in sorted(ranked[:MAX_CONSEQUENCES]))


def _consequences(cause: FoldedCause, detail: Detail) -> Lines:
    findings = cause.consequences
    shown = main_consequences(cause) if detail is Detail.SHORT else findings
    if findings:
        more = _count_more(len(findings) - len(shown))
        yield [("plain", "  consequences"), ("dim", more), ("plain", ":")]
    for consequence in shown:
        reported = with_reason_once(_without_reason_of(cause, consequence))
        message = "plain", printable(reported.finding.message)
        yield [("plain", " " * 6), *severity_and_code(reported), HANG, message]
        yield from scheduler_reason(reported, " " * 7)


def _without_reason_of(cause: FoldedCause, consequence: Reported) -> Reported:
    """Returns the consequence without the end of its reason, if that is the reason of the cause. The
    scheduler's reasons lead from a resource through those that it needs to the obstacle."""
    finding, cause_reason = consequence.finding, cause.shown.reported.finding.why
    data = finding.data
    if not (
        isinstance(data, KeptFromRunning) and cause_reason and finding.why.endswith(cause_reason)
    ):
        return consequence
    why, message = finding.why.removesuffix(cause_reason).rstrip("; "), finding.message
    if why and data.summary and data.summary in cause_reason and message.endswith(data.summary):
        message, data = message.removesuffix(data.summary) + why, data._replace(summary=why)
    return consequence._replace(finding=finding._replace(message=message, why=why, data=data))


def _impact_key(reported: Reported) -> tuple[int, bool]:
    """Returns a sort key that puts errors first, and among them those about resources."""
    return -reported.severity, layer_of(reported) != "resources"
