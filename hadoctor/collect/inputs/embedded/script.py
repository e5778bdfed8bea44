"""Extracts the configurations from a shell script or a pasted session: its crm commands, its pcs commands,
and each corosync.conf that it writes.

A script may also be put together from steps that need not all run: the blocks of a guide, or tasks with
conditions."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from hadoctor.collect.inputs.embedded import EmbeddedPart, is_script
from hadoctor.collect.inputs.embedded.script_faults import (
    continuation_faults,
    faults,
    unclosed_quotes,
    with_fault_findings,
)
from hadoctor.collect.inputs.embedded.script_parts import PartCollector, TaskContext
from hadoctor.collect.inputs.embedded.script_text import follow_script
from hadoctor.source import Source, TooLargeError
from hadoctor.syntax.derived import DerivedSource, Piece, added_piece


def parts(
    source: Source, blocks: Sequence[tuple[int, int]] = (), tasks: Sequence[TaskContext] = ()
) -> list[EmbeddedPart]:
    """Returns the configurations in a shell text. `blocks` is explained in `follow_script`. In a playbook,
    `tasks` has an item for each block. Raises TooLargeError."""
    flow = follow_script(source, blocks)
    collector = PartCollector(flow, tasks, is_notes=not blocks and not is_script(source))
    steps = flow.finish()
    if flow.budget <= 0:
        raise TooLargeError("too large: its loops, functions and variables expand to too much text")
    for step in steps:
        collector.add(step)
    found = list(collector.parts())
    if tasks:
        return with_fault_findings(found, list(unclosed_quotes(source, flow, steps, blocks)))
    return found if blocks else with_fault_findings(found, faults(source, flow, steps))


ScriptStep = tuple[Sequence[Piece], bool]
"""Some commands, and whether they may be left out."""


def parts_of_steps(
    source: Source, steps: Iterable[ScriptStep], tasks: Sequence[TaskContext] = ()
) -> list[EmbeddedPart]:
    """Returns the configurations that the commands of these steps build."""
    text, ranges = join_steps(source, steps)
    if not ranges:
        return []
    in_text = continuation_faults(text, has_hash_comments=True)
    # The faults in the other files of a role are reported when those are checked.
    own = [fault for fault in in_text if fault.at.source.name == source.name]
    return with_fault_findings(parts(text, ranges, tasks), own)


def join_steps(source: Source, steps: Iterable[ScriptStep]) -> tuple[Source, list[tuple[int, int]]]:
    """Returns the steps joined into one script, and the range of each step in it."""
    # The script begins with an empty line. Otherwise a `#!` in the first step would make `is_script` true
    # for all steps.
    pieces, ranges, size = [added_piece("\n", 0)], [], 1
    for commands, optional in steps:
        text = "".join(piece.text for piece in commands)
        if not text.strip():
            continue
        # An optional step is put into an `if`, which makes its commands uncertain. That is not done with a
        # whole script or a step that assigns a variable, as `ShellFlow` would forget the value at the `fi`.
        wrapped = optional and not re.search(r"(?m)\A#!|^[ \t]*(?:export )?\w+=", text)
        before, after = ("if maybe; then\n", "\n\nfi\n") if wrapped else ("", "\n\n")
        pieces += (
            added_piece(before, commands[0].start),
            *commands,
            added_piece(after, commands[-1].end),
        )
        ranges.append((size, size := size + len(before + text + after)))
    return DerivedSource(source, pieces), ranges
