"""Applies fixes to the text of one input, repeatedly, without introducing new errors.

Fixes are edits on spans. Each pass applies the fixes that do not touch each other, then reads and
checks the result again, until no fixes are left. A fix is dropped and reported if it causes a new
error, or does not remove its finding.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import NamedTuple

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.edit import apply
from hadoctor.engine.apply_rule import MAX_FINDINGS
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import RuleSelection, has_trait, is_selected, rule_of
from hadoctor.engine.results import Report
from hadoctor.engine.settings import Settings
from hadoctor.facts.subject_streams import mark_optional, split_optional
from hadoctor.finding import Applicability, Edit, Fix, Reported, Severity
from hadoctor.rule import Trait
from hadoctor.source import decode_for_display
from hadoctor.target import Targets

MAX_PASSES = 50
"""The maximum number of passes. It is more than any file has needed, and stops fixes that undo each
other."""
MAX_INTERACTIVE_PASSES = 5000
"""The maximum number of passes if the user confirms each fix, which then has a pass of its own."""

Check = Callable[[bytes], Report]
"""A function that returns the report on a text."""
Confirm = Callable[[Reported, bytes, bytes], bool]
"""A function that confirms a fix, given its finding and the text before and after it."""


def make_checker(
    path: str,
    rules: RuleSelection,
    targets: Targets,
    companion_folder: str | None = None,
    kind: str = "",
    settings: Settings = Settings(),  # noqa: B008 an immutable value
    optional_notations: frozenset[str] = frozenset(),
    search_root: str | None = None,
) -> Check:
    """Returns a function that checks a text as if it were at `path`.

    The report leaves out what must not be fixed: findings that `settings` ignores, and findings in
    `optional_notations`. `kind` is the text's language, which no fix changes. The other parameters are those
    of `Subject`."""

    def check(text: bytes) -> Report:
        subject = from_bytes(path, text, targets, companion_folder, kind, search_root)
        counted = split_optional([mark_optional(subject, optional_notations)], [])
        return run(counted, rules, targets, settings)

    return check


class Fixed(NamedTuple):
    """The result of fixing a text."""

    data: bytes
    """The text with the fixes applied."""
    applied: tuple[Reported, ...]
    dropped: tuple[Reported, ...]
    """Fixes that would have caused a new error, or not removed their finding, and those in `held_back`."""
    report: Report
    """The report on the new text."""
    held_back: tuple[Reported, ...] = ()
    """Fixes that were not tried, as they remove lines from a text that corosync cannot read."""
    removed_suppressions: int = 0


def fix(
    data: bytes,
    check: Check,
    applicabilities: frozenset[Applicability],
    confirm: Confirm | None = None,
    lowest: Severity = Severity.INFO,
) -> Fixed:
    """Applies the fixes with the given `applicabilities`, such as the safe ones, to a text. Findings below
    the severity `lowest` stay."""
    report = check(data)
    applied: list[Reported] = []
    refused: set[tuple[object, ...]] = set()
    dropped: list[Reported] = []
    held_back: list[Reported] = []

    def open_findings() -> list[Reported]:
        return [
            reported
            for reported in fixable_findings(report, applicabilities)
            if reported.severity >= lowest and reported.identity not in refused
        ]

    for _ in range(MAX_PASSES if confirm is None else MAX_INTERACTIVE_PASSES):
        waiting = open_findings()
        if _has_syntax_errors(report):
            # A line may only seem useless because another one cannot be read. So fixes that remove lines
            # come last, and only if unsafe fixes are allowed.
            harmless = [reported for reported in waiting if not _removes_lines(reported)]
            if harmless or Applicability.UNSAFE not in applicabilities:
                waiting = harmless
        if confirm is None:
            first = [reported for reported in waiting if has_trait(reported, Trait.FIXED_FIRST)]
            waiting = first or waiting
        batch = non_overlapping(waiting)
        if not batch:
            held_back = open_findings()
            break
        if confirm is not None:
            batch = [_covering_finding(batch[0], waiting)]
            after = apply(data, _edits(batch))
            if after == data or not confirm(batch[0], data, after):
                refused.add(batch[0].identity)
                continue
        good, bad = _bisect_batch(batch, data, report, check)
        dropped += bad
        refused.update(reported.identity for reported in bad)
        # One group that works is applied. Several groups were only tested separately: if a bad fix has
        # split them, the next pass tries them together without it. If there is no bad fix, they fail
        # together, so only the first one is applied.
        if good and (len(good) == 1 or not bad):
            applied += good[0].fixes
            data, report = good[0].data, good[0].report
    else:
        # The passes are used up, so the fixes that are left count as dropped.
        dropped += open_findings()
    return Fixed(data, tuple(applied), (*dropped, *held_back), report, tuple(held_back))


def _has_syntax_errors(report: Report) -> bool:
    """Returns whether corosync rejects the form of a line, so that it is not known what the text means."""
    return any(
        reported.finding.blocks and has_trait(reported, Trait.BREAKS_PARSING)
        for reported in report.findings
    )


def _removes_lines(reported: Reported) -> bool:
    """Returns whether a fix removes lines, other than one that corosync cannot read."""
    removed = (
        edit for edit in _edits([reported]) if edit.span.text.count("\n") > edit.text.count("\n")
    )
    return not has_trait(reported, Trait.BREAKS_PARSING) and any(removed)


def without_unused_suppressions(fixed: Fixed, check: Check) -> Fixed:
    """Removes the comments that suppress nothing, if their rules ran with all the facts that they can
    use."""
    report = fixed.report
    complete = (
        report.checked
        - {skipped.code for skipped in report.skipped}
        - {broken.code for broken in report.broken}
    )

    def is_conclusive(code: str) -> bool:
        # A rule with optional facts may find more in another run, in which those are known.
        return code in complete and (rule := rule_of(code)) is not None and not rule.optional

    lines = {
        unused.at.line
        for unused in report.unused
        if unused.codes
        and all(map(is_conclusive, unused.codes))
        and unused.at.source.data == fixed.data
        # Only a comment that has its line to itself is removed.
        and decode_for_display(unused.at.source.line_bytes(unused.at.line)).strip()
        == unused.at.text.strip()
    }
    if not lines:
        return fixed
    data = b"\n".join(
        line for number, line in enumerate(fixed.data.split(b"\n"), 1) if number not in lines
    )
    after = check(data)
    if new_errors(report, after):
        return fixed
    return fixed._replace(data=data, report=after, removed_suppressions=len(lines))


class _Step(NamedTuple):
    """Fixes that work together, and the resulting text."""

    fixes: list[Reported]
    data: bytes
    report: Report


def _bisect_batch(
    batch: list[Reported], data: bytes, report: Report, check: Check
) -> tuple[list[_Step], list[Reported]]:
    """Splits the batch into groups that work, and fixes that fail even on their own."""
    after = apply(data, _edits(batch))
    if after != data:
        result = check(after)
        if not new_errors(report, result) and _reduces_findings(batch, report, result):
            return [_Step(batch, after, result)], []
    if len(batch) == 1:
        return [], batch
    half = len(batch) // 2
    good, bad = _bisect_batch(batch[:half], data, report, check)
    more_good, more_bad = _bisect_batch(batch[half:], data, report, check)
    return good + more_good, bad + more_bad


def fixable_findings(report: Report, applicabilities: frozenset[Applicability]) -> list[Reported]:
    """Returns the findings with a fix of these applicabilities that edits only the finding's own file."""
    return [reported for reported in report.findings if _is_fixable(reported, applicabilities)]


def _is_fixable(reported: Reported, applicabilities: frozenset[Applicability]) -> bool:
    fix = reported.finding.fix
    if fix is None or not fix.edits or fix.applicability not in applicabilities:
        return False
    return all(edit.span.source.name == reported.finding.at.source.name for edit in fix.edits)


def non_overlapping(waiting: list[Reported]) -> list[Reported]:
    """Returns as many fixes as possible that do not touch each other, from top to bottom."""
    chosen: list[Reported] = []
    # One byte for each offset in the text: 1 if a chosen fix touches it.
    taken = bytearray(max((edit.span.end for edit in _edits(waiting)), default=0) + 1)
    for reported in waiting:
        spans = [(edit.span.start, edit.span.end) for edit in _edits([reported])]
        if all(taken.find(1, start, end + 1) < 0 for start, end in spans):
            chosen.append(reported)
            for start, end in spans:
                taken[start : end + 1] = b"\1" * (end + 1 - start)
    return chosen


def _covering_finding(reported: Reported, waiting: list[Reported]) -> Reported:
    """Returns a waiting finding that makes `reported` redundant (`Rule.covers`), or else `reported` itself.
    So the user is asked to correct a misspelt option before being asked to add the option that seems to be
    missing."""
    for other in waiting:
        rule = rule_of(other.code)
        if rule is not None and other.code != reported.code and is_selected(reported, rule.covers):
            return other
    return reported


def _edits(findings: list[Reported]) -> list[Edit]:
    fixes: list[Fix] = [item.finding.fix for item in findings if item.finding.fix]
    return [edit for fix in fixes for edit in fix.edits]


def new_errors(before: Report, after: Report) -> set[str]:
    """Returns the codes of new errors, and of findings that now keep the real program from loading the file
    or starting (`Finding.blocks`) but did not before."""

    def errors(report: Report) -> Counter[str]:
        return Counter(
            reported.code for reported in report.findings if reported.severity is Severity.ERROR
        )

    blocked = {reported.code for reported in before.findings if reported.finding.blocks}
    blocks = {reported.code for reported in after.findings if reported.finding.blocks}
    added_errors = errors(after) - errors(before)
    # If a syntax error prevented rules from running, they may find more once it is fixed.
    newly_checked = {skipped.code for skipped in before.skipped if skipped.at is None}
    return {code for code in added_errors if code not in newly_checked} | (
        blocks - blocked - newly_checked
    )


def _reduces_findings(batch: list[Reported], before: Report, after: Report) -> bool:
    """Returns whether the batch has reduced the number of findings. Otherwise the fixes would be applied
    again and again."""

    def counted(report: Report) -> Counter[tuple[object, ...]]:
        return Counter(reported.identity for reported in report.findings)

    old_counts, new_counts = counted(before), counted(after)
    # A rule stops at `MAX_FINDINGS`. At that limit, findings that were cut off take the place of the fixed
    # ones, so the count need not fall.
    codes = Counter(reported.code for reported in after.findings)
    return all(
        new_counts[reported.identity] < old_counts[reported.identity]
        or codes[reported.code] >= MAX_FINDINGS
        for reported in batch
    )
