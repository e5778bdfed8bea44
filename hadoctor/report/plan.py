"""What a repair would do: its steps with their differences and commands, how much it disrupts, how
it is verified and how it is undone."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any

from hadoctor.command import sh
from hadoctor.phrase import PREDICTS
from hadoctor.repair.procedure import Procedure, Turn
from hadoctor.repair.step import (
    NOTHING,
    Argv,
    Disruption,
    MakeFolder,
    NftRule,
    Repair,
    Run,
    SetAccess,
    Step,
    Symptom,
    WriteFile,
    of_repair,
)
from hadoctor.report.difference import difference
from hadoctor.report.frame import HANG, Piece
from hadoctor.report.text import plural, printable
from hadoctor.util.secret import masked

if TYPE_CHECKING:
    from hadoctor.repair.plan import Plan

Lines = Iterator[list[Piece]]


def document(plan: Plan) -> Lines:
    """The whole plan, for people."""
    for protocol in plan.procedures:
        if protocol.turn is Turn.FIRST:
            yield from _protocol(protocol)
            yield []
    if plan.repairs:
        yield [("plain", f"plan: {plural(len(plan.repairs), 'repair')}")]
        yield []
    for number, repair in enumerate(plan.repairs, 1):
        yield [("code", f"{number}. {printable(repair.title)}")]
        yield from details(repair)
        yield []
    for protocol in plan.procedures:
        if protocol.turn is Turn.AFTER:
            yield from _protocol(protocol)
            yield []
    later = [one for one in plan.procedures if one.turn is Turn.LATER]
    for protocol in later:
        codes = dict.fromkeys(symptom.code for symptom in protocol.cures)
        pages = "; ".join(f"hadoctor rule {code}" for code in codes)
        yield [HANG, ("dim", f"can wait: {printable(protocol.title)} ({pages})")]
    if later:
        yield [("dim", "for the steps: hadoctor diagnose --fix --select CODE")]
        yield []
    for broken in plan.broken:
        yield [
            (
                "error",
                f"bug in hadoctor, please report it: {printable(broken)}",
            )
        ]


def details(repair: Repair) -> Lines:
    """What follows the title of a repair."""
    yield _text("dim", f"for {_cures(repair.cures)}; disruption: {repair.disruption.word}")
    for step in repair.steps:
        if not (isinstance(step, Run) and step.do == NOTHING):
            yield from _step(step)
    if repair.preview:
        yield [("note", f"   {PREDICTS}")]
        for line in repair.preview:
            yield [("plain", f"     {printable(line)}")]
    if repair.risk:
        yield _text("warning", f"note: {printable(repair.risk)}")
    yield [("dim", f"   verification: diagnose again within {repair.settle:g} s")]
    way = f"undo: {undoing(repair)}" if of_repair(repair).open else "cannot be undone"
    yield [("dim", f"   {way}")]
    if repair.cuts_off:
        yield [("dim", "   rolled back automatically if you lose the connection")]


def undoing(repair: Repair) -> str:
    """How to undo a repair, in words."""
    way = of_repair(repair)
    if not way.open:
        return "cannot be undone"
    return "hadoctor undo" + (" (partly)" if way.lasting else "")


def _protocol(protocol: Procedure) -> Lines:
    yield [("code", f"by hand: {printable(protocol.title)}")]
    yield _text("dim", f"for {_cures(protocol.cures)}")
    yield _text("dim", f"why not automatic: {printable(protocol.why)}")
    if protocol.rollouts or protocol.repair:
        yield _text("note", "hadoctor diagnose --fix-cluster can do this for you")
    for line in protocol.lines:
        text = printable(_safe(line))
        # Commands stay whole, so that they can be copied.
        command = text.startswith(("$", " "))
        yield [("plain", "     "), *([] if command else [HANG]), ("plain", text)]


def _text(style: str, text: str) -> list[Piece]:
    return [("plain", "   "), HANG, (style, text)]


def _cures(cures: tuple[Symptom, ...]) -> str:
    return ", ".join(dict.fromkeys(symptom.code for symptom in cures))


def _step(step: Step) -> Lines:
    from hadoctor.repair.cib_patch import difference as in_cib

    changes = in_cib(step) if isinstance(step, Run) else []
    return colored_lines(["change the CIB:", *map(_safe, changes)] if changes else step_lines(step))


def colored_lines(texts: Iterable[str]) -> Lines:
    """The lines of a difference, indented."""
    for text in texts:
        style = {"+": "good", "-": "error", "@": "note"}.get(text[:1], "plain")
        yield [("plain", "     "), (style, text)]


def step_lines(step: Step) -> list[str]:
    """A step in words: the command, or the difference."""
    if isinstance(step, WriteFile):
        name = printable(step.path)
        old = "/dev/null" if step.before is None else name
        new = "/dev/null" if step.after is None else name
        return difference(step.before or b"", step.after or b"", old, new)
    if isinstance(step, SetAccess):
        return [f"{printable(step.path)}: {step.before} becomes {step.after}"]
    if isinstance(step, MakeFolder):
        return [f"create the folder {printable(step.path)} ({step.access})"]
    if isinstance(step, NftRule):
        return ["$ " + command_line(step.command)]
    return ["$ " + command_line(step.do)]


def command_line(words: Argv) -> str:
    return printable(_safe(sh("{}", words)))


def _safe(text: str) -> str:
    """Without secrets. Quotes and the start of a comment stay: a name can be made to look like a
    secret, and without them the shell would run the rest of it."""
    data = text.encode("utf-8", "surrogateescape")
    shown = bytearray(masked(data))
    for kept in re.finditer(rb"""['"]|    # """, data):
        shown[kept.start() : kept.end()] = kept[0]
    return shown.decode("utf-8", "replace")


def machine(plan: Plan) -> dict[str, Any]:
    """The same for machines."""
    return {
        "repairs": [repair_object(one) for one in plan.repairs],
        "protocols": [
            {
                "title": one.title,
                "cures": _symptoms(one.cures),
                "why": one.why,
                "lines": [_safe(line) for line in one.lines],
                "fix_cluster": bool(one.rollouts),
            }
            for one in plan.procedures
        ],
    }


def repair_object(repair: Repair) -> dict[str, Any]:
    return {
        "title": repair.title,
        "cures": _symptoms(repair.cures),
        "disruption": repair.disruption.word,
        "automatic": repair.disruption is Disruption.NONE,
        "risk": repair.risk or None,
        "preview": list(repair.preview),
        "timer": repair.cuts_off,
        "steps": [_step_object(step) for step in repair.steps],
        "undo": undoing(repair),
        "proof": f"within {repair.settle:g} s the findings are gone and there is no new error",
    }


def _symptoms(cures: Iterable[Symptom]) -> list[dict[str, str]]:
    return [{"code": symptom.code, "message": symptom.message} for symptom in cures]


def _step_object(step: Step) -> dict[str, Any]:
    undo = [command_line(step.undo)] if isinstance(step, Run) and step.undo else []
    path = getattr(step, "path", None)
    return {"kind": type(step).__name__, "path": path, "shows": step_lines(step), "undo": undo}
