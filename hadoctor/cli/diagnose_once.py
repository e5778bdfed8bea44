"""Runs a plain `hadoctor diagnose`: it shows one diagnosis with the possible repairs, and exits."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING, NoReturn

from hadoctor.cli.collector import Collector
from hadoctor.cli.diagnose_compare import read_saved_facts, with_comparisons
from hadoctor.cli.exit import say
from hadoctor.cli.exit_code import exit_code
from hadoctor.cli.options import Options
from hadoctor.cli.output import print_gaps, write_outputs, write_report
from hadoctor.cli.progress import showing_progress
from hadoctor.cli.report_options import parse_outputs
from hadoctor.diagnosis.run import Diagnosis, KnownRemedy
from hadoctor.finding import Severity
from hadoctor.report import DIAGNOSIS_FORMATS, JSON_SUMMARY

if TYPE_CHECKING:
    from hadoctor.engine import Report


def run_diagnose(
    options: Options,
    on: Sequence[str] | None = None,
    bundles: Sequence[str] = (),
    compare: str | None = None,
) -> NoReturn:
    if on is None:
        _diagnose(options, on, bundles, compare)
    from hadoctor.collect.remote.kept_agents import KEPT_AGENTS

    with KEPT_AGENTS.keeping():
        _diagnose(options, on, bundles, compare)


def _diagnose(
    options: Options, on: Sequence[str] | None, bundles: Sequence[str], compare: str | None
) -> NoReturn:
    destinations = parse_outputs(options, DIAGNOSIS_FORMATS)
    collector = Collector(options, on, bundles, account=True)
    if compare is None:
        diagnosis = collector.poll(progress=True)
    else:
        saved = read_saved_facts(compare)
        diagnosis = with_comparisons(collector.poll(progress=True, thorough=True), compare, saved)
    formats = {options.format, *(destination.format for destination in destinations)}
    if not bundles and (
        formats & {"human", "html", "json", "json-lines", JSON_SUMMARY} or options.open
    ):
        diagnosis = diagnosis._replace(
            remedies=possible_remedies(diagnosis, collector), has_looked_for_remedies=True
        )
    write_report(diagnosis, options, sys.stdout)
    report = diagnosis.report
    if report.coverage and options.format != "human":
        for line in report.coverage.caveats:
            say(line)
    print_gaps(report, options)
    write_outputs(diagnosis, options, destinations)
    # The exit code of a plugin is the state in its line.
    if bundles and options.format != "nagios":
        report = _without_expected_gaps(report)
    sys.exit(exit_code(report, options))


def _without_expected_gaps(report: Report) -> Report:
    """Returns the report without the gaps (parts of a node's state that could not be checked) that some
    bundle tools always leave, so that these do not change the exit code."""
    from hadoctor.facts.node.gaps import NOT_COLLECTED, ClusterPart

    optional = ClusterPart.MEMBERSHIP, ClusterPart.QUORUM, ClusterPart.FENCING
    # `unseen` lists the gaps. Each is a tuple, and contains `NOT_COLLECTED` if that is its reason.
    unseen = (gap for gap in report.unseen if gap.part not in optional or NOT_COLLECTED not in gap)
    return report._replace(unseen=tuple(unseen))


def possible_remedies(diagnosis: Diagnosis, collector: Collector) -> tuple[KnownRemedy, ...]:
    """Returns what --fix could do. There is nothing if there are only warnings about deliberate
    choices, as planning takes time."""
    from hadoctor.diagnosis.urgency import may_be_deliberate

    report = diagnosis.report
    problems = [reported for reported in report.findings if reported.severity > Severity.INFO]
    if all(map(may_be_deliberate, problems)) and report.count(Severity.ERROR) == 0:
        return ()
    if not (diagnosis.snapshots.is_local_only or diagnosis.snapshots.ssh_results):
        return ()
    from hadoctor.repair.offer import known_remedies, offered_repairs

    with showing_progress("looking for repairs"):
        return known_remedies(offered_repairs(diagnosis, collector.rules, collector.settings))
