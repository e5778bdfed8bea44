"""Decides whether a pcs command certainly runs after an earlier one that creates the same thing."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Sequence

from hadoctor.collect.inputs.embedded import container_kind
from hadoctor.collect.inputs.embedded.script_text import follow_script, runs_as_is
from hadoctor.collect.inputs.embedded.shell_flow import Call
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
    # The reader of a document may skip any command.
    if not repeats or b"CIB_" in file.data or container_kind(file) == "document":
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


def _stretches(file: Source) -> dict[int, Hashable]:
    """Divides a script into stretches that run together, and in which nothing can be deleted. Returns the
    stretch of each call of pcs by the offset of the program's name; None if the call may not run, may fail,
    or is not fully known."""
    if is_playbook := container_kind(file) == "playbook":
        from hadoctor.collect.inputs.embedded.playbook import flow_with_runs

        flow, runs = flow_with_runs(file)
    else:
        flow, runs = follow_script(file), [True]
    is_script = is_playbook or runs_as_is(file)
    stretches: dict[int, Hashable] = {}
    number = 0
    for step in flow.finish():
        if not isinstance(step, Call):
            # In notes, a comment may introduce an alternative.
            if step.kind != "comment" or not (is_script or file.name.endswith(".pcs")):
                number += 1
        elif step.program.name != "pcs" or step.program.word is None:
            is_tag = step.text_with_prompt.text.startswith("{{")
            if not is_script or is_tag or _MAY_START_OVER.fullmatch(step.program.name):
                number += 1
        else:
            arguments = step.program.arguments
            if any(argument.text in _PCS_MAY_START_OVER for argument in arguments):
                number += 1
            is_certain = (
                step.always_runs
                and runs[step.block_number]
                and _PLAIN_CALL.match(step.text_with_prompt.text)
                and not any("{{" in word.text.partition("=")[0] for word in arguments)
                and all(word.is_fully_expanded or "=" in word.text for word in arguments)
            )
            start = step.program.word.written[0].start
            offset = original_span(flow.source.span(start, start + 1)).start
            # A loop or function may make the same call in several stretches.
            stretch = number, runs[step.block_number]
            is_same = stretches.get(offset, stretch) == stretch
            stretches[offset] = stretch if is_certain and is_same else None
    return stretches
