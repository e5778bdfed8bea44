"""Weighs the findings about fragments and examples: a finding is only as certain as its input."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.defect import ForOlderRelease
from hadoctor.engine.duplicates import deduplicate
from hadoctor.engine.other_releases import OtherReleases
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.settings import Settings
from hadoctor.facts.groups import Group
from hadoctor.facts.subject import Certainty, Subject
from hadoctor.finding import Finding, Occurrence, Reach, Reported, Severity, guided
from hadoctor.source import Span
from hadoctor.target import Targets

_TRANSIENT_STATE_RULES = frozenset({"CON002", "PCM004", "PCM005", "RES007", "RES022"})
"""The rules about leftovers and unfinished work. A guide shows such states on purpose, and so does a script
that only operates a cluster."""
_UNDEFINED_ID_RULES = frozenset({"CON001", "PCM012"})
_SYNTAX_RULES = frozenset({"COR002", "COR003", "COR004", "COR019", "COR038", "PCM001"})
_IF_USED_AS_IS = "if this text is complete and used as it is"
_UNLESS_OTHER_RELEASE = "unless it is for another release"


class Weighed(NamedTuple):
    """The findings of a group, after weighing."""

    kept: list[Reported]
    accepted_by_other_release: list[Reported]


class Weigher:
    """Weighs findings by the certainty of their inputs."""

    def __init__(
        self,
        subjects: Sequence[Subject],
        rules: RuleSelection,
        targets: Targets,
        settings: Settings,
    ) -> None:
        self._settings = settings
        self._other_releases = OtherReleases(rules, targets, settings)
        self._uncertain = {
            subject.input.path: subject
            for subject in subjects
            if subject.certainty is not Certainty.WHOLE
        }

    def weigh(self, findings: list[Reported], group: Group) -> Weighed:
        """Drops the findings of a group that its text may show on purpose, and lowers uncertain errors to
        warnings."""
        if not self._uncertain:
            return Weighed(findings, [])
        kept, accepted = [], []
        for reported in findings:
            subject = self._least_certain_input(reported.finding)
            if subject is None:
                kept.append(reported)
            elif _is_intended(reported, subject):
                continue
            elif _may_be_for_other_release(reported, subject) and self._other_releases.accept(
                reported, findings, subject, group
            ):
                accepted.append(reported)
            elif assumption := self._assumption(reported, findings, subject, group):
                kept.append(self._as_warning(reported, assumption))
            else:
                kept.append(reported)
        return Weighed(kept, accepted)

    def _least_certain_input(self, finding: Finding) -> Subject | None:
        """Returns None if all inputs of the finding are used as they are."""
        paths = sorted(_paths(finding))
        subjects = (self._uncertain[path] for path in paths if path in self._uncertain)
        return min(subjects, key=lambda subject: subject.certainty, default=None)

    def _assumption(
        self, reported: Reported, findings: list[Reported], subject: Subject, group: Group
    ) -> str:
        """Returns the assumption on which an error depends; empty for certain errors and other findings."""
        if reported.severity is not Severity.ERROR:
            return ""
        if len(_paths(reported.finding)) > 1 or not _is_certain(reported, subject.certainty):
            return _IF_USED_AS_IS
        is_example = subject.certainty is Certainty.EXAMPLE
        if not is_example and self._other_releases.accept(reported, findings, subject, group):
            return _UNLESS_OTHER_RELEASE
        return ""

    def _as_warning(self, reported: Reported, assumption: str) -> Reported:
        """Returns the finding as a warning that names the assumption. A severity that the user has chosen
        stays."""
        chosen = not {reported.code, reported.group}.isdisjoint(self._settings.severity)
        finding = reported.finding._replace(message=f"{reported.finding.message} ({assumption})")
        severity = reported.severity if chosen else Severity.WARNING
        return reported._replace(severity=severity, finding=finding, guessed=True)


def release_notices(accepted_by_other_release: Iterable[Reported]) -> Iterator[Reported]:
    """Yields one info finding for each file with text that only some releases accept."""
    by_file: dict[str, list[Reported]] = {}
    for reported in accepted_by_other_release:
        by_file.setdefault(reported.finding.at.source.name, []).append(reported)
    for findings in by_file.values():
        first, *others = deduplicate(findings, ())
        finding = first.finding._replace(
            message=f"{first.finding.message} ({_UNLESS_OTHER_RELEASE})",
            notes=tuple(Occurrence(other.finding.at, other.finding.message) for other in others),
            fix=guided("to check the text for one release, give --target"),
            blocks=None,
            data=None,
        )
        yield first._replace(severity=Severity.INFO, finding=finding, upgrade=False)


def _is_intended(reported: Reported, subject: Subject) -> bool:
    """Returns whether a guide or a script is likely to have on purpose what a finding objects to."""
    is_example = subject.certainty is Certainty.EXAMPLE
    if reported.code in _TRANSIENT_STATE_RULES:
        text = reported.finding.at.source.text
        return is_example or not re.search(r"\bprimitive |\bresource create ", text)
    # CON008 has a note if the clone comes after the constraint. A guide then shows a later step, in which
    # the crm shell updates the constraint, or an independent example.
    return is_example and reported.code == "CON008" and bool(reported.finding.notes)


def _may_be_for_other_release(reported: Reported, subject: Subject) -> bool:
    # The syntax of pcs 0.9 proves that a fragment is for Pacemaker 1.
    is_known_as_old = isinstance(reported.finding.data, ForOlderRelease) and (
        subject.targets is not None and subject.targets.pcs.before("0.10")
    )
    return (
        (subject.certainty is Certainty.EXAMPLE or is_known_as_old)
        and reported.severity > Severity.INFO
        and len(_paths(reported.finding)) == 1
    )


def _is_certain(reported: Reported, certainty: Certainty) -> bool:
    """Returns whether an error holds whatever else is added to a fragment or left out of an example."""
    finding = reported.finding
    if finding.reach is Reach.FILE or reported.code in _UNDEFINED_ID_RULES:
        return False
    if certainty is Certainty.FRAGMENT:
        return finding.reach is Reach.WORD or not _spans_commands(finding)
    # An example may be abridged and have values to replace. That explains neither a wrong word with a known
    # correction, nor statements in one block that contradict each other.
    if finding.reach is Reach.WORD:
        return finding.fix is not None and reported.code not in _SYNTAX_RULES
    is_conflict = finding.reach is Reach.REPORTED_STATEMENTS and bool(finding.notes)
    return is_conflict and not _spans_commands(finding)


def _places(finding: Finding) -> tuple[Span, ...]:
    return finding.at, *(note.at for note in finding.notes)


def _paths(finding: Finding) -> set[str]:
    return {at.source.name for at in _places(finding)}


def _spans_commands(finding: Finding) -> bool:
    """Returns whether another command or block begins between the places of a finding."""
    starts = [at.start for at in _places(finding)]
    # The text extends far enough to include a command at the last place. Its first character is skipped, so
    # that the command at the first place does not match.
    between = finding.at.source.text[min(starts) : max(starts) + len("pcs ")]
    return re.search(r"\b(?:pcs|crm)[ \t(]|```", between[1:]) is not None
