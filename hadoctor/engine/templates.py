"""Checks a template: a text with placeholders.

The template itself only gets the finding about its placeholders. All other findings come from its readings:
versions of the text with stand-in values, and with one branch of each condition."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.engine.ignored import without_ignored
from hadoctor.engine.run import Results, RuleRunner
from hadoctor.engine.template_agreement import Agreement
from hadoctor.engine.upgrade_marks import run_for_its_release
from hadoctor.facts.groups import Group, group_subjects
from hadoctor.facts.subject import Input, Subject
from hadoctor.facts.templates import Template


def run_on_template(runner: RuleRunner, group: Group, template: Template) -> Results:
    """Returns the results for a template: its own findings, and those that its readings agree on."""
    # Without subjects, a runner leaves each finding in the text of its reading, where `Agreement` needs it.
    # The findings are moved to the template at the end.
    in_place = RuleRunner(runner.rules, runner.settings, ())
    template_results = _run_on_groups(in_place, [group])
    readings = [_run_on_reading(in_place, reading.subject) for reading in template.readings]
    agreement = Agreement(template)
    if template.literal_subject:
        literal = _run_on_reading(in_place, template.literal_subject).findings
        template_results.findings = [
            agreement.placeholder_finding(reported, literal)
            for reported in template_results.findings
        ]
    findings = (
        *template_results.findings,
        *agreement.findings([reading.findings for reading in readings]),
    )
    total = Results()
    for results in (template_results, *readings):
        total.add(results)
    total.findings = [
        reported._replace(finding=runner.at_original_place(reported.finding, derived=True))
        for reported in findings
    ]
    total.skipped = [skipped for skipped in template_results.skipped if skipped.at]
    total.skipped += agreement.skipped([reading.skipped for reading in readings])
    total.broken = list(dict.fromkeys(total.broken))
    total.passed_count = min((reading.passed_count for reading in readings), default=0)
    return total


def _run_on_reading(runner: RuleRunner, subject: Subject) -> Results:
    subjects = (subject, *subject.parts)
    return _run_on_groups(runner, group_subjects(subjects, runner.settings.platform))


def _run_on_groups(runner: RuleRunner, input_groups: Iterable[Group | Input]) -> Results:
    total = Results()
    for group in input_groups:
        if isinstance(group, Group):
            group_results = run_for_its_release(runner, group)
            group_results.findings = without_ignored(group_results.findings, group, runner.settings)
            total.add(group_results)
    return total
