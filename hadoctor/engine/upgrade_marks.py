"""Marks what only a newer release than the file's objects to. Such findings stay in the report, because
scripts, baselines and suppressions rely on them. `releases` has decided the file's release."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.defect import EffectiveInPacemaker1, ForOlderRelease
from hadoctor.engine.releases import is_for_corosync_2, is_for_pacemaker_1
from hadoctor.engine.run import Results, RuleRunner
from hadoctor.facts.groups import Group
from hadoctor.facts.input_facts import AsCorosync2, AsCorosync3
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import COROSYNC
from hadoctor.finding import Reported, Severity, guided


def run_for_its_release(runner: RuleRunner, group: Group) -> Results:
    """Runs the rules on a group, and marks the findings that do not hold for its release."""
    results, first = runner.run(group), group.members[0]
    if group.scope != COROSYNC:
        if is_for_pacemaker_1(first):
            results.findings = list(map(_for_pacemaker_1, results.findings))
        if paths := _paths_for_older_pcs(group):
            results.findings = [
                _with_manual_fix(item) if item.finding.at.source.name in paths else item
                for item in results.findings
            ]
    elif isinstance(as_older := first.facts.get(AsCorosync2), AsCorosync2):
        older = runner.run(group._replace(facts=as_older.facts)).findings
        marked = list(_with_upgrades_marked(results.findings, older))
        if not is_for_corosync_2(first):
            # The installed release has overruled the guess, which now only holds back fixes.
            marked = [item._replace(upgrade=False) for item in _with_shared_fixes(marked, older)]
        results.findings = marked
    elif isinstance(as_newer := first.facts.get(AsCorosync3), AsCorosync3):
        newer = runner.run(group._replace(facts=as_newer.facts))
        results.findings = list(_with_upgrades_added(results.findings, newer.findings))
        results.skipped += (skipped for skipped in newer.skipped if skipped.cut_off)
        results.broken += newer.broken
        results.completed_codes |= newer.completed_codes
    return results


def _paths_for_older_pcs(group: Group) -> set[str]:
    """A fix for the installed pcs could break these files on the cluster that they were written for."""
    files = (member.facts.get(PacemakerFile) for member in group.members)
    return {
        file.source.name for file in files if isinstance(file, PacemakerFile) and file.overruled_pcs
    }


def _for_pacemaker_1(reported: Reported) -> Reported:
    """hadoctor has no model of that release, so the rules say which of their findings were right for it."""
    was_right = isinstance(reported.finding.data, ForOlderRelease | EffectiveInPacemaker1)
    if not was_right or reported.severity is Severity.INFO:
        return reported
    finding = reported.finding._replace(data=ForOlderRelease("pacemaker"))
    return _as_upgrade(reported._replace(finding=finding))


def _with_upgrades_marked(
    newer: Sequence[Reported], older: Sequence[Reported]
) -> Iterator[Reported]:
    """Yields the findings of corosync 3, and marks those that corosync 2 does not share."""
    shared = {_place(reported) for reported in older if not _is_for_corosync_1(reported)}
    # The releases may report one fatal mistake in different places.
    fatal_codes = {reported.code for reported in older if reported.finding.blocks}
    for reported in newer:
        holds = _place(reported) in shared or reported.code in fatal_codes
        yield reported if holds else _as_upgrade(reported)


def _with_upgrades_added(
    older: Sequence[Reported], newer: Sequence[Reported]
) -> Iterator[Reported]:
    """Yields the findings of corosync 2, and then those of corosync 3 alone. One that both have is yielded
    once, in the form for corosync 3 if it blocks that release."""
    newer_only = {(_place(reported), reported.finding.message): reported for reported in newer}
    for reported in _with_shared_fixes(older, newer):
        counterpart = newer_only.pop((_place(reported), reported.finding.message), None)
        if _is_for_corosync_1(reported):
            yield _as_upgrade(reported)
        elif counterpart and counterpart.finding.blocks:
            yield _with_manual_fix(counterpart)._replace(upgrade=reported.severity is Severity.INFO)
        else:
            yield reported
    yield from map(_as_upgrade, newer_only.values())


def _with_shared_fixes(
    findings: Sequence[Reported], others: Sequence[Reported]
) -> Iterator[Reported]:
    """Yields the findings. A fix keeps its edits only if the other release has it too."""
    fixes = {other.finding.fix for other in others if not _is_for_corosync_1(other)}
    for reported in findings:
        yield reported if reported.finding.fix in fixes else _with_manual_fix(reported)


def _place(reported: Reported) -> tuple[str, str, int]:
    # Each release has read the key file anew, so files are compared by name.
    return reported.code, reported.finding.at.source.name, reported.finding.at.start


def _is_for_corosync_1(reported: Reported) -> bool:
    """Returns whether a finding of corosync 2 is about something that was right for corosync 1."""
    return isinstance(reported.finding.data, ForOlderRelease)


def _as_upgrade(reported: Reported) -> Reported:
    return _with_manual_fix(reported)._replace(upgrade=True)


def _with_manual_fix(reported: Reported) -> Reported:
    fix = reported.finding.fix
    return reported._replace(finding=reported.finding._replace(fix=fix and guided(fix.title)))
