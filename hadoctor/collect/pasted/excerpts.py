"""The configurations among the parts. One that is not whole is judged only by what it shows."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.collect.inputs.configuration import configuration
from hadoctor.collect.inputs.foreign import UNKNOWN
from hadoctor.collect.inputs.language import (
    CONF,
    CRM,
    NOTATIONS,
    PCS,
    PCS_CONFIG,
    Recognised,
    too_large,
)
from hadoctor.collect.inputs.pacemaker import as_partial
from hadoctor.collect.inputs.snapshot import HOSTS, SBD
from hadoctor.collect.pasted.part import GAP, PROSE, Found, Part, Reader, plain
from hadoctor.collect.pasted.readers.pacemaker import CONFIGURE, SECTIONS, STATEMENTS
from hadoctor.collect.pasted.split import split, typed
from hadoctor.command import sh
from hadoctor.facts.subject import Input, Subject, holds_in_excerpt, never, with_parts
from hadoctor.finding import Finding
from hadoctor.phrase import listed
from hadoctor.source import Source
from hadoctor.target import Targets

_HEADS = {
    CONF: rf"(?m)^[ \t]*({SECTIONS}) ?\{{",
    CRM: rf"(?m)^((?:{STATEMENTS}) +\S+)",
    PCS_CONFIG: r"(?m)^[ \t]*(Resource: \S+|Cluster Properties|Location Constraints)",
    PCS: r"(?m)\b(create \S+)",
    SBD: r"(?m)^(SBD_\w+)=",
    HOSTS: r"(?m)^(127\.0\.0\.1)\s",
}
"""What a configuration has only once. A part that repeats it is another version."""
_CUTS = re.compile(r"\||\b(?:head|tail|e?grep)\b|\bshow +\S")
_ENDS_IN_A_NAME = re.compile(r"\s*(?:property|rsc_defaults|op_defaults) .*\s[\w-]+\s*")
"""The crm shell prints a value after each name there."""


class Excerpt(NamedTuple):
    """A configuration, on the lines where the pasted text has it."""

    path: str
    notation: str
    data: bytes
    whole: bool

    def read(self, source: Source, targets: Targets) -> Subject | Input:
        """`source`: the text under the name that findings use."""
        kind, data = self.notation, source.data
        if why := too_large(kind, data.lstrip(b"\n")):
            return Input(source.name, kind, why)
        found = configuration(source.name, Recognised(kind, "", data, data), targets, None)
        if isinstance(found, Input):
            return found
        if self.whole:
            return found._replace(allows=never)
        if kind == CONF:
            return found._replace(allows=never, keeps=holds_in_excerpt, example=source.name)
        return as_partial(found)._replace(allows=never, keeps=_not_of_syntax)


def _not_of_syntax(_code: str, finding: Finding) -> bool:
    return finding.blocks is None


def excerpts(every: Sequence[Found]) -> dict[str, Excerpt]:
    """One for each notation: a whole one if there is any, or else the first."""
    parts: dict[tuple[str, Reader], list[Part]] = {}
    found = []
    for path, reader, part, file in every:
        if file:
            data = part.text.encode(errors="surrogateescape")
            found.append(Excerpt(path, reader.notation, data, whole=True))
        elif reader.notation:
            parts.setdefault((path, reader), []).append(part)
    found += (_joined(*key, some) for key, some in parts.items())
    found.sort(key=lambda one: not one.whole)
    return {one.notation: one for one in reversed(found)}


def _joined(path: str, reader: Reader, parts: Sequence[Part]) -> Excerpt:
    """The parts of one file in one notation, as one text."""
    lines: list[str] = []
    seen: set[str] = set()
    notation, cut, commands = reader.notation, reader.typed, []
    for part in parts:
        heads = set(re.findall(_HEADS[notation], part.text))
        if heads & seen:
            continue
        seen |= heads
        own = re.sub(rf"\A{CONFIGURE}", "", part.text).split("\n")[:-1]
        mended, lacks = _MENDERS.get(notation, _as_they_are)(own)
        cut = cut or lacks or bool(_CUTS.search(part.command))
        commands.append(part.command)
        lines += [""] * (part.line - 1 - len(lines)) + mended
    if notation == CONF and not (all(commands) and "totem" in seen):
        cut = cut or not seen >= {"totem", "nodelist", "quorum"}
    # Of a crm configuration without its command, nobody knows whether it is all.
    cut = cut or (notation == CRM and not all(commands))
    return Excerpt(path, notation, "\n".join((*lines, "")).encode(), not cut)


def _sections(lines: list[str]) -> tuple[list[str], bool]:
    """Without gaps and the text around the sections, and with the braces that a cut has taken."""
    gaps = any(
        GAP.match(line) or line.endswith(("...", "… }", "... }")) for line in map(_code, lines)
    )
    starts = [number for number, line in enumerate(lines) if re.match(_HEADS[CONF], line)]
    first = starts[0] if starts else len(lines)
    kept, depth, last = [""] * first, 0, ""
    for number, line in enumerate(lines[first:], first):
        code, begins = _code(line), bool(re.match(_HEADS[CONF], line))
        if gaps and begins and depth > 0:
            break  # A brace was left out.
        outside = depth <= 0 and not begins and (gaps or number > starts[-1]) and code.strip()
        if GAP.match(line) or (gaps and "..." in code) or (outside and (gaps or _is_prose(code))):
            kept.append("")
            continue
        depth += code.count("{") - code.count("}")
        kept.append(line)
        last = code or last
    # If the last section is closed, a missing brace is damage.
    open_ended = depth > 0 and (gaps or last != "}")
    beheaded = any(re.search(r"[{}]|\w: \S+$", _code(line)) for line in lines[:first])
    cut = gaps or open_ended or beheaded or any(map(GAP.match, lines))
    return kept + ["}"] * (min(depth, 9) if open_ended else 0), cut


def _code(line: str) -> str:
    return line.partition("#")[0].rstrip()


def _is_prose(line: str) -> bool:
    return not re.search(r"[{}]|\A\s*[a-z_\d]+: \S+\Z", line)


def _statements(lines: list[str]) -> tuple[list[str], bool]:
    """Without the statements that are not whole, and with the backslashes that wrapping has taken."""
    found: list[list[str]] = [[]]
    for line in lines:
        last = found[-1][-1] if found[-1] else ""
        if not line or not last or re.match(rf"\s*(?:{STATEMENTS}) |#", line):
            found.append([])
        elif not last.endswith("\\"):
            if GAP.match(line) or last.startswith("#"):
                found.append([])
            else:
                found[-1][-1] += " \\"
        found[-1].append(line)
    kept: list[str] = []
    last_line = next(filter(str.strip, reversed(lines)), "")
    for one in filter(None, found):
        broken_off = one[-1] == last_line and _ENDS_IN_A_NAME.fullmatch(" ".join(one))
        kept += one if _is_whole(one) and not broken_off else [""] * len(one)
    return kept, kept != lines


def _is_whole(statement: list[str]) -> bool:
    cut = statement[-1].endswith("\\") or any(re.search(r"\.{3}|…", line) for line in statement)
    return not cut and bool(re.match(rf"\s*(?:{STATEMENTS}) |#", statement[0]))


def _as_they_are(lines: list[str]) -> tuple[list[str], bool]:
    return lines, any(map(GAP.match, lines))


_MENDERS = {CONF: _sections, CRM: _statements}
"""Each returns lines that its notation can read, and whether some are missing."""


# What `check` makes of a text that has more than a configuration, or only a part of one.


class Mixed(NamedTuple):
    subject: Subject | Input
    note: str = ""
    """What was not checked, for the user."""


def checked(given: Subject | Input, data: bytes, argument: str, targets: Targets) -> Mixed:
    """`given`: the text as if it were one configuration. `argument`: its name on a command line."""
    path = given.path if isinstance(given, Input) else given.input.path
    lines = plain(data)
    parts = [Found(path, reader, part) for reader, part in split(lines)]
    rest = listed(dict.fromkeys(part.reader.name for part in parts if not part.reader.notation))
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
    """Returns whether the configuration was typed, and not printed."""
    if not NOTATIONS[given.input.kind].commands:
        return False
    changes = re.compile(r"\bcrm\(|\bcrm .{0,40}\bconf\w* (?!show)|<<")
    return "pcs" in NOTATIONS[given.input.kind].programs or any(map(changes.search, lines))


def _is_post(given: Subject, lines: Sequence[str], parts: Sequence[Found]) -> bool:
    """Returns whether it has gaps, prose or the output of other commands. One odd line may be damage."""
    if any(GAP.match(line) and not line.lstrip().startswith("#") for line in lines):
        return True
    inside = {
        number
        for part in parts
        for number in range(part.part.line, part.part.line + part.part.text.count("\n"))
    }
    outside = [line for number, line in enumerate(lines, 1) if line and number not in inside]
    commands = [line for line in outside if typed(line)]
    if len(commands) > 1 and any(not typed(one) and one[0] != "#" for one in outside):
        return True
    sentences = [line for line in outside if PROSE.match(line)]
    if sentences and commands:
        return True
    return given.read is None and (
        len(sentences) > 1 or any(sentence[-1] in ":?" for sentence in sentences)
    )
