"""`hadoctor diagnose --watch` diagnoses until it is interrupted, and shows what changes."""

from __future__ import annotations

import gc
import sys
import time
from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NoReturn

from hadoctor.cli.collector import Collector
from hadoctor.cli.exit import Exit
from hadoctor.cli.exit_code import exit_code
from hadoctor.cli.options import Options
from hadoctor.cli.output import write_outputs, write_report
from hadoctor.cli.report_options import parse_outputs
from hadoctor.diagnosis.health import HealthStatus, judge_health
from hadoctor.engine import Report
from hadoctor.finding import Severity
from hadoctor.report import DIAGNOSIS_FORMATS
from hadoctor.report.gaps import unchecked_by_node
from hadoctor.report.health import describe_unexamined, describe_verdict
from hadoctor.report.text import printable

WATCH_INTERVAL = 5.0
MAX_CHANGES_SHOWN = 8
"""How many changes stay on the screen."""
CLEAR_SCREEN = "\033[H\033[2J"

FindingTexts = Mapping[object, str]
"""The text of each finding, by a key that stays the same from one diagnosis to the next."""


def run_watch(options: Options, on: Sequence[str] | None, interval: float) -> NoReturn:
    """Diagnoses every `interval` seconds until Ctrl-C, and ends with the exit code of the last
    diagnosis."""
    collector = Collector(options, on, account=True)
    destinations = parse_outputs(options, DIAGNOSIS_FORMATS)
    human = options.format == "human"
    redraw = human and sys.stdout.isatty()
    history: deque[str] = deque(maxlen=MAX_CHANGES_SHOWN)
    previous: FindingTexts | None = None
    code = Exit.INPUT
    # `main` has turned the garbage collector off. A short run does not need it, but this one can take hours.
    gc.enable()
    with suppress(KeyboardInterrupt):
        while True:
            try:
                diagnosis = collector.poll(progress=True)
            except SystemExit as ended:
                # No node answers, and `poll_all_nodes` has printed why. If an earlier poll has worked, the
                # nodes may just be rebooting, so keep watching.
                if previous is None or ended.code != Exit.INPUT:
                    raise
                code = Exit.INPUT
                time.sleep(interval)
                continue
            report = diagnosis.report
            code, clock = exit_code(report, options), time.strftime("%H:%M:%S")
            current = _finding_texts(report, infos=options.verbose or not human)
            changes = (
                []
                if previous is None
                else [f"{clock} {change}" for change in _describe_changes(previous, current)]
            )
            history += changes
            if redraw:
                print(CLEAR_SCREEN, end="")
                write_report(diagnosis, options, sys.stdout)
                print("", *history, f"{clock} next check in {interval:g} s; Ctrl-C ends", sep="\n")
            elif previous is None or changes:
                if human and changes:
                    print("", *changes, sep="\n")
                write_report(diagnosis, options, sys.stdout)
            sys.stdout.flush()
            write_outputs(diagnosis, options, destinations)
            previous = current
            time.sleep(interval)
    sys.exit(code)


def _finding_texts(report: Report, *, infos: bool) -> FindingTexts:
    """Returns the text of each finding. Its key is the rule, the severity, the nodes that have the defect
    (`on`), and the affected things (`about`). The message is not part of the key, as it contains counters and
    times."""
    texts: dict[object, str] = {
        (reported.code, reported.severity, reported.on, reported.finding.about): str(reported)
        for reported in report.findings
        if infos or reported.severity > Severity.INFO
    }
    if report.unseen:
        parts = frozenset((gap.node, gap.part) for gap in report.unseen)
        texts[parts] = "; ".join(unchecked_by_node(report.unseen))
    if report.coverage:
        verdict = judge_health(report)
        if verdict.status is not HealthStatus.HEALTHY and not verdict.has_findings:
            texts[verdict.status] = describe_verdict(verdict)[1]
        if unchecked := describe_unexamined(verdict):
            texts[verdict.unexamined, verdict.unproven] = unchecked
    return texts


def _describe_changes(previous: FindingTexts, current: FindingTexts) -> Iterator[str]:
    yield from (f"gone: {printable(text)}" for key, text in previous.items() if key not in current)
    yield from (f"new:  {printable(text)}" for key, text in current.items() if key not in previous)
