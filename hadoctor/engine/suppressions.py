"""Suppressions: a comment on the line above tells hadoctor to ignore a finding.

    # hadoctor: ignore[TOT006] the lab is small
    # hadoctor: ignore[TOT006,SEC001] until 2027-03-01 the switch comes in spring

It has to be on the line above, because text after a value is part of the value. In crm text it
applies to the whole next statement, in XML (`<!-- hadoctor: ignore[FEN001] a lab -->`) to the next
element. Codes are required; `ignore-file[...]` applies to the whole file. Suppressions that are
unused, expired or malformed are reported."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.engine.results import Unused
from hadoctor.facts.subject import Subject
from hadoctor.finding import Finding, Reported
from hadoctor.source import Span
from hadoctor.spelling import suggest
from hadoctor.syntax.suppression_comments import SuppressionComment

if TYPE_CHECKING:
    from hadoctor.engine.answer_cache import AnswerCache


_SUPPRESSION = (
    r"(?s)hadoctor:\s*(ignore|ignore-file)\[([A-Za-z0-9,\s]*[A-Za-z0-9][A-Za-z0-9,\s]*)\]\s*(.*)"
)
_UNTIL = r"(?is)until\b[\s:]*(\S*)|.*?\buntil[\s:]+(\d\S*)"
"""Finds the date in the reason of a suppression. If the reason begins with `until`, the next word is the
date. Later in the reason, `until` may be prose, so it only counts before a digit."""
_KEYWORDS = ("ignore", "ignore-file")
_OTHER_LINTERS_KEYWORDS = ("disable", "suppress", "skip", "noqa", "allow")
_WHOLE_FILE = 0
"""Stands in for the line numbers of an `ignore-file`."""


class Suppression(NamedTuple):
    """A comment that tells hadoctor to ignore findings."""

    codes: tuple[str, ...]
    first_line: int
    last_line: int
    at: Span
    last_day: str
    """An ISO date; empty if it does not expire."""
    why_malformed: str = ""

    @property
    def identity(self) -> tuple[str, int, tuple[str, ...]]:
        return self.at.source.name, self.at.line, self.codes


class Filtered(NamedTuple):
    """The result of applying suppressions to findings."""

    remaining: list[Reported]
    suppressed_count: int
    unused: list[Unused]


class Suppressions:
    """The suppressions in all inputs of a run."""

    def __init__(self, subjects: Iterable[Subject], answer_cache: AnswerCache) -> None:
        self._all: list[Suppression] = []
        self._by_file: dict[str, list[Suppression]] = {}
        for subject in subjects:
            for comment in find_suppressions(subject.suppression_comments):
                if subject.prefix:
                    comment = comment._replace(
                        at=answer_cache.with_prefix(comment.at, subject.prefix)
                    )
                self._all.append(comment)
                self._by_file.setdefault(comment.at.source.name, []).append(comment)

    def apply(self, findings: Iterable[Reported], variable_files: Collection[str]) -> Filtered:
        """Applies the suppressions to all findings of the run.

        `variable_files` are templates, and examples for some release. A suppression in them may be meant for
        the rendered text or for that release, so it is not reported as unused. Malformed and expired ones
        still are."""
        filtered = apply_suppressions(findings, self._all)
        unused = [
            comment
            for comment in filtered.unused
            if not (comment.codes and comment.at.source.name in variable_files)
        ]
        return filtered._replace(unused=unused)

    def remaining(self, findings: Sequence[Reported]) -> list[Reported]:
        """Returns those of some findings that are not suppressed. It only looks at their own files, as it is
        called for each input."""
        files = {
            at.source.name for reported in findings for at in _suppressible_spans(reported.finding)
        }
        comments = [comment for file in files for comment in self._by_file.get(file, ())]
        return apply_suppressions(findings, comments).remaining


def find_suppressions(remarks: Iterable[SuppressionComment]) -> list[Suppression]:
    return list(_parse_suppressions(remarks))


def _parse_suppressions(remarks: Iterable[SuppressionComment]) -> Iterator[Suppression]:
    for remark in remarks:
        match = re.fullmatch(_SUPPRESSION, remark.text)
        if match is None:
            if _resembles_suppression(remark.text):
                fault = "suppression not applied: expected ignore[CODES] or ignore-file[CODES]"
                yield Suppression(
                    codes=(),
                    first_line=_WHOLE_FILE,
                    last_line=_WHOLE_FILE,
                    at=remark.at,
                    last_day="",
                    why_malformed=fault,
                )
            continue
        codes = tuple(code.strip().upper() for code in match[2].split(",") if code.strip())
        first, last = remark.first_line, remark.last_line
        if match[1] == "ignore-file":
            first = last = _WHOLE_FILE
        until = re.match(_UNTIL, match[3])
        day = (until[1] or until[2] or "").rstrip(".,;:)") if until else ""
        fault = f"suppression not applied: expected until YYYY-MM-DD, not {day[:40]!r}"
        valid = until is None or _is_date(day)
        yield Suppression(
            codes=codes,
            first_line=first,
            last_line=last,
            at=remark.at,
            last_day=day,
            why_malformed="" if valid else fault,
        )


def _resembles_suppression(text: str) -> bool:
    """Returns whether a comment looks like a malformed suppression."""
    match = re.match(r"(?i)hadoctor:\s*([a-z-]+)", text)
    if match is None:
        return False
    word = match[1].lower()
    return (
        word.startswith(("ignore", *_OTHER_LINTERS_KEYWORDS))
        or suggest(word, _KEYWORDS) is not None
    )


def _is_date(text: str) -> bool:
    from datetime import date

    try:
        return date.fromisoformat(text).isoformat() == text
    except ValueError:
        return False


def apply_suppressions(
    findings: Iterable[Reported], suppressions: Sequence[Suppression]
) -> Filtered:
    """Removes the suppressed findings.

    A finding about several files can be suppressed in each of them."""
    if not suppressions:
        return Filtered(list(findings), 0, [])
    kept: list[Reported] = []
    # Several readers of a file may have found the same comment.
    used: set[tuple[str, int, tuple[str, ...]]] = set()
    suppressed = 0
    valid = [
        suppression
        for suppression in suppressions
        if not suppression.why_malformed and not _is_expired(suppression)
    ]
    lookup: dict[tuple[str, int, str], list[Suppression]] = {}
    for suppression in valid:
        for code in suppression.codes:
            for line in range(suppression.first_line, suppression.last_line + 1):
                lookup.setdefault((suppression.at.source.name, line, code), []).append(suppression)
    commented = {suppression.at.source.name for suppression in valid}
    for reported in findings:
        matching = [
            suppression
            for at in _suppressible_spans(reported.finding)
            if at.source.name in commented
            for line in (_WHOLE_FILE, at.line)
            # A suppression may name the rule, or the group of related rules that it belongs to.
            for code in (reported.code, reported.group)
            for suppression in lookup.get((at.source.name, line, code), ())
        ]
        used.update(suppression.identity for suppression in matching)
        if matching:
            suppressed += 1
        else:
            kept.append(reported)
    unused = [
        Unused(suppression.at, "unused suppression", suppression.codes)
        for suppression in valid
        if suppression.identity not in used
    ]
    unused += [
        Unused(suppression.at, suppression.why_malformed)
        for suppression in suppressions
        if suppression.why_malformed
    ]
    unused += [
        Unused(suppression.at, f"suppression expired on {suppression.last_day}")
        for suppression in suppressions
        if _is_expired(suppression)
    ]
    return Filtered(kept, suppressed, unused)


def _suppressible_spans(finding: Finding) -> list[Span]:
    """Returns the spans at which a finding can be suppressed: its own, the first one in each other
    file, and that of a variable's value."""
    by_file = {finding.at.source.name: finding.at}
    for note in finding.notes:
        by_file.setdefault(note.at.source.name, note.at)
    return [*by_file.values(), *filter(None, [finding.value_at])]


def _is_expired(suppression: Suppression) -> bool:
    if suppression.why_malformed or not suppression.last_day:
        return False
    from datetime import date

    return date.today().isoformat() > suppression.last_day
