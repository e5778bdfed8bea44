"""Finds out whether a fragment or an example is valid for another release than the one it was checked for.

One release for the whole file is not enough here: a guide may show the commands of several."""

from __future__ import annotations

from hadoctor.defect import EffectiveInPacemaker1, ForNewerRelease, ForOlderRelease
from hadoctor.engine.readings import run_on_readings
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.run import RuleRunner
from hadoctor.engine.settings import Settings
from hadoctor.facts.groups import Group, group_subjects
from hadoctor.facts.subject import COROSYNC, VERDICT, Subject
from hadoctor.finding import Reported, Severity
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.target import Targets

_STACK_GENERATIONS = (
    "corosync=2.4 pacemaker=2.0 crmsh=4.4 pcs=0.9",
    "corosync=3.0 pacemaker=2.1 crmsh=4.6 pcs=0.10",
    "corosync=3.1.10 pacemaker=2.1.11 crmsh=4.6 pcs=0.11",
    "corosync=3.1.10 pacemaker=3.0 crmsh=5 pcs=0.12",
)


class OtherReleases:
    """Checks files for other releases, each at most once."""

    def __init__(self, rules: RuleSelection, targets: Targets, settings: Settings) -> None:
        self._rules, self._targets, self._settings = rules, targets, settings
        self._cache: dict[tuple[str, Targets], list[Reported] | None] = {}

    def accept(
        self, reported: Reported, findings: list[Reported], subject: Subject, group: Group
    ) -> bool:
        """Returns whether the user has not chosen a release, and a known one has neither this finding nor a
        further error in the same command or corosync.conf."""
        if group.scope == VERDICT:
            return False  # Only the installed scheduler can be asked.
        first, targets = group.members[0], self._targets
        is_conf = first.scope == COROSYNC
        programs = ("corosync",) if is_conf else ("pacemaker", "crmsh", "pcs")
        if any(getattr(targets, program).origin == "chosen" for program in programs):
            return False
        # This also covers corosync 1 and Pacemaker 1, which cannot be chosen as targets.
        if reported.upgrade or isinstance(reported.finding.data, ForOlderRelease | ForNewerRelease):
            return True
        if isinstance(reported.finding.data, EffectiveInPacemaker1):
            return any(other.finding.data == ForOlderRelease("pacemaker") for other in findings)
        # The other releases are only tried on this one file.
        if any(member.input.path != subject.input.path for member in group.members):
            return False
        at = reported.finding.at
        source = first.source if is_conf else None
        block = original_span(source.span(0, len(source.data))) if source else logical_line(at)
        known = {other.finding.at.start for other in findings if other.severity is Severity.ERROR}

        def is_objection(other: Reported) -> bool:
            start = other.finding.at.start
            if start == at.start:
                return other.severity is Severity.ERROR or (
                    other.code == reported.code and other.severity > Severity.INFO
                )
            is_new_error = other.severity is Severity.ERROR and start not in known
            return is_new_error and block.start <= start <= block.end

        for releases in _STACK_GENERATIONS:
            for program, _, release in (word.partition("=") for word in releases.split()):
                targets = targets.with_(program, release)
            key = subject.input.path, targets
            if key not in self._cache:
                self._cache[key] = self._findings_for(subject, targets)
            others = self._cache[key]
            if others is not None and not any(map(is_objection, others)):
                return True
        return False

    def _findings_for(self, subject: Subject, targets: Targets) -> list[Reported] | None:
        """Returns the findings in a file for some releases; None if it cannot be read for them."""
        again = subject.reread(targets) if subject.reread else None
        if not isinstance(again, Subject):
            return None
        parts = (again, *again.parts)
        runner = RuleRunner(self._rules, self._settings, parts)
        return [
            reported
            for group in group_subjects(parts, self._settings.platform)
            if isinstance(group, Group)
            for reported in run_on_readings(runner, group).findings
        ]


def logical_line(at: Span) -> Span:
    """Returns the line of a place, with the lines that backslashes join to it."""
    source, first, last = at.source, at.line, at.line
    while first > 1 and source.line_bytes(first - 1).rstrip().endswith(b"\\"):
        first -= 1
    while last < len(source.line_starts) and source.line_bytes(last).rstrip().endswith(b"\\"):
        last += 1
    end = source.line_starts[last - 1] + len(source.line_bytes(last))
    return source.span(source.line_starts[first - 1], end)
