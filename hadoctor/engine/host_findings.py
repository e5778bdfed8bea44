"""Runs the rules about hosts in a check of files, and decides which of their findings count.

A comment `# hadoctor: ignore-file[CODE]` in corosync.conf suppresses a finding about the host.
"""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.engine.hook import as_optional
from hadoctor.engine.ignored import without_ignored
from hadoctor.engine.registry import HOST_TOPICS, TIME_SYNC, RuleSelection
from hadoctor.engine.results import Report, empty_report, location_key
from hadoctor.engine.run import Results, RuleRunner
from hadoctor.facts.groups import Group
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.subject import COROSYNC, HOST, SYNTAX, Input, Subject
from hadoctor.finding import Anchor, FindingKind, Reported, Severity, guided
from hadoctor.model.corosync import Corosync


def add_host_results(total: Results, hosts: Sequence[Subject], runner: RuleRunner) -> None:
    """Adds the results for subjects of the scopes HOST, SETUP, KEY and SYNTAX to the others."""
    for host in hosts:
        group = Group(host.scope, host.input.path, (host,), host.facts)
        results = runner.run(group)
        results.findings = without_ignored(results.findings, group, runner.settings)
        if host.scope == HOST:
            in_file = set(map(location_key, total.findings))
            _drop_repeats(total, results, host.input.path)
            _refer_to_diagnose(total, host.input.path, runner.rules)
            results.findings = [
                _about_this_node(item, host, is_in_file=location_key(item) in in_file)
                for item in results.findings
            ]
        elif host.optional_notations:
            results.findings = list(map(as_optional, results.findings))
        # A file never proves that a host is sound, and the rules of a corosync.conf are counted already.
        results.passed_count = 0
        total.add(results)


def _drop_repeats(of_file: Results, of_host: Results, path: str) -> None:
    """Keeps one answer of each rule that has run twice. What fails the file alone also fails it here."""
    failing = {location_key(item) for item in of_file.findings if item.severity > Severity.INFO}
    of_host.findings = [
        item
        for item in of_host.findings
        if item.severity is Severity.ERROR or location_key(item) not in failing
    ]
    replaced = set(map(location_key, of_host.findings))
    of_file.findings = [item for item in of_file.findings if location_key(item) not in replaced]
    codes = of_host.completed_codes | {skip.code for skip in of_host.skipped}
    of_file.skipped = [
        skip for skip in of_file.skipped if skip.input != path or skip.code not in codes
    ]


def _refer_to_diagnose(of_file: Results, path: str, rules: RuleSelection) -> None:
    """Replaces the request for a copy of the node's addresses, which makes no sense on the node itself."""
    codes = {rule.code for rule in rules.of(COROSYNC) if Interfaces in rule.needs.values()}
    # These have run on the host, and so have another reason.
    codes -= {rule.code for rule in rules.of(HOST)}
    of_file.skipped = [
        skip._replace(why="needs 'hadoctor diagnose'")
        if skip.input == path and skip.code in codes and not (skip.at or skip.cut_off)
        else skip
        for skip in of_file.skipped
    ]


def _about_this_node(reported: Reported, host: Subject, *, is_in_file: bool) -> Reported:
    """Returns a finding for the report. It counts if it is an error, or if the file alone shows it too."""
    finding, corosync = reported.finding, host.facts.get(Corosync)
    if finding.fix and finding.fix.edits:
        # `check --fix` does not look at the host.
        finding = finding._replace(fix=guided(finding.fix.title))
    paths = {finding.at.source.name, *(note.at.source.name for note in finding.notes)}
    if host.input.path not in paths and isinstance(corosync, Corosync):
        note = Anchor(corosync.place("nodelist"), "this host is one of these nodes")
        finding = finding._replace(notes=(*finding.notes, note))
    # No clock is synchronised early in a boot, when `check && systemctl start corosync` may run.
    is_about_time = HOST_TOPICS.get(reported.code) == TIME_SYNC
    if is_in_file or (reported.severity is Severity.ERROR and not is_about_time):
        return reported._replace(finding=finding)
    return as_optional(reported._replace(finding=finding._replace(kind=FindingKind.ADVICE)))


def with_host_inputs(report: Report, hosts: Sequence[Subject]) -> Report:
    """Returns the report with the files that set up a host, if they were named, have a finding, or are all
    that was read."""
    optional = report.uncounted or empty_report(report.version, report.targets)
    faulty = {reported.finding.at.source.name for reported in report.findings}
    counted, uncounted = list(report.inputs), list(optional.inputs)
    are_only_inputs = not (counted or uncounted)
    for host in hosts:
        inputs, path = uncounted if host.optional_notations else counted, host.input.path
        is_listed = are_only_inputs or host.search_root is None or path in faulty
        known: Sequence[Input] = inputs
        if host.scope == SYNTAX:
            # Valid syntax alone does not make a file checked.
            is_listed, known = path in faulty, (*counted, *uncounted)
        if host.scope != HOST and is_listed and all(item.path != path for item in known):
            inputs.append(host.input)
    if uncounted or any(reported.finding.is_in_optional_input for reported in report.findings):
        report = report._replace(uncounted=optional._replace(inputs=tuple(uncounted)))
    return report._replace(inputs=tuple(counted))
