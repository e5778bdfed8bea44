"""Weighs the findings about fragments and examples: a finding is only as certain as its input."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.defect import ForOlderRelease
from hadoctor.engine.duplicates import deduplicate
from hadoctor.engine.other_releases import OtherReleases
from hadoctor.engine.partial_texts import PartialTexts, is_local, paths_of
from hadoctor.engine.registry import RuleSelection, rule_of
from hadoctor.engine.settings import Settings
from hadoctor.facts.groups import Group
from hadoctor.facts.pacemaker_file import UndefinedName
from hadoctor.facts.subject import Certainty, Subject
from hadoctor.finding import Finding, FindingKind, Occurrence, Reported, Severity, guided
from hadoctor.target import Targets

_TRANSIENT_STATE_RULES = frozenset({"CON002", "PCM004", "PCM005", "RES007", "RES022"})
"""The rules about leftovers and unfinished work. A guide shows such states on purpose, and so does a script
that only operates a cluster."""
_LOCAL_IN_0_3 = frozenset(
    """
    CON001 CON005 CON006 CON007 CON008 CON009 CON012 CON013 CON160 CON161 CON162 CON164 CON180 CON181
    COR002 COR003 COR004 COR005 COR006 COR007 COR010 COR011 COR012 COR014 COR015 COR018 COR019 COR020
    COR023 COR025 COR026 COR030 COR038 FEN003 FEN014 FEN039 FEN040 FEN042 NET018 OPS002 OPS004 OPS005
    OPS007 OPS008 OPS013 OPS160 PCM001 PCM002 PCM003 PCM007 PCM011 PCM012 PCM016 PCM019 PCM021 PCM022
    PCM023 PCM025 PCM026 PCM270 PCM271 RES001 RES002 RES003 RES004 RES005 RES010 RES012 RES013 RES018
    RES019 RES034 RES037 RES039 RES040 RES041 SAP001 SAP004 SAP005 SEC009 SEC015
    """.split()
)
"""The built-in rules whose findings could stay errors in release 0.3. This list must not grow, or a pipeline
that fails only on errors would begin to fail."""
_NOT_DEFINED_HERE = "another file or the cluster may define it"
_UNLESS_OTHER_RELEASE = "unless it is for another release"


class Weighed(NamedTuple):
    """The findings of a group, after weighing."""

    kept: list[Reported]
    accepted_by_other_release: list[Reported]


class Weigher:
    """Weighs findings by the certainty of their inputs. `neighbours` are the files of another run."""

    def __init__(
        self,
        subjects: Sequence[Subject],
        rules: RuleSelection,
        targets: Targets,
        settings: Settings,
        neighbours: Sequence[Subject] = (),
    ) -> None:
        self._texts = PartialTexts((*subjects, *neighbours))
        self._settings = settings
        self._other_releases = OtherReleases(rules, targets, settings)
        self._uncertain = {
            subject.input.path: subject
            for subject in subjects
            if subject.certainty is not Certainty.WHOLE
        }

    def weigh(self, findings: list[Reported], group: Group) -> Weighed:
        """Drops the findings of a group that its text may show on purpose, and lowers those that may not
        hold."""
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
            else:
                kept.append(self._weighed(reported, findings, subject, group))
        return Weighed(kept, accepted)

    def _least_certain_input(self, finding: Finding) -> Subject | None:
        """Returns None if all inputs of the finding are used as they are."""
        paths = sorted(paths_of(finding))
        subjects = (self._uncertain[path] for path in paths if path in self._uncertain)
        return min(subjects, key=lambda subject: subject.certainty, default=None)

    def _weighed(
        self, reported: Reported, findings: list[Reported], subject: Subject, group: Group
    ) -> Reported:
        """Returns a mistake that may not hold as advice, and an error that may not hold as a warning."""
        is_error = reported.severity is Severity.ERROR
        holds = reported.kind is FindingKind.MISTAKE and self._texts.holds(
            reported, subject.certainty, group
        )
        stays_error = _was_error_in_0_3(reported, subject.certainty) or (
            holds and not self._settings.only_local_errors
        )
        remark = ""
        if (
            (holds or (is_error and stays_error))
            and subject.certainty is not Certainty.EXAMPLE
            and self._other_releases.accept(reported, findings, subject, group)
        ):
            holds, stays_error, remark = False, False, _UNLESS_OTHER_RELEASE
        elif not holds and isinstance(reported.finding.data, UndefinedName):
            remark = _NOT_DEFINED_HERE
        finding = reported.finding
        if remark:
            finding = finding._replace(message=f"{finding.message} ({remark})")
        chosen = self._settings.chosen_severity(reported)
        if not holds and chosen is not Severity.ERROR:
            finding = finding._replace(kind=FindingKind.ADVICE)
        if not is_error or stays_error:
            return reported._replace(finding=finding)
        return reported._replace(severity=chosen or Severity.WARNING, finding=finding, guessed=True)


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
        yield first._replace(finding=finding, upgrade=False).with_severity(Severity.INFO)


def _was_error_in_0_3(reported: Reported, certainty: Certainty) -> bool:
    rule = rule_of(reported.code)
    is_site_rule = rule is None or not rule.since
    return (is_site_rule or reported.code in _LOCAL_IN_0_3) and is_local(reported, certainty)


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
        and len(paths_of(reported.finding)) == 1
    )
