"""`hadoctor undo`: undoes a repair."""

from __future__ import annotations

import os
from typing import Annotated

import typer

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.ineffective import name_ineffective
from hadoctor.cli.options import AllNodes, On
from hadoctor.cli.output import outlast_reader
from hadoctor.report.text import printable


def undo(
    identity: Annotated[
        str | None,
        typer.Argument(
            metavar="[ID]", help="ID of the repair (default: the latest that can be undone)."
        ),
    ] = None,
    all_: AllNodes = False,
    on: On = None,
    list_: Annotated[bool, typer.Option("--list", help="List all repairs.")] = False,
    yes: Annotated[bool, typer.Option("--yes", help="Don't ask for confirmation.")] = False,
    stop_cluster: Annotated[
        str | None,
        typer.Option(
            "--stop-cluster",
            metavar="NAME",
            help="With --all or --on: allow stopping the cluster with this name on all nodes at once.",
        ),
    ] = None,
) -> None:
    if stop_cluster is not None and not (all_ or on):
        fail("--stop-cluster needs --all or --on", Exit.USAGE)
    if not (all_ or on) and os.geteuid() != 0:
        fail("only root can read the journal of repairs", Exit.INPUT)
    name_ineffective(
        {
            "ID with --list": list_ and identity is not None,
            "--yes with --list": list_ and yes,
            "--stop-cluster with --list": list_ and stop_cluster is not None,
        }
    )
    if list_:
        outlast_reader()
    from hadoctor.cli.undoing import list_repairs, undo_repair
    from hadoctor.repair.disk import RefusedError

    nodes = on or ([] if all_ else None)
    try:
        if list_:
            list_repairs(nodes)
        else:
            undo_repair(nodes, identity, stop_cluster, yes=yes)
    except RefusedError as error:
        fail(f"nothing was undone: {printable(str(error))}", Exit.UNDONE)
