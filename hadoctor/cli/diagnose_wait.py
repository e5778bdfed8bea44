"""`hadoctor diagnose --wait` diagnoses until the cluster is ready for the next step of planned work."""

from __future__ import annotations

import gc
import sys
import time
from collections.abc import Sequence
from typing import NoReturn

from hadoctor import __version__
from hadoctor.cli.collector import Collector
from hadoctor.cli.exit import Exit, say
from hadoctor.cli.options import Options
from hadoctor.cli.output import write_outputs, write_report
from hadoctor.cli.report_options import parse_outputs
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.engine import Report, Wait
from hadoctor.engine.results import empty_report
from hadoctor.engine.withholding import values_of_report, without_values
from hadoctor.facts.node.requests import Requests
from hadoctor.facts.subject import Input
from hadoctor.report import DIAGNOSIS_FORMATS
from hadoctor.report.diagnosis import short_causes
from hadoctor.report.nagios import PluginState, plugin_state
from hadoctor.report.planned_work import wait_lines
from hadoctor.report.terminal import print_text, write_terminal
from hadoctor.report.text import printable
from hadoctor.target import DEFAULT_TARGETS

WAIT_INTERVAL = 2.0


def run_wait(options: Options, on: Sequence[str] | None, limit: float, interval: float) -> NoReturn:
    """Diagnoses until nothing is missing or `limit` seconds have passed, and reports the last diagnosis."""
    destinations = parse_outputs(options, DIAGNOSIS_FORMATS)
    collector = Collector(
        options, on, account=True, for_planned_work=True, also_intrusive=(Requests,)
    )
    # `main` has turned the garbage collector off, which only suits a short run.
    gc.enable()
    result, wait = _wait_until_ready(collector, limit, interval)
    report = (result if isinstance(result, Report) else result.report)._replace(wait=wait)
    result = report if isinstance(result, Report) else result._replace(report=report)
    # For people, the diagnosis only serves to explain what is missing.
    shows_diagnosis = isinstance(result, Diagnosis) and any(
        not unmet.awaits_monitor for unmet in wait.missing
    )
    if options.format != "human" or options.verbose or shows_diagnosis:
        write_report(result, options, sys.stdout)
    if options.format == "human":
        print_text("\n".join(map(printable, wait_lines(report, wait))), sys.stdout)
    elif options.format not in ("json", "json-lines", "nagios"):
        say(list(wait_lines(report, wait)))
    write_outputs(result, options, destinations)
    # The plugin's states OK and UNKNOWN have the same numbers as the exit codes CLEAN and INPUT.
    status = plugin_state(report)
    is_plugin = options.format == "nagios"
    sys.exit(Exit.FINDINGS if status is PluginState.CRITICAL and not is_plugin else int(status))


class _EarlyCauses:
    """Tells a person why the wait lasts, on standard error. A cause that only one diagnosis has is left out,
    because a node that boots passes through many states."""

    def __init__(self, options: Options) -> None:
        self._is_wanted = options.format == "human"
        self._previous: set[object] = set()
        self._shown: set[object] = set()

    def show(self, diagnosis: Diagnosis) -> None:
        if not any(is_current_problem(cause.findings) for cause in diagnosis.report.causes):
            self._previous = set()
            return
        current = short_causes(diagnosis)
        by_key = {(item.reported.code, item.reported.finding.about): item for item in current}
        withheld = values_of_report(diagnosis.report)
        for key, cause in by_key.items():
            if self._is_wanted and key in self._previous - self._shown:
                lines = (
                    without_values(line, withheld) for line in (cause.line, *cause.fix_lines())
                )
                write_terminal(lines, sys.stderr, color=False)
                self._shown.add(key)
        self._previous = {*by_key}


def _wait_until_ready(
    collector: Collector, limit: float, interval: float
) -> tuple[Diagnosis | Report, Wait]:
    """Returns the last diagnosis, or a bare report if no node answered. A check that has begun is finished,
    even after the limit."""
    from hadoctor.cli.all_nodes import NoNodeAnswers
    from hadoctor.diagnosis import wait_conditions

    start, shown, causes = time.monotonic(), "", _EarlyCauses(collector.options)
    steady_since: float | None = None
    primaries: dict[str, list[str]] = {}
    while True:
        began = time.monotonic()
        result: Diagnosis | Report
        try:
            result = diagnosis = collector.poll(progress=True)
        except NoNodeAnswers as error:
            hosts = tuple(Input(host.name, "node", host.why) for host in error.unreachable)
            result = empty_report(__version__, DEFAULT_TARGETS)._replace(inputs=hosts)
            missing = tuple(map(wait_conditions.unreachable_node, error.unreachable))
            unchecked: tuple[str, ...] = ()
        else:
            # What an agent has said about the replicas of another primary no longer counts.
            earlier, primaries = primaries, wait_conditions.primaries(diagnosis.snapshots)
            if steady_since is None or primaries != earlier:
                steady_since = time.monotonic()
            missing = wait_conditions.unmet_conditions(diagnosis, max(0, began - steady_since))
            unchecked = tuple(wait_conditions.unchecked_parts(diagnosis.snapshots))
        waited = time.monotonic() - start
        is_in_vain = isinstance(result, Diagnosis) and wait_conditions.lacks_only_settings(
            result, missing
        )
        if not missing or is_in_vain or waited >= limit:
            return result, Wait(waited, missing, unchecked)
        if not missing[0].awaits_monitor:
            steady_since = None
        if sys.stderr.isatty() and shown != missing[0].condition:
            shown = missing[0].condition
            say(f"waiting: {missing[0].text}")
        if isinstance(result, Diagnosis):
            causes.show(result)
        time.sleep(min(interval, limit - waited))
