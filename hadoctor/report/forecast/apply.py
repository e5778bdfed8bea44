"""Formats the commands that apply a change. They have their ssh and sudo already."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.command import Command, Instruction, from_steps, step_rows
from hadoctor.report.command_rows import command_row
from hadoctor.report.forecast.markdown import code_span
from hadoctor.report.text import HANG, Piece, printable
from hadoctor.scheduler.plan import ApplySteps


def _procedures(apply: ApplySteps) -> Iterator[tuple[str, Sequence[Instruction]]]:
    if apply.way_back or any(step.commands for step in apply.steps):
        yield (
            "To apply the change as described above, run these commands. Stop if one fails.",
            apply.steps,
        )
    elif apply.steps:
        yield "", apply.steps
    if apply.way_back:
        yield "Only if you want to go back:", apply.way_back


def lines(apply: ApplySteps) -> Iterator[list[Piece]]:
    for title, steps in _procedures(apply):
        yield []
        if title:
            yield [HANG, ("path", title)]
        for step in steps:
            for _, text in step_rows(from_steps([step])):
                if isinstance(text, Command):
                    yield command_row(text, has_condition=True)
                else:
                    yield [HANG, ("plain" if step.commands else "warning", printable(text))]


def markdown(apply: ApplySteps) -> Iterator[str]:
    for title, steps in _procedures(apply):
        yield from ("", f"**{title}**", "") if title else ("",)
        for step in steps:
            # Only a remark has names from the configuration.
            yield f"* {step.heading}:" if step.commands else f"* {code_span(step.text)}"
            if step.commands:
                yield from ("  ```sh", *(f"  {printable(row)}" for row in step.commands), "  ```")


def document(apply: ApplySteps) -> dict[str, object]:
    return {
        name: [
            {"text": step.text, "commands": step.commands, "node": step.node or None}
            for step in steps
        ]
        for name, steps in apply._asdict().items()
    }
