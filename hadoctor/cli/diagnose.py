"""`hadoctor diagnose`: find out what is wrong with this node, the cause before its consequences."""

from __future__ import annotations

from typing import Annotated

import typer

from hadoctor.cli.completion import complete_from
from hadoctor.cli.consent_options import (
    ALLOW_CHOICES,
    check_consent_options,
    highest_disruption,
    saves_plan,
)
from hadoctor.cli.diagnose_wait import WAIT_INTERVAL, run_wait
from hadoctor.cli.diagnose_watch import WATCH_INTERVAL, run_watch
from hadoctor.cli.exit import Exit, fail, warn_ineffective
from hadoctor.cli.login_scope import opens_logins_with
from hadoctor.cli.options import (
    DEFAULT_OPTIONS,
    DEFAULT_PATHS,
    AllNodes,
    Color,
    ConfigFile,
    FailOn,
    Ignore,
    NoConfig,
    On,
    Open,
    Options,
    Output,
    Platform,
    ProbeFencing,
    Profile,
    Select,
    Target,
    Verbose,
    format_option,
)
from hadoctor.report import DIAGNOSIS_FORMATS


@opens_logins_with("all_", "on", "fix", "fix_cluster")
def diagnose(
    bundles: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[FILE]...",
            show_default=False,
            help="Diagnose these instead of this node: any mix of status output, logs and"
            " configurations (- to paste them), a CIB, saved facts, or bundles from crm"
            " report, crm_report, pcs cluster report, sos report or supportconfig.",
        ),
    ] = None,
    all_: AllNodes = False,
    on: On = None,
    probe_fencing: ProbeFencing = False,
    probe: Annotated[
        bool,
        typer.Option(
            "--probe",
            help="Also send a few test packets to the other nodes, test the services'"
            " configurations in a sandbox, and run a health check on each service. This does"
            " not need SSH. --all and --on imply --probe.",
        ),
    ] = False,
    compare: Annotated[
        str | None,
        typer.Option(
            "--compare",
            metavar="FACTS",
            help="Also list what differs from a known good state. Takes a file from 'hadoctor show"
            " facts', or a directory of such files. Differences do not affect the exit code.",
        ),
    ] = None,
    fix: Annotated[
        bool,
        typer.Option(
            "--fix",
            help="Show a repair plan, ask, then apply and verify it. Asks before connecting to"
            " other nodes. With --yes, it only repairs this node. If you also pass --all or --on, it"
            " copies corosync.conf and the authkey between the nodes instead, and repairs nothing else."
            " For all repairs without prompts, use --fix-cluster.",
        ),
    ] = False,
    fix_cluster: Annotated[
        bool,
        typer.Option(
            "--fix-cluster",
            help="For scripts: repair all nodes over SSH, including reloads and restarts. On a"
            " terminal, --fix already does this.",
        ),
    ] = False,
    stop_cluster: Annotated[
        str | None,
        typer.Option(
            "--stop-cluster",
            metavar="NAME",
            help="With --fix-cluster: allow a repair to stop the cluster with this name on all"
            " nodes at once.",
        ),
    ] = None,
    dry_run: Annotated[
        bool,
        typer.Option(
            "--dry-run", help="With --fix: only show the plan. --output plan=FILE saves it."
        ),
    ] = False,
    approve: Annotated[
        str | None,
        typer.Option(
            "--approve",
            metavar="FILE",
            help="With --fix: plan again, and apply only what this saved plan covers, without asking.",
        ),
    ] = None,
    yes: Annotated[
        bool,
        typer.Option(
            "--yes",
            help="With --fix: apply repairs without asking, if their predicted disruption is"
            " within --allow. This includes bringing nodes back into the cluster, after which"
            " Pacemaker may start or move resources. It skips a repair that is known to risk losing data,"
            " running a service twice or fencing a node.",
        ),
    ] = False,
    allow: Annotated[
        list[str] | None,
        typer.Option(
            "--allow",
            metavar="|".join(ALLOW_CHOICES),
            autocompletion=complete_from(ALLOW_CHOICES),
            help="For scripts: the highest level of disruption that --yes accepts. On a terminal,"
            " hadoctor asks instead.",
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
            help="Wait up to this long until the cluster is working and idle, and its replicas have"
            " caught up. The exit code only shows whether it is ready.",
        ),
    ] = None,
    interval: Annotated[
        int | None,
        typer.Option(
            "--interval",
            metavar="SECONDS",
            min=1,
            max=86400,
            help="Time between checks for --watch (default: 5) or --wait (default: 2).",
        ),
    ] = None,
    format_: Annotated[str, format_option(DIAGNOSIS_FORMATS)] = DEFAULT_OPTIONS.format,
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
        # --output must not overwrite these.
        paths=() if bundles or on else DEFAULT_PATHS,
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
        probe_fencing=probe_fencing,
        is_for_this_node=not (bundles or on),
    )
    allowed = highest_disruption(allow or [])
    fix = fix or fix_cluster
    _check_repair_options(
        options,
        fix=fix,
        fix_cluster=fix_cluster,
        stop_cluster=stop_cluster is not None,
        approve=approve is not None,
        dry_run=dry_run,
        yes_or_allow=bool(yes or allow),
    )
    warn_ineffective(
        {
            "--yes with --dry-run": fix and yes and dry_run,
            "--interval without --watch": bool(interval) and not watch and wait is None,
            "--fail-on with --wait": wait is not None and fail_on != DEFAULT_OPTIONS.fail_on,
            "--probe with files": probe and bool(bundles),
        }
    )
    # None means this node alone, and an empty list means --all.
    nodes = on or ([] if all_ else None)
    _check_modes(
        options,
        files=bool(bundles),
        other_nodes=nodes is not None,
        fix=fix,
        watch=watch,
        wait=wait is not None,
        compare=compare is not None,
    )
    if fix:
        from hadoctor.cli.repair import run_repairs
        from hadoctor.repair.permit.consent import Consent
        from hadoctor.repair.permit.permissions import Scope

        if fix_cluster:
            scope = Scope.CLUSTER
        elif nodes is None:
            scope = Scope.NODE
        else:
            scope = Scope.FILES
        consent = Consent(
            dry_run=dry_run,
            yes=yes,
            allowed=allowed,
            select=options.select,
            stop_cluster=stop_cluster,
        )
        run_repairs(options, scope, on or [], consent, approve)
    if dry_run or yes or allow:
        fail("--dry-run, --yes and --allow need --fix", Exit.USAGE)
    if watch:
        run_watch(options, nodes, interval or WATCH_INTERVAL)
    if wait is not None:
        run_wait(options, nodes, wait, interval or WAIT_INTERVAL)
    from hadoctor.cli.diagnose_once import run_diagnose

    run_diagnose(options, nodes, bundles or (), compare)


def _check_repair_options(
    options: Options,
    *,
    fix: bool,
    fix_cluster: bool,
    stop_cluster: bool,
    approve: bool,
    dry_run: bool,
    yes_or_allow: bool,
) -> None:
    """Exits if the options of a repair do not fit together. Each flag says whether its option is given."""
    _fail_on_first(
        (stop_cluster and not fix_cluster, "--stop-cluster needs --fix-cluster"),
        (approve and not fix, "--approve needs --fix"),
        (
            saves_plan(options) and not (fix and dry_run),
            "--output plan=FILE needs --fix and --dry-run",
        ),
    )
    check_consent_options(
        options, approve=approve, dry_run=dry_run, has_options=yes_or_allow or stop_cluster
    )


def _check_modes(
    options: Options,
    *,
    files: bool,
    other_nodes: bool,
    fix: bool,
    watch: bool,
    wait: bool,
    compare: bool,
) -> None:
    """Exits if the command line asks for two things that exclude each other."""
    is_monitoring = not {"nagios", "prometheus"}.isdisjoint(options.formats)
    _fail_on_first(
        (
            options.probe_fencing and files,
            "--probe-fencing asks live devices, and cannot be combined with files",
        ),
        (
            options.probe_fencing and (fix or watch or wait or is_monitoring),
            "--probe-fencing cannot be combined with --fix, --watch, --wait, or the formats nagios"
            " and prometheus: repeated logins can lock an account",
        ),
        (
            watch and (fix or files),
            "--watch observes live nodes, and cannot be combined with --fix or bundles",
        ),
        (
            wait and (fix or watch or files or compare),
            "--wait cannot be combined with --fix, --watch, --compare or files",
        ),
        (compare and (fix or watch), "--compare cannot be combined with --fix or --watch"),
        (options.open and watch, "--open cannot be combined with --watch; use --output html=FILE"),
        (options.open and fix, "--open cannot be combined with --fix; use --output html=FILE"),
        (files and fix, "a bundle cannot be repaired: run 'hadoctor diagnose --fix' on the node"),
        (
            files and other_nodes,
            "--all and --on check live nodes, and cannot be combined with bundles",
        ),
    )


def _fail_on_first(*usage_errors: tuple[bool, str]) -> None:
    for applies, message in usage_errors:
        if applies:
            fail(message, Exit.USAGE)
