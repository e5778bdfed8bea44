"""Decides which inputs of a check may be fixed, fixes them, and replaces their files."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.collect.inputs.local_files import is_local_conf
from hadoctor.collect.inputs.notations import CONF, NOTATIONS, is_template
from hadoctor.collect.probe.local_releases import with_installed_releases
from hadoctor.engine.fix import (
    Confirm,
    Fixed,
    fix,
    make_checker,
    without_unused_suppressions,
)
from hadoctor.engine.registry import RuleSelection, has_trait
from hadoctor.engine.results import Report
from hadoctor.engine.settings import Settings
from hadoctor.engine.withholding import withheld_findings
from hadoctor.facts.node.proxmox_ve import PMXCFS, Proxmox
from hadoctor.facts.subject import Input, Subject, allow_no_edit
from hadoctor.facts.subject_streams import split_optional
from hadoctor.finding import Applicability, Reported, Severity, guided
from hadoctor.rule import Trait
from hadoctor.target import DEFAULT_TARGETS, Targets
from hadoctor.util.safe_write import ChangedError, replace
from hadoctor.util.signals import deferred_signals


class FixOptions(NamedTuple):
    """Which fixes are applied, and whether they are written."""

    allow_unsafe: bool
    preview: bool
    confirm: Confirm | None
    with_infos: bool = False
    """Whether the user has asked for info findings, or for certain rules."""

    @property
    def applicabilities(self) -> frozenset[Applicability]:
        if self.allow_unsafe:
            return frozenset({Applicability.SAFE, Applicability.UNSAFE})
        return frozenset({Applicability.SAFE})


class Preview(NamedTuple):
    """What the fixes would change in a file."""

    path: str
    before: bytes
    after: bytes


TextWriter = Callable[[str, bytes, bytes, str], bool]
"""A function that stores a fixed text. It takes the path, the old text, the new text and its language, and
returns whether it has written the text."""


class Fixer:
    """Applies fixes to subjects (inputs with their facts), and records what it has done."""

    def __init__(
        self, rules: RuleSelection, targets: Targets, settings: Settings, options: FixOptions
    ) -> None:
        self.rules = rules
        self.targets = targets
        self.settings = settings
        self.options = options
        self.changed_kinds: list[str] = []
        """The kind of each text that was changed, or would be in a preview."""
        self.changed_on_proxmox: list[str] = []
        """The paths of the changed files that are a corosync.conf of Proxmox VE."""
        self.failures: list[str] = []
        """A message for each file whose fixes could not be written."""
        self.log: list[str | Preview] = []
        """The previews, and notes that name each fix, or say why it was not applied."""
        self.stdin_text: bytes | None = None
        """The text from standard input, fixed or as it was."""
        self._refused: set[tuple[str, object]] = set()
        """The path and identity of each finding whose fix was refused."""

    def without_refused_fixes(self, report: Report) -> Report:
        """Returns a report that does not offer the fixes that this run has refused."""

        def revised(reported: Reported) -> Reported:
            finding = reported.finding
            if finding.fix and (finding.at.source.name, reported.identity) in self._refused:
                return reported._replace(finding=finding._replace(fix=guided(finding.fix.title)))
            return reported

        # Causes refer to the findings as they are.
        if not self._refused or report.causes:
            return report
        return report._replace(findings=tuple(map(revised, report.findings)))

    def fix_files(self, subjects: Iterable[Subject | Input]) -> Iterator[Subject | Input]:
        """Fixes the subjects, writes the fixes to their files, and yields each subject as it is
        afterwards."""
        for subject in subjects:
            yield self._fix_subject(subject, self._write)

    def fix_stdin(
        self, subjects: Iterable[Subject | Input], data: bytes
    ) -> Iterator[Subject | Input]:
        """Fixes the subjects from standard input and yields them. The fixed text is kept in `stdin_text`."""
        self.stdin_text = data
        for subject in subjects:
            yield self._fix_subject(subject, self._keep_stdin_text)

    def _fix_subject(self, subject: Subject | Input, write: TextWriter) -> Subject | Input:
        """Applies the fixes to one subject, stores them with `write`, and returns the subject as it is
        afterwards."""
        if isinstance(subject, Input) or subject.source is None or subject.saved_facts_path:
            return subject
        # An optional file, such as a document in a directory, is not fixed.
        if not any(split_optional([subject], [])):
            return subject
        path, kind = subject.source.name, subject.input.kind
        data = subject.original_bytes or subject.source.file.data
        if subject.allows_edit is allow_no_edit:
            self.log.append(
                f"{path}: not fixed: hadoctor does not edit pasted output, excerpts, files that"
                " a script fills in, or text that it had to unpack or convert"
            )
            return subject
        fixed = self._fix_text(subject, path, data)
        self.log += self._why_not_fixed(path, fixed)
        self._refused.update((path, reported.identity) for reported in fixed.dropped)
        if fixed.data == data:
            return subject
        if self.options.preview:
            self.log.append(Preview(path, data, fixed.data))
            self.changed_kinds.append(kind)
            return subject
        if _precedes_upgrade(path, self.targets):
            self.failures.append(
                f"{path}: not fixed: the corosync of this machine may not start with the"
                " result; convert a copy, and install it during the upgrade"
            )
            return subject
        if not write(path, data, fixed.data, "template" if is_template(path) else kind):
            return subject
        self.log += _describe_fixes(path, fixed)
        if kind == CONF and _is_of_proxmox(subject, path):
            self.changed_on_proxmox.append(path)
        after = from_bytes(
            path, fixed.data, self.targets, subject.companion_folder, kind, subject.search_root
        )
        if isinstance(after, Input):
            return after
        return after._replace(
            file_kind=subject.file_kind, optional_notations=subject.optional_notations
        )

    def _fix_text(self, subject: Subject, path: str, data: bytes) -> Fixed:
        check = make_checker(
            path,
            self.rules,
            self.targets,
            subject.companion_folder,
            subject.input.kind,
            self.settings,
            subject.optional_notations,
            subject.search_root,
        )
        lowest = Severity.INFO if self._fixes_infos(subject.input.kind) else Severity.WARNING
        fixed = fix(data, check, self.options.applicabilities, self.options.confirm, lowest)
        # Removing a suppression comment that hides nothing is an unsafe fix, as the comment may be needed for
        # another release or platform. It is not done with --ask or --fixable, or in a file that allows only
        # some edits, such as a script.
        if self.options.allow_unsafe and not (
            self.options.confirm or self.settings.fixable or subject.allows_edit
        ):
            fixed = without_unused_suppressions(fixed, check)
        return fixed

    def _fixes_infos(self, kind: str) -> bool:
        """Returns whether info findings are fixed in this kind of text. Many of them modernise a file, which
        then no longer works on an older release. So a release that is only assumed is not enough."""
        programs = NOTATIONS.get(kind, NOTATIONS[CONF]).programs
        return self.options.with_infos or any(
            getattr(self.targets, program).origin == "chosen" for program in programs
        )

    def _why_not_fixed(self, path: str, fixed: Fixed) -> Iterator[str]:
        untried = {reported.identity for reported in fixed.held_back}
        for dropped in withheld_findings(
            [item for item in fixed.dropped if item.identity not in untried]
        ):
            title = dropped.finding.fix and dropped.finding.fix.title
            yield f"{path}: {dropped.code}: not fixed: '{title}' would not help, or cause a new error"
        if held_back := {reported.code for reported in fixed.held_back}:
            yield (
                f"{path}: {', '.join(sorted(held_back))}: not fixed: no lines are removed"
                " until corosync can read all others"
            )

    def _write(self, path: str, before: bytes, after: bytes, kind: str) -> bool:
        """Replaces the file if it still has the content `before`, and returns whether that has worked."""
        try:
            # Even if a signal arrives, a file that was written is counted.
            with deferred_signals():
                replace(path, after, before)
                self.changed_kinds.append(kind)
        except ChangedError:
            self.failures.append(f"{path}: changed by somebody else since it was read; not fixed")
            return False
        except OSError as error:
            self.failures.append(f"{path}: cannot be replaced: {error.strerror or error}")
            return False
        return True

    def _keep_stdin_text(self, _path: str, _before: bytes, after: bytes, kind: str) -> bool:
        self.stdin_text = after
        self.changed_kinds.append(kind)
        return True


def _is_of_proxmox(subject: Subject, path: str) -> bool:
    is_on_a_node = is_local_conf(path) and os.path.exists(PMXCFS)
    return is_on_a_node or subject.facts.get(Proxmox) == Proxmox(present=True)


def _describe_fixes(path: str, fixed: Fixed) -> Iterator[str]:
    """Yields a line for each fix that was applied. It has no line number, as earlier fixes move the lines."""
    names = []
    for reported in withheld_findings([*fixed.applied]):
        if applied := reported.finding.fix:
            is_unsafe = applied.applicability is Applicability.UNSAFE
            is_partial = is_unsafe and has_trait(reported, Trait.FIX_EXCEEDS_FILE)
            claim = "only this file was edited; do the rest yourself" if is_partial else "fixed"
            names.append(f"{reported.code}: {claim}: {applied.title}")
    names += ["fixed: remove an unused suppression"] * fixed.removed_suppressions
    for name, count in Counter(names).items():
        yield f"{path}: {name}" + (f" ({count} times)" if count > 1 else "")


def _precedes_upgrade(path: str, targets: Targets) -> bool:
    """Returns whether `path` is this machine's own corosync.conf, and --target names a distribution whose
    corosync is not known to be installed yet. The running release may then reject the fixed file."""
    if not targets.distribution or not is_local_conf(path):
        return False
    installed = with_installed_releases(DEFAULT_TARGETS).corosync
    return installed.origin != "installed" or installed.name != targets.corosync.name
