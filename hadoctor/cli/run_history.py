"""Reads the logs, finds their incidents, and shows them."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Sequence
from typing import TYPE_CHECKING, NoReturn

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.parsed import Options
from hadoctor.report.history import FORMATS, Account, render

if TYPE_CHECKING:
    from hadoctor.history.sources.hosts import Logs
    from hadoctor.history.sources.period import Period

_OF_A_NODE = ("/etc/corosync", "/usr/sbin/corosync", "/var/log/pacemaker")


def run_history(
    options: Options,
    on: Sequence[str] | None = None,
    since: str | None = None,
    until: str | None = None,
    incident: int = 0,
) -> NoReturn:
    """`on`: the values of --on, empty for --all."""
    from hadoctor.cli.output import colored, save
    from hadoctor.cli.read_logs import period_of, read_logs
    from hadoctor.cli.run_check import outputs

    inputs, verbose = options.paths, options.verbose
    if inputs and on is not None:
        fail("--all and --on ask live nodes, and cannot be combined with files", Exit.USAGE)
    also = outputs(options, FORMATS)
    period = period_of(since, until, live=not inputs)
    if not (inputs or on is not None or any(map(os.path.exists, _OF_A_NODE))):
        fail("this computer is not a cluster node: name log files, or use --on NODE", Exit.INPUT)
    logs = read_logs(inputs, on, period)
    account = _account(logs, period)._replace(chosen=incident)
    count = len(account.history.incidents)
    if account.chosen > count:
        fail(f"there is no incident {incident}: found {count}", Exit.USAGE)
    render(options.format, account, sys.stdout, color=colored(options.color), verbose=verbose)
    sys.stdout.flush()
    if options.open:
        from hadoctor.cli.page import open_page

        open_page(lambda page: render("html", account, page))
    read = [*inputs, *logs.files]
    save(also, lambda name, to: render(name, account, to, verbose=verbose), read, inputs)
    sys.exit(Exit.FINDINGS if count else Exit.INPUT if logs.incomplete else Exit.CLEAN)


def _account(logs: Logs, period: Period) -> Account:
    """Ends the program if there is no log for the period."""
    from hadoctor.cli.progress import working
    from hadoctor.history.sources.selection import OutsideError, selected
    from hadoctor.report.history.words import moment

    if not logs.nodes:
        fail(list(logs.gaps) or "found no log line in this period", Exit.INPUT)
    try:
        with working("looking for incidents"):
            found = selected(logs, period, time.time())
    except OutsideError as error:
        first, last = (moment(one, error.whole) for one in (error.whole.first, error.whole.last))
        why = f"found no log line in this period, but some from {first} to {last}"
        fail([why, *logs.gaps], Exit.INPUT)
    gaps = list(logs.gaps)
    if skipped := [one for some in logs.skipped.values() for one in some]:
        first = moment(min(one.first for one in skipped), found)
        last = moment(max(one.last for one in skipped), found)
        gaps.append(
            f"the logs have too many events, so incidents between {first} and {last} may be missing;"
            " choose a shorter period, with full dates for --since and --until"
        )
    return Account(found, logs.nodes, gaps)
