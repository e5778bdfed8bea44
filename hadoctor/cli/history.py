"""`hadoctor history`: what happened in a cluster, and why."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Sequence
from typing import Annotated, NoReturn

import typer

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.log_input import parse_period, read_logs
from hadoctor.cli.login_scope import opens_logins_with
from hadoctor.cli.options import (
    DEFAULT_OPTIONS,
    AllNodes,
    Color,
    On,
    Open,
    Options,
    Output,
    format_option,
)
from hadoctor.cli.progress import showing_progress
from hadoctor.collect.logs.by_node import Logs
from hadoctor.collect.logs.period import Period
from hadoctor.engine.withholding import withheld_values, without_values
from hadoctor.report.history import FORMATS, render_history
from hadoctor.report.history.report import HistoryReport


@opens_logins_with("all_", "on")
def history(
    inputs: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[INPUT]...",
            show_default=False,
            help="Read these instead of this node's logs: log files (- for standard input),"
            " directories with a subdirectory for each node, support bundles or saved facts.",
        ),
    ] = None,
    since: Annotated[
        str | None,
        typer.Option(
            "--since",
            metavar="TIME",
            help="Only show incidents since this time, such as '2026-12-25 03:00', 'yesterday' or"
            " '2h' (default: 7 days on live nodes, everything in files). A time without an"
            " offset is in the report's time zone.",
        ),
    ] = None,
    until: Annotated[
        str | None,
        typer.Option("--until", metavar="TIME", help="Only show incidents until this time."),
    ] = None,
    all_: AllNodes = False,
    on: On = None,
    incident: Annotated[
        int | None,
        typer.Option(
            "--incident",
            metavar="N",
            min=1,
            help="Show the incident with this number in full (default: the latest).",
        ),
    ] = None,
    format_: Annotated[str, format_option(FORMATS)] = DEFAULT_OPTIONS.format,
    output: Output = None,
    open_: Open = False,
    color: Color = DEFAULT_OPTIONS.color,
    verbose: Annotated[
        bool, typer.Option("-v", "--verbose", help="Show all incidents, with their log lines.")
    ] = False,
) -> None:

    options = Options(
        paths=tuple(inputs or ()),
        format=format_,
        output=tuple(output or ()),
        open=open_,
        color=color,
        verbose=verbose,
    )
    run_history(options, on or ([] if all_ else None), since, until, incident or 0)


_CLUSTER_NODE_PATHS = ("/etc/corosync", "/usr/sbin/corosync", "/var/log/pacemaker")
"""A machine with any of these paths is taken for a cluster node."""


def run_history(
    options: Options,
    on: Sequence[str] | None = None,
    since: str | None = None,
    until: str | None = None,
    incident: int = 0,
) -> NoReturn:
    """Reads the logs, prints their incidents, and exits. `on` has the values of --on, and is empty for
    --all."""
    from hadoctor.cli.output import save_outputs, use_color
    from hadoctor.cli.report_options import parse_outputs

    inputs, verbose = options.paths, options.verbose
    if inputs and on is not None:
        fail("--all and --on check live nodes, and cannot be combined with files", Exit.USAGE)
    destinations = parse_outputs(options, FORMATS)
    period = parse_period(since, until, live=not inputs)
    if not (inputs or on is not None or any(map(os.path.exists, _CLUSTER_NODE_PATHS))):
        fail(
            "this computer is not a cluster node, so specify log files or use --on NODE", Exit.INPUT
        )
    logs = read_logs(inputs, on, period)
    history_report = _find_incidents(logs, period)._replace(chosen_number=incident)
    values = withheld_values((), logs.configurations)
    history_report = without_values(history_report, values)
    count = len(history_report.history.incidents)
    if history_report.chosen_number > count:
        fail(f"there is no incident {incident}: found {count}", Exit.USAGE)
    render_history(
        options.format, history_report, sys.stdout, color=use_color(options.color), verbose=verbose
    )
    sys.stdout.flush()
    if options.open:
        from hadoctor.cli.browser import open_page

        open_page(lambda page: render_history("html", history_report, page))
    read_paths = [*inputs, *logs.files]
    save_outputs(
        destinations,
        lambda name, stream: render_history(name, history_report, stream, verbose=verbose),
        read_paths,
        inputs,
    )
    # Suspicious lines are not enough for the exit code FINDINGS if a log has lost text, as they may then be
    # mere pieces of lines.
    if count or (history_report.history.suspicious_lines and not logs.has_lost_text):
        sys.exit(Exit.FINDINGS)
    sys.exit(Exit.INPUT if logs.incomplete else Exit.CLEAN)


def _find_incidents(logs: Logs, period: Period) -> HistoryReport:
    """Returns the incidents of the period, with notes on gaps in the logs. Ends the program if there is no
    log for the period."""
    from hadoctor.diagnosis.history.period import PeriodNotCoveredError, history_of_period
    from hadoctor.report.history.words import format_time

    if not logs.nodes:
        fail(list(logs.gaps) or "found no log line in this period", Exit.INPUT)
    try:
        with showing_progress("looking for incidents"):
            timeline = history_of_period(logs, period, time.time())
    except PeriodNotCoveredError as error:
        first, last = (
            format_time(timestamp, error.full_history)
            for timestamp in (error.full_history.first, error.full_history.last)
        )
        why = f"found no log line in this period, but some from {first} to {last}"
        fail([why, *logs.gaps], Exit.INPUT)
    gaps = list(logs.gaps)
    if skipped := [span for spans in logs.skipped_periods.values() for span in spans]:
        first = format_time(min(span.first for span in skipped), timeline)
        last = format_time(max(span.last for span in skipped), timeline)
        gaps.append(
            f"the logs have too many events, so incidents between {first} and {last} may be missing;"
            " choose a shorter period, with full dates for --since and --until"
        )
    return HistoryReport(timeline, logs.nodes, gaps)
