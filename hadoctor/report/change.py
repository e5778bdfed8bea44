"""A change as the user sees it: what it does, its effects and risks, and the question that accepts them.

Repairs, undo and drills all describe their changes with this value."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.phrase import either, listed
from hadoctor.repair.work.step import Stake
from hadoctor.report.command_rows import with_command_rows
from hadoctor.report.text import HANG, Advice, Lines, Piece, printable
from hadoctor.report.wrap import wrap_text

QUESTION_COLUMNS = 79
QUESTION_ROWS = 2
"""Nobody reads a longer question."""
FULL_STOP = "corosync and Pacemaker stop on all nodes at once"
_ANSWER = " [y/N] y"
_HARM = {
    Stake.PLANNED_WORK: "disturb planned work",
    Stake.OUTAGE: "cause an outage",
    Stake.SWITCHOVER: "reverse a manual switchover",
    Stake.FENCING: "get a node fenced",
    Stake.SECOND_COPY: "run a service twice",
    Stake.CONFIGURATION: "replace a node's configuration",
    Stake.SECOND_MOUNT: "mount a disk twice",
    Stake.WRITES: "lose writes",
}
"""What follows "it may" in a question."""


class Change(NamedTuple):
    title: str
    """What it does, in the imperative."""
    number: int = 0
    steps: tuple[list[Piece], ...] = ()
    """Its commands, and the lines that it writes."""
    notes: tuple[str, ...] = ()
    effects: tuple[str, ...] = ()
    """What will happen."""
    risks: tuple[str, ...] = ()
    """What may happen."""
    action: str = ""
    """How its question names it, if that is shorter than the title."""
    short_action: str = "make this change"
    """How its question names it if `action` is too long, and it has no number."""
    outages: tuple[str, ...] = ()
    """The services that clients will lose, if only for the time of a move."""
    is_outage_short: bool = False
    stakes: frozenset[Stake] = frozenset()
    """What the risks may cost, as far as the question must say so."""
    fenced: tuple[str, ...] = ()
    """The nodes that the cluster is predicted to fence."""
    restarted: tuple[str, ...] = ()
    """The services that a failed probe would restart."""
    endangered: tuple[str, ...] = ()
    """The services that move if a retried start fails again."""
    purpose: str = ""
    """What comes back through it, if its name does not say so."""
    lets_nodes_join: bool = False

    def news_since(self, shown: Change) -> Change:
        """Returns the parts that a reader of `shown` has not seen."""
        return self._replace(
            steps=() if self.steps == shown.steps else self.steps,
            notes=tuple(text for text in self.notes if text not in shown.notes),
            effects=tuple(text for text in self.effects if text not in shown.effects),
            risks=tuple(text for text in self.risks if text not in shown.risks),
        )


def change_lines(change: Change, shown: Change | None = None, *, is_asked: bool = True) -> Lines:
    """Yields a change, or only what is new since it was `shown`. If nobody `is_asked`, no question names
    its outage, so a line does."""
    if shown:
        change = change.news_since(shown)
        name = f"Change {change.number}" if change.number else "The change"
        heading = "has other steps now:" if change.steps else "has a new prediction:"
        yield [("code", f"{name} {heading}")]
    else:
        number = f"{change.number}. " if change.number else ""
        yield [("code", number), HANG, ("code", printable(capitalized(change.title)))]
    yield from change.steps
    notes = (_labelled("note", Advice(printable(text)), "plain") for text in change.notes)
    yield from with_command_rows(notes)
    yield from (_labelled("effect", text, "plain") for text in change.effects)
    if change.outages and not is_asked:
        services = listed(change.outages, len(change.outages))
        yield _labelled("effect", f"this interrupts {services}", "warning")
    yield from (_labelled("risk", text, "warning") for text in change.risks)


def _labelled(label: str, text: str, style: str) -> list[Piece]:
    return [("plain", "   "), ("note", f"{label}: "), HANG, (style, printable(text))]


def capitalized(text: str) -> str:
    return text[:1].upper() + text[1:]


def question(changes: Sequence[Change]) -> str:
    """Returns the one question for these changes. It names them, their outage and the worst risk."""
    wordings = list(_wordings(changes))
    return printable(next(filter(_fits, wordings), wordings[-1]))


def _fits(text: str) -> bool:
    return wrap_text(text + _ANSWER, QUESTION_COLUMNS).count("\n") < QUESTION_ROWS


def _wordings(changes: Sequence[Change]) -> Iterator[str]:
    """Yields the question with ever fewer names. The lines above it have them all."""
    first = changes[0]
    numbers = [str(change.number) for change in changes]
    if changes[1:]:
        actions = [f"make changes {listed(numbers, 8)}", f"make these {len(changes)} changes"]
    else:
        by_number = f"make change {first.number}" if first.number else first.short_action
        actions = [first.action or first.title, by_number]
    services = sorted({name for change in changes for name in change.outages})
    is_short = all(change.is_outage_short for change in changes if change.outages)
    outage = "a short outage" if is_short else "an outage"
    outages = (
        [f", with {outage} of {listed(services, 4)}", f", with {outage}"] if services else [""]
    )
    risk = _risk_clause(changes, has_outage=bool(services))
    # Nobody follows a question with three clauses, and the join is the least of them.
    names_join = any(change.lets_nodes_join for change in changes) and not (services and risk)
    join = ", and let the nodes join" if names_join else ""
    if first.purpose and not changes[1:]:
        yield f"{capitalized(actions[0])}, so that {first.purpose}{outages[0]}{risk}?"
    for action in actions:
        for clause in outages:
            yield f"{capitalized(action)}{join}{clause}{risk}?"
    yield f"{capitalized(actions[-1])}{outages[-1]}{risk}?"


def _risk_clause(changes: Sequence[Change], *, has_outage: bool) -> str:
    stakes = {stake for change in changes for stake in change.stakes}
    if not stakes or (has_outage and max(stakes) < Stake.OUTAGE):
        return ""
    if max(stakes) is Stake.OTHER:
        count = sum(len(change.risks) for change in changes)
        return ", despite these risks" if count > 1 else ", despite that risk"
    if has_outage and max(stakes) is Stake.OUTAGE:
        return ", although it may get worse"
    named = {max(stakes)} | (stakes & {Stake.SECOND_COPY, Stake.SWITCHOVER})
    if max(stakes) is Stake.SECOND_COPY:
        named |= stakes & {Stake.FENCING}
    if not has_outage:
        named |= stakes & {Stake.OUTAGE}
    restarted = [name for change in changes for name in change.restarted]
    harm = _HARM | {Stake.RESTART: f"restart {listed(restarted)}"}
    if endangered := [name for change in changes for name in change.endangered]:
        harm[Stake.OUTAGE] += f" of {listed(endangered, 3)}"
    if fenced := sorted({node for change in changes for node in change.fenced}):
        if named == {Stake.FENCING}:
            return f", although {listed(fenced)} will be fenced"
        harm[Stake.FENCING] = f"get {listed(fenced)} fenced"
    return f", although it may {either([harm[stake] for stake in sorted(named)])}"
