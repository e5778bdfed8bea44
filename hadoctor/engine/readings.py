"""Runs the rules on each reading of a group of inputs. Most have one. A template has one for each sample
rendering, and a file for corosync 2 is also read as corosync 3 would."""

from __future__ import annotations

from hadoctor.engine.corosync_2 import run_for_both_releases, with_upgrades_as_infos
from hadoctor.engine.ignored import without_ignored
from hadoctor.engine.pacemaker_1 import with_newer_only_marked
from hadoctor.engine.run import Results, RuleRunner
from hadoctor.facts import Unknown
from hadoctor.facts.groups import Group
from hadoctor.facts.subject import Certainty
from hadoctor.facts.templates import Template


def run_on_readings(runner: RuleRunner, group: Group) -> Results:
    """Returns the combined results of all readings, without the ignored findings."""
    first = group.members[0]
    template = first.facts.get(Template)
    if isinstance(template, Unknown):
        results = run_for_both_releases(runner, group)
    elif group.scope == first.scope:
        from hadoctor.engine.templates import run_on_template

        results = run_on_template(runner, group, template)
    else:
        results = Results()  # A template is not compared with other files.
    results.findings = without_ignored(results.findings, group, runner.settings)
    results.findings = with_newer_only_marked(results.findings, first)
    # An example gets one notice instead: see `release_notices`.
    if first.certainty is not Certainty.EXAMPLE:
        results.findings = with_upgrades_as_infos(results.findings, runner.settings)
    return results
