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
    from hadoctor.repair.journal import Entry, Journal, Unreadable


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
            for one in journal.listing():
                _say(_line(one))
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


def _line(entry: Entry | Unreadable) -> str:
    """An older release marked repairs as undone that cannot be undone."""
    from hadoctor.repair.journal import State, Unreadable
    from hadoctor.repair.way_back import of_records

    if isinstance(entry, Unreadable):
        return f"{entry.identity}  {'unknown':<8}  cannot be read: {entry.why}"
    closed = not entry.state.open and not of_records(entry.records).open
    state = State.KEPT if closed and entry.state is State.UNDONE else entry.state
    notes = "; ".join(text for text in ("cannot be undone" if closed else "", entry.why) if text)
    return f"{entry.identity}  {state.value:<8}  {entry.title}{f' ({notes})' if notes else ''}"


def _chosen(journal: Journal, identity: str | None) -> tuple[Entry, bool]:
    """The repair to undo, and whether newer ones were skipped because they cannot be undone."""
    from hadoctor.repair.journal import State, Unreadable
    from hadoctor.repair.way_back import of_records

    listed = journal.listing()[::-1]
    if identity is None:
        done = (State.KEPT, State.STUCK)
        entries = [one for one in listed if isinstance(one, Unreadable) or one.state in done]
        if not entries:
            fail("there is no repair to undo", Exit.USAGE)
    else:
        entries = [one for one in listed if one.identity == identity]
        if not entries:
            fail(
                f"unknown repair {identity!r}; to list all repairs: hadoctor undo --list",
                Exit.USAGE,
            )
    for number, entry in enumerate(entries):
        if isinstance(entry, Unreadable):
            # The user means this repair: undoing an older one instead would be a surprise.
            fail(f"nothing was undone: {entry.identity} cannot be read: {entry.why}", Exit.UNDONE)
        way = of_records(entry.records)
        if way.open:
            return entry, number > 0
        stays = "; ".join(way.lasting)
        print(printable(f"cannot be undone: {entry.title} ({stays})"), file=sys.stderr, flush=True)
    sys.exit(Exit.UNDONE)
