"""`hadoctor undo`: undoes a repair."""

from __future__ import annotations

import os
import sys
from typing import TYPE_CHECKING, Annotated

import typer

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.ineffective import name_ineffective
from hadoctor.cli.output import outlast_reader
from hadoctor.report.text import printable

if TYPE_CHECKING:
    from hadoctor.repair.journal import Entry, Journal


def undo(
    identity: Annotated[
        str | None,
        typer.Argument(
            metavar="[ID]", help="ID of the repair (default: the latest that can be undone)."
        ),
    ] = None,
    list_: Annotated[bool, typer.Option("--list", help="List all repairs.")] = False,
    yes: Annotated[bool, typer.Option("--yes", help="Don't ask for confirmation.")] = False,
) -> None:
    from hadoctor.cli.progress import working
    from hadoctor.repair.disk import RefusedError
    from hadoctor.repair.journal import Journal, State
    from hadoctor.repair.undo import recover
    from hadoctor.repair.undo import undo as take_back

    if os.geteuid() != 0:
        fail("only root can read the journal of repairs", Exit.INPUT)
    name_ineffective(
        {"ID with --list": list_ and identity is not None, "--yes with --list": list_ and yes}
    )
    journal = Journal()
    try:
        if list_:
            outlast_reader()
            for entry in journal.entries():
                _say(_line(entry))
            return
        with journal.lock():
            with working("rolling back an interrupted repair"):
                recovered = recover(journal)
            for left in recovered:
                _say(f"interrupted, now {left.state.value}: {left.title}")
            entry, passed = _chosen(journal, identity)
            if entry.state is State.UNDONE:
                _say(f"already undone: {entry.title}")
                return
            if not yes and sys.stdin.isatty():
                from hadoctor.cli.prompts import yes_or_no

                if not yes_or_no(f"undo: {printable(entry.title)}?"):
                    sys.exit(Exit.FINDINGS)
            with working("undoing"):
                entry = take_back(journal, entry)
    except RefusedError as error:
        fail(f"nothing was undone: {printable(str(error))}", Exit.UNDONE)
    if entry.state is not State.UNDONE:
        fail(f"could not be undone: {printable(entry.why)}", Exit.UNDONE)
    if entry.why:
        fail(
            f"partly undone: {printable(entry.title)}; not undone: {printable(entry.why)}",
            Exit.UNDONE,
        )
    _say(f"undone: {entry.title}")
    if passed:
        sys.exit(Exit.UNDONE)


def _say(text: str) -> None:
    print(printable(text), flush=True)


def _line(entry: Entry) -> str:
    """An older release marked repairs as undone that cannot be undone."""
    from hadoctor.repair.journal import State
    from hadoctor.repair.way_back import of_records

    closed = not entry.state.open and not of_records(entry.records).open
    state = State.KEPT if closed and entry.state is State.UNDONE else entry.state
    notes = "; ".join(text for text in ("cannot be undone" if closed else "", entry.why) if text)
    return f"{entry.identity}  {state.value:<8}  {entry.title}{f' ({notes})' if notes else ''}"


def _chosen(journal: Journal, identity: str | None) -> tuple[Entry, bool]:
    """The repair to undo, and whether newer ones were skipped because they cannot be undone."""
    from itertools import takewhile

    from hadoctor.repair.journal import State
    from hadoctor.repair.way_back import of_records

    if identity is None:
        known = reversed(journal.entries())
        entries = [entry for entry in known if entry.state in (State.KEPT, State.STUCK)]
    else:
        named = journal.get(identity)
        if named is None:
            fail(
                f"unknown repair {identity!r}; to list all repairs: hadoctor undo --list",
                Exit.USAGE,
            )
        entries = [named]
    closed = [*takewhile(lambda entry: not of_records(entry.records).open, entries)]
    for entry in closed:
        stays = "; ".join(of_records(entry.records).lasting)
        print(printable(f"cannot be undone: {entry.title} ({stays})"), file=sys.stderr, flush=True)
    if len(closed) == len(entries):
        if closed:
            sys.exit(Exit.UNDONE)
        fail("there is no repair to undo", Exit.USAGE)
    return entries[len(closed)], bool(closed)
