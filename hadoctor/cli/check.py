"""`hadoctor check`: checks configuration files and applies fixes. Other commands also use its functions
that load the settings, validate the options and choose the exit code."""

from __future__ import annotations

import gc
import json
import os
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any, NoReturn

import typer

from hadoctor.cli.exit import Exit, fail, say, warn_ineffective
from hadoctor.cli.options import (
    COLOR_CHOICES,
    DEFAULT_OPTIONS,
    DEFAULT_PATHS,
    FAIL_ON_CHOICES,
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
    targets_for_files,
)
from hadoctor.cli.output import (
    Destination,
    ignore_broken_pipes,
    print_side_notes,
    streaming_writer,
    watch_destination,
    write_outputs,
    write_report,
)
from hadoctor.collect.inputs.folders import Unread
from hadoctor.engine import Report
from hadoctor.engine.baseline import (
    BaselineError,
    DamagedError,
    dump,
    entries_of,
    load,
    without_known,
)
from hadoctor.engine.config import Config
from hadoctor.engine.registry import RuleSelection
from hadoctor.facts.subject import SCOPES, Input, Subject
from hadoctor.report.terminal import print_text
from hadoctor.report.text import plural, printable
from hadoctor.target import Targets
from hadoctor.util.compat import read_text

if TYPE_CHECKING:
    from hadoctor.cli.apply_fixes import Fixer
    from hadoctor.facts.node.cluster import Failure
    from hadoctor.finding import Reported

VERDICT_FORMATS = ("human", "html", "json", "json-lines")
"""The formats that can show the result of `--verdict`."""


def check(
    paths: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[PATH]...",
            help="Files or folders, or - for standard input (default: this node's corosync.conf).",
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
        typer.Option("--baseline", metavar="FILE", help="Hide the findings recorded in this file."),
    ] = None,
    write_baseline: Annotated[
        str | None,
        typer.Option("--write-baseline", metavar="FILE", help="Record all current findings."),
    ] = None,
    no_baseline: Annotated[
        bool, typer.Option("--no-baseline", help="Ignore the baseline that the settings name.")
    ] = False,
    fail_on: FailOn = DEFAULT_OPTIONS.fail_on,
    counted: Annotated[
        list[str] | None,
        typer.Option(
            "--count",
            metavar="KINDS",
            help="In folders, also let the findings in these files affect the exit code: scripts,"
            " playbooks, configurations, documents, templates or all; comma-separated.",
        ),
    ] = None,
    exit_zero: Annotated[
        bool, typer.Option("--exit-zero", help="Exit with 0 even if there are findings.")
    ] = False,
    statistics: Annotated[
        bool, typer.Option("--statistics", help="Also count the findings by rule.")
    ] = False,
    fix: Annotated[bool, typer.Option("--fix", help="Apply the safe fixes.")] = False,
    unsafe_fixes: Annotated[
        bool,
        typer.Option(
            "--unsafe-fixes",
            help="With --fix or --diff: also fixes that change what the cluster does.",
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
    ask: Annotated[bool, typer.Option("--ask", help="With --fix: ask for each fix.")] = False,
    verdict: Annotated[
        bool,
        typer.Option(
            "--verdict",
            help="Ask Pacemaker's scheduler (crm_simulate) whether the cluster survives the loss"
            " of each node.",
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
            help="Run as a hook: check the files that Git tracks (default: in this folder), also"
            " fail on errors in files that do not count, and pass if there is nothing to check.",
        ),
    ] = False,
    color: Color = DEFAULT_OPTIONS.color,
    full: Annotated[
        bool,
        typer.Option("--full", help="Show every finding, also info ones, with its source lines."),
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
    from hadoctor.engine.run import run
    from hadoctor.facts.subject import record_subjects, split_uncounted

    if options.pre_commit and options.paths is DEFAULT_PATHS:
        options = options._replace(paths=(".",))
    try:
        destinations = parse_outputs(options)
        _refuse_clashes(options, destinations)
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
    unread: list[Unread] = []
    if options.show_files:
        show_files(config, _read_subjects(options, config, targets, unread, None), unread)
    settings = config.settings(fixes=True)
    fixer = None
    if options.fix or options.diff:
        from hadoctor.cli.apply_fixes import Fixer, FixOptions

        fix_options = FixOptions(options.unsafe_fixes, options.diff, options.ask)
        fixer = Fixer(rules, targets, settings, fix_options)
    subjects = _read_subjects(options, config, targets, unread, fixer)
    checked: list[Subject] = []
    # Findings in some kinds of files in a folder, such as documents, do not affect the exit code (see
    # --count). These inputs are set aside in `uncounted`, and checked in a second run.
    uncounted: list[Subject] = []
    subjects = record_subjects(split_uncounted(subjects, uncounted), checked)
    # `streamed` prints each finding as soon as it is final. That is not done with a baseline, which needs all
    # findings to recognize renamed files, with a fixer, which may print the fixed text, or in an upgrade
    # check or a hook, which add findings afterwards.
    at_end = baseline or fixer or targets.distribution or options.pre_commit
    streamed = None if at_end else streaming_writer(options)
    with fixer.handling_stops() if fixer else nullcontext(), _progress("checking", options):
        report = run(
            subjects,
            rules,
            targets,
            settings,
            on_final_findings=streamed.write_findings if streamed else None,
        )
        if uncounted:
            from hadoctor.engine.run import with_uncounted

            report = with_uncounted(report, uncounted, rules, targets, settings)
    if options.pre_commit:
        report = _with_all_errors_counted(report)
    searched = any(map(os.path.isdir, options.paths))
    report = report._replace(unread=tuple(unread), subjects=tuple(checked), searched=searched)
    if any(subject.input.kind == "cib" for subject in checked):
        report = report._replace(failed_actions=tuple(failed_actions(checked)))
    if options.verdict:
        from hadoctor.scheduler.verdict.survive import verdicts

        with _progress("simulating the loss of each node", options):
            report = report._replace(verdicts=verdicts(checked))
    if baseline:
        report = baseline.apply(report, options.names)
    if any(subject.saved_facts_path for subject in checked):
        from hadoctor.diagnosis.run import with_causes

        report = with_causes(report)
    if targets.distribution:
        from hadoctor.engine.upgrade import with_upgrade

        report = with_upgrade(report, targets, rules, settings)
    # Standard output is for the fixed text, if there is one.
    stream = sys.stderr if fixer is not None and fixer.print_text() else sys.stdout
    if fixer is not None:
        fixer.say_what_was_fixed()
    if streamed:
        streamed.finish(report)
    else:
        write_report(report, options, stream)
    print_side_notes(report, options)
    write_outputs(report, options, destinations)
    sys.exit(exit_code(report, options, fixer))


def _with_all_errors_counted(report: Report) -> Report:
    """Returns the report of a hook, in which errors count in every file. The other findings of uncounted
    files stay apart. These include the errors that are not certain, as a search lowers them to warnings."""
    from hadoctor.finding import Severity

    def is_certain(found: Reported) -> bool:
        # A template may have the name of the file that it becomes. Its tags are then reported as not filled
        # in, although a tool probably fills them in.
        source, start, _ = found.finding.at
        is_tag = source.data.startswith((b"{{", b"{%", b"<%"), start)
        return found.severity is Severity.ERROR and not is_tag

    if (aside := report.uncounted) is None:
        return report
    errors = tuple(filter(is_certain, aside.findings))
    others = tuple(found for found in aside.findings if not is_certain(found))
    with_errors, with_others = (
        {found.finding.at.source.name for found in findings} for findings in (errors, others)
    )
    stays_aside = with_others - with_errors
    inputs = tuple(item for item in aside.inputs if item.path in with_others)
    return report._replace(
        findings=(*report.findings, *errors),
        inputs=(*report.inputs, *(item for item in aside.inputs if item.path not in stays_aside)),
        releases=tuple(dict.fromkeys((*report.releases, *aside.releases))),
        targets=report.targets if report.inputs else aside.targets,
        uncounted=aside._replace(findings=others, inputs=inputs) if others else None,
    )


def _progress(activity: str, options: Options) -> AbstractContextManager[None]:
    """Shows progress, unless findings are printed as they are found or the user may be typing. The latter
    includes reading standard input, as the command before the pipe can ask for a password."""
    busy = options.ask or "-" in options.paths or options.format == "json-lines"
    if busy or not sys.stderr.isatty():
        return nullcontext()
    from hadoctor.cli.terminal import showing_progress

    return showing_progress(activity)


def _open_baseline(options: Options, config: Config) -> BaselineFile | None:
    """Returns the baseline that the run reads or writes, or None if it uses none."""
    configured = "" if options.no_baseline else options.baseline or config.baseline
    if not (path := options.write_baseline or configured):
        return None

    return BaselineFile(path, rewrite=bool(options.write_baseline))


def _refuse_overwriting(options: Options, destinations: list[Destination]) -> None:
    """Ends the program if an output would overwrite an input or the new baseline. This is checked before
    the run, so that --fix has not changed anything yet."""
    for destination in destinations:
        if destination.existing:
            destination.existing.refuse_if_read(options.paths)
        new_baseline = options.write_baseline
        if new_baseline and os.path.realpath(destination.file) == os.path.realpath(new_baseline):
            fail(f"--output would overwrite the input {destination.file}", Exit.USAGE)


def _refuse_clashes(options: Options, destinations: list[Destination]) -> None:
    """Ends the program if options contradict each other, and names those without effect."""
    if options.ask and not (options.fix or options.diff):
        fail("--ask asks for each fix: it needs --fix or --diff", Exit.USAGE)
    if options.ask and "-" in options.paths:
        fail("--ask reads the answers from standard input, so '-' cannot be a file", Exit.USAGE)
    has_stdin_name = options.stdin_name != DEFAULT_OPTIONS.stdin_name
    formats = {options.format, *(destination.format for destination in destinations)}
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
            f"--verdict with --format {options.format}": options.verdict
            and formats.isdisjoint(VERDICT_FORMATS),
        }
    )


def load_config_and_rules(options: Options) -> tuple[Config, RuleSelection]:
    """Returns the settings and the rules of a run. Ends the program if they are invalid."""
    from hadoctor.engine.config import ConfigError
    from hadoctor.engine.registry import UnknownCodeError, select_rules

    try:
        config = _load_config(options)
        site_rules = []
        if config.rules:
            from hadoctor.engine.site_rules import load_site_rules

            site_rules = load_site_rules(config)
        # This call only validates the codes of --fixable and --unfixable: with a typo in one, a fix could be
        # applied that the user has meant to exclude.
        select_rules(config.fixable, config.unfixable, site_rules)
        return config, select_rules(
            options.select or config.select, options.ignore + config.ignore, site_rules
        )
    except (UnknownCodeError, ConfigError) as error:
        fail(str(error), Exit.USAGE)


def parse_outputs(options: Options, formats: tuple[str, ...] = ()) -> list[Destination]:
    """Validates the options for the report, and returns the destinations of --output. Ends the program if
    an option is invalid. `formats` replaces the formats of `check`."""
    from hadoctor.report import FORMATS

    formats = formats or tuple(FORMATS)
    destinations = []
    for text in options.output:
        name, _, file = text.partition("=")
        if not file:
            fail(f"--output takes FORMAT=FILE, not {text!r}", Exit.USAGE)
        destinations.append(watch_destination(name, file))
    for name in [options.format, *(destination.format for destination in destinations)]:
        if name not in formats:
            fail(f"unknown format {name!r}; choose {', '.join(formats)}", Exit.USAGE)
    if options.fail_on not in FAIL_ON_CHOICES:
        fail(f"--fail-on takes {', '.join(FAIL_ON_CHOICES)}, not {options.fail_on!r}", Exit.USAGE)
    if options.color not in COLOR_CHOICES:
        fail(f"--color takes {', '.join(COLOR_CHOICES)}, not {options.color!r}", Exit.USAGE)
    return destinations


def _load_config(options: Options) -> Config:
    """Returns the settings from the settings file, overridden by the command line."""
    from hadoctor.engine.config import (
        ABOVE_INPUT,
        discover,
        load,
        parse_count,
        parse_platform,
        parse_profile,
    )
    from hadoctor.engine.registry import split_codes

    config = Config()
    if not options.no_config:
        config = load(options.config) if options.config else discover(options.names)
    for path, why in config.unused_files:
        print_text(printable(f"hadoctor: {path} is not used: {why}"), sys.stderr)
    for key in config.unknown:
        note = f"{config.path}: unknown setting {key!r} is ignored; it may be for a newer hadoctor"
        print_text(printable(f"hadoctor: {note}"), sys.stderr)
    # `ABOVE_INPUT` means that the settings file was found in the folder of an input, or above it.
    if config.path and config.origin == ABOVE_INPUT and options.paths != DEFAULT_PATHS:
        # Settings that came with the input must not hide findings unnoticed.
        print_text(printable(f"hadoctor: using the settings in {config.path}"), sys.stderr)
    return config._replace(
        platform=parse_platform("--platform", options.platform or config.platform),
        profile=parse_profile("--profile", options.profile or config.profile),
        counted=parse_count("--count", options.counted) or config.counted,
        fixable=split_codes(options.fixable) or config.fixable,
        unfixable=split_codes(options.unfixable) + config.unfixable,
    )


def _read_subjects(
    options: Options, config: Config, targets: Targets, unread: list[Unread], fixer: Fixer | None
) -> Iterator[Subject | Input]:
    """Yields the subjects of all paths, after their fixes if there is a fixer. Files that are not read are
    appended to `unread`."""
    from hadoctor.collect.inputs.files import is_companion, subjects
    from hadoctor.collect.inputs.folders import SearchOptions
    from hadoctor.facts.subject import unique_files

    seen: set[str] = set()
    search = SearchOptions(
        options.pre_commit, config.counted, () if options.pre_commit else options.paths
    )
    for number, path in enumerate(options.paths):
        # A companion, such as the sbd or hosts file, is read together with its configuration.
        if is_companion(path, options.paths):
            continue
        if path != "-":
            inputs = unique_files(subjects([path], targets, unread, search), seen)
            inputs = (_extract_configurations(subject, targets) for subject in inputs)
            yield from fixer.fix_files(inputs) if fixer else inputs
        # Standard input can be read only once, even if `-` is given twice.
        elif path not in options.paths[:number]:
            yield from _read_stdin_subjects(options.stdin_name, targets, fixer)


def _read_stdin_subjects(
    name: str, targets: Targets, fixer: Fixer | None
) -> Iterator[Subject | Input]:
    from hadoctor.collect.inputs.files import subjects_in_text
    from hadoctor.collect.inputs.language import SIZE_MAX, read_stdin, too_many_bytes

    data = read_stdin()
    too_large = len(data) > SIZE_MAX
    inputs = (
        iter((Input(name, "unknown", too_many_bytes(data)),))
        if too_large
        else subjects_in_text(name, data, targets)
    )
    if not too_large:
        inputs = (_extract_configurations(subject, targets, data) for subject in inputs)
    yield from fixer.fix_stdin(inputs, data) if fixer else inputs


def _extract_configurations(
    subject: Subject | Input, targets: Targets, stdin: bytes | None = None
) -> Subject | Input:
    """Returns only the configurations in a subject that is pasted text, and any other subject unchanged."""
    from hadoctor.collect.inputs.files import maybe_pasted

    if text := maybe_pasted(subject, stdin):
        from hadoctor.collect.pasted.excerpts import config_to_check

        subject, note = config_to_check(
            subject, text.data, text.name if stdin is None else "-", targets
        )
        if note:
            say(note)
    return subject


def exit_code(report: Report, options: Options, fixer: Fixer | None = None) -> int:
    """Returns the exit code for a report. With `--format nagios`, that is the state of the plugin."""
    from hadoctor.finding import Severity

    report = report.with_changes()
    if options.format == "nagios" and fixer is None and not options.exit_zero:
        from hadoctor.report.monitoring import state

        return state(report)
    # `broken` lists the rules that have raised an exception.
    if report.broken:
        return Exit.INTERNAL
    if fixer is not None and fixer.failed:
        # Despite its name, this is the exit code of any fix or repair that has failed.
        return Exit.UNDONE
    if report.unreadable:
        return Exit.INPUT
    lowest_failing = Severity.INFO if options.pedantic else Severity[options.fail_on.upper()]
    # A rule with too many findings lists only some, and `cut_off` has their severity. A baseline or a
    # suppression may hide the listed ones, but says nothing about the others, so the input does not count
    # as clean.
    cut_off = not options.exit_zero and any(
        (entry.cut_off or 0) >= lowest_failing for entry in report.cut_off
    )
    code_without_findings = Exit.INPUT if cut_off else Exit.CLEAN
    if fixer is not None and options.diff:
        # An empty diff does not mean that a file is clean: some errors have no fix.
        errors = (
            reported
            for reported in report.findings
            if reported.severity is Severity.ERROR or reported.finding.blocks
        )
        has_errors = not options.exit_zero and any(errors)
        return Exit.FINDINGS if fixer.changed or has_errors else code_without_findings
    if not options.exit_zero and any(
        reported.severity >= lowest_failing for reported in report.findings
    ):
        return Exit.FINDINGS
    # The result is not clean if parts of a node's state could not be examined (`unseen`), or if an upgrade
    # check lacks inputs. That does not apply if the user has asked only for selected rules.
    undecided = report.upgrade and report.upgrade.missing
    if (report.unseen or undecided) and not (options.select or options.exit_zero):
        return Exit.INPUT
    return code_without_findings


# `--baseline` and `--write-baseline` of `hadoctor check`.


class BaselineFile:
    """The baseline of a run. It is read first, so that a wrong name ends the run before --fix has changed
    anything."""

    def __init__(self, path: str, *, rewrite: bool) -> None:
        self.path = path
        self.rewrite = rewrite
        """Whether the run records its findings in the file (--write-baseline)."""
        empty = not os.path.isfile(path) or os.path.getsize(path) == 0
        try:
            self.known = [] if rewrite and empty else load(path)
        except BaselineError as error:
            if not (rewrite and isinstance(error, DamagedError)):
                fail(f"{error}; it was not overwritten" if rewrite else str(error), Exit.USAGE)
            self.known = []

    def apply(self, report: Report, paths: Iterable[str]) -> Report:
        """Returns the report without the known findings. With --write-baseline, it records the findings
        first."""
        if self.rewrite and (report.unreadable or report.broken):
            self._say("not written, as not everything could be checked")
        elif self.rewrite:
            self._write(report)
        return without_known(report, self.known, self.path, paths)

    def _write(self, report: Report) -> None:
        from hadoctor.util.files import write_file

        self.known = entries_of(report, self.path)
        try:
            write_file(self.path, dump(self.known))
        except OSError as error:
            fail(f"cannot write {self.path}: {error.strerror}", Exit.USAGE)
        blocking = sum(reported.finding.blocks is not None for reported in report.findings)
        note = f" ({blocking} blocking)" if blocking else ""
        self._say(f"recorded {plural(len(self.known), 'finding')}{note}")

    def _say(self, text: str) -> None:
        print_text(f"hadoctor: {printable(self.path)}: {text}", sys.stderr)


# The failed actions in the status of a CIB. `check` judges the configuration, and only mentions them.


def failed_actions(subjects: Iterable[Subject]) -> Iterator[tuple[str, Failure]]:
    """Yields each failed action with the path of its CIB. A CIB in the saved facts of a node is skipped, as
    rules report its failures."""
    for subject in subjects:
        # This quick test saves parsing the CIB again: Pacemaker records each failure in an operation whose
        # ID contains `_last_failure_`.
        if (
            not subject.saved_facts_path
            and subject.source
            and b"_last_failure_" in subject.source.data
        ):
            yield from (
                (subject.input.path, failure)
                for failure in _failures_in_cib(subject, subject.source.data)
            )


def _failures_in_cib(subject: Subject, text: bytes) -> tuple[Failure, ...]:
    """Returns the failed actions in the status section of a CIB; none if it cannot be parsed."""
    from hadoctor.collect.bundle.status import CibStatus
    from hadoctor.collect.probe.query import parse_xml_output
    from hadoctor.model.pacemaker.pacemaker import Pacemaker
    from hadoctor.source import TooLargeError

    model = subject.facts.get(Pacemaker)
    try:
        # The model of the configuration leaves out the results of operations.
        cib = parse_xml_output(subject.input.path, text.decode("utf-8", "replace"))
    except TooLargeError:
        return ()
    if cib is None or not isinstance(model, Pacemaker):
        return ()
    # The argument is the time at which the CIB was collected, which is unknown for a file.
    state = CibStatus(cib, model).cluster(0)
    # `unfit` has the errors from the first probe on a node, such as a missing agent. They are harmless if
    # the resource runs on another node.
    running = {resource.id for resource in state.resources if resource.active}
    return (
        *state.failures,
        *(failure for failure in state.unfit if failure.resource not in running),
    )


# `hadoctor show config` and `check --show-files`: what a run uses, and where it comes from.


def schema_text() -> str:
    """Returns the JSON schema of hadoctor.toml."""
    return read_text(str(Path(__file__).parent.parent / "hadoctor.schema.json"))


def config_lines(
    config: Config, rules: RuleSelection, targets: Targets, overrides: Mapping[str, Any]
) -> Iterator[str]:
    """Yields all settings as lines of TOML. `overrides` has the values from the command line."""
    yield f"# {_describe_origin(config)}"
    for key, schema in json.loads(schema_text())["properties"].items():
        value = config.raw_table.get(key, schema.get("default"))
        origin = "settings file" if key in config.raw_table else "default"
        # --ignore adds to the list in the settings file, while the other options replace their setting.
        if overrides.get(key) and value and key == "ignore":
            value, origin = [*value, *overrides[key]], "settings file and command line"
        elif overrides.get(key):
            value, origin = overrides[key], "command line"
        if key == "target":
            yield from _target_lines(targets, config.targets)
        elif value is None:
            yield f"# {key} is not set"
        else:
            yield f"{key} = {_format_toml(value)}  # {origin}"
    # A scope is the kind of input that a rule checks, such as a corosync.conf or a node.
    yield f"# {plural(sum(len(rules.names(scope)) for scope in SCOPES), 'rule')} selected"
    yield from (f"# {code}: {site_rule.path}" for code, site_rule in rules.site.items())
    yield from (f"# {unloaded.path}: {unloaded.error}" for unloaded in rules.unloaded)


def _target_lines(targets: Targets, configured: Targets) -> Iterator[str]:
    """Yields a line for the release of each program. `configured` has the releases from the settings
    file."""
    for program, target in targets._asdict().items():
        line = f"target.{program} = {_format_toml(target.words)}"
        # The origin is "chosen" if --target or the settings file has named the release.
        if target.origin == "chosen":
            same = target == getattr(configured, program)
            yield f"{line}  # {'settings file' if same else 'command line'}"
        else:
            yield f"# {line}  # {target.origin}, unless the input names its release"


def _format_toml(value: object) -> str:
    if isinstance(value, dict) and value:
        return (
            "{ "
            + ", ".join(
                f"{_format_toml(key)} = {_format_toml(item)}" for key, item in value.items()
            )
            + " }"
        )
    return json.dumps(value, ensure_ascii=False)


def _describe_origin(config: Config) -> str:
    return f"settings: {config.path} ({config.origin})" if config.path else "no settings file"


def show_files(
    config: Config, subjects: Iterable[Subject | Input], unread: Sequence[Unread]
) -> NoReturn:
    """Lists the files that would be checked, and exits. Only paths go to standard output, so that another
    program can read them."""
    inputs = list(subjects)
    paths = (
        subject.saved_facts_path or subject.input.path
        for subject in inputs
        if isinstance(subject, Subject)
    )
    for path in dict.fromkeys(paths):
        print(printable(path), flush=True)
    failed = [(entry.path, entry.error) for entry in inputs if isinstance(entry, Input)]
    for path, why in (*failed, *((skipped.path, skipped.why) for skipped in unread)):
        say(f"{path}: not read: {why}")
    say(_describe_origin(config))
    sys.exit(Exit.INPUT if failed else Exit.CLEAN)
