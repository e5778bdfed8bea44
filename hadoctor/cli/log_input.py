"""Reads the logs that a command line names, with progress on the terminal."""

from __future__ import annotations

import sys
import time
from collections.abc import Sequence
from functools import partial

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.progress import showing_progress
from hadoctor.collect.logs.by_node import Logs
from hadoctor.collect.logs.files import read_log_files
from hadoctor.collect.logs.period import DEFAULT_LIVE_PERIOD, TIME_EXAMPLES, Period, parse_moment


def parse_period(since: str | None, until: str | None, *, live: bool) -> Period:
    """Returns the period of --since and --until. Ends the program if they are invalid."""
    now = time.time()
    for option, text in (("--since", since), ("--until", until)):
        try:
            # This call only checks the form of the text, so the time zone (0) does not matter.
            parse_moment("now" if text is None else text, now, 0, now)
        except ValueError:
            fail(f"{option} takes a time such as {TIME_EXAMPLES}, not {text!r}", Exit.USAGE)
    period = Period(since or "", until or "", DEFAULT_LIVE_PERIOD if live else 0)
    # The time zone of the logs is not known yet, so the order is only wrong if it is wrong in UTC and in
    # the two extreme zones. A limit of 0 is an open end.
    limits = [period.limits(now, zone * 3600, now) for zone in (-12, 0, 14)]
    if all(0 < last < first for first, last in limits):
        fail("--since is later than --until", Exit.USAGE)
    return period


def read_logs(inputs: Sequence[str], on: Sequence[str] | None, period: Period) -> Logs:
    """Reads the logs from `inputs`, from other nodes, or else from this node. `on` has the values of --on,
    and is empty for --all."""
    return _read_log_files(inputs, period) if inputs else _read_node_logs(on, period)


def _read_log_files(inputs: Sequence[str], period: Period) -> Logs:
    if "-" in inputs and sys.stdin.isatty():
        say("paste, then Ctrl-D")
        return read_log_files(inputs, period)
    bytes_read = 0

    def count(size: int) -> None:
        nonlocal bytes_read
        bytes_read += size

    with showing_progress(lambda: f"reading the logs: {bytes_read // 10**6:,} MB"):
        return read_log_files(inputs, period, count)


def _read_node_logs(on: Sequence[str] | None, period: Period) -> Logs:
    from hadoctor.collect.logs.live import fetch_logs, join_live_logs
    from hadoctor.engine.site_rules import load_site_services

    load_site_services(is_for_this_node=not on)
    if on is None:
        from hadoctor.collect.probe.machine import Machine

        with showing_progress("reading the logs"):
            node = fetch_logs(period, Machine())
            return join_live_logs({node.name: node})
    from hadoctor.cli.all_nodes import poll_all_nodes

    survey = poll_all_nodes(on, poll=partial(fetch_logs, period))
    with showing_progress("reading the logs"):
        logs = join_live_logs({result.name: result.node for result in survey.node_results})
    missing = [
        f"{unreachable.name}: not read: {unreachable.why}" for unreachable in survey.unreachable
    ]
    return logs._replace(gaps=[*missing, *logs.gaps], incomplete=logs.incomplete or bool(missing))
