"""The part of a forecast that is about corosync.conf."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from hadoctor.facts.node.running import RUNNING
from hadoctor.model.cmap import Entry
from hadoctor.model.reload import NODE, Edit, Needs
from hadoctor.phrase import listed
from hadoctor.report.forecast import code, table
from hadoctor.report.text import HANG, Piece, printable
from hadoctor.scheduler.plan.corosync import Action, Note, Rollout, Step
from hadoctor.syntax.derived import origin

Quote = Callable[[str], str]
NEEDS = {
    Needs.NOTHING: ("dim", "no effect", "The change has no effect on corosync."),
    Needs.RELOAD: ("good", "reload", "A reload applies the change."),
    Needs.DEVICE_RESTART: (
        "info",
        "restart qdevice",
        "The change needs a reload, and a start or stop of corosync-qdevice.",
    ),
    Needs.ROLLING_RESTART: (
        "warning",
        "restart in turn",
        "Corosync must be restarted on each node in turn. Services move or stop meanwhile.",
    ),
    Needs.FULL_STOP: (
        "error",
        "stop all nodes",
        "Corosync must be stopped on all nodes at once. Do not reload, or restart them in turn.",
    ),
}
"""For each way of applying a change: the style, the label of an edit, and the summary."""
STEPS = {
    Action.COPY_KEY: "Make sure that the same key is on {}.",
    Action.COPY: "Copy the new file to {}.",
    Action.STOP: "Stop Pacemaker and corosync on {}.",
    Action.RELOAD: "Run corosync-cfgtool -R on one node. It reloads {}.",
    Action.RESTART: "Restart corosync and Pacemaker on {}. Wait for each to rejoin before the next.",
    Action.START: "Start corosync and Pacemaker on {}.",
    Action.STOP_DEVICE: "Stop corosync-qdevice on {}.",
    Action.START_DEVICE: "Start corosync-qdevice on {}.",
}
FAILS = "corosync rejects a reload with this edit, and then applies none of the others"
SAME = "not checked: if both resolve to the same address, this edit needs nothing"


def lines(plan: Rollout, _verbose: bool) -> Iterator[list[Piece]]:
    yield [("path", "corosync.conf"), ("dim", _basis(plan))]
    width = max((len(NEEDS[edit.needs][1]) for edit in plan.edits), default=0)
    for edit in plan.edits:
        style, label, _ = NEEDS[edit.needs]
        what, place = _what(edit, printable), printable(_place(edit))
        yield [(style, f"  {label:{width}}  "), HANG, ("", what), ("dim", f"  {place}")]
        for why in _reasons(edit):
            yield [("", " " * (width + 6)), HANG, ("note", why)]
    if plan.steps:
        yield []
    for number, step in enumerate(plan.steps, 1):
        style = "error" if step.quorum and not step.quorum.holds else "dim"
        yield [("", f"  {number}. "), HANG, ("", _step(step, printable)), (style, _votes(step))]
    if plan.notes:
        yield []
    for note in plan.notes:
        yield [("note", "  note: "), HANG, ("", _note(note, printable))]
    yield []
    for sentence in _summary(plan, printable):
        yield [HANG, ("path", sentence)]


def markdown(plan: Rollout) -> Iterator[str]:
    yield from (f"### corosync.conf{_basis(plan)}", "", " ".join(_summary(plan, code)), "")
    if plan.edits:
        rows = (
            (NEEDS[edit.needs][1], _what(edit, code), code(_place(edit)), "; ".join(_reasons(edit)))
            for edit in plan.edits
        )
        yield from (*table(("needs", "edit", "place", "why"), rows), "")
    for number, step in enumerate(plan.steps, 1):
        yield f"{number}. {_step(step, code)}{_votes(step)}"
    yield from [""] * bool(plan.steps)
    for note in plan.notes:
        yield from (f"Note: {_note(note, code)}", "")


def document(plan: Rollout) -> dict[str, object]:
    return {
        "outcome": plan.outcome.word,
        "release": plan.release or None,
        "running": plan.running,
        "needs": _word(plan.needs),
        "rejected": plan.rejected or None,
        "unknown": list(plan.unknown),
        "edits": [
            {
                "key": edit.key,
                "node": edit.node or None,
                "kind": "changed" if edit.old and edit.new else "added" if edit.new else "removed",
                "old": None if edit.key == NODE else _value(edit.old),
                "new": None if edit.key == NODE else _value(edit.new),
                "place": _place(edit),
                "needs": _word(edit.needs),
                "fails_reload": edit.fails_reload,
                "why": "; ".join(_reasons(edit)) or None,
            }
            for edit in plan.edits
        ],
        "steps": [
            {
                "action": step.action.value,
                "nodes": list(step.nodes),
                "quorum": step.quorum and step.quorum._asdict(),
            }
            for step in plan.steps
        ],
        "notes": [{"kind": note.kind, "text": _note(note, str)} for note in plan.notes],
    }


def _word(needs: Needs) -> str:
    return needs.name.lower().replace("_", "-")


def _basis(plan: Rollout) -> str:
    basis = "the running daemon" if plan.running else "a file only"
    return f" (corosync {plan.release}, compared with {basis})" if plan.release else ""


def _value(entry: Entry | None) -> str | None:
    if entry is None:
        return None
    source, start, end = entry.span
    return source.masked(start, end).decode(errors="replace")


def _place(edit: Edit) -> str:
    at = origin(edit.at)
    name = at.source.name
    return name if name == RUNNING or not at.end else f"{name}:{at.line}"


def _what(edit: Edit, quote: Quote) -> str:
    if edit.key == NODE:
        return f"node {quote(edit.node)} is {'added' if edit.new else 'removed'}"
    key = quote(edit.key)
    if edit.node:
        key = f"{quote(edit.key.removeprefix(f'{NODE}.'))} of {quote(edit.node)}"
    old, new = (
        "not set" if value is None else quote(value) for value in map(_value, (edit.old, edit.new))
    )
    return f"{key}: {old} → {new}"


def _reasons(edit: Edit) -> list[str]:
    return [why for why in (edit.why, FAILS * edit.fails_reload, SAME * edit.by_name) if why]


def _step(step: Step, quote: Quote) -> str:
    return STEPS[step.action].format(_nodes(step.nodes, quote) or "all nodes")


def _note(note: Note, quote: Quote) -> str:
    return note.text.format(_nodes(note.nodes, quote))


def _nodes(names: Sequence[str], quote: Quote) -> str:
    return listed(map(quote, names), len(names))


def _votes(step: Step) -> str:
    if step.quorum is None:
        return ""
    votes, needed, holds = step.quorum
    state = "No quorum" if not holds else "Quorum holds"
    tie = " through the tie breaker" * (holds and votes < needed)
    return f" {state}{tie}: {votes} vote{'s' * (votes != 1)}, {needed} needed."


def _summary(plan: Rollout, quote: Quote) -> Iterator[str]:
    if plan.rejected:
        yield f"Corosync would not start with this file: {quote(plan.rejected)}"
    elif plan.edits:
        yield NEEDS[plan.needs][2]
    elif not plan.unknown:
        yield "No setting of corosync changes."
    if plan.loses_quorum:
        yield "The cluster is without quorum in between."
    elif plan.needs < Needs.FULL_STOP and any(step.action is Action.STOP for step in plan.steps):
        yield "Services on the removed nodes move or stop."
    yield from (f"Not predicted: {quote(why)}" for why in plan.unknown)
