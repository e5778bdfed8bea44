"""Chooses what `hadoctor check` checks in a text that has more than a configuration, or only a part of
one."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.collect.inputs.notations import NOTATIONS
from hadoctor.collect.inputs.unsupported import NOT_RECOGNISED
from hadoctor.collect.pasted.excerpts import extract_configs
from hadoctor.collect.pasted.lines import GAP, PROSE, plain_lines
from hadoctor.collect.pasted.part import LocatedPart
from hadoctor.collect.pasted.split import split, typed_command
from hadoctor.command import sh
from hadoctor.facts.subject import Input, Subject, allow_no_edit
from hadoctor.facts.subject_streams import with_parts
from hadoctor.phrase import listed
from hadoctor.source import Source
from hadoctor.target import Targets


class MixedInput(NamedTuple):
    """The configuration to check in a text that may also have other content."""

    subject: Subject | Input
    note: str = ""
    """What was not checked, for the user."""


def config_to_check(
    parsed: Subject | Input, data: bytes, argument: str, targets: Targets
) -> MixedInput:
    """Returns the configuration to check in a text.

    `parsed` is the result of reading the whole text as one configuration. `argument` is the text's name on
    a command line."""
    path = parsed.path if isinstance(parsed, Input) else parsed.input.path
    lines = plain_lines(data)
    parts = [LocatedPart(path, reader, part) for reader, part in split(lines)]
    unchecked = listed(
        dict.fromkeys(part.reader.name for part in parts if not part.reader.config_notation)
    )
    advice = sh("hadoctor diagnose {}", f"./{argument}" if argument.startswith("--") else argument)
    note = f"{path}: not checked: {unchecked}; run: {advice}" if unchecked else ""
    if isinstance(parsed, Subject) and _has_commands(parsed, lines):
        # The parser for shell sessions has already left out the output of the commands, so `parsed` can be
        # used as it is.
        return (
            MixedInput(parsed._replace(allows_edit=allow_no_edit), note)
            if unchecked
            else MixedInput(parsed)
        )
    if not unchecked and not (isinstance(parsed, Subject) and _is_post(parsed, lines, parts)):
        return MixedInput(parsed)
    configs = [
        excerpt for notation, excerpt in extract_configs(parts).items() if notation in NOTATIONS
    ]
    results = with_parts(excerpt.read(Source(path, excerpt.data), targets) for excerpt in configs)
    if subjects := [result._replace(parts=()) for result in results if isinstance(result, Subject)]:
        if not note and not all(excerpt.is_complete for excerpt in configs):
            note = f"{path}: an excerpt, so only the lines that it has were checked"
        return MixedInput(subjects[0]._replace(parts=tuple(subjects[1:])), note)
    if unchecked and (isinstance(parsed, Subject) or parsed.error == NOT_RECOGNISED):
        return MixedInput(Input(path, "unknown", f"{unchecked}; run: {advice}"))
    return MixedInput(parsed)


def _has_commands(subject: Subject, lines: Sequence[str]) -> bool:
    """Returns whether the configuration was typed, and not printed."""
    if not NOTATIONS[subject.input.kind].is_commands:
        return False
    # The prompt of the crm shell, a `crm configure` command other than `show`, or a here-document.
    changes = re.compile(r"\bcrm\(|\bcrm .{0,40}\bconf\w* (?!show)|<<")
    return "pcs" in NOTATIONS[subject.input.kind].programs or any(map(changes.search, lines))


def _is_post(subject: Subject, lines: Sequence[str], parts: Sequence[LocatedPart]) -> bool:
    """Returns whether the text looks like a forum post: it has gaps, prose or the output of other commands.

    A single odd line does not count, because it may be damage in a real file."""
    if any(GAP.match(line) and not line.lstrip().startswith("#") for line in lines):
        return True
    inside = {
        number
        for part in parts
        for number in range(part.part.line, part.part.line + part.part.text.count("\n"))
    }
    outside = [line for number, line in enumerate(lines, 1) if line and number not in inside]
    commands = [line for line in outside if typed_command(line)]
    if len(commands) > 1 and any(not typed_command(line) and line[0] != "#" for line in outside):
        return True
    sentences = [line for line in outside if PROSE.match(line)]
    if sentences and commands:
        return True
    # In a text that was damaged and has been restored, sentences alone do not count.
    return subject.original_bytes is None and (
        len(sentences) > 1 or any(sentence[-1] in ":?" for sentence in sentences)
    )
