"""What `check` makes of a text that has more than a configuration, or only a part of one."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts.node.wording import listed
from hadoctor.facts.subject import Input, Subject, never, with_parts
from hadoctor.inputs.foreign import UNKNOWN
from hadoctor.inputs.language import NOTATIONS
from hadoctor.pasted.excerpts import excerpts
from hadoctor.pasted.lines import GAP, PROSE, plain
from hadoctor.pasted.part import Found
from hadoctor.pasted.split import split, typed
from hadoctor.source import Source
from hadoctor.target import Targets


class Mixed(NamedTuple):
    subject: Subject | Input
    note: str = ""
    """What was not checked, for the user."""


def checked(given: Subject | Input, data: bytes, argument: str, targets: Targets) -> Mixed:
    """`given`: the text as if it were one configuration. `argument`: its name on a command line."""
    path = given.path if isinstance(given, Input) else given.input.path
    lines = plain(data)
    parts = [Found(path, reader, part) for reader, part in split(lines)]
    rest = listed(dict.fromkeys(one.reader.name for one in parts if not one.reader.notation))
    advice = sh("hadoctor diagnose {}", f"./{argument}" if argument.startswith("--") else argument)
    note = f"{path}: not checked: {rest}; run: {advice}" if rest else ""
    if isinstance(given, Subject) and _has_commands(given, lines):
        # The reader of sessions has left out the output.
        return Mixed(given._replace(allows=never), note) if rest else Mixed(given)
    if not rest and not (isinstance(given, Subject) and _is_post(given, lines, parts)):
        return Mixed(given)
    found = [one for notation, one in excerpts(parts).items() if notation in NOTATIONS]
    read = with_parts(one.read(Source(path, one.data), targets) for one in found)
    if subjects := [one._replace(parts=()) for one in read if isinstance(one, Subject)]:
        if not note and not all(one.whole for one in found):
            note = f"{path}: an excerpt, so only the lines that it has were checked"
        return Mixed(subjects[0]._replace(parts=tuple(subjects[1:])), note)
    if rest and (isinstance(given, Subject) or given.error == UNKNOWN):
        return Mixed(Input(path, "unknown", f"{rest}; run: {advice}"))
    return Mixed(given)


def _has_commands(given: Subject, lines: Sequence[str]) -> bool:
    """Whether the configuration was typed, and not printed."""
    if not NOTATIONS[given.input.kind].commands:
        return False
    changes = re.compile(r"\bcrm\(|\bcrm .{0,40}\bconf\w* (?!show)|<<")
    return "pcs" in NOTATIONS[given.input.kind].programs or any(map(changes.search, lines))


def _is_post(given: Subject, lines: Sequence[str], parts: Sequence[Found]) -> bool:
    """Whether it has gaps, prose or the output of other commands. One odd line may be damage."""
    if any(GAP.match(line) and not line.lstrip().startswith("#") for line in lines):
        return True
    inside = {
        number
        for one in parts
        for number in range(one.part.line, one.part.line + one.part.text.count("\n"))
    }
    outside = [line for number, line in enumerate(lines, 1) if line and number not in inside]
    commands = [line for line in outside if typed(line)]
    if len(commands) > 1 and any(not typed(one) and one[0] != "#" for one in outside):
        return True
    sentences = [line for line in outside if PROSE.match(line)]
    if sentences and commands:
        return True
    return given.read is None and (len(sentences) > 1 or any(s[-1] in ":?" for s in sentences))
