"""Reads a text for every command that accepts pasted ones: its parts, and the configurations among them.

A text that is only a configuration is read as the file that it is. So `check`, `diagnose` and `plan` give the
same bytes to the same parser."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.notations import (
    CIB,
    CONF,
    CRM,
    NOTATIONS,
    PCS,
    Recognised,
    notation_by_name,
    recognise,
)
from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.pasted.config import PastedConfig
from hadoctor.collect.pasted.joined_parts import FILTERING_COMMAND, line_indexes, with_configs
from hadoctor.collect.pasted.lines import GAP, PROSE, RestoredLines, restored_lines
from hadoctor.collect.pasted.part import LocatedPart, PastedPart, Reader
from hadoctor.collect.pasted.readers import READERS
from hadoctor.collect.pasted.readers.configurations import CIB_READERS
from hadoctor.collect.pasted.readers.log import STRAY_READER
from hadoctor.collect.pasted.split import split, typed_command
from hadoctor.dropped import Dropped
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import Input
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.source import Source, decode_for_display
from hadoctor.target import DEFAULT_TARGETS

OTHER_VERSION = "another version of a configuration; only one is checked"
_PACKAGING = frozenset(
    (Alteration.PROMPT, Alteration.FENCE, Alteration.QUOTED, Alteration.SURROUNDED, Alteration.SSH)
)
"""What people put around a configuration when they show it. It is an error in a file, but not in a paste."""
_CHANGING_COMMAND = re.compile(
    r"\bcrm\(|\bcrm .{0,40}\bconf\w* (?!show)|\bcrm .{0,40}<<"
    r"|\bpcs (?:-f \S+ )?(?:resource|stonith|constraint|property|cluster setup|quorum|alert|acl|tag)"
    r" (?!status|show|config|list|history|cleanup|refresh|debug)\S"
)


class Paste(NamedTuple):
    """A text with its parts."""

    text: RestoredLines
    parts: Sequence[LocatedPart]
    is_one_file: bool = False
    """Whether the parser of one notation can read all of the text: a configuration, or a session."""


def read_paste(path: str, data: bytes) -> Paste:
    """Returns the parts of a text."""
    text = restored_lines(data)
    if notation_by_name(os.path.basename(path)) in (CONF, CRM):
        file = recognise(path, data)
        if file.kind in NOTATIONS:
            return _as_one_file(path, file, text)
    parts = with_configs([LocatedPart(path, *part) for part in split(text.lines)], text)
    outputs = [part for part in parts if not part.config and part.reader not in CIB_READERS]
    has_commands = any(_CHANGING_COMMAND.search(line[:400]) for line in text.lines)
    if parts and len(outputs) == len(parts) and not has_commands:
        return Paste(text, parts)
    # The name of a document would leave only its code blocks.
    file = recognise("" if path.lower().endswith(embedded.DOCUMENTS) else path, data)
    if file.kind not in NOTATIONS:
        return Paste(text, parts)
    source = Source(path, file.restored)
    is_for_program = embedded.is_script(source) or embedded.container_kind(source) == "playbook"
    if file.kind == PCS or (file.kind == CRM and (has_commands or is_for_program)):
        return Paste(text, _with_commands(parts, path, file), is_one_file=True)
    if not is_for_program and (outputs or _is_post(file, text.lines, parts)):
        return Paste(text, parts)
    has_prompts = any(part.part.command or part.part.node for part in parts)
    if parts and not is_for_program and (has_prompts or _PACKAGING.intersection(file.alterations)):
        return Paste(text, parts, is_one_file=True)
    return _as_one_file(path, file, text)


def configs_by_notation(parts: Iterable[LocatedPart]) -> dict[str, PastedConfig]:
    """Returns one configuration for each notation: a complete one if there is any, otherwise the first."""
    configs = [part.config for part in parts if part.config]
    configs.sort(key=lambda config: (config.file is None, not config.is_complete))
    return {config.notation: config for config in reversed(configs)}


def other_versions(parts: Sequence[LocatedPart]) -> tuple[Dropped, ...]:
    """Returns the lines of the configurations that `configs_by_notation` does not choose, unless they only
    repeat the chosen one."""
    chosen = configs_by_notation(parts)
    return tuple(
        Dropped(path, OTHER_VERSION, tuple(at + 1 for at in line_indexes(part)))
        for path, _, part, config in parts
        if config
        and config is not chosen[config.notation]
        and config.data.strip() != chosen[config.notation].data.strip()
    )


def _reader_of(notation: str) -> Reader:
    return next(
        (reader for reader in READERS if reader.config_notation == notation), CIB_READERS[0]
    )


def _as_one_file(path: str, file: Recognised, text: RestoredLines) -> Paste:
    config = PastedConfig(path, file.kind, file.restored, is_complete=True, file=file)
    restored = decode_for_display(file.restored)
    part = PastedPart(restored + "\n" * (len(text.lines) - restored.count("\n")))
    return Paste(text, [LocatedPart(path, _reader_of(file.kind), part, config)], is_one_file=True)


def _with_commands(parts: Sequence[LocatedPart], path: str, file: Recognised) -> list[LocatedPart]:
    """Returns the parts of a session or script, with the whole text as their configuration. The parser for
    shell sessions leaves out the output of the commands."""
    if _PACKAGING.intersection(file.alterations):
        file = file._replace(data=file.restored, alterations=())
    config = PastedConfig(path, file.kind, file.restored, is_complete=True, file=file)
    if any(part.reader.config_notation == file.kind for part in parts):
        return [
            part._replace(config=config) if part.reader.config_notation == file.kind else part
            for part in parts
        ]
    if not _defines_something(config):
        return list(parts)
    return [LocatedPart(path, _reader_of(file.kind), PastedPart(""), config), *parts]


def _defines_something(config: PastedConfig) -> bool:
    """Returns whether commands add to a configuration or have a mistake, and do not only operate a
    cluster."""
    subject = config.read(Source(config.path, config.data), DEFAULT_TARGETS)
    if isinstance(subject, Input) or subject.parts:
        return True
    file, pacemaker = subject.facts.get(PacemakerFile), subject.facts.get(Pacemaker)
    if not isinstance(file, PacemakerFile) or not isinstance(pacemaker, Pacemaker):
        return True
    has_mistakes = file.refusals or file.shell_syntax_findings or file.copy_or_template_finding
    return bool(has_mistakes) or any(
        section.children for section in pacemaker.configuration.children
    )


def _is_post(file: Recognised, lines: Sequence[str], parts: Sequence[LocatedPart]) -> bool:
    """Returns whether the text looks like a forum post: it has gaps, prose, error messages, several
    configurations or the output of other commands.

    A single odd line does not count, because it may be damage in a real file."""
    if file.kind == CIB:
        return any(part.config and part.config.notation == CONF for part in parts)
    if any(GAP.match(line) and not line.lstrip().startswith("#") for line in lines):
        return True
    printed = {id(part.config) for part in parts if part.part.command or part.part.node}
    notations = {part.reader.config_notation for part in parts}
    if len(printed) > 1 or len(notations) > 1:
        return True
    if any(FILTERING_COMMAND.search(part.part.command) for part in parts):
        return True
    inside = {at for part in parts for at in line_indexes(part.part)}
    outside = [line for at, line in enumerate(lines) if line and at not in inside]
    if parts and any(map(_is_error_message, outside)):
        return True
    commands = [line for line in outside if typed_command(line)]
    if len(commands) > 1 and any(not typed_command(line) and line[0] != "#" for line in outside):
        return True
    sentences = [line for line in outside if PROSE.match(line)]
    if sentences and commands:
        return True
    # In a text that was damaged and has been restored, sentences alone do not count.
    return not file.alterations and (
        len(sentences) > 1 or any(sentence[-1] in ":?" for sentence in sentences)
    )


def _is_error_message(line: str) -> bool:
    """Returns whether a line outside all configurations is a program's complaint."""
    is_message = line[0] not in " \t#" and len(line.split()) > 3 and not typed_command(line)
    return is_message and any(STRAY_READER.read(PastedPart(line)))
