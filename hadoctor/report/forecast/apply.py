"""Formats how to apply a change: the one command, or why hadoctor would refuse it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.command import Command, Instruction, from_steps, step_rows
from hadoctor.report.command_rows import command_row
from hadoctor.report.forecast.markdown import code_span
from hadoctor.report.text import HANG, Piece, printable


def lines(steps: Sequence[Instruction]) -> Iterator[list[Piece]]:
    if steps:
        yield []
    for step in steps:
        for _, text in step_rows(from_steps([step])):
            if isinstance(text, Command):
                yield command_row(text, has_condition=True)
            else:
                yield [HANG, ("plain" if step.commands else "warning", printable(text))]


def markdown(steps: Sequence[Instruction]) -> Iterator[str]:
    for step in steps:
        # Only a remark has names from the configuration.
        yield from ("", f"{step.heading}:" if step.commands else code_span(step.text))
        if step.commands:
            yield from ("", "```sh", *map(printable, step.commands), "```")


def document(steps: Sequence[Instruction]) -> dict[str, object]:
    """`way_back` is always empty, because `hadoctor apply` prints the command that undoes it."""
    return {
        "steps": [
            {"text": step.heading, "commands": step.commands, "node": step.node or None}
            for step in steps
        ],
        "way_back": [],
    }
