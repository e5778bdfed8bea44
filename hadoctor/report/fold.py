"""One cause, one finding: combines findings for people. Formats for machines keep all of them.

A rule says what its findings cover (`covers` of @rule). Several settings that no longer have an effect
(`Obsolete`) become one finding for each file, and so does all that a current release says about a file
for an older one.
"""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.defect import Dated, Obsolete
from hadoctor.engine.registry import rule_of
from hadoctor.finding import Applicability, Finding, Fix, Note, Reported, Severity, guided
from hadoctor.phrase import listed
from hadoctor.report.text import plural, printable
from hadoctor.source import Span
from hadoctor.target import Targets, release
from hadoctor.thing import Kind, Thing

_ANYTHING = Thing(Kind.OPTION, "")
"""Used as the thing of a finding that names none."""
_FOLD_NAMED = 5

NEW_WORDS = ("knet", "linknumber")
"""Words that no file for corosync 2 has."""


class Shown(NamedTuple):
    """A finding as people see it, with the findings that it covers."""

    reported: Reported
    covered: tuple[Reported, ...] = ()
    old: bool = False
    """Whether it shows that the whole file was written for corosync 2."""
    repeats: tuple[Span, ...] = ()
    """The same finding in other files."""

    @property
    def file(self) -> str:
        return self.reported.finding.at.source.name


def fold(findings: Iterable[Reported]) -> tuple[Shown, ...]:
    """The findings to show, in the same order. Each finding is in the result once, perhaps as covered."""
    given = tuple(findings)
    found = tuple(one for one in given if not one.upgrade)
    parents = _parents(found)
    under: dict[int, list[Reported]] = {}
    for number, one in enumerate(found):
        if number in parents:
            under.setdefault(_top(number, parents), []).append(one)
    shown = (
        Shown(one, tuple(under.get(number, ())))
        for number, one in enumerate(found)
        if number not in parents
    )
    upgrades = [one for one in given if one.upgrade]
    return *(_upgrades(upgrades) if upgrades else ()), *_with_obsolete_together(shown)


def once_for_all_files(shown: Iterable[Shown]) -> tuple[Shown, ...]:
    """The files of several nodes, and the translations of a guide, repeat each other's findings. The
    first one represents those in other files."""

    result: list[Shown] = []
    firsts: dict[object, int] = {}
    repeats: dict[int, list[Span]] = {}
    for one in shown:
        code, _, severity, finding, *_ = one.reported
        same = code, severity, finding.message, frozenset(other.code for other in one.covered)
        key = older(one.reported) if one.reported.upgrade else same
        first = firsts.setdefault(key, len(result))
        at = _home(one.reported)
        if first < len(result) and _home(result[first].reported).source.name != at.source.name:
            repeats.setdefault(first, []).append(at)
        else:
            result.append(one)
    return tuple(one._replace(repeats=tuple(repeats.get(n, ()))) for n, one in enumerate(result))


def _home(one: Reported) -> Span:
    """A finding about a file without text, such as authkey, belongs to the configuration that it notes."""
    at, notes = one.finding.at, one.finding.notes
    return notes[0].at if notes and not at.source.data else at


def _upgrades(findings: Iterable[Reported]) -> Iterator[Shown]:
    """One finding for each file for an older release, with all that the current one says about it."""

    by_file: dict[tuple[str, str], list[Reported]] = {}
    for one in findings:
        by_file.setdefault((_home(one).source.name, older(one).old), []).append(one)
    for group in by_file.values():
        words = older(group[0])
        blocking = [one for one in group if one.finding.blocks]
        first, *others = blocking or sorted(group, key=lambda one: -one.severity)
        verb = "would reject this file" if blocking else "would not work the same"
        finding = Finding(
            f"{words.new} {verb}: {first.finding.message}",
            first.finding.at,
            tuple(Note(one.finding.at, one.finding.message) for one in others[:_FOLD_NAMED]),
            why=f"this matters only if the nodes run {words.new}, or are going to",
            blocks=first.finding.blocks,
            fix=guided(f"to see what has to change for {words.new}: {words.details}"),
            data=first.finding.data,
        )
        severity = max(one.severity for one in group)
        covered = tuple(one for one in group if one is not first)
        yield Shown(first._replace(severity=severity, finding=finding), covered)


def covers(cover: Reported, one: Reported) -> bool:
    """Returns whether the first finding says all that the second one does."""
    rule = rule_of(cover.code)
    said = rule is not None and one.within(rule.covers) and _no_worse(one, cover)
    return said and _says_no_more(one.finding, cover.finding)


def _parents(found: Sequence[Reported]) -> dict[int, int]:
    """Which finding covers which: from the position of the covered one to that of the other."""
    parents: dict[int, int] = {}
    candidates: dict[tuple[str, ...], _Candidates] = {}
    for number, cover in enumerate(found):
        rule = rule_of(cover.code)
        if rule is None or not rule.covers:
            continue
        if rule.covers not in candidates:
            candidates[rule.covers] = _Candidates(found, rule.covers)
        for other in dict.fromkeys(candidates[rule.covers].of(cover)):
            if (
                other not in parents
                and _says_no_more(found[other].finding, cover.finding)
                and _no_worse(found[other], cover)
                and _top(number, parents) != other
            ):
                parents[other] = number
    return parents


class _Candidates:
    """The findings of some codes, by file and by what they are about: a file can have thousands."""

    def __init__(self, found: Sequence[Reported], codes: tuple[str, ...]) -> None:
        self.by_thing: dict[tuple[str, Thing | None], list[int]] = {}
        for number, one in enumerate(found):
            if one.within(codes):
                for thing in (None, *(one.finding.about or (_ANYTHING,))):
                    self.by_thing.setdefault((one.finding.at.source.name, thing), []).append(number)

    def of(self, cover: Reported) -> Iterator[int]:
        """The candidates in the files of this finding that are about the same things. A finding without
        things fits all of them."""
        finding = cover.finding
        things = (*finding.about, _ANYTHING) if finding.about else (None,)
        for name in {at.source.name for at in (finding.at, *(note.at for note in finding.notes))}:
            for thing in things:
                yield from self.by_thing.get((name, thing), ())


def _says_no_more(one: Finding, cover: Finding) -> bool:
    """A finding that is also about other resources must stay visible, unless both are about the same
    option: then it is the same defect."""
    mine, its = set(one.about), set(cover.about)
    return not its or mine <= its or any(thing.kind is Kind.OPTION for thing in mine & its)


def _no_worse(one: Reported, cover: Reported) -> bool:
    """A finding that is worse than the one that would cover it must stay visible. So must one of
    the same rule that is about more."""
    blocks = one.finding.blocks is not None and cover.finding.blocks is None
    more = one.code == cover.code and set(one.finding.about) > set(cover.finding.about)
    return one.severity <= cover.severity and not blocks and not more


def _top(number: int, parents: dict[int, int]) -> int:
    while number in parents:
        number = parents[number]
    return number


def _with_obsolete_together(findings: Iterable[Shown]) -> Iterator[Shown]:
    shown = tuple(findings)
    groups: dict[tuple[str, str], list[Shown]] = {}
    for one in shown:
        data = one.reported.finding.data
        if isinstance(data, Obsolete):
            groups.setdefault((one.reported.finding.at.source.name, data.program), []).append(one)
    for one in shown:
        data = one.reported.finding.data
        if not isinstance(data, Obsolete):
            yield one
            continue
        group = groups[one.reported.finding.at.source.name, data.program]
        if len(group) == 1:
            yield one
        elif group[0] is one:
            yield _together(group)


def _together(group: Sequence[Shown]) -> Shown:
    found = [one.reported for one in group]
    settings = [one.finding.data for one in found if isinstance(one.finding.data, Obsolete)]
    program, since = settings[0].program, max((setting.since for setting in settings), key=release)
    names = ", ".join(
        f"{setting.setting} (line {one.finding.at.line})"
        for setting, one in zip(settings, found, strict=True)
    )
    first = found[0]
    text = first.finding.at.source.text
    old = (
        program == "corosync"
        and sum(release(setting.since) >= (3,) for setting in settings) > 1
        and not any(word in text for word in NEW_WORDS)
    )
    finding = Finding(
        f"{len(found)} settings have no effect since {program} {since}: {names}",
        first.finding.at,
        blocks=next((one.finding.blocks for one in found if one.finding.blocks), None),
        fix=_all_fixes(found),
    )
    severity = max(one.severity for one in found)
    covered = (*found[1:], *(other for one in group for other in one.covered))
    return Shown(first._replace(severity=severity, finding=finding), covered, old)


def _all_fixes(findings: Iterable[Reported]) -> Fix | None:
    """One fix for all that can be fixed."""
    fixes = [one.finding.fix for one in findings if one.finding.fix and one.finding.fix.edits]
    if not fixes:
        return None
    safe = all(fix.applicability is Applicability.SAFE for fix in fixes)
    return Fix(
        "; ".join(dict.fromkeys(fix.title for fix in fixes)),
        tuple(edit for fix in fixes for edit in fix.edits),
        Applicability.SAFE if safe else Applicability.UNSAFE,
    )


# Files that were written for corosync 2 or Pacemaker 1. What only newer releases object to is true,
# but would bury the other findings of a folder. Formats for machines keep all of it.

_OLDER_NAMED = 3


class Older(NamedTuple):
    """The words for an older release and its successor."""

    old: str
    new: str
    details: str
    """The option that shows each finding."""
    intended: str = ""


_WORDS = {
    "corosync": Older(
        "corosync 2",
        "corosync 3",
        "--target corosync=3.1",
        "; if that is intended: --target corosync=2.4",
    ),
    "pacemaker": Older("Pacemaker 1", "Pacemaker 2", "-v"),
}


def older(one: Reported) -> Older:
    """For a finding with `upgrade`."""
    return _WORDS[_program(one)]


def _program(one: Reported) -> str:
    return one.finding.data.program if isinstance(one.finding.data, Dated) else "corosync"


def marked(findings: Sequence[Reported], targets: Targets, *, least: int) -> tuple[Reported, ...]:
    """With `upgrade` for what was right in the release that a file in its folder was evidently
    written for, unless the user has chosen one.
    `least`: so many findings are worth combining."""

    def key(one: Reported) -> tuple[str, str]:
        return os.path.dirname(one.finding.at.source.name), _program(one)

    proven = {
        key(one)
        for one in findings
        if one.upgrade or (isinstance(one.finding.data, Dated) and one.finding.data.proof)
    }

    def is_dated(one: Reported) -> bool:
        dated = isinstance(one.finding.data, Dated) and one.severity > Severity.INFO
        chosen = getattr(targets, _program(one)).origin == "chosen"
        return one.upgrade or (dated and key(one) in proven and not chosen)

    numbers = Counter(map(_program, filter(is_dated, findings)))
    return tuple(
        one._replace(upgrade=True) if is_dated(one) and numbers[_program(one)] >= least else one
        for one in findings
    )


def without_dated(
    findings: Sequence[Reported], targets: Targets
) -> tuple[tuple[Reported, ...], str]:
    """For files that do not count: their other findings, and one line instead of these, if any."""
    every = marked(findings, targets, least=1)
    dated = [one for one in every if one.upgrade and one.severity > Severity.INFO]
    if not dated:
        return every, ""
    paths = list(dict.fromkeys(printable(one.finding.at.source.name) for one in dated))
    releases = " or ".join(dict.fromkeys(older(one).old for one in dated))
    return tuple(one for one in every if not one.upgrade), (
        f"written for {releases}: {listed(paths, _OLDER_NAMED)};"
        f" -v shows {plural(len(dated), 'finding')} for newer releases"
    )
