"""Runs the rules on each reading of a group of inputs. Most have one. A template has one for each sample
rendering, and a file that looks like one for corosync 2 has one for each release."""

from __future__ import annotations

from hadoctor.engine.ignored import without_ignored
from hadoctor.engine.run import Results, RuleRunner
from hadoctor.engine.upgrade_marks import run_for_its_release
from hadoctor.facts import Unknown
from hadoctor.facts.groups import Group
from hadoctor.facts.subject import Certainty
from hadoctor.facts.templates import Template
from hadoctor.finding import Severity


def run_on_readings(runner: RuleRunner, group: Group) -> Results:
    """Returns the combined results of all readings, without the ignored findings."""
    first = group.members[0]
    template = first.facts.get(Template)
    if isinstance(template, Unknown):
        results = run_for_its_release(runner, group)
    elif group.scope == first.scope:
        from hadoctor.engine.templates import run_on_template

        results = run_on_template(runner, group, template)
    else:
        results = Results()  # A template is not compared with other files.
    results.findings = without_ignored(results.findings, group, runner.settings)
    # An example gets one notice instead: see `release_notices`.
    if first.certainty is not Certainty.EXAMPLE:
        results.findings = [
            runner.settings.apply_to(reported.with_severity(Severity.INFO))
            if reported.upgrade
            else reported
            for reported in results.findings
        ]
    return results
