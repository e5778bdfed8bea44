"""`hadoctor plan CHANGE... [--against INPUT]`: predict what a change would do, without making it."""

from __future__ import annotations

import os
import sys
from typing import Annotated

import typer

from hadoctor.cli.exit import Exit, fail, warn_ineffective
from hadoctor.cli.login_scope import opens_logins_with
from hadoctor.cli.options import (
    COLOR_CHOICES,
    DEFAULT_OPTIONS,
    LOAD_CHOICES,
    AllNodes,
    Color,
    ConfigFile,
    Load,
    NoConfig,
    On,
    Options,
    ProbeFencing,
    StdinName,
    Target,
    choice_option,
    format_option,
)
from hadoctor.cli.output import use_color
from hadoctor.cli.plan_predictor import Predictor
from hadoctor.cli.plan_stop import is_safe
from hadoctor.report import forecast as report
from hadoctor.scheduler.plan import Forecast, PlanOutcome
from hadoctor.scheduler.plan.pacemaker import LoadMode
from hadoctor.source import TooLargeError

FORMATS = ("human", "json", "markdown")
FAIL_ON_CHOICES = ("moves", "unsafe", "change")


@opens_logins_with("all_", "on")
def plan(
    changes: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[CHANGE]...",
            show_default=False,
            help="A command in quotes, a script, or the files or directory with a cluster's new"
            " configuration. Use - for standard input. The change is only simulated.",
        ),
    ] = None,
    stop: Annotated[
        list[str] | None,
        typer.Option(
            "--stop",
            metavar="NODE",
            help="Only check whether it is safe to stop or reboot this node now. Repeat the option for"
            " several nodes. Add --all to check the other nodes too.",
        ),
    ] = None,
    fail_on: Annotated[
        str,
        choice_option(
            "--fail-on",
            FAIL_ON_CHOICES,
            "When to exit with 1. By default, any disruptive change or move does that. With --stop,"
            " 'unsafe' accepts moves, and only fails if the stop is unsafe. With files, 'change' fails"
            " if the cluster differs from them.",
        ),
    ] = FAIL_ON_CHOICES[0],
    against: Annotated[
        list[str] | None,
        typer.Option(
            "--against",
            metavar="INPUT",
            help="Compare with this instead of the live cluster: the old file, a CIB, saved facts"
            " or a bundle. Repeat the option for several files.",
        ),
    ] = None,
    all_: AllNodes = False,
    on: On = None,
    probe_fencing: ProbeFencing = False,
    load: Load = None,
    format_: Annotated[str, format_option(FORMATS)] = DEFAULT_OPTIONS.format,
    target: Target = None,
    config: ConfigFile = None,
    no_config: NoConfig = False,
    stdin_name: StdinName = DEFAULT_OPTIONS.stdin_name,
    color: Color = DEFAULT_OPTIONS.color,
    verbose: Annotated[
        bool,
        typer.Option("-v", "--verbose", help="Also show info findings, and show lists in full."),
    ] = False,
) -> None:
    if bool(changes) == bool(stop):
        fail("give either a CHANGE or --stop NODE; see 'hadoctor plan --help'", Exit.USAGE)
    nodes = [name.strip() for names in stop or () for name in names.split(",")]
    if any(not name or name.startswith("-") for name in nodes):
        fail("--stop takes the name of a node", Exit.USAGE)
    if fail_on not in FAIL_ON_CHOICES:
        fail(f"--fail-on takes {', '.join(FAIL_ON_CHOICES)}, not {fail_on!r}", Exit.USAGE)
    if fail_on == "change" and stop:
        fail("--fail-on change compares files, and cannot be combined with --stop", Exit.USAGE)
    paths = [*(changes or ()), *(against or ())]
    has_stdin_name = stdin_name != DEFAULT_OPTIONS.stdin_name
    warn_ineffective({"--stdin-name without - as a file": has_stdin_name and "-" not in paths})
    if format_ not in FORMATS:
        fail(f"--format takes {', '.join(FORMATS)}, not {format_!r}", Exit.USAGE)
    if load not in (None, *LOAD_CHOICES):
        fail(f"--load takes {', '.join(LOAD_CHOICES)}, not {load!r}", Exit.USAGE)
    if color not in COLOR_CHOICES:
        fail(f"--color takes {', '.join(COLOR_CHOICES)}, not {color!r}", Exit.USAGE)
    if against and (all_ or on):
        fail("--all and --on check live nodes, and cannot be combined with --against", Exit.USAGE)
    if probe_fencing and (against or not stop):
        fail("--probe-fencing needs --stop, and cannot be combined with --against", Exit.USAGE)
    if paths.count("-") > 1:
        fail("only one input can be read from standard input", Exit.USAGE)
    options = Options(
        paths=tuple(changes or ()),
        format=format_,
        target=tuple(target or ()),
        config=config,
        no_config=no_config,
        stdin_name=stdin_name,
        color=color,
        verbose=verbose,
        probe_fencing=probe_fencing,
        is_for_this_node=not (against or on),
    )
    predictor = Predictor(options, against or [], on or ([] if all_ else None))
    mode = LoadMode(load) if load else None
    try:
        if nodes:
            forecast = predictor.stop(f"--stop {','.join(nodes)}", nodes)
        elif fail_on == "change" or options.paths[1:] or os.path.isdir(options.paths[0]):
            forecast = predictor.forecast_of_files(mode, finds_drift=fail_on == "change")
        else:
            forecast = predictor.forecast(mode)
    except TooLargeError as error:
        fail(str(error), Exit.INPUT)
    is_stop, allows_moves = "stop" in forecast.parts, fail_on == "unsafe"
    warn_ineffective(
        {
            "--fail-on without a stop": allows_moves and not is_stop,
            "--load with a stop": is_stop and bool(load),
        }
    )
    _write(forecast, options)
    if allows_moves and is_stop and is_safe(forecast.parts["stop"]):
        sys.exit(Exit.CLEAN)
    if forecast.failures:
        sys.exit(Exit.FINDINGS)
    sys.exit(Exit.CLEAN if forecast.outcome is PlanOutcome.HARMLESS else Exit.INPUT)


def _write(forecast: Forecast, options: Options) -> None:
    if options.format == "human":
        color = use_color(options.color)
        report.write_text(forecast, sys.stdout, color=color, verbose=options.verbose)
    else:
        (report.write_json if options.format == "json" else report.write_markdown)(
            forecast, sys.stdout
        )
