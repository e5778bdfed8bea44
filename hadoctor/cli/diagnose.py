"""`hadoctor diagnose`: find out what is wrong with this node, the cause before its consequences."""

from __future__ import annotations

import gc
import sys
import time
from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Annotated, NoReturn

import typer

from hadoctor import __version__
from hadoctor.cli.exit import Exit, fail, say, warn_ineffective
from hadoctor.cli.exit_code import exit_code
from hadoctor.cli.observe import Collector
from hadoctor.cli.options import (
    DEFAULT_OPTIONS,
    AllNodes,
    Color,
    ConfigFile,
    FailOn,
    Format,
    Ignore,
    NoConfig,
    On,
    Open,
    Options,
    Output,
    Platform,
    Profile,
    Select,
    Target,
    Verbose,
    complete_from,
    with_diagnosis_paths,
)
from hadoctor.cli.output import write_outputs, write_report
from hadoctor.cli.report_options import parse_outputs
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine import Report, Wait
from hadoctor.facts.subject import Input
from hadoctor.finding import Severity
from hadoctor.repair.step import Disruption
from hadoctor.report.gaps import unchecked_by_node
from hadoctor.report.monitoring import PluginState, plugin_state, wait_lines
from hadoctor.report.terminal import print_text
from hadoctor.report.text import printable
from hadoctor.target import DEFAULT_TARGETS

ALLOW_CHOICES = {
    disruption.word: disruption
    for disruption in Disruption
    if Disruption.NONE < disruption < Disruption.FENCE_RISK
}
"""The values of --allow. A repair without disruption needs no permission, and one with a risk of fencing
is never applied."""


def diagnose(
    bundles: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[FILE]...",
            show_default=False,
            help="Diagnose these instead of this node: status output, logs and configurations in"
            " any mixture (- to paste them), a CIB, saved facts, or bundles from crm report,"
            " crm_report, pcs cluster report, sos report or supportconfig.",
        ),
    ] = None,
    all_: AllNodes = False,
    on: On = None,
    probe: Annotated[
        bool,
        typer.Option(
            "--probe",
            help="Also send a few test packets to the other nodes, to measure the path from this"
            " one, and test the configurations of the services in a sandbox. Needs no ssh. --all and"
            " --on always do that.",
        ),
    ] = False,
    compare: Annotated[
        str | None,
        typer.Option(
            "--compare",
            metavar="FACTS",
            help="Also list what differs from the facts of a good day: a file from"
            " 'hadoctor show facts', or a folder of them.",
        ),
    ] = None,
    fix: Annotated[
        bool,
        typer.Option(
            "--fix",
            help="Repair what can be repaired: show the plan, then apply and verify each repair."
            " With --all or --on: distribute corosync.conf and the authkey.",
        ),
    ] = False,
    fix_cluster: Annotated[
        bool,
        typer.Option(
            "--fix-cluster",
            help="Repair all nodes from here, over ssh: distribute files, apply the repairs of each"
            " node, and carry out procedures such as a reload or a rolling restart. The options"
            " for --fix apply.",
        ),
    ] = False,
    stop_cluster: Annotated[
        str | None,
        typer.Option(
            "--stop-cluster",
            metavar="NAME",
            help="With --fix-cluster: a repair may stop the cluster with this name on all nodes at once.",
        ),
    ] = None,
    dry_run: Annotated[
        bool, typer.Option("--dry-run", help="With --fix: only show the plan.")
    ] = False,
    yes: Annotated[
        bool,
        typer.Option(
            "--yes", help="With --fix: apply repairs that disrupt nothing without asking."
        ),
    ] = False,
    allow: Annotated[
        list[str] | None,
        typer.Option(
            "--allow",
            metavar="|".join(ALLOW_CHOICES),
            autocompletion=complete_from(ALLOW_CHOICES),
            help="With --fix --yes: the highest disruption to apply. A repair that may move a resource"
            " always needs failover, also without --yes.",
        ),
    ] = None,
    watch: Annotated[
        bool, typer.Option("--watch", help="Repeat until Ctrl-C, and show what changes.")
    ] = False,
    wait: Annotated[
        int | None,
        typer.Option(
            "--wait",
            metavar="SECONDS",
            min=0,
            max=86400,
            help="Wait this long until the cluster is healthy and idle, and its replicas are current."
            " Only that decides the exit code.",
        ),
    ] = None,
    interval: Annotated[
        int | None,
        typer.Option(
            "--interval",
            metavar="SECONDS",
            min=1,
            max=86400,
            help="The pause between two checks of --watch (default: 5) or --wait (2).",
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
    config: ConfigFile = None,
    no_config: NoConfig = False,
    fail_on: FailOn = DEFAULT_OPTIONS.fail_on,
    color: Color = DEFAULT_OPTIONS.color,
    verbose: Verbose = False,
) -> None:
    options = Options(
        platform=platform,
        profile=profile,
        config=config,
        no_config=no_config,
        format=format_,
        output=tuple(output or ()),
        open=open_,
        select=tuple(select or ()),
        ignore=tuple(ignore or ()),
        target=tuple(target or ()),
        fail_on=fail_on,
        color=color,
        verbose=verbose,
        probe=probe,
    )
    options = with_diagnosis_paths(options, is_other_host=bool(bundles or on))
    allowed = [_parse_disruption(word) for words in allow or () for word in words.split(",")]
    if stop_cluster is not None and not fix_cluster:
        fail("--stop-cluster needs --fix-cluster", Exit.USAGE)
    fix = fix or fix_cluster
    warn_ineffective(
        {
            "--yes with --dry-run": fix and yes and dry_run,
            "--interval without --watch": bool(interval) and not watch and wait is None,
            "--fail-on with --wait": wait is not None and fail_on != DEFAULT_OPTIONS.fail_on,
            "--probe with files": probe and bool(bundles),
        }
    )
    if watch and (fix or bundles):
        fail(
            "--watch observes live nodes, and cannot be combined with --fix or bundles", Exit.USAGE
        )
    if wait is not None and (fix or watch or bundles or compare is not None):
        fail("--wait cannot be combined with --fix, --watch, --compare or files", Exit.USAGE)
    if compare is not None and (fix or watch):
        fail("--compare cannot be combined with --fix or --watch", Exit.USAGE)
    if open_ and watch:
        fail("--open cannot be combined with --watch; use --output html=FILE", Exit.USAGE)
    if open_ and fix:
        fail("--open cannot be combined with --fix; use --output html=FILE", Exit.USAGE)
    if bundles and fix:
        fail("a bundle cannot be repaired: run 'hadoctor diagnose --fix' on the node", Exit.USAGE)
    if bundles and (all_ or on):
        fail("--all and --on ask live nodes, and cannot be combined with bundles", Exit.USAGE)
    if fix:
        from hadoctor.cli.repair import run_repairs
        from hadoctor.repair.consent import Consent
        from hadoctor.repair.jobs import Scope

        scope = Scope.CLUSTER if fix_cluster else Scope.FILES if all_ or on else Scope.NODE
        consent = Consent(
            dry_run=dry_run,
            yes=yes,
            allowed=max(allowed, default=Disruption.NONE),
            select=options.select,
            stop_cluster=stop_cluster,
        )
        run_repairs(options, scope, on or [], consent)
    if dry_run or yes or allow:
        fail("--dry-run, --yes and --allow need --fix", Exit.USAGE)
    # None means this node alone, and an empty list means --all.
    nodes = on or ([] if all_ else None)
    if watch:
        run_watch(options, nodes, interval or WATCH_INTERVAL)
    if wait is not None:
        run_wait(options, nodes, wait, interval or WAIT_INTERVAL)
    from hadoctor.cli.observe import run_diagnose

    run_diagnose(options, nodes, bundles or (), compare)


def _parse_disruption(word: str) -> Disruption:
    if word.strip() not in ALLOW_CHOICES:
        fail(f"--allow takes {', '.join(ALLOW_CHOICES)}, not {word!r}", Exit.USAGE)
    return ALLOW_CHOICES[word.strip()]


WAIT_INTERVAL = 2.0


def run_wait(options: Options, on: Sequence[str] | None, limit: float, interval: float) -> NoReturn:
    """Diagnoses until nothing is missing or `limit` seconds have passed, and reports the last diagnosis."""
    destinations = parse_outputs(options)
    collector = Collector(options, on, account=True, for_planned_work=True)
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


def _wait_until_ready(
    collector: Collector, limit: float, interval: float
) -> tuple[Diagnosis | Report, Wait]:
    """Returns the last diagnosis, or a bare report if no node answered. A check that has begun is finished,
    even after the limit."""
    from hadoctor.cli.all_nodes import NoNodeAnswers
    from hadoctor.diagnosis import monitoring

    start, shown = time.monotonic(), ""
    steady_since: float | None = None
    primaries: dict[str, list[str]] = {}
    while True:
        began = time.monotonic()
        result: Diagnosis | Report
        try:
            result = diagnosis = collector.poll(progress=True)
        except NoNodeAnswers as error:
            hosts = tuple(Input(host.name, "node", host.why) for host in error.unreachable)
            result = Report(__version__, DEFAULT_TARGETS, hosts, (), (), (), 0, 0, ())
            missing = tuple(map(monitoring.unreachable_node, error.unreachable))
            unchecked: tuple[str, ...] = ()
        else:
            # What an agent has said about the replicas of another primary no longer counts.
            earlier, primaries = primaries, monitoring.primaries(diagnosis.snapshots)
            if steady_since is None or primaries != earlier:
                steady_since = time.monotonic()
            missing = monitoring.unmet_conditions(diagnosis, max(0, began - steady_since))
            unchecked = tuple(monitoring.unchecked_parts(diagnosis.snapshots))
        waited = time.monotonic() - start
        if not missing or waited >= limit:
            return result, Wait(waited, missing, unchecked)
        if not missing[0].awaits_monitor:
            steady_since = None
        if sys.stderr.isatty() and shown != missing[0].condition:
            shown = missing[0].condition
            say(f"waiting: {missing[0].text}")
        time.sleep(min(interval, limit - waited))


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
    destinations = parse_outputs(options)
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
    return texts


def _describe_changes(previous: FindingTexts, current: FindingTexts) -> Iterator[str]:
    yield from (f"gone: {printable(text)}" for key, text in previous.items() if key not in current)
    yield from (f"new:  {printable(text)}" for key, text in current.items() if key not in previous)
