"""Reads the files given to `diagnose`: bundles and saved facts, or else any text."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.collect.inputs import unsupported
from hadoctor.collect.inputs.compression import UnpackError
from hadoctor.collect.inputs.file_content import os_error_text, read_bytes, too_large_message
from hadoctor.collect.inputs.notations import (
    CIB,
    CRM,
    PCS,
    PCS_CONFIG,
    limit_exceeded_by,
)
from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.inputs.size_limits import SIZE_MAX
from hadoctor.collect.inputs.snapshot_secrets import configuration_masks
from hadoctor.collect.inputs.unpack import decompress
from hadoctor.collect.logs.files import ArchiveLogs
from hadoctor.collect.pasted.large_log import condense_log
from hadoctor.collect.pasted.lines import FENCE, plain_lines
from hadoctor.collect.pasted.part import LocatedPart, PastedPart
from hadoctor.collect.pasted.paste import other_versions, read_paste
from hadoctor.collect.pasted.prompts import Prompt, parse_prompt
from hadoctor.collect.pasted.readers.log import STRAY_READER
from hadoctor.collect.pasted.split import split
from hadoctor.diagnosis import bundles
from hadoctor.diagnosis.bundles import NodeCapture
from hadoctor.diagnosis.pasted_parts import ParsedPart, parts_by_node
from hadoctor.diagnosis.stray_lines import with_stray_lines
from hadoctor.dropped import Dropped
from hadoctor.facts.subject import Input

STDIN = "<stdin>"
NOTHING_RECOGNISED = (
    "no status output, log lines or configuration of a cluster, and not a support bundle;"
    " paste the output of 'pcs status --full' or 'crm status',"
    " and of 'journalctl -u corosync -u pacemaker -n 200'"
)
ONLY_COMMANDS = (
    "commands, but no output to diagnose; 'hadoctor plan FILE' shows what they would do to a cluster,"
    " and 'hadoctor check FILE' finds mistakes in them"
)
UNKNOWN_FILE = "the file was not recognised"
MAX_FILES = 200
MAX_MESSAGE_LINES = 100
"""A longer text of which no reader knows any part is not taken for error messages. It may be a program."""
_MODIFYING_COMMAND = re.compile(
    r"(?:pcs(?: -f \S+)?|crm) (?:resource|stonith|constraint|property|node|configure)"
    r" (?!status|show|config|list)\w"
)


class DiagnoseInput(NamedTuple):
    """The contents of the files given to `diagnose`: either nodes from bundles, or parts of pasted text."""

    captures: Sequence[NodeCapture]
    parts: Sequence[ParsedPart]
    unreadable: Sequence[Input]
    archive_logs: ArchiveLogs | None = None


def read_inputs(paths: Sequence[str], stdin: bytes, *, with_history: bool = False) -> DiagnoseInput:
    """Reads the files at `paths`, where `-` is standard input. If any of them is a bundle, plain text files
    are ignored, because they may be from another time. `with_history` says that the incidents in the logs
    of the bundles may be needed."""
    archive_logs = ArchiveLogs(paths) if with_history else None
    inputs = [
        entry
        for path in paths
        for entry in (
            [Input(path, "unknown", bundles.NO_BUNDLE)]
            if path == "-"
            else bundles.read_bundle(path, archive_logs)
        )
    ]
    unreadable = [entry for entry in inputs if isinstance(entry, Input)]
    if captures := [entry for entry in inputs if isinstance(entry, NodeCapture)]:
        return DiagnoseInput(captures, (), unreadable, archive_logs)
    results: list[ParsedPart | Input] = []
    for entry in unreadable:
        # NO_BUNDLE only says that the file is not a bundle, so it may be text. Any other error stands.
        if entry.error != bundles.NO_BUNDLE:
            results.append(entry)
        elif entry.path == "-":
            results += _read_file(STDIN, stdin)
        elif os.path.isdir(entry.path):
            results += _read_folder(entry.path)
        else:
            results += _read_file(entry.path, read_bytes(entry.path))
    parts = _mask_logs([entry for entry in results if isinstance(entry, ParsedPart)])
    for node_parts in parts_by_node(parts).values():
        if unchecked := other_versions([part.source for part in node_parts]):
            parts[0] = parts[0]._replace(dropped=(*parts[0].dropped, *unchecked))
    return DiagnoseInput((), parts, [entry for entry in results if isinstance(entry, Input)])


def _mask_logs(parts: list[ParsedPart]) -> list[ParsedPart]:
    """Returns the parts with the passwords of the pasted configurations masked in the other lines."""
    # Only the parts are searched. In a text with the log, a password would look like a name that it mentions.
    configurations = (
        part.source.part.text.encode(errors="replace")
        for part in parts
        if part.has_cib
        or (part.source.config and part.source.config.notation in (CIB, CRM, PCS, PCS_CONFIG))
    )
    masks = configuration_masks(configurations, [part.extracted.log for part in parts])
    if not masks.in_messages:
        return parts
    return [
        part._replace(
            extracted=part.extracted._replace(log=masks.passwords(part.extracted.log)),
            unread=tuple(map(masks.passwords, part.unread)),
        )
        for part in parts
    ]


def split_into_parts(path: str, lines: Sequence[str]) -> list[LocatedPart]:
    """Returns the parts of a pasted text, each with the reader that recognises it."""
    return [LocatedPart(path, reader, part) for reader, part in split(lines)]


def _read_folder(folder: str) -> Sequence[ParsedPart | Input]:
    """Reads the files directly in a folder, and records those that it cannot use."""
    try:
        paths = [os.path.join(folder, name) for name in sorted(os.listdir(folder))]
    except OSError as error:
        return [Input(folder, "unknown", os_error_text(error))]
    paths = [path for path in paths if os.path.isfile(path) and not os.path.islink(path)]
    if len(paths) > MAX_FILES or sum(map(os.path.getsize, paths)) > SIZE_MAX:
        return [Input(folder, "unknown", "not a support bundle, and too large; name the files")]
    results = [
        result for path in paths for result in _read_file(path, read_bytes(path), is_named=False)
    ]
    parts = [result for result in results if isinstance(result, ParsedPart)]
    if not parts:
        return [Input(folder, "unknown", NOTHING_RECOGNISED)]
    skipped = (
        Dropped(result.path, UNKNOWN_FILE if result.error == NOTHING_RECOGNISED else result.error)
        for result in results
        if isinstance(result, Input)
    )
    return [parts[0]._replace(dropped=(*parts[0].dropped, *skipped)), *parts[1:]]


def _read_file(
    path: str, data: bytes | Input, *, is_named: bool = True
) -> Sequence[ParsedPart | Input]:
    """Returns the parts of a text file, or one `Input` that says why the file cannot be used. A file that
    merely lies in a folder is not `is_named`, and may have nothing to do with the cluster."""
    if isinstance(data, Input):
        return [data]
    try:
        if len(data) > SIZE_MAX:
            raise UnpackError(too_large_message(data))
        data = decompress(data, SIZE_MAX) if unsupported.is_packed(data[:8]) else data
    except UnpackError as error:
        return [Input(path, "unknown", str(error))]
    if not data.strip():
        return [Input(path, "unknown", unsupported.EMPTY)]
    if why := unsupported.describe_binary(data, "diagnose"):
        return [Input(path, "unknown", NOTHING_RECOGNISED if why == unsupported.BINARY else why)]
    # A large log is reduced to its relevant lines.
    data, lost_relevant_lines = condense_log(data)
    if why := limit_exceeded_by(path, data, reads_status=True):
        return [Input(path, "unknown", why)]
    paste = read_paste(path, data)
    is_whole = any(part.config and part.config.file for part in paste.parts)
    cut = lost_relevant_lines or (Alteration.CUT in paste.text.alterations and not is_whole)
    parsed = with_stray_lines(paste.parts, paste.text.lines)
    if not parsed and _has_only_commands(data):
        return [Input(path, "unknown", ONLY_COMMANDS)]
    if not parsed and is_named and len(paste.text.lines) <= MAX_MESSAGE_LINES:
        parsed = _error_messages(path, paste.text.lines)
    parts: Sequence[ParsedPart | Input] = [part._replace(is_truncated=cut) for part in parsed]
    return parts or [Input(path, "unknown", NOTHING_RECOGNISED)]


def _error_messages(path: str, lines: Sequence[str]) -> list[ParsedPart]:
    """Returns the lines that look like trouble in a text of which no reader knows any part."""
    reader = STRAY_READER._replace(name="error messages")
    # All lines are stray ones before an empty part.
    end = PastedPart("", line=len(lines) + 1)
    parts = with_stray_lines([LocatedPart(path, reader, end)], lines)
    return [part._replace(source=part.source._replace(reader=reader)) for part in parts]


def _has_only_commands(data: bytes) -> bool:
    """Returns whether a text is just crm or pcs commands, of which one changes something."""
    lines = "\n".join(plain_lines(data)).replace("\\\n", " ").split("\n")
    prompts_or_text = [parse_prompt(line, lambda _: False) or line for line in lines]
    commands = [line.command for line in prompts_or_text if isinstance(line, Prompt)]
    other_lines = (
        line for line in prompts_or_text if isinstance(line, str) and line not in ("", FENCE)
    )
    return any(map(_MODIFYING_COMMAND.match, commands)) and all(
        line.startswith("#") for line in other_lines
    )
