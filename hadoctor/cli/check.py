"""`hadoctor check`: checks configuration files and applies fixes."""

from __future__ import annotations

import gc
import os
import sys
from contextlib import AbstractContextManager, nullcontext, suppress
from typing import TYPE_CHECKING, Annotated, NoReturn

import typer

from hadoctor.cli.exit import Exit, fail, say, warn_ineffective
from hadoctor.cli.exit_code import exit_code
from hadoctor.cli.options import (
    DEFAULT_OPTIONS,
    DEFAULT_PATHS,
    Color,
    ConfigFile,
    FailOn,
    Format,
    Ignore,
    NoConfig,
    Open,
    Options,
    Output,
    Platform,
    Profile,
    Select,
    Target,
    Verbose,
    codes_option,
)
from hadoctor.cli.output import (
    Destination,
    print_side_notes,
    streaming_writer,
    write_outputs,
    write_report,
)
from hadoctor.cli.pipes import ignore_broken_pipes
from hadoctor.cli.report_options import parse_outputs
from hadoctor.cli.settings import describe_origin, load_config_and_rules, say_setting
from hadoctor.cli.targets import targets_for_files
from hadoctor.collect.inputs.git_index import repository_root
from hadoctor.command import mentioned, sh
from hadoctor.diagnosis.check import OptionalSteps, can_stream, check_inputs
from hadoctor.engine import Report
from hadoctor.engine.config import Config
from hadoctor.engine.inputs import Inputs, read_arguments
from hadoctor.engine.settings import BaselineError
from hadoctor.facts.subject import SYNTAX, UNJUDGED, Input, Subject
from hadoctor.report.text import plural, printable
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.engine.baseline_file import BaselineFile
    from hadoctor.engine.fix_files import Fixer


def check(
    paths: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[PATH]...",
            help="Files or directories, or - for standard input (default: this node's corosync.conf).",
        ),
    ] = None,
    format_: Format = DEFAULT_OPTIONS.format,
    output: Output = None,
    open_: Open = False,
    select: Select = None,
    ignore: Ignore = None,
    target: Target = None,
    platform: Platform = None,
    profile: Profile = None,
    pedantic: Annotated[
        bool, typer.Option("--pedantic", help="Show info findings, and fail on them.")
    ] = False,
    baseline: Annotated[
        str | None,
        typer.Option(
            "--baseline",
            metavar="FILE",
            help="Hide the findings recorded in this file. --fix will still fix them.",
        ),
    ] = None,
    write_baseline: Annotated[
        str | None,
        typer.Option(
            "--write-baseline",
            metavar="FILE",
            help="Record all current findings in this baseline file.",
        ),
    ] = None,
    no_baseline: Annotated[
        bool, typer.Option("--no-baseline", help="Ignore the baseline that the settings specify.")
    ] = False,
    fail_on: FailOn = DEFAULT_OPTIONS.fail_on,
    counted: Annotated[
        list[str] | None,
        typer.Option(
            "--count",
            metavar="KINDS",
            help="In directories, also fail on the advice in these kinds of files, and let --fix"
            " change them. Takes a comma-separated list of scripts, playbooks,"
            " configurations, documents, templates or all.",
        ),
    ] = None,
    exit_zero: Annotated[
        bool,
        typer.Option(
            "--exit-zero",
            help="Exit with 0 even if there are findings. --diff still exits with 1 if it shows a"
            " difference.",
        ),
    ] = False,
    statistics: Annotated[
        bool, typer.Option("--statistics", help="Also count the findings by rule.")
    ] = False,
    fix: Annotated[
        bool,
        typer.Option(
            "--fix",
            help="Apply the safe fixes. With -v, --full or --fail-on info, also fix info findings."
            " If the path is -, print the fixed text.",
        ),
    ] = False,
    unsafe_fixes: Annotated[
        bool,
        typer.Option(
            "--unsafe-fixes",
            help="With --fix or --diff: include fixes that change the cluster's behaviour.",
        ),
    ] = False,
    fixable: Annotated[
        list[str] | None, codes_option("--fixable", "Apply only the fixes of these rules.")
    ] = None,
    unfixable: Annotated[
        list[str] | None, codes_option("--unfixable", "Never apply the fixes of these rules.")
    ] = None,
    diff: Annotated[
        bool, typer.Option("--diff", help="Show what --fix would change, and write nothing.")
    ] = False,
    ask: Annotated[bool, typer.Option("--ask", help="With --fix: ask before each fix.")] = False,
    verdict: Annotated[
        bool,
        typer.Option(
            "--verdict",
            help="Ask Pacemaker's scheduler (crm_simulate) whether all resources will start, and"
            " will survive the loss of any one node.",
        ),
    ] = False,
    stdin_name: Annotated[
        str,
        typer.Option("--stdin-name", metavar="NAME", help="Name for standard input in the report."),
    ] = DEFAULT_OPTIONS.stdin_name,
    config: ConfigFile = None,
    no_config: NoConfig = False,
    show_files: Annotated[
        bool, typer.Option("--show-files", help="List the files that would be checked, and exit.")
    ] = False,
    pre_commit: Annotated[
        bool,
        typer.Option(
            "--pre-commit",
            help="Run as a pre-commit hook. Check the files that Git tracks (default: in this"
            " directory), and fail on mistakes in any of them. Pass if there is nothing to"
            " check.",
        ),
    ] = False,
    color: Color = DEFAULT_OPTIONS.color,
    full: Annotated[
        bool,
        typer.Option(
            "--full",
            help="Show every finding with its source lines, including info findings. --fix will"
            " then also fix info findings.",
        ),
    ] = False,
    verbose: Verbose = False,
) -> None:
    options = Options(
        paths=tuple(paths) if paths else DEFAULT_PATHS,
        format=format_,
        output=tuple(output or ()),
        open=open_,
        select=tuple(select or ()),
        ignore=tuple(ignore or ()),
        target=tuple(target or ()),
        platform=platform,
        profile=profile,
        pedantic=pedantic,
        baseline=baseline,
        write_baseline=write_baseline,
        no_baseline=no_baseline,
        fail_on=fail_on,
        counted=tuple(counted or ()),
        exit_zero=exit_zero,
        statistics=statistics,
        fix=fix,
        unsafe_fixes=unsafe_fixes,
        fixable=tuple(fixable or ()),
        unfixable=tuple(unfixable or ()),
        diff=diff,
        ask=ask,
        verdict=verdict,
        stdin_name=stdin_name,
        config=config,
        no_config=no_config,
        show_files=show_files,
        pre_commit=pre_commit,
        color=color,
        full=full,
        verbose=verbose,
    )
    # typer would turn a broken pipe into exit code 1, which means that there are findings.
    with suppress(BrokenPipeError):
        run_check(options)


def run_check(options: Options) -> NoReturn:
    """Checks, prints, and ends the program with the exit code."""
    if options.pre_commit and options.paths is DEFAULT_PATHS:
        options = options._replace(paths=(".",))
    try:
        destinations = parse_outputs(options)
        _refuse_clashes(options)
        config, rules = load_config_and_rules(options)
        targets = targets_for_files(options.target, config.targets)
        baseline = _open_baseline(options, config)
        _refuse_overwriting(options, destinations)
    except SystemExit:
        if options.fix and not options.diff and "-" in options.paths and not sys.stdin.isatty():
            # The next program in the pipe, or the file that it writes, must not get an empty text.
            from shutil import copyfileobj

            copyfileobj(sys.stdin.buffer, sys.stdout.buffer)
        raise
    if not options.ask:
        ignore_broken_pipes()
    # The objects that exist so far are needed until the end, so the garbage collector need not scan them. A
    # run creates almost no reference cycles, so it is enough to collect garbage rarely.
    gc.freeze()
    gc.set_threshold(1_000_000, 20, 20)
    gc.enable()
    if options.show_files:
        _show_files(_read_inputs(options, config, targets), config)

    settings = config.settings(with_fix_limits=True)
    steps = OptionalSteps(
        is_hook=options.pre_commit,
        simulate_node_losses=options.verdict,
        baseline=baseline,
        find_causes=True,
        examines_host=options.examines_host,
    )
    fixing = None
    if options.fix or options.diff:
        from hadoctor.cli.check_fixes import FixDialogue

        fixing = FixDialogue(rules, targets, settings, options)
    fixer = fixing.fixer if fixing else None
    # With fixes, standard output may be needed for the fixed text.
    streamed = streaming_writer(options) if can_stream(targets, steps) and not fixing else None
    listener = streamed.write_findings if streamed else None
    try:
        with fixing.handling_stops() if fixing else nullcontext(), _progress(options):
            inputs = _read_inputs(options, config, targets, fixer)
            report = check_inputs(inputs, rules, targets, settings, steps, listener)
    except BaselineError as error:
        fail(str(error), Exit.USAGE)

    report = report._replace(only_some_rules=bool(options.select))
    if baseline and baseline.rewrite:
        _say_what_was_recorded(baseline)
    stream = sys.stderr if fixing and fixing.print_stdin_text() else sys.stdout
    if fixing:
        fixing.say_what_was_fixed()
    if streamed:
        streamed.finish(report)
    elif fixer and options.format == "human":
        write_report(fixer.without_refused_fixes(report), options, stream)
    else:
        write_report(report, options, stream)
    if options.paths is DEFAULT_PATHS and options.format == "human" and repository_root():
        # In a repository, other linters check the folder.
        say(f"the default path is {DEFAULT_PATHS[0]}; to check this repository: hadoctor check .")
    print_side_notes(report, options)
    _say_how_to_exclude(report, options, config)
    if baseline and baseline.written_findings is not None:
        _say_how_to_use(baseline.path, options, config)
    write_outputs(report, options, destinations)
    sys.exit(exit_code(report, options, fixer))


def _read_inputs(
    options: Options, config: Config, targets: Targets, fixer: Fixer | None = None
) -> Inputs:
    return read_arguments(
        options.paths,
        targets,
        config,
        stdin_name=options.stdin_name,
        is_pre_commit_hook=options.pre_commit,
        fixer=fixer,
        tell=say,
    )


def _progress(options: Options) -> AbstractContextManager[None]:
    """Shows progress, unless findings are printed as they are found or the user may be typing. The latter
    includes reading standard input, as the command before the pipe can ask for a password."""
    busy = options.ask or "-" in options.paths or options.format == "json-lines"
    if busy or not sys.stderr.isatty():
        return nullcontext()
    from hadoctor.cli.progress import showing_progress

    if options.verdict:
        return showing_progress("checking, and simulating the loss of each node")
    return showing_progress("checking")


def _open_baseline(options: Options, config: Config) -> BaselineFile | None:
    """Returns the baseline that the run reads or writes, or None if it uses none."""
    configured = "" if options.no_baseline else options.baseline or config.baseline
    if not (path := options.write_baseline or configured):
        return None
    from hadoctor.engine.baseline_file import BaselineFile

    try:
        return BaselineFile(path, rewrite=bool(options.write_baseline))
    except BaselineError as error:
        fail(str(error), Exit.USAGE)


def _say_what_was_recorded(baseline: BaselineFile) -> None:
    findings = baseline.written_findings
    if findings is None:
        say(f"{baseline.path}: not written, because not everything could be checked")
        return
    blocking = sum(bool(reported.finding.blocks) and not reported.upgrade for reported in findings)
    note = f" ({blocking} blocking)" if blocking else ""
    say(f"{baseline.path}: recorded {plural(len(findings), 'finding')}{note}")
    for name, code in dict.fromkeys(
        (reported.finding.at.source.name, reported.code) for reported in baseline.refused_findings
    ):
        say(f"{name}: {code} was not recorded, because the next commit would publish a secret")


def _say_how_to_use(baseline_path: str, options: Options, config: Config) -> None:
    """Prints what makes later runs read a new baseline, unless the settings already name it."""
    if options.no_config:
        say(
            f"to use the baseline, add this option: {mentioned(sh('--baseline {}', baseline_path))}"
        )
    elif not config.baseline or os.path.realpath(config.baseline) != os.path.realpath(
        baseline_path
    ):
        say_setting("to use the baseline", "baseline", config.relative(baseline_path), config)


def _say_how_to_exclude(report: Report, options: Options, config: Config) -> None:
    """Prints the setting that lets the run pass without the files that it could not read."""
    # A file that the user names is always read, but the hook's arguments come from pre-commit.
    named = [path for path in options.paths if os.path.isdir(path) or not options.pre_commit]
    paths = [
        config.relative(item.path)
        for item in report.unreadable
        if item.kind not in ("rule", UNJUDGED)
        and item.path not in named
        and os.path.lexists(item.path)
    ]
    if paths:
        from glob import escape

        patterns = list(dict.fromkeys((*config.exclude, *map(escape, paths))))
        files = "this file" if len(paths) == 1 else "these files"
        purpose = f"to pass without checking {files}"
        if options.no_config:
            purpose = f"{purpose} (without --no-config)"
        say_setting(purpose, "exclude", patterns, config)


def _refuse_overwriting(options: Options, destinations: list[Destination]) -> None:
    """Ends the program if an output would overwrite an input or the new baseline. This is checked before
    the run, so that --fix has not changed anything yet."""
    for destination in destinations:
        if destination.existing:
            destination.existing.refuse_if_read(options.paths)
        new_baseline = options.write_baseline
        if new_baseline and os.path.realpath(destination.file) == os.path.realpath(new_baseline):
            fail(f"--output would overwrite the input {destination.file}", Exit.USAGE)


def _refuse_clashes(options: Options) -> None:
    """Ends the program if options contradict each other, and names those without effect."""
    if options.ask and not (options.fix or options.diff):
        fail("--ask asks for each fix: it needs --fix or --diff", Exit.USAGE)
    if options.ask and "-" in options.paths:
        fail("--ask reads the answers from standard input, so '-' cannot be a file", Exit.USAGE)
    has_stdin_name = options.stdin_name != DEFAULT_OPTIONS.stdin_name
    warn_ineffective(
        {
            "--unsafe-fixes without --fix or --diff": options.unsafe_fixes
            and not (options.fix or options.diff),
            "--config with --no-config": bool(options.config) and options.no_config,
            "--baseline with --write-baseline": bool(options.baseline and options.write_baseline),
            "--baseline with --no-baseline": bool(options.baseline) and options.no_baseline,
            "--fail-on with --pedantic": options.fail_on == "error" and options.pedantic,
            "--fix with --show-files": options.fix and options.show_files,
            "--stdin-name without - as a file": has_stdin_name and "-" not in options.paths,
            "--fail-on with --exit-zero": options.fail_on == "error" and options.exit_zero,
        }
    )


def _show_files(inputs: Inputs, config: Config) -> NoReturn:
    """Lists the files that would be checked, and exits. Only paths go to standard output, so that another
    program can read them."""
    paths = (
        subject.saved_facts_path or subject.input.path
        for subject in (*inputs.items, *inputs.setups)
        if isinstance(subject, Subject) and subject.scope != SYNTAX
    )
    for path in dict.fromkeys(paths):
        print(printable(path), flush=True)
    failed = [(entry.path, entry.error) for entry in inputs.items if isinstance(entry, Input)]
    for path, why in (*failed, *((skipped.path, skipped.why) for skipped in inputs.unread)):
        say(f"{path}: not read: {why}")
    say(describe_origin(config))
    sys.exit(Exit.INPUT if failed else Exit.CLEAN)
