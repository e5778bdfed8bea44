"""Drops the findings about commands that are switched off, or that a test expects to fail.

Such commands are still read, so that they can provide what the other commands need."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterator, Sequence

from hadoctor.collect.inputs.templates.branches import flatten, parse_blocks
from hadoctor.collect.inputs.templates.tags import find_tags
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.script_commands import ScriptCommand
from hadoctor.facts.subject import Subject
from hadoctor.finding import Reported
from hadoctor.source import Source
from hadoctor.syntax.derived import original_span

_FALSE = frozenset(("false", "False"))
_COMMENT = r"(?s)(?<!\$)\{#.*?(?:(#\})|\Z)|<%#.*?(?:(%>)|\Z)"
"""A comment of Jinja or ERB, of any length. Without its end, it matches no group."""
_NEGATED = r"""\s*(?:(?:- )?[\w.]+: ["']?)?! """
"""The beginning of a line or a task with `! COMMAND`. After `if`, the `!` only handles an error."""
_BATS_RUN = r"\s*run "
"""In Bats, `run` only records the exit code, for the test to compare."""


def without_idle_commands(findings: list[Reported], subject: Subject) -> list[Reported]:
    """Returns the findings that point at no such command of a script or playbook."""
    if subject.source is None:
        return findings
    idle_lines = {
        (command.at.source.name, line)
        for command in _idle_commands(subject.source.file, subject.commands)
        for line in range(command.at.line, command.at.last.line + 1)
    }
    if not idle_lines:
        return findings
    # A shell also stumbles over damage in a command that it skips.
    file = subject.facts.get(PacemakerFile)
    damage = file.shell_syntax_findings if isinstance(file, PacemakerFile) else ()
    damaged = {original_span(finding.at) for finding in damage}

    def is_idle(reported: Reported) -> bool:
        finding = reported.finding
        places = map(original_span, (finding.at, *(note.at for note in finding.notes)))
        return any((at.source.name, at.line) in idle_lines and at not in damaged for at in places)

    return [reported for reported in findings if not is_idle(reported)]


def _idle_commands(file: Source, commands: Sequence[ScriptCommand]) -> Iterator[ScriptCommand]:
    comments = [match.span() for match in re.finditer(_COMMENT, file.text) if match.lastindex]
    blocks = list(_false_blocks(file.text))
    for command in commands:
        at = command.at
        is_hidden = at.source.name == file.name and (
            _is_within(at.start, comments) or _is_within(at.start, blocks)
        )
        is_skipped = any(guard.text in _FALSE for guard in command.guards)
        if is_hidden or is_skipped or _is_expected_to_fail(command):
            yield command


def _false_blocks(text: str) -> Iterator[tuple[int, int]]:
    """Yields the ranges of a template that are inside `{% if false %}`."""
    for block in flatten(parse_blocks(list(find_tags(text)), len(text)) or []):
        if any(block.conditions.get(name) for name in _FALSE):
            yield block.start, block.end


def _is_within(offset: int, ranges: Sequence[tuple[int, int]]) -> bool:
    """`ranges` must be in order, and must not overlap."""
    following = bisect_right(ranges, offset, key=lambda bounds: bounds[0])
    return following > 0 and offset < ranges[following - 1][1]


def _is_expected_to_fail(command: ScriptCommand) -> bool:
    source, start, end = command.at
    before = source.text[max(source.line_starts[command.at.line - 1], start - 200) : start]
    if source.name.endswith(".bats") and re.match(_BATS_RUN, before):
        return True
    # `! COMMAND && exit 1` only handles an error.
    handles_error = source.text[end : end + 80].lstrip().startswith("&&")
    return re.match(_NEGATED, before) is not None and not handles_error
