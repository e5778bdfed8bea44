"""How things stand when a repair, an undo or a drill ends. What must be done is the last line."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import instruction, joined, step_rows
from hadoctor.repair.next_steps import NextStep
from hadoctor.repair.verify.outages import Outage
from hadoctor.report.command_rows import (
    command_row,
    instruction_lines,
    titled_rows,
)
from hadoctor.report.text import HANG, Lines, Piece, printable


class Ending(NamedTuple):
    """The parts are printed in this order. Long ones come first, so that the rest is on the last screen."""

    details: tuple[list[Piece], ...] = ()
    """Findings, and steps for a person to type."""
    log: tuple[str, ...] = ()
    """What a script's log repeats for somebody who only reads its end."""
    state: tuple[Piece, ...] = ()
    """Sentences about the services, each with its style."""
    remarks: tuple[str, ...] = ()
    """What is still wrong or open."""
    undo: str = ""
    later: tuple[str, ...] = ()
    """What can wait."""
    steps: tuple[NextStep, ...] = ()


def ending_lines(ending: Ending) -> Lines:
    yield from ending.details
    yield from map(_wrapped, ending.log)
    if ending.state:
        sentences = [(style, printable(f" {text}")) for style, text in ending.state]
        style, first = sentences[0]
        yield [HANG, (style, first.lstrip()), *sentences[1:]]
    yield from map(_wrapped, ending.remarks)
    if ending.undo:
        yield _wrapped(ending.undo)
    yield from map(_wrapped, ending.later)
    for step in ending.steps:
        yield from _step_lines(step)


def _wrapped(text: str) -> list[Piece]:
    return [HANG, ("plain", printable(text))]


def _step_lines(step: NextStep) -> Lines:
    if step.instructions and not step.advice and _begins_with_sentence(step.instructions[0]):
        first, *rest = step.instructions
        yield from titled_rows(step.label, first)
        yield from instruction_lines(rest, indent=0)
        return
    is_continued = bool(step.commands or step.instructions)
    yield from titled_rows(step.label, step.advice, is_continued=is_continued)
    for command in step.commands:
        typed = as_typed(command) if step.needs_root else command
        yield command_row(typed, has_condition=step.has_condition)
    yield from instruction_lines(step.instructions, indent=2)


def _begins_with_sentence(step: str) -> bool:
    return not next(step_rows(step))[0]


def with_outages(ending: Ending, outages: Sequence[Outage]) -> Ending:
    """Returns the ending of a run after which services are down that ran before. Only the way back counts."""
    remarks = (*ending.remarks, *(f"OUTAGE: {outage.text}" for outage in outages))
    later = dict.fromkeys(command for outage in outages for command in outage.later)
    afterwards = instruction("later, when you have corrected the cause", joined(" && ", later))
    return ending._replace(remarks=remarks, later=(afterwards,) if later else ())
