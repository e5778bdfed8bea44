"""Drops the findings that the settings ignore, or that do not hold in an excerpt or between alternative
steps."""

from __future__ import annotations

from hadoctor.engine.registry import has_trait
from hadoctor.engine.settings import Settings
from hadoctor.facts.groups import Group
from hadoctor.facts.script_commands import CommandList, exclude_each_other
from hadoctor.facts.subject import COROSYNC, Subject
from hadoctor.finding import Reach, Reported, Severity
from hadoctor.rule import Trait
from hadoctor.syntax.derived import original_span


def without_ignored(findings: list[Reported], group: Group, settings: Settings) -> list[Reported]:
    for member in group.members:
        if member.excerpt or member.ignored_rules or member.alternatives:
            commands = CommandList(member.commands)
            findings = [item for item in findings if _applies_to(item, member, commands)]
    return [reported for reported in findings if not settings.ignores(reported)]


def _applies_to(reported: Reported, subject: Subject, commands: CommandList) -> bool:
    """Returns whether a finding holds although its input is an excerpt or has alternatives."""
    code, finding = reported.code, reported.finding
    # The missing lines of crm text or a CIB may be all that makes a program reject the rest.
    needs_rest = finding.reach is Reach.FILE if subject.scope == COROSYNC else finding.blocks
    is_complete = code in subject.complete_for and finding.severity is not Severity.WARNING
    if code in subject.ignored_rules or (subject.excerpt and needs_rest and not is_complete):
        return False
    if not subject.alternatives:
        return True
    places = [original_span(at) for at in (finding.at, *(note.at for note in finding.notes))]
    steps = dict(map(subject.step_at, places))
    # Each file of a role reports its own findings, and cannot rely on a conditional step of another.
    for number, (step, guards) in enumerate(steps.items()):
        if step and step.source.name != subject.input.path and (not number or guards):
            return False
    if not has_trait(reported, Trait.CONTRADICTION):
        return True
    if len(steps) == 1 or not any(steps.values()):
        return not commands.deletes_one_of(places)
    return not (exclude_each_other(steps.values()) or commands.may_be_alternatives(places))
