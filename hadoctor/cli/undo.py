"""`hadoctor undo`: undoes a repair."""

from __future__ import annotations

import os
import sys
from typing import Annotated

import typer

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.ineffective import name_ineffective
from hadoctor.cli.options import AllNodes, On
from hadoctor.cli.output import outlast_reader
from hadoctor.command import sh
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
    if all_ or on:
        from hadoctor.cli.undo_cluster import list_cluster, undo_in_cluster

        if list_:
            list_cluster(on or [])
        else:
            undo_in_cluster(on or [], identity, stop_cluster, yes=yes)
        return
    from hadoctor.repair.disk import RefusedError

    _mention_runs()
    try:
        if list_:
            _list()
        else:
            _undo(identity, yes=yes)
    except RefusedError as error:
        fail(f"nothing was undone: {printable(str(error))}", Exit.UNDONE)


def _mention_runs() -> None:
    from contextlib import suppress

    from hadoctor.repair.disk import RefusedError
    from hadoctor.repair.rollout.record import agreed
    from hadoctor.repair.rollout.store import Store

    with suppress(RefusedError):
        for run in agreed({"": Store().records()}):
            if run.open:
                hint = sh("to undo it: hadoctor undo --all {}", run.identity)
                say(f"a change of the whole cluster may be unfinished: {run.title}; {hint}")


def _list() -> None:
    from hadoctor.cli.undoable import of_journal, tell
    from hadoctor.repair.journal import Journal
    from hadoctor.repair.undo import listed

    for one in listed(Journal()):
        tell(str(of_journal(one)))


def _undo(identity: str | None, *, yes: bool) -> None:
    from hadoctor.cli.progress import working
    from hadoctor.cli.prompts import yes_or_no
    from hadoctor.cli.undoable import chosen, conclude, of_journal, tell
    from hadoctor.repair.journal import Journal, State
    from hadoctor.repair.undo import listed, recover
    from hadoctor.repair.undo import undo as take_back

    journal = Journal()
    with journal.lock():
        with working("rolling back an interrupted repair"):
            recovered = recover(journal)
        for left in recovered:
            tell(f"interrupted, now {left.state.value}: {left.title}")
        items = [of_journal(one) for one in listed(journal)]
        item, passed = chosen(items, identity, "hadoctor undo --list")
        entry = journal.get(item.identity)
        if entry is None or entry.state is State.UNDONE:
            tell(f"already undone: {item.title}")
            return
        if not yes and sys.stdin.isatty() and not yes_or_no(f"undo: {printable(item.title)}?"):
            sys.exit(Exit.FINDINGS)
        with working("undoing"):
            entry = take_back(journal, entry)
    conclude(item, undone=entry.state is State.UNDONE, why=entry.why, passed=passed)
