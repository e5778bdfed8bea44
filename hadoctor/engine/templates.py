"""Judges a text with placeholders: the text gets the finding about them, its readings all others."""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate

from hadoctor.engine import Skipped, corosync_2
from hadoctor.engine.judge import Judge, Results
from hadoctor.facts.groups import Group, groups
from hadoctor.facts.subject import Input, Reading, Subject, Template
from hadoctor.finding import Blocks, Finding, Fix, Note, Reach, Reported, guided
from hadoctor.source import Span
from hadoctor.syntax.derived import origin


def results(judge: Judge, group: Group, template: Template) -> Results:
    # Readings are compared by the places in their own texts.
    in_place = Judge(judge.rules, judge.settings, ())
    own = _of_groups(in_place, [group])
    readings = [_of_reading(in_place, reading.subject) for reading in template.readings]
    agreement = Agreement(template)
    if template.literal:
        literal = _of_reading(in_place, template.literal).found
        own.found = [agreement.blocking(one, literal) for one in own.found]
    found = (*own.found, *agreement.findings([reading.found for reading in readings]))
    total = Results()
    for one in (own, *readings):
        total.add(one)
    total.found = [one._replace(finding=judge.placed(one.finding, derived=True)) for one in found]
    total.skipped = [one for one in own.skipped if one.at]
    total.skipped += agreement.skipped([reading.skipped for reading in readings])
    total.broken = list(dict.fromkeys(total.broken))
    total.passed = min((reading.passed for reading in readings), default=0)
    return total


def _of_reading(judge: Judge, subject: Subject) -> Results:
    subjects = (corosync_2.for_its_release(subject), *subject.parts)
    return _of_groups(judge, groups(subjects, judge.settings.platform))


def _of_groups(judge: Judge, found: Iterable[Group | Input]) -> Results:
    total = Results()
    for group in found:
        if isinstance(group, Group):
            one = corosync_2.with_upgrade(judge, group, judge.results(group))
            one.found = judge.kept(one.found, group)
            total.add(one)
    return total


# Keeps the findings about a template that hold for any values of its placeholders.


class _Ranges:
    def __init__(self, ranges: Iterable[tuple[int, int]]) -> None:
        ordered = sorted(ranges)
        self._starts = [start for start, _ in ordered]
        self._ends = list(accumulate((end for _, end in ordered), max))

    def touch(self, start: int, end: int) -> bool:
        number = bisect_left(self._starts, max(end, start + 1))
        return number > 0 and self._ends[number - 1] > start


class Agreement:
    """Compares what the rules say about each reading of a template."""

    def __init__(self, template: Template) -> None:
        self._template = template
        self._unknown, self._near = _Ranges(template.unknown), _Ranges(template.near)
        self._included = [_Ranges(reading.included) for reading in template.readings]

    def findings(self, found: Sequence[Iterable[Reported]]) -> Iterator[Reported]:
        """`found`: those of each reading."""
        same: dict[object, dict[int, Reported]] = {}
        for number, reading in enumerate(self._template.readings):
            for one in found[number]:
                if self._is_literal(one, reading):
                    named = one._replace(finding=_named(one.finding, reading))
                    key = one.code, one.severity, origin(one.finding.at), named.finding.message
                    same.setdefault(key, {}).setdefault(number, named)
        for versions in same.values():
            number, first = next(iter(versions.items()))
            if self._agreed(first.finding.at, number, set(versions)):
                finding = _common([one.finding for one in versions.values()])
                # No program reads the template itself.
                blocks = None if self._template.rendered else finding.blocks
                yield first._replace(finding=finding._replace(blocks=blocks))

    def blocking(self, reported: Reported, literal: Iterable[Reported]) -> Reported:
        """The finding about the placeholders blocks what they block in the text as it is."""
        found = (one.finding for one in literal)
        blocks = {one.blocks for one in found if self._near.touch(one.at.start, one.at.end)}
        first = next((block for block in Blocks if block in blocks), reported.finding.blocks)
        return reported._replace(finding=reported.finding._replace(blocks=first))

    def skipped(self, found: Sequence[Iterable[Skipped]]) -> list[Skipped]:
        """What no reading could check."""
        first, *others = [dict.fromkeys(one) for one in found] or [{}]
        return [one for one in first if all(one in other for other in others)]

    def _agreed(self, at: Span, number: int, given: set[int]) -> bool:
        place = self._template.readings[number].place(at)
        needed = {
            n
            for n, included in enumerate(self._included)
            if place is None or included.touch(place.start, place.start)
        }
        return len(given) > 1 and needed <= given

    def _is_literal(self, one: Reported, reading: Reading) -> bool:
        reach = one.finding.reach
        if self._template.incomplete and reach > Reach.STATEMENT:
            return False
        at, notes = (
            reading.place(one.finding.at),
            [reading.place(note.at) for note in one.finding.notes],
        )
        if at is None:
            return True
        if one.upgrade and any("version" in condition for condition in self._needs(at)):
            return False  # The author keeps these lines for corosync 2.
        if reach is Reach.WORD:
            return not self._unknown.touch(at.start, at.start)
        own = self._needs(at)
        for note, place in zip(one.finding.notes, notes, strict=True):
            # Conditions may exclude each other, or keep a line to one round of its loop.
            repeated = place and _has(place, at) and not _has(note.at, one.finding.at)
            if place and (repeated or not self._needs(place).items() <= own.items()):
                return False
        places = [(place.start, place.end) for place in (at, *notes) if place]
        return not any(self._near.touch(*place) or self._unknown.touch(*place) for place in places)

    def _needs(self, at: Span) -> dict[str, bool]:
        branches = self._template.branches
        return branches[max(0, bisect_right(branches, at.start, key=lambda one: one[0]) - 1)][1]


def _has(outer: Span, inner: Span) -> bool:
    return outer.start <= inner.start and inner.end <= outer.end


def _named(finding: Finding, reading: Reading) -> Finding:
    """With the placeholders instead of the names that stand in for them."""

    def named(text: str) -> str:
        return re.sub(r"zq[a-z]\d+z", lambda word: reading.names.get(word[0], word[0]), text)

    return finding._replace(
        message=named(finding.message),
        why=named(finding.why),
        notes=tuple(Note(note.at, named(note.text)) for note in finding.notes),
        fix=finding.fix and finding.fix._replace(title=named(finding.fix.title)),
        about=tuple(thing._replace(name=named(thing.name)) for thing in finding.about),
    )


def _common(versions: list[Finding]) -> Finding:
    """Without what differs from reading to reading, as that comes from a stand-in."""
    first = versions[0]

    def alike(field: str) -> bool:
        return all(getattr(version, field) == getattr(first, field) for version in versions)

    notes = [{(origin(note.at), note.text) for note in version.notes} for version in versions]
    kept = {(origin(note.at), note.text): note for note in first.notes}
    return first._replace(
        why=first.why if alike("why") else "",
        blocks=first.blocks if alike("blocks") else None,
        data=first.data if alike("data") else None,
        about=tuple(x for x in first.about if all(x in version.about for version in versions)),
        notes=tuple(note for key, note in kept.items() if all(key in some for some in notes)),
        fix=_common_fix([version.fix for version in versions]),
    )


def _common_fix(fixes: list[Fix | None]) -> Fix | None:
    """Only words are corrected: where new ones belong in a template is for its author to say."""
    first = fixes[0]
    if first is None or any(fix is None or fix.title != first.title for fix in fixes):
        return None
    edits = {tuple((origin(edit.span), edit.text) for edit in fix.edits) for fix in fixes if fix}
    replaces = all(edit.span.text for edit in first.edits)
    return first if replaces and len(edits) == 1 else guided(first.title)
