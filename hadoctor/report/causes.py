"""Shows the causes of a diagnosis, each with its evidence and its consequences."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.defect import KeptFromRunning
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.urgency import count_urgent, is_current_problem, layer_of
from hadoctor.engine.registry import is_selected, rule_of
from hadoctor.finding import Reported
from hadoctor.hint import Hint
from hadoctor.phrase import listed
from hadoctor.report.detail import Detail
from hadoctor.report.entry import full_entry_lines
from hadoctor.report.fold import ShownFinding, covers, fold
from hadoctor.report.hints import hint_lines
from hadoctor.report.next_step import with_next_step
from hadoctor.report.short_entry import (
    group_by_defect,
    scheduler_reason,
    severity_and_code,
    short_lines,
    single_line,
    with_best_evidence,
    with_reason_once,
)
from hadoctor.report.text import HANG, Lines, Piece, plural
from hadoctor.thing import ThingKind

if TYPE_CHECKING:
    from hadoctor.engine import Cause
    from hadoctor.repair.node_plan import Plan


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

    @property
    def findings(self) -> tuple[Reported, ...]:
        return self.shown.reported, *self.consequences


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
    )


def with_remedy(plan: Plan | None, cause: FoldedCause) -> FoldedCause:
    """Returns the cause with a next step; see `with_next_step`."""
    shown_finding = cause.shown
    return cause._replace(
        shown=shown_finding._replace(reported=with_next_step(plan, shown_finding.reported))
    )


def select_causes(
    causes: Sequence[FoldedCause], detail: Detail
) -> tuple[Sequence[FoldedCause], list[list[Piece]]]:
    """Returns the causes to list, and the line that counts the others, if there are any. A cause that is
    repeated for each peer or direction is listed once."""
    if detail.causes is None:
        return causes, []
    merged = []
    for group in _same_defects(causes):
        first, *others = (causes[number] for number in group)
        follows = tuple(reported for cause in (first, *others) for reported in cause.consequences)
        similar = tuple(cause.shown.reported for cause in others)
        merged.append(first._replace(consequences=follows, similar=similar))
    limit = detail.causes
    if detail.less_urgent_causes is not None and (
        count := count_urgent([entry.findings for entry in merged])
    ):
        limit = min(limit, count + detail.less_urgent_causes)
    unlisted = sorted(
        (entry.shown.reported for entry in merged[limit:]), key=lambda reported: -reported.severity
    )
    if not unlisted:
        return merged, []
    counts = Counter(reported.severity.word for reported in unlisted)
    numbers = listed(plural(number, f"more {word}") for word, number in counts.items())
    codes = listed(dict.fromkeys(reported.code for reported in unlisted), 4)
    return merged[:limit], [[HANG, (unlisted[0].severity.word, f"-v shows {numbers}: {codes}")]]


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


def cause_in_one_line(cause: FoldedCause, columns: int) -> list[Piece]:
    reported, more = cause.shown.reported, _count_more(len(cause.consequences) + len(cause.similar))
    return single_line(severity_and_code(reported), reported.finding.message, more, columns)


def full_cause_lines(causes: Sequence[FoldedCause], columns: int, detail: Detail) -> Lines:
    """Yields each cause with its evidence, hints and consequences. In a short report, all but the first
    have only their message, their fix and one consequence."""
    for number, cause in enumerate(causes):
        if detail.cause_last and not number:
            continue
        # The first cause gets a title, and all others share one.
        if number < 2:
            first = "probable cause" if cause.consequences or cause.has_incident else "found"
            others = "found besides the cause below" if detail.cause_last else "also found"
            yield [("plain", f"{others if number else first}:")]
        if not number or not detail.short:
            yield from (*cause_lines(cause, detail, columns), [])
            continue
        if detail.one_line_causes:
            # The message of a current problem is never cut.
            yield cause_in_one_line(cause, 0)
        else:
            yield from short_lines(cause.shown)
            yield from _related_line("likewise", cause.similar, columns)
            yield from _related_line(
                "consequence", sorted(cause.consequences, key=_impact_key), columns
            )
        if number == len(causes) - 1:
            yield []


def cause_lines(
    cause: FoldedCause, detail: Detail, columns: int, *, with_evidence: bool = True
) -> Lines:
    reported = cause.shown.reported
    if with_evidence:
        best = with_best_evidence(with_reason_once(reported), detail.evidence)
        yield from full_entry_lines([cause.shown._replace(reported=best)], columns)
    else:
        yield from short_lines(cause.shown)
    yield from _related_line("likewise", cause.similar, 0)
    yield from hint_lines(reported, cause.hints, detail)
    yield from _consequences(cause, detail, columns)


def _related_line(label: str, findings: Sequence[Reported], columns: int) -> Lines:
    """Yields a line with the first of the findings and the number of the others, if there are any."""
    for first in findings[:1]:
        start = [("gutter", "  = "), ("plain", f"{label}: ")]
        yield single_line(start, first.finding.message, _count_more(len(findings) - 1), columns)


def _count_more(number: int) -> str:
    return f" (+{number} more)" if number else ""


def _consequences(cause: FoldedCause, detail: Detail, columns: int) -> Lines:
    """Yields the consequences of a cause. If there is a limit, one that is repeated for each peer or
    direction is listed once, and those that users notice most are chosen."""
    findings = cause.consequences
    groups = [[number] for number in range(len(findings))]
    if detail.consequences is not None:
        ranked = sorted(group_by_defect(findings), key=lambda same: _impact_key(findings[same[0]]))
        groups = sorted(ranked[: detail.consequences])
    if findings:
        omitted = len(findings) - sum(map(len, groups))
        yield [("plain", "  consequences"), ("dim", _count_more(omitted)), ("plain", ":")]
    for first, *others in groups:
        reported = _without_reason_of(cause, findings[first])
        # A message that is cut to one line has no room for the reason.
        reported = reported if detail.short else with_reason_once(reported)
        yield single_line(
            [("plain", " " * 6), *severity_and_code(reported)],
            reported.finding.message,
            f" (+{len(others)} alike)" if others else "",
            columns if detail.short else 0,
        )
        if not detail.minimal_hints:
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
