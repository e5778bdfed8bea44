"""Combines findings that have one cause, for human readers. Machine-readable formats keep all findings.

A finding "covers" another if it makes that one redundant; its rule declares that (`covers` of @rule). The
"topics" of a finding are the resources, nodes or options in its `about`.

A repetition of a finding is folded under the first, and in a folder also that in another file.

Settings that no longer have an effect (`Obsolete`) become one finding per file. So do the objections of a
current release to a file written for an older one, which have `Reported.upgrade` set."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.defect import MisplacedMeta, Obsolete
from hadoctor.engine.registry import is_selected, rule_of
from hadoctor.finding import (
    Applicability,
    Finding,
    FindingKind,
    Fix,
    Note,
    Reach,
    Reported,
    Severity,
    guided,
)
from hadoctor.report.older_releases import release_names
from hadoctor.rule import Selector
from hadoctor.source import Span
from hadoctor.target import release
from hadoctor.thing import Thing, ThingKind

_ANYTHING = Thing(ThingKind.OPTION, "")
"""The placeholder for a finding that names no `Thing` in its `about`."""
_MAX_NOTES = 5
_MAX_CANDIDATES = 20
"""The number of similar entries that an entry is compared with, as a folder can have thousands."""


class ShownFinding(NamedTuple):
    """A finding to display, with the findings that it covers."""

    reported: Reported
    covered: tuple[Reported, ...] = ()
    repeats: tuple[Reported, ...] = ()
    """The findings that say the same in other files."""

    @property
    def findings(self) -> tuple[Reported, ...]:
        return self.reported, *self.covered

    @property
    def file(self) -> str:
        return self.reported.finding.at.source.name


def fold(findings: Iterable[Reported], *, infos_apart: bool = False) -> tuple[ShownFinding, ...]:
    """Returns the findings to show, in the same order. Each finding occurs once, possibly as a covered
    one. With `infos_apart`, an info finding is only folded if it is a repetition, is part of a decision, or
    is about an upgrade."""
    all_findings = tuple(findings)
    current = tuple(reported for reported in all_findings if not reported.upgrade)
    parents = _parents(current, infos_apart=infos_apart)
    covered: dict[int, list[Reported]] = {}
    for number, reported in enumerate(current):
        if number in parents:
            covered.setdefault(_root(number, parents), []).append(reported)
    shown = (
        ShownFinding(reported, tuple(covered.get(number, ())))
        for number, reported in enumerate(current)
        if number not in parents
    )
    upgrades = [reported for reported in all_findings if reported.upgrade]
    return *_merge_upgrades(upgrades), *(shown if infos_apart else _merge_obsolete(shown))


def without_covered(findings: Sequence[Reported], others: Sequence[Reported]) -> list[Reported]:
    """Returns the findings that none of `others` covers."""
    parents = _parents((*others, *findings)) if findings and others else {}
    return [
        reported
        for number, reported in enumerate(findings, len(others))
        if _root(number, parents) >= len(others)
    ]


def merge_across_files(
    shown: Iterable[ShownFinding],
    fails: Callable[[Reported], bool] = lambda _: True,
    *,
    by_reason: bool = False,
) -> tuple[ShownFinding, ...]:
    """Returns the findings in the same order, with those that say the same merged into the gravest.

    Such repeats come from the files of several nodes, or from a guide that describes a script. `fails` says
    whether a finding fails the run; such a finding is never merged into one that does not. With
    `by_reason`, the findings of a rule that have the same reason are merged too, also within a file."""
    entries = tuple(shown)

    def gravity(number: int) -> tuple[int, ...]:
        reported = entries[number].reported
        codes = {part.code for part in entries[number].findings}
        is_mistake = reported.kind is FindingKind.MISTAKE
        topics = reported.finding.about
        return fails(reported), reported.severity, is_mistake, len(codes), len(topics)

    kept_by_key: dict[object, list[int]] = {}
    first_by_reason: dict[object, int] = {}
    repeats: dict[int, list[Reported]] = {}
    for number in sorted(range(len(entries)), key=gravity, reverse=True):
        entry = entries[number]
        keys = tuple(_merge_keys(entry))
        candidates = (kept for key in keys for kept in kept_by_key.get(key, ())[:_MAX_CANDIDATES])
        first = next((kept for kept in candidates if _repeats(entry, entries[kept])), None)
        if first is None and by_reason and (reason := _reason_key(entry)):
            first = first_by_reason.setdefault(reason, number)
        if first is None or first == number:
            repeats[number] = []
            for key in keys:
                kept_by_key.setdefault(key, []).append(number)
        else:
            finding = entry.reported.finding._replace(at=_main_location(entry.reported))
            repeats[first].append(entry.reported._replace(finding=finding))
    return tuple(
        entries[number]._replace(repeats=tuple(repeats[number])) for number in sorted(repeats)
    )


def _reason_key(entry: ShownFinding) -> tuple[object, ...]:
    """Returns a key that is equal for entries that differ only in the resources and values that they name;
    empty if the entry must keep its message. A mistake does, and so does a wrong word that may be one."""
    reported, finding = entry.reported, entry.reported.finding
    rule = rule_of(reported.code)
    if rule is None or not finding.why or reported.upgrade or reported.kind is FindingKind.MISTAKE:
        return ()
    if rule.reports is FindingKind.MISTAKE and finding.reach is Reach.WORD:
        return ()
    return reported.code, finding.why, frozenset(part.code for part in entry.findings)


def _merge_keys(entry: ShownFinding) -> Iterator[object]:
    """Yields keys of which two entries share at least one if they may say the same."""
    reported = entry.reported
    if reported.upgrade:
        yield release_names(reported)
        return
    yield reported.code, reported.finding.message
    for part in entry.findings:
        yield from ((part.code, topic) for topic in part.finding.about or (_ANYTHING,))


def _repeats(entry: ShownFinding, first: ShownFinding) -> bool:
    """Returns whether `entry` adds only its place to `first`."""
    reported, shown = entry.reported, first.reported
    if reported.severity > shown.severity or _is_mistake_under_advice(reported, shown):
        return False
    if not reported.upgrade and _is_same_decision(entry, first):
        return True
    if _main_location(reported).source.name == _main_location(shown).source.name:
        return False
    if reported.upgrade:
        return True
    codes, shown_codes = ({part.code for part in both.findings} for both in (entry, first))
    # A script may have the commands of a guide, and further ones that get the same advice.
    is_part = (
        reported.kind is FindingKind.ADVICE
        and reported.finding.why == shown.finding.why
        and set() < set(reported.finding.about) < set(shown.finding.about)
    )
    says_same = reported.finding.message == shown.finding.message or is_part
    return reported.code == shown.code and says_same and codes <= shown_codes


def _is_mistake_under_advice(reported: Reported, shown: Reported) -> bool:
    return reported.kind is FindingKind.MISTAKE and shown.kind is FindingKind.ADVICE


def _is_same_decision(entry: ShownFinding, first: ShownFinding) -> bool:
    """Returns whether `first` is about a decision, such as turning fencing off, and already has the main
    finding of `entry` or its decision. The messages may differ, as they name the circumstances."""
    known = {(part.code, part.finding.about) for part in first.findings}
    parts = (entry.reported, *filter(_is_decision, entry.covered))
    return any(map(_is_decision, first.findings)) and any(
        (part.code, part.finding.about) in known for part in parts
    )


def _is_decision(reported: Reported) -> bool:
    rule = rule_of(reported.code)
    return rule is not None and rule.is_often_intentional


def _main_location(reported: Reported) -> Span:
    """Returns the location by which a finding is grouped. A finding about a file without text, such as
    authkey, belongs to the configuration in its first note."""
    at, notes = reported.finding.at, reported.finding.notes
    return notes[0].at if notes and not at.source.data else at


def _merge_upgrades(findings: Iterable[Reported]) -> Iterator[ShownFinding]:
    """Yields one finding per file written for an older release, covering all objections of the current
    release."""

    by_file: dict[tuple[str, str], list[Reported]] = {}
    for reported in findings:
        by_file.setdefault(
            (_main_location(reported).source.name, release_names(reported).old), []
        ).append(reported)
    for group in by_file.values():
        releases = release_names(group[0])
        blocking = [reported for reported in group if reported.finding.blocks]
        first, *others = sorted(blocking or group, key=lambda reported: -reported.severity)
        verb = "would reject this file" if blocking else "would not work the same"
        finding = Finding(
            f"{releases.new} {verb}: {first.finding.message}",
            first.finding.at,
            tuple(Note(other.finding.at, other.finding.message) for other in others[:_MAX_NOTES]),
            why=f"this matters only if the nodes run {releases.new}, or are going to",
            blocks=first.finding.blocks,
            fix=guided(f"to see what has to change for {releases.new}: {releases.details}"),
            data=first.finding.data,
        )
        severity = max(reported.severity for reported in group)
        covered = tuple(reported for reported in group if reported is not first)
        yield ShownFinding(first._replace(severity=severity, finding=finding), covered)


def covers(cover: Reported, other: Reported) -> bool:
    """Returns whether `cover` makes `other` redundant: its rule selects the other in `covers`, and
    `other` is neither worse nor about anything more."""
    rule = rule_of(cover.code)
    may_cover = rule is not None and is_selected(other, rule.covers) and _is_no_worse(other, cover)
    return may_cover and _has_no_other_topics(other.finding, cover.finding)


def _parents(findings: Sequence[Reported], *, infos_apart: bool = False) -> dict[int, int]:
    """Returns a map from the index of each covered finding to the index of the finding that covers it."""
    parents: dict[int, int] = {}
    candidates: dict[Selector, _CandidateIndex] = {}
    for number, cover in enumerate(findings):
        rule = rule_of(cover.code)
        if rule is None or not rule.covers:
            continue
        if rule.covers not in candidates:
            candidates[rule.covers] = _CandidateIndex(findings, rule.covers)
        covered_indexes = dict.fromkeys(candidates[rule.covers].of(cover))
        covers_infos = not infos_apart or any(_is_decision(findings[n]) for n in covered_indexes)
        for covered_index in covered_indexes:
            if (
                covered_index not in parents
                and (covers_infos or findings[covered_index].severity > Severity.INFO)
                and _has_no_other_topics(findings[covered_index].finding, cover.finding)
                and _is_no_worse(findings[covered_index], cover)
                # This rules out a cycle of findings that cover each other.
                and _root(number, parents) != covered_index
            ):
                parents[covered_index] = number
    # A guide repeats a command in several steps, and a script a misspelt word. Only the first finding is
    # shown.
    first_index_by_key: dict[object, int] = {}
    for number, reported in enumerate(findings):
        if number not in parents and rule_of(reported.code):
            first = first_index_by_key.setdefault(_repetition_key(reported), number)
            is_elsewhere = reported.finding.at.start != findings[first].finding.at.start
            if is_elsewhere and _is_no_worse(reported, findings[first]):
                parents[number] = first
    return parents


def _repetition_key(reported: Reported) -> tuple[object, ...]:
    """Returns a key that is equal for the findings of a file that differ only in their places. The message
    about a decision may vary with the resources, but the setting is the same."""
    finding = reported.finding
    if isinstance(finding.data, MisplacedMeta):
        # One `meta` in the wrong place has misplaced all of them.
        return reported.code, reported.kind, finding.at.source.name, finding.data.resources
    if _is_decision(reported):
        return reported.code, finding.at.source.name, finding.about, finding.why
    fix_title = finding.fix and finding.fix.title
    texts = finding.message, finding.why, fix_title
    return reported.code, reported.kind, finding.at.source.name, *texts


class _CandidateIndex:
    """An index of the findings that a rule covers, by file and topic, as a file can have thousands."""

    def __init__(self, findings: Sequence[Reported], covered: Selector) -> None:
        self.by_thing: dict[tuple[str, Thing | None], list[int]] = {}
        """The indexes of the findings by file and topic. The topic None has all findings of the file."""
        for number, reported in enumerate(findings):
            if is_selected(reported, covered):
                for topic in (None, *(reported.finding.about or (_ANYTHING,))):
                    self.by_thing.setdefault((reported.finding.at.source.name, topic), []).append(
                        number
                    )

    def of(self, cover: Reported) -> Iterator[int]:
        """Yields the indexes of the candidates in the files of `cover` that share a topic with it. A
        finding without topics matches every topic."""
        finding = cover.finding
        topics = (*finding.about, _ANYTHING) if finding.about else (None,)
        for name in {at.source.name for at in (finding.at, *(note.at for note in finding.notes))}:
            for topic in topics:
                yield from self.by_thing.get((name, topic), ())


def _has_no_other_topics(finding: Finding, cover: Finding) -> bool:
    """Returns whether `finding` is about nothing beyond `cover`.

    A finding that is also about other resources must stay visible, unless both are about the same option:
    then it is the same defect."""
    topics, cover_topics = set(finding.about), set(cover.about)
    return (
        not cover_topics
        or topics <= cover_topics
        or any(topic.kind is ThingKind.OPTION for topic in topics & cover_topics)
    )


def _is_no_worse(reported: Reported, cover: Reported) -> bool:
    """Returns whether `reported` is no worse than `cover`.

    A worse finding must stay visible, and so must a finding of the same rule that has more topics."""
    blocks_more = reported.finding.blocks is not None and cover.finding.blocks is None
    has_more_topics = reported.code == cover.code and set(reported.finding.about) > set(
        cover.finding.about
    )
    return reported.severity <= cover.severity and not blocks_more and not has_more_topics


def _root(number: int, parents: dict[int, int]) -> int:
    """Returns the index of the finding that is shown for this one: the end of its chain in `parents`."""
    while number in parents:
        number = parents[number]
    return number


def _merge_obsolete(findings: Iterable[ShownFinding]) -> Iterator[ShownFinding]:
    """Yields the findings, with those about obsolete settings merged into one for each file and program."""
    shown = tuple(findings)
    groups: dict[tuple[str, str], list[ShownFinding]] = {}
    for entry in shown:
        data = entry.reported.finding.data
        if isinstance(data, Obsolete):
            groups.setdefault((entry.reported.finding.at.source.name, data.program), []).append(
                entry
            )
    for entry in shown:
        data = entry.reported.finding.data
        if not isinstance(data, Obsolete):
            yield entry
            continue
        group = groups[entry.reported.finding.at.source.name, data.program]
        if len(group) == 1:
            yield entry
        elif group[0] is entry:
            yield _merge_group(group)


def _merge_group(group: Sequence[ShownFinding]) -> ShownFinding:
    findings = [entry.reported for entry in group]
    settings = [
        reported.finding.data
        for reported in findings
        if isinstance(reported.finding.data, Obsolete)
    ]
    program, since = settings[0].program, max((setting.since for setting in settings), key=release)
    names = ", ".join(
        f"{setting.setting} (line {reported.finding.at.line})"
        for setting, reported in zip(settings, findings, strict=True)
    )
    first = findings[0]
    finding = Finding(
        f"{len(findings)} settings have no effect since {program} {since}: {names}",
        first.finding.at,
        blocks=next(
            (reported.finding.blocks for reported in findings if reported.finding.blocks), None
        ),
        fix=_merge_fixes(findings),
    )
    severity = max(reported.severity for reported in findings)
    covered = (*findings[1:], *(other for entry in group for other in entry.covered))
    return ShownFinding(first._replace(severity=severity, finding=finding), covered)


def _merge_fixes(findings: Iterable[Reported]) -> Fix | None:
    """Returns one fix that combines the edits of all findings, or None if they have none."""
    fixes = [
        reported.finding.fix
        for reported in findings
        if reported.finding.fix and reported.finding.fix.edits
    ]
    if not fixes:
        return None
    safe = all(fix.applicability is Applicability.SAFE for fix in fixes)
    return Fix(
        "; ".join(dict.fromkeys(fix.title for fix in fixes)),
        tuple(edit for fix in fixes for edit in fix.edits),
        Applicability.SAFE if safe else Applicability.UNSAFE,
    )
