"""`hadoctor apply PATH...`: change a cluster so that it matches its files."""

from __future__ import annotations

from typing import Annotated

import typer

from hadoctor.cli.completion import complete_from
from hadoctor.cli.consent_options import ALLOW_CHOICES, check_consent_options, highest_disruption
from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.login_scope import opens_logins_with
from hadoctor.cli.options import (
    DEFAULT_OPTIONS,
    LOAD_CHOICES,
    AllNodes,
    Color,
    ConfigFile,
    Load,
    NoConfig,
    On,
    Options,
    format_option,
)
from hadoctor.report import APPLY_DOCUMENTS, JSON_SUMMARY

FORMATS = ("human", "json", JSON_SUMMARY)


@opens_logins_with("all_", "on")
def apply(
    paths: Annotated[
        list[str],
        typer.Argument(
            metavar="PATH...",
            show_default=False,
            help="The files or directory with the cluster's corosync.conf, and its crm text or CIB XML.",
        ),
    ],
    all_: AllNodes = False,
    on: On = None,
    dry_run: Annotated[
        bool, typer.Option("--dry-run", help="Only show the change. --output plan=FILE saves it.")
    ] = False,
    approve: Annotated[
        str | None,
        typer.Option(
            "--approve",
            metavar="FILE",
            help="Apply this saved plan without asking, unless the files or the cluster have changed.",
        ),
    ] = None,
    yes: Annotated[
        bool,
        typer.Option(
            "--yes",
            help="Apply the change without asking, if it needs no person and its predicted disruption is"
            " within --allow.",
        ),
    ] = False,
    allow: Annotated[
        list[str] | None,
        typer.Option(
            "--allow",
            metavar="|".join(ALLOW_CHOICES),
            autocompletion=complete_from(ALLOW_CHOICES),
            help="For scripts: the highest level of disruption that --yes accepts.",
        ),
    ] = None,
    stop_cluster: Annotated[
        str | None,
        typer.Option(
            "--stop-cluster",
            metavar="NAME",
            help="Allow a new corosync.conf to stop the cluster with this name on all nodes at once.",
        ),
    ] = None,
    load: Load = None,
    format_: Annotated[str, format_option(FORMATS)] = DEFAULT_OPTIONS.format,
    output: Annotated[
        list[str] | None,
        typer.Option(
            "--output",
            metavar="FORMAT=FILE",
            autocompletion=complete_from([f"{name}=" for name in APPLY_DOCUMENTS]),
            help="Also write a report or the saved plan to a file; repeatable.",
        ),
    ] = None,
    config: ConfigFile = None,
    no_config: NoConfig = False,
    color: Color = DEFAULT_OPTIONS.color,
    verbose: Annotated[
        bool, typer.Option("-v", "--verbose", help="Show each step and check in full.")
    ] = False,
) -> None:
    options = Options(
        paths=tuple(paths),
        format=format_,
        output=tuple(output or ()),
        config=config,
        no_config=no_config,
        color=color,
        verbose=verbose,
        is_for_this_node=not on,
    )
    if load not in (None, *LOAD_CHOICES):
        fail(f"--load takes {', '.join(LOAD_CHOICES)}, not {load!r}", Exit.USAGE)
    if stop_cluster is not None and not (all_ or on):
        fail("--stop-cluster needs --all or --on", Exit.USAGE)
    has_options = bool(yes or allow or stop_cluster is not None)
    check_consent_options(
        options, approve=approve is not None, dry_run=dry_run, has_options=has_options
    )

    from hadoctor.cli.apply_run import run_apply
    from hadoctor.repair.permit.consent import Consent

    consent = Consent(dry_run, yes, highest_disruption(allow or []), stop_cluster=stop_cluster)
    run_apply(options, on or ([] if all_ else None), load, consent, approve)
