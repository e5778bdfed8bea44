"""What `hadoctor undo` lists and chooses from: the repairs of nodes, and the changes of a whole cluster."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.repair.executor import Listed
from hadoctor.repair.journal import State, Unreadable
from hadoctor.repair.step import Symptom
from hadoctor.report.text import printable


class Item(NamedTuple):
    identity: str
    title: str
    state: str
    node: str = ""
    """Empty for this node, and for the whole cluster."""
    notes: str = ""
    in_effect: bool = True
    lasting: str = ""
    """What stays, if nothing of it can be undone."""
    unreadable: bool = False
    cures: tuple[Symptom, ...] = ()

    @property
    def name(self) -> str:
        """IDs are unique only on their node."""
        return f"{self.node}:{self.identity}" if self.node else self.identity

    @property
    def what(self) -> str:
        place = f" on {self.node}" * bool(self.node)
        return self.title.removesuffix(place) + place

    def __str__(self) -> str:
        return f"{self.name}  {self.state:<8}  {self.title}" + f" ({self.notes})" * bool(self.notes)


def of_journal(one: Listed | Unreadable, node: str = "") -> Item:
    if isinstance(one, Unreadable):
        return Item(one.identity, f"cannot be read: {one.why}", "unknown", node, unreadable=True)
    entry, way = one.entry, one.way
    closed = not entry.state.open and not way.open
    # An older release marked repairs as undone that cannot be undone.
    state = State.KEPT if closed and entry.state is State.UNDONE else entry.state
    return Item(
        entry.identity,
        entry.title,
        state.value,
        node,
        "; ".join(filter(None, ("cannot be undone" if closed else "", entry.why))),
        entry.state in (State.KEPT, State.STUCK),
        "" if way.open else "; ".join(way.lasting),
        cures=entry.cures,
    )


def chosen(items: Sequence[Item], identity: str | None, how_to_list: str) -> tuple[Item, bool]:
    """What to undo, and whether newer ones were skipped because they cannot be undone. `items`: oldest
    first."""
    if identity is None:
        wanted = [one for one in items if one.in_effect]
        if not wanted:
            fail("there is no repair to undo", Exit.USAGE)
    else:
        wanted = [one for one in items if identity in (one.name, one.identity)]
        if not wanted:
            fail(f"unknown repair {identity!r}; to list all repairs: {how_to_list}", Exit.USAGE)
        if wanted[1:]:
            names = " or ".join(one.name for one in wanted)
            fail(f"several nodes have a repair with this ID: use {printable(names)}", Exit.USAGE)
    for number, one in enumerate(reversed(wanted)):
        if one.unreadable:
            # The user means this repair: undoing an older one instead would be a surprise.
            fail(f"nothing was undone: {printable(f'{one.name} {one.title}')}", Exit.UNDONE)
        if not one.lasting:
            return one, number > 0
        text = f"cannot be undone: {one.what} ({one.lasting})"
        print(printable(text), file=sys.stderr, flush=True)
    sys.exit(Exit.UNDONE)


def conclude(item: Item, why: str, worse: Sequence[str], *, undone: bool, passed: bool) -> None:
    """`why`: what was not undone. `worse`: losses that were not predicted. `passed`: as from `chosen`."""
    if worse:
        say(printable(f"the cluster is not as before: {'; '.join(worse)}; run 'hadoctor diagnose'"))
    if not undone:
        fail(f"could not be undone: {printable(why)}", Exit.UNDONE)
    if why:
        fail(f"partly undone: {printable(item.what)}; not undone: {printable(why)}", Exit.UNDONE)
    tell(f"undone: {item.what}")
    if passed or worse:
        sys.exit(Exit.UNDONE)


def tell(text: str) -> None:
    print(printable(text), flush=True)
