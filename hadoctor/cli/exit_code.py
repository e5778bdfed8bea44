"""The exit code for a report, in `check` and `diagnose`."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hadoctor.cli.exit import Exit
from hadoctor.cli.options import Options
from hadoctor.engine import Report
from hadoctor.engine.outcome import Outcome, outcome_of
from hadoctor.finding import Severity

if TYPE_CHECKING:
    from hadoctor.engine.fix_files import Fixer

_EXIT_CODES = {
    Outcome.CLEAN: Exit.CLEAN,
    Outcome.FINDINGS: Exit.FINDINGS,
    Outcome.INCOMPLETE: Exit.INPUT,
    Outcome.FIX_FAILED: Exit.CHANGE_FAILED,
    Outcome.RULE_CRASHED: Exit.INTERNAL,
}


def exit_code(report: Report, options: Options, fixer: Fixer | None = None) -> int:
    """Returns the exit code for a report. With `--format nagios`, that is the state of the plugin."""
    if options.format == "nagios" and fixer is None and not options.exit_zero:
        from hadoctor.report.nagios import plugin_state

        return plugin_state(report.with_changes())
    outcome = outcome_of(
        report, failing_severity(options), only_selected_rules=bool(options.select), fixer=fixer
    )
    return _EXIT_CODES[outcome]


def failing_severity(options: Options) -> Severity | None:
    """Returns the lowest severity that fails a run; None if no finding does."""
    if options.exit_zero:
        return None
    return Severity.INFO if options.pedantic else Severity[options.fail_on.upper()]
