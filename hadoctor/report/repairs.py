"""Shows the plan of one node: what each repair would do, and the procedures for the administrator."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from hadoctor.command import Command, plain_lines, rewritten, sh
from hadoctor.phrase import listed
from hadoctor.repair.on_node.reversibility import planned_reversibility
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import (
    NO_OP,
    Argv,
    Commit,
    CuredSymptom,
    Disruption,
    MakeFolder,
    NftRule,
    Repair,
    Run,
    SetAccess,
    Step,
    WriteFile,
)
from hadoctor.report.command_rows import instruction_lines, masked_command
from hadoctor.report.text import HANG, Lines, Piece, difference, printable

if TYPE_CHECKING:
    from hadoctor.repair.plan.node_plan import Plan


def describe_disruption(disruption: Disruption) -> str:
    """Returns a phrase for a disruption. The level is only an upper limit. For example, a repair of a
    setting that may be deliberate is given the level RESTART even if nothing restarts."""
    limit = "at most a " if Disruption.NONE < disruption < Disruption.FENCE_RISK else ""
    return f"disruption: {limit}{disruption.word}"


def repair_details(repair: Repair) -> Lines:
    """Yields the lines below the title of a repair."""
    purpose = f"for {_cured_codes(repair.cures)}; " if repair.cures else ""
    yield _plan_text("dim", purpose + describe_disruption(repair.disruption))
    for step in repair.steps:
        if not (isinstance(step, Run) and step.do == NO_OP):
            yield from colored_step(step)
    if repair.cures:
        yield [("dim", f"   verification: diagnose again within {repair.settle_seconds:g} s")]
    reversal = planned_reversibility(repair)
    if reversal.is_possible:
        yield [("dim", f"   can be {'partly ' if reversal.lasting_effects else ''}undone")]
    if repair.may_disconnect:
        yield [("dim", "   rolled back automatically if you lose the connection")]


def describe_undo(repair: Repair) -> str:
    """Returns a phrase that says how to undo a repair."""
    reversal = planned_reversibility(repair)
    if not reversal.is_possible:
        return "cannot be undone"
    return "hadoctor undo" + (" (partly)" if reversal.lasting_effects else "")


def procedure_lines(procedure: Procedure) -> Lines:
    yield [HANG, ("code", f"manual repair: {printable(procedure.title)}")]
    yield _plan_text("dim", f"for {_cured_codes(procedure.cures)}")
    yield _plan_text("dim", f"why not automatic: {printable(procedure.why)}")
    yield from instruction_lines(procedure.steps)


def selection_of(procedure: Procedure) -> str:
    """Returns the value of --select that shows a procedure."""
    return ",".join(dict.fromkeys(symptom.code for symptom in procedure.cures))


def _plan_text(style: str, text: str) -> list[Piece]:
    return [("plain", "   "), HANG, (style, text)]


def _cured_codes(cures: tuple[CuredSymptom, ...]) -> str:
    return ", ".join(dict.fromkeys(symptom.code for symptom in cures))


def colored_step(step: Step) -> Lines:
    from hadoctor.repair.work.cib_patch import patch_diff

    if isinstance(step, Commit):
        return ([("plain", "   "), HANG, ("plain", text)] for text in _step_rows(step))
    changes = patch_diff(step) if isinstance(step, Run) else []
    lines = ["change the CIB:", *map(masked_command, changes)] if changes else _step_rows(step)
    if isinstance(step, Run) and step.awaited_members > 1:
        lines[0] = rewritten(lines[0], "{}    # as soon as it would fence no node".format)
    return colored_lines(lines)


def colored_lines(texts: Iterable[str]) -> Lines:
    """Yields the lines of a diff, indented and coloured."""
    for text in texts:
        style = {"+": "good", "-": "error", "@": "note"}.get(text[:1], "plain")
        if isinstance(text, Command):
            yield from instruction_lines([text])
        else:
            yield [("plain", "     "), (style, text)]


def step_lines(step: Step) -> list[str]:
    """Returns a step as text: its command or its diff."""
    return list(plain_lines(_step_rows(step)))


def _step_rows(step: Step) -> list[str]:
    if isinstance(step, WriteFile):
        name = printable(step.path)
        old = "/dev/null" if step.before is None else name
        new = "/dev/null" if step.after is None else name
        return difference(step.before or b"", step.after or b"", old, new, is_own_edit=True)
    if isinstance(step, Commit):
        action = "stop, and then delete" if step.stop_patch else "delete"
        stop = [f"{action} {listed(step.removed, len(step.removed))}"] if step.removed else []
        if step.restarted:
            names = listed(step.restarted, len(step.restarted))
            stop.append(
                f"stop {names} first, or Pacemaker would use the new parameters for the stop"
            )
        return list(map(printable, (*step.differences, *stop)))
    if isinstance(step, SetAccess):
        return [f"{printable(step.path)}: {step.before} becomes {step.after}"]
    if isinstance(step, MakeFolder):
        return [f"create the directory {printable(step.path)} ({step.access})"]
    return [command_line(step.command if isinstance(step, NftRule) else step.do)]


def command_line(words: Argv) -> str:
    return printable(masked_command(sh("{}", words)))


def plan_object(plan: Plan) -> dict[str, Any]:
    """Returns the plan as a JSON object."""
    return {
        "repairs": [repair_object(repair) for repair in plan.repairs],
        "protocols": [
            {
                "title": procedure.title,
                "cures": _symptom_objects(procedure.cures),
                "why": procedure.why,
                "lines": [masked_command(line) for line in procedure.lines],
                "fix_cluster": bool(procedure.rollouts),
            }
            for procedure in plan.procedures
        ],
    }


def repair_object(repair: Repair) -> dict[str, Any]:
    return {
        "title": repair.title,
        "cures": _symptom_objects(repair.cures),
        "disruption": repair.disruption.word,
        "automatic": repair.disruption is Disruption.NONE and not repair.later_effect,
        "risk": "; ".join(filter(None, (repair.risk, repair.later_effect))) or None,
        "preview": list(repair.preview),
        "timer": repair.may_disconnect,
        "steps": [_step_object(step) for step in repair.steps],
        "undo": describe_undo(repair),
        "proof": f"within {repair.settle_seconds:g} s the findings are gone and there is no new error",
    }


def _symptom_objects(cures: Iterable[CuredSymptom]) -> list[dict[str, str]]:
    return [{"code": symptom.code, "message": symptom.message} for symptom in cures]


def _step_object(step: Step) -> dict[str, Any]:
    undo = [command_line(step.undo)] if isinstance(step, Run) and step.undo else []
    path = getattr(step, "path", None)
    return {"kind": type(step).__name__, "path": path, "shows": step_lines(step), "undo": undo}
