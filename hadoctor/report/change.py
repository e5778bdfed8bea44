"""A change as the user sees it: what it does, its effects and risks, and the question that accepts them.

Repairs, undo and drills all describe their changes with this value."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.phrase import either, listed
from hadoctor.repair.work.step import Harm
from hadoctor.report.text import HANG, Lines, Piece, printable
from hadoctor.report.wrap import wrap_text

QUESTION_COLUMNS = 79
QUESTION_ROWS = 2
"""A longer prompt is shortened, because nobody would read it."""
FULL_STOP = "corosync and Pacemaker will stop on all nodes at once"
_ANSWER = " [y/N] y"
_HARM = {
    Harm.PLANNED_WORK: "disturb planned work",
    Harm.OUTAGE: "cause an outage",
    Harm.SWITCHOVER: "reverse a manual switchover",
    Harm.FENCING: "get a node fenced",
    Harm.SECOND_INSTANCE: "run a service twice",
    Harm.CONFIGURATION: "replace the cluster's configuration",
    Harm.SECOND_MOUNT: "mount a disk twice",
    Harm.WRITES: "lose writes",
}
"""What follows "This may" in a prompt."""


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
    harms: frozenset[Harm] = frozenset()
    """The kinds of harm behind the risks."""
    fenced: tuple[str, ...] = ()
    """The nodes that the cluster is predicted to fence."""
    may_be_fenced: tuple[str, ...] = ()
    restarted: tuple[str, ...] = ()
    """The services that a failed probe would restart."""
    endangered: tuple[str, ...] = ()
    """The services that move if a retried start fails again."""
    purpose: str = ""
    """A sentence about what comes back through it, if its name does not say so."""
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
        heading = "has different steps now:" if change.steps else "has a new prediction:"
        yield [("code", f"{name} {heading}")]
    else:
        number = f"{change.number}. " if change.number else ""
        yield [("code", number), HANG, ("code", printable(capitalized(change.title)))]
    yield from change.steps
    yield from (_labelled("note", text, "plain") for text in change.notes)
    yield from (_labelled("effect", text, "plain") for text in change.effects)
    if change.outages and not is_asked:
        services = listed(change.outages, len(change.outages))
        yield _labelled("effect", f"this will interrupt {services}", "warning")
    yield from (_labelled("risk", text, "warning") for text in change.risks)


def _labelled(label: str, text: str, style: str) -> list[Piece]:
    return [("plain", "   "), ("note", f"{label}: "), HANG, (style, printable(text))]


def capitalized(text: str) -> str:
    return text[:1].upper() + text[1:]


def question(changes: Sequence[Change]) -> str:
    """Returns the one prompt for these changes. It states their outage and their risks, and then asks."""
    wordings = list(_wordings(changes))
    return printable(next(filter(_fits, wordings), wordings[-1]))


def _fits(text: str) -> bool:
    return wrap_text(text + _ANSWER, QUESTION_COLUMNS).count("\n") < QUESTION_ROWS


def _wordings(changes: Sequence[Change]) -> Iterator[str]:
    """Yields the prompt with ever fewer names. The lines above it have them all."""
    first = changes[0]
    numbers = [str(change.number) for change in changes]
    if changes[1:]:
        actions = [f"make changes {listed(numbers, 8)}", f"make these {len(changes)} changes"]
    else:
        by_number = f"make change {first.number}" if first.number else first.short_action
        actions = [first.action or first.title, by_number]
    for action in actions:
        for with_names in (True, False):
            statements = _statements(changes, with_names=with_names)
            yield " ".join((*statements, f"{capitalized(action)}?"))


def _statements(changes: Sequence[Change], *, with_names: bool) -> Iterator[str]:
    """Yields the sentences about what will happen, and then the one about what may."""
    services = sorted({name for change in changes for name in change.outages})
    fenced = sorted({node for change in changes for node in change.fenced})
    risk = _risk_sentence(changes, with_names=with_names)
    if fenced:
        yield f"{listed(fenced)} will be fenced."
    if with_names and not services:
        yield from (change.purpose for change in changes if change.purpose)
    if services:
        is_short = all(change.is_outage_short for change in changes if change.outages)
        subject = f" of {listed(services, 4)}" if with_names else ""
        yield f"There will be {'a short' if is_short else 'an'} outage{subject}."
    elif with_names and not risk and any(change.lets_nodes_join for change in changes):
        yield "The nodes will rejoin."
    if risk:
        yield risk


def _risk_sentence(changes: Sequence[Change], *, with_names: bool) -> str:
    """Returns a sentence with the kinds of harm that may follow. Even the short form, without names, has
    all that are worse than an outage."""
    harms = {harm for change in changes for harm in change.harms}
    wording = dict(_HARM)
    restarted = [name for change in changes for name in change.restarted]
    wording[Harm.RESTART] = f"restart {listed(restarted) if with_names else 'a service'}"
    endangered = [name for change in changes for name in change.endangered]
    if any(change.outages for change in changes):
        wording[Harm.OUTAGE] = "cause a longer outage"
    elif endangered and with_names:
        wording[Harm.OUTAGE] += f" of {listed(endangered, 3)}"
    fenced = {node for change in changes for node in change.fenced}
    exposed = sorted({node for change in changes for node in change.may_be_fenced} - fenced)
    if exposed and with_names:
        wording[Harm.FENCING] = f"get {either(exposed)} fenced"
    elif fenced and not exposed:
        harms.discard(Harm.FENCING)
    if not with_names and max(harms, default=Harm.OTHER) > Harm.OUTAGE:
        harms = {harm for harm in harms if harm > Harm.OUTAGE}
        wording[Harm.CONFIGURATION] = "replace the configuration"
    if named := sorted(harms - {Harm.OTHER}):
        phrases = [wording[harm] for harm in named]
        return f"This may {either(phrases)}."
    if harms:
        count = sum(len(change.risks) for change in changes)
        return "Note the risks above." if count > 1 else "Note the risk above."
    return ""
