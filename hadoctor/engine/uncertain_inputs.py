"""Weighs the findings about fragments and examples: a finding is only as certain as its input."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.defect import EffectiveInPacemaker1, ForNewerRelease, ForOlderRelease, RemovedFromPcs
from hadoctor.engine.duplicates import deduplicate
from hadoctor.engine.partial_texts import PartialTexts, paths_of
from hadoctor.engine.readings import run_on_readings
from hadoctor.engine.registry import RuleSelection, has_trait
from hadoctor.engine.run import RuleRunner
from hadoctor.engine.settings import Settings
from hadoctor.facts.groups import Group, group_subjects
from hadoctor.facts.pacemaker_file import UndefinedName
from hadoctor.facts.script_commands import CommandList
from hadoctor.facts.subject import COROSYNC, VERDICT, Certainty, Subject
from hadoctor.finding import Finding, FindingKind, Occurrence, Reported, Severity, guided
from hadoctor.rule import Trait
from hadoctor.source import Source
from hadoctor.syntax.derived import original_span
from hadoctor.target import Targets

_NOT_DEFINED_HERE = "another file or the cluster may define it"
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
        settings: Settings,
        unread_additions: Sequence[Source],
    ) -> None:
        self._texts = PartialTexts(subjects, unread_additions)
        self._rules, self._settings = rules, settings
        self._by_release: dict[tuple[str, Targets], list[Reported] | None] = {}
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
                continue
            commands = self._texts.index.commands_of(group.members[0])
            if _is_intended(reported, subject, commands) or _repeats_typo(
                reported, findings, subject, commands
            ):
                continue
            if self._texts.turns_fencing_on_elsewhere(reported, subject):
                lowered = reported.with_severity(Severity.INFO)
                kept.append(self._settings.apply_to(lowered))
            elif (
                subject.certainty is Certainty.EXAMPLE
                and reported.severity > Severity.INFO
                and len(paths_of(reported.finding)) == 1
                and self._depends_on_release(reported, findings, subject, group)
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
        """Returns a mistake that may not hold as advice, and advice as a warning at most."""
        holds = reported.kind is FindingKind.MISTAKE and self._texts.holds(
            reported, subject.certainty, group
        )
        remark = ""
        if (
            holds
            and subject.certainty is not Certainty.EXAMPLE
            and self._depends_on_release(reported, findings, subject, group)
        ):
            holds, remark = False, _UNLESS_OTHER_RELEASE
        elif not holds and isinstance(reported.finding.data, UndefinedName):
            remark = _NOT_DEFINED_HERE
        finding = reported.finding
        if remark:
            finding = finding._replace(message=f"{finding.message} ({remark})")
        chosen = self._settings.chosen_severity(reported)
        if not holds and chosen is not Severity.ERROR:
            finding = finding._replace(kind=FindingKind.ADVICE)
        if holds or reported.severity is not Severity.ERROR:
            return reported._replace(finding=finding)
        return reported._replace(severity=chosen or Severity.WARNING, finding=finding, guessed=True)

    def _depends_on_release(
        self, reported: Reported, findings: list[Reported], subject: Subject, group: Group
    ) -> bool:
        """Returns whether one of `other_targets` has neither this finding nor a further error in the same
        command or corosync.conf."""
        first, at, data = group.members[0], reported.finding.at, reported.finding.data
        other_targets = (subject if first.certainty is Certainty.WHOLE else first).other_targets
        # For a verdict, only the installed scheduler can be asked.
        if not other_targets or group.scope == VERDICT:
            return False
        # The reader has ruled out the older pcs. Only a guide may describe several releases.
        if isinstance(data, RemovedFromPcs):
            return subject.certainty is Certainty.EXAMPLE
        is_for_corosync = isinstance(data, ForOlderRelease) and data.program == "corosync"
        if is_for_corosync and subject.targets and subject.targets.corosync.origin == "chosen":
            return False
        # This also covers corosync 1 and Pacemaker 1, which cannot be chosen as targets.
        if reported.upgrade or isinstance(data, ForOlderRelease | ForNewerRelease):
            return True
        if isinstance(data, EffectiveInPacemaker1):
            signs = ForOlderRelease("pacemaker"), RemovedFromPcs("0.10")
            return any(other.finding.data in signs for other in findings)
        # The other releases are only tried on this one file.
        if any(member.input.path != subject.input.path for member in group.members):
            return False
        if first.scope == COROSYNC and first.source:
            block = original_span(first.source.span(0, len(first.source.data)))
        else:
            block = self._texts.index.commands_of(first).span_at(at)
        known = {other.finding.at.start for other in findings if other.severity is Severity.ERROR}

        def is_objection(other: Reported) -> bool:
            start, is_error = other.finding.at.start, other.severity is Severity.ERROR
            if start == at.start:
                return is_error or (other.code == reported.code and other.severity > Severity.INFO)
            return is_error and start not in known and block.start <= start <= block.end

        answers = (self._findings_for(subject, targets) for targets in other_targets)
        return any(others is not None and not any(map(is_objection, others)) for others in answers)

    def _findings_for(self, subject: Subject, targets: Targets) -> list[Reported] | None:
        """Returns the findings in a file for some releases; None if it cannot be read for them."""
        if (key := (subject.input.path, targets)) not in self._by_release:
            self._by_release[key] = None
            if subject.reread and isinstance(again := subject.reread(targets), Subject):
                parts = (again, *again.parts)
                runner = RuleRunner(self._rules, self._settings, parts)
                self._by_release[key] = [
                    reported
                    for group in group_subjects(parts, self._settings.platform)
                    if isinstance(group, Group)
                    for reported in run_on_readings(runner, group).findings
                ]
        return self._by_release[key]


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


def _is_intended(reported: Reported, subject: Subject, commands: CommandList) -> bool:
    """Returns whether a guide or a script is likely to have on purpose what a finding objects to."""
    is_example = subject.certainty is Certainty.EXAMPLE
    if has_trait(reported, Trait.TRANSIENT_STATE):
        return is_example or not commands.creates_resources
    # There is a note if the clone comes after the constraint. A guide then shows a later step, in which
    # the crm shell updates the constraint, or an independent example.
    return is_example and has_trait(reported, Trait.WRONG_TARGET) and bool(reported.finding.notes)


def _repeats_typo(
    reported: Reported, findings: list[Reported], subject: Subject, commands: CommandList
) -> bool:
    """Returns whether a guide's command lacks a parameter, and has a misspelt one."""
    if (
        not has_trait(reported, Trait.MISSING_PARAMETER)
        or subject.certainty is not Certainty.EXAMPLE
    ):
        return False
    command = commands.span_at(reported.finding.at)
    return any(
        has_trait(other, Trait.UNKNOWN_PARAMETER)
        and other.finding.fix
        and command.start <= other.finding.at.start < command.end
        for other in findings
    )
