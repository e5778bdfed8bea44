"""Decides whether a pcs command certainly runs after an earlier one that creates the same thing."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import groupby

from hadoctor.collect.inputs.embedded import container_kind
from hadoctor.collect.inputs.embedded.script_text import follow_script, runs_as_is
from hadoctor.collect.inputs.embedded.shell_flow import Call, ShellFlow
from hadoctor.finding import Note
from hadoctor.model.pcs.repeats import Repeat
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.source import Source
from hadoctor.syntax.derived import original_span

_MAY_START_OVER = re.compile(
    r"crm.*|cibadmin|exit|return|source|eval|cd|rm|cp|mv|sh|ansible.*|.*[.$].*"
)
"""Matches the programs after which the configuration, or the file that holds it, may be another one."""
_PCS_MAY_START_OVER = frozenset(
    "delete remove clear unclone ungroup destroy setup restore cib cib-push edit".split()
)
_PLAIN_CALL = re.compile(r"(?:sudo +)?\S*(?i:pcs)\S*[ \t](?![\s\S]*[2&]>)")
"""Matches a call of pcs on this host whose errors are not hidden."""


def refusals_of(repeats: Sequence[Repeat], file: Source) -> Iterator[ConfigRefusal]:
    """Yields an error for each repeat that cannot be an alternative to the earlier command. `file` is the
    user's file."""
    if not repeats or b"CIB_" in file.data:
        return
    stretches = _stretches(file)
    for what, command, earlier in repeats:
        first, second = (
            stretches.get(original_span(item.program.at).start) for item in (earlier, command)
        )
        if first is not None and first == second:
            yield ConfigRefusal(
                RefusalStage.STRUCTURE,
                f"pcs rejects the command: {what} already exists",
                command.at,
                notes=(Note(earlier.at, "created here"),),
                about=RefusalTopic.REPEAT,
            )


def _flows(file: Source) -> Iterator[ShellFlow]:
    """Yields the scripts in a file. A document has none, as its reader may skip any command."""
    kind = container_kind(file)
    if kind == "playbook":
        from hadoctor.collect.inputs.embedded.playbook import uninterrupted_scripts
        from hadoctor.collect.inputs.embedded.script import join_steps

        for steps in uninterrupted_scripts(file):
            # A conditional task may delete, and its own repeats are alternatives.
            for is_optional, run in groupby(steps, key=lambda step: step[1]):
                if not is_optional:
                    yield follow_script(*join_steps(file, run))
    elif kind != "document":
        yield follow_script(file)


def _stretches(file: Source) -> dict[int, int | None]:
    """Numbers the stretches of a script in which nothing can be deleted. Returns the number of each call of
    pcs by the offset of the program's name; None if the call may not run, may fail, or is not fully known."""
    is_script = runs_as_is(file) or container_kind(file) == "playbook"
    stretches: dict[int, int | None] = {}
    number, previous = 0, None
    steps = ((flow, step) for flow in _flows(file) for step in flow.finish())
    for flow, step in steps:
        number, previous = number + (flow is not previous), flow
        if not isinstance(step, Call):
            # In notes, a comment may introduce an alternative.
            if step.kind != "comment" or not (is_script or file.name.endswith(".pcs")):
                number += 1
        elif step.program.name != "pcs" or step.program.word is None:
            if not is_script or _MAY_START_OVER.fullmatch(step.program.name):
                number += 1
        else:
            arguments = step.program.arguments
            if any(argument.text in _PCS_MAY_START_OVER for argument in arguments):
                number += 1
            is_certain = (
                step.always_runs
                and _PLAIN_CALL.match(step.text_with_prompt.text)
                and not any("{{" in word.text.partition("=")[0] for word in arguments)
                and all(word.is_fully_expanded or "=" in word.text for word in arguments)
            )
            start = step.program.word.written[0].start
            offset = original_span(flow.source.span(start, start + 1)).start
            # A loop or function may make the same call in several stretches.
            is_same = stretches.get(offset, number) == number
            stretches[offset] = number if is_certain and is_same else None
    return stretches
