"""What is given to `diagnose`: bundles and saved facts, or else any text."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.bundle import nodes
from hadoctor.bundle.nodes import Capture
from hadoctor.facts.subject import Input
from hadoctor.inputs import foreign
from hadoctor.inputs.compression import UnpackError, decompress
from hadoctor.inputs.language import CONF, CRM, SIZE_MAX, by_name, too_large
from hadoctor.inputs.reading import read_bytes, reason, too_many_bytes
from hadoctor.pasted.lines import FENCE, Prompt, plain, prompt
from hadoctor.pasted.nodes import Told, told
from hadoctor.pasted.part import Found, Part
from hadoctor.pasted.readers import readers
from hadoctor.pasted.split import split

STDIN = "<stdin>"
NOTHING = (
    "no status output, log lines or configuration of a cluster, and not a support bundle;"
    " paste the output of 'pcs status --full' or 'crm status',"
    " and of 'journalctl -u corosync -u pacemaker -n 200'"
)
ONLY_COMMANDS = (
    "commands, but no output to diagnose; 'hadoctor plan FILE' shows what they would do to a cluster,"
    " and 'hadoctor check FILE' finds mistakes in them"
)
MOST_FILES = 200
_CHANGE = re.compile(
    r"(?:pcs(?: -f \S+)?|crm) (?:resource|stonith|constraint|property|node|configure)"
    r" (?!status|show|config|list)\w"
)


class Given(NamedTuple):
    captures: Sequence[Capture]
    parts: Sequence[Told]
    unreadable: Sequence[Input]


def read(paths: Sequence[str], stdin: bytes) -> Given:
    """Next to a bundle, other files are not read: they may be from any time."""
    inputs = [
        one
        for path in paths
        for one in ([Input(path, "unknown", nodes.NO_BUNDLE)] if path == "-" else nodes.read(path))
    ]
    unreadable = [one for one in inputs if isinstance(one, Input)]
    if captures := [one for one in inputs if isinstance(one, Capture)]:
        return Given(captures, (), unreadable)
    found: list[Told | Input] = []
    for one in unreadable:
        if one.error != nodes.NO_BUNDLE:
            found.append(one)
        elif one.path == "-":
            found += _of_file(STDIN, stdin)
        elif os.path.isdir(one.path):
            found += _of_folder(one.path)
        else:
            found += _of_file(one.path, read_bytes(one.path))
    parts = [one for one in found if isinstance(one, Told)]
    return Given((), parts, [one for one in found if isinstance(one, Input)])


def parts_of(path: str, data: bytes) -> list[Found]:
    return [Found(path, reader, part) for reader, part in split(plain(data))]


def _of_folder(folder: str) -> Sequence[Told | Input]:
    """Its own files, without those that are something else."""
    try:
        paths = [os.path.join(folder, name) for name in sorted(os.listdir(folder))]
    except OSError as error:
        return [Input(folder, "unknown", reason(error))]
    paths = [path for path in paths if os.path.isfile(path) and not os.path.islink(path)]
    if len(paths) > MOST_FILES or sum(map(os.path.getsize, paths)) > SIZE_MAX:
        return [Input(folder, "unknown", "not a support bundle, and too large; name the files")]
    found = (one for path in paths for one in _of_file(path, read_bytes(path)))
    known: list[Told | Input] = [one for one in found if isinstance(one, Told)]
    return known or [Input(folder, "unknown", NOTHING)]


def _of_file(path: str, data: bytes | Input) -> Sequence[Told | Input]:
    if isinstance(data, Input):
        return [data]
    try:
        if len(data) > SIZE_MAX:
            raise UnpackError(too_many_bytes(data))
        data = decompress(data, SIZE_MAX) if foreign.is_packed(data[:8]) else data
    except UnpackError as error:
        return [Input(path, "unknown", str(error))]
    if foreign.binary(data):
        return [Input(path, "unknown", NOTHING)]
    if why := too_large("", data):
        return [Input(path, "unknown", why)]
    named = by_name(os.path.basename(path))
    if named in (CONF, CRM):
        reader = next(one for one in readers() if one.notation == named)
        return told([Found(path, reader, Part(data.decode(errors="surrogateescape")), file=True)])
    known: Sequence[Told | Input] = told(parts_of(path, data))
    return known or [Input(path, "unknown", ONLY_COMMANDS if _only_commands(data) else NOTHING)]


def _only_commands(data: bytes) -> bool:
    """Whether a text is just crm or pcs commands, of which one changes something."""
    lines = "\n".join(plain(data)).replace("\\\n", " ").split("\n")
    typed = [prompt(line, lambda _: False) or line for line in lines]
    commands = [one.command for one in typed if isinstance(one, Prompt)]
    rest = (one for one in typed if isinstance(one, str) and one not in ("", FENCE))
    return any(map(_CHANGE.match, commands)) and all(one.startswith("#") for one in rest)
