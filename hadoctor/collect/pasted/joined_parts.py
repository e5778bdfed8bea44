"""Joins the parts of a pasted text that belong to one configuration, and tells whether it is complete."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from textwrap import dedent

from hadoctor.collect.inputs.notations import CIB, CONF, CRM, PCS, PCS_CONFIG
from hadoctor.collect.inputs.snapshot import HOSTS, SBD
from hadoctor.collect.pasted.config import PastedConfig
from hadoctor.collect.pasted.grammars import (
    INNER_SECTIONS,
    MAIN_SECTIONS,
    corosync_token,
    section_name,
    top_sections,
)
from hadoctor.collect.pasted.lines import GAP, RestoredLines
from hadoctor.collect.pasted.part import LocatedPart, PastedPart
from hadoctor.collect.pasted.readers.configurations import CIB_READERS, CONFIGURE
from hadoctor.dropped import Dropped

INCOMPLETE = "a part of the configuration that is cut off, or has missing lines"
_UNIQUE_LINES = {
    CRM: r"(?m)^((?!op |params |meta |rule )\w+ +[^\s=]+)(?!\S)",
    PCS_CONFIG: r"(?m)^[ \t]*(Resource: \S+|Cluster Properties|Location Constraints)",
    PCS: r"(?m)\b(create \S+)",
    SBD: r"(?m)^(SBD_\w+)=",
    HOSTS: r"(?m)^(127\.0\.0\.1)\s",
}
"""Patterns for the lines that a configuration has only once. A part that repeats one begins another version
of the configuration."""
FILTERING_COMMAND = re.compile(r"\||\b(?:head|tail|e?grep)\b|\bshow +\S")
"""A command that prints only some of a configuration."""
_MAX_DEPTH = 9
_ELLIPSIS = re.compile(r"(?<![^\s=:{])(?:\.{3}|…)|(?:\.{3}|…)(?!\S)")


def with_configs(parts: Sequence[LocatedPart], text: RestoredLines) -> list[LocatedPart]:
    """Returns the parts of a text, those of a configuration with their `config`."""
    groups: list[list[int]] = []
    latest: dict[str, tuple[list[int], set[str]]] = {}
    for index, (_, reader, part, _) in enumerate(parts):
        if not reader.config_notation:
            continue
        unique = _unique_lines(reader.config_notation, part.text)
        group, seen = latest.get(reader.name, ([], set()))
        node = parts[group[-1]].part.node if group else ""
        is_other_node = node and part.node and node != part.node and not reader.is_command
        if not group or unique & seen or is_other_node:
            group, seen = latest[reader.name] = [], set()
            groups.append(group)
        group.append(index)
        seen |= unique
    lines = text.lines if _has_odd_spaces_outside(parts, text) else text.written
    result = list(parts)
    for group in groups:
        config = _joined([parts[index] for index in group], lines)
        for index in group:
            result[index] = parts[index]._replace(config=config)
    cibs = [index for index, part in enumerate(parts) if part.reader in CIB_READERS]
    # A whole CIB is read as the output of cibadmin. If the only one breaks off, its parser says where.
    if len(cibs) == 1 and not re.search(r"</cib>|\.{3}|…", parts[cibs[0]].part.text):
        path, _, part, _ = parts[cibs[0]]
        lines_above = 0 if part.text.startswith("<?") else part.line - 1
        data = ("\n" * lines_above + part.text).encode(errors="replace")
        if data.lstrip().startswith(b"<"):
            cut_off = PastedConfig(path, CIB, data, is_complete=True)
            result[cibs[0]] = parts[cibs[0]]._replace(config=cut_off)
    return result


def line_indexes(part: PastedPart) -> range:
    return range(part.line - 1, part.line - 1 + part.text.count("\n"))


def _unique_lines(notation: str, text: str) -> set[str]:
    if notation == CONF:
        return set(map(section_name, text.split("\n"))) & top_sections()
    return set(re.findall(_UNIQUE_LINES[notation], text))


def _has_odd_spaces_outside(parts: Sequence[LocatedPart], text: RestoredLines) -> bool:
    """Returns whether the output in a text has no-break spaces. Then a web page has put them there, and those
    in a configuration are not in its file."""
    outputs = (part.part for part in parts if not part.reader.config_notation)
    return any("\u00a0" in text.written[at] for part in outputs for at in line_indexes(part))


def _joined(parts: Sequence[LocatedPart], text: Sequence[str]) -> PastedConfig:
    path, reader, *_ = parts[0]
    notation, lines = reader.config_notation, list[str]()
    for _, _, part, _ in parts:
        written = dedent("".join(f"{text[at]}\n" for at in line_indexes(part)))
        if reader.is_command:
            written = re.sub(rf"\A{CONFIGURE}", "", part.text)
        lines += [""] * (part.line - 1 - len(lines)) + written.split("\n")[:-1]
    commands = [part.part.command for part in parts]
    gaps = {at for at, line in enumerate(lines) if line and GAP.match(line) and "#" not in line}
    if notation in (CONF, CRM):
        gaps |= {at for at, line in enumerate(lines) if _ELLIPSIS.search(_code(line))}
    # Commands only change a configuration, so they are never a complete one.
    is_cut = bool(gaps) or reader.is_command or any(map(FILTERING_COMMAND.search, commands))
    left_out: set[int] = set()
    closing: list[str] = []
    if notation == CONF:
        left_out, missing_braces = _incomplete_sections(lines, gaps)
        closing = ["}"] * min(missing_braces, _MAX_DEPTH)
        sections = _unique_lines(CONF, "\n".join(lines))
        is_whole = sections >= {*MAIN_SECTIONS} or (any(commands) and "totem" in sections)
        is_cut = is_cut or bool(closing) or not is_whole
    elif notation == CRM:
        left_out = set(_incomplete_statements(lines, gaps))
        code = "\n".join(lines)
        is_whole = all(commands) or all(
            re.search(rf"(?m)^{keyword} ", code) for keyword in ("node", "primitive", "property")
        )
        # The crm shell prints a value after the name of each property.
        breaks_off = re.search(r"\\\s*\Z|^property(?:.*\\\n)*.*\s[\w-]+\s*\Z", code, re.MULTILINE)
        is_cut = is_cut or bool(breaks_off) or not is_whole
    numbers = tuple(at + 1 for at in sorted(left_out | gaps) if lines[at].strip())
    blank = left_out | gaps if notation in (CONF, CRM) else set()
    kept = ("" if at in blank else line for at, line in enumerate(lines))
    data = "\n".join((*kept, *closing, "")).encode(errors="surrogateescape")
    lost = tuple(number for number in numbers if not GAP.match(lines[number - 1]))
    dropped = (Dropped(path, INCOMPLETE, lost),) if lost else ()
    return PastedConfig(path, notation, data, not is_cut and not left_out, dropped=dropped)


def _code(line: str) -> str:
    """Returns a line without its comment and its quoted values."""
    return re.sub(r'"[^"]*"|#.*', "", line)


def _incomplete_sections(lines: Sequence[str], gaps: set[int]) -> tuple[set[int], int]:
    """Returns the indexes of the lines of a corosync.conf that lack the beginning or end of their section,
    and how many braces are cut off at its end.

    If a text ends with a closing brace and has no gap, a missing brace is a mistake for the rules."""
    names = list(map(section_name, lines))
    steps = [
        0
        if at in gaps or corosync_token(line) not in ("OPEN", "CLOSE")
        else line.count("{") - line.count("}")
        for at, line in enumerate(lines)
    ]
    starts = [at for at, name in enumerate(names) if name in top_sections()]
    first = starts[0] if starts else len(lines)
    begins_inside = next(filter(None, names), "") in INNER_SECTIONS
    left_out = set(range(first)) if begins_inside or min(gaps, default=first) < first else set()
    last_line = next((line.strip() for line in reversed(lines) if _code(line).strip()), "")
    missing = 0
    for start, end in pairwise((*starts, len(lines))):
        depth, has_gap = sum(steps[start:end]), not gaps.isdisjoint(range(start, end))
        if end == len(lines) and depth > 0 and (has_gap or last_line != "}"):
            missing = depth
        elif depth and has_gap:
            left_out.update(range(start, end))
    return left_out, missing


def _incomplete_statements(lines: Sequence[str], gaps: set[int]) -> Iterator[int]:
    """Yields the indexes of the lines of crm text whose statement has a gap, or is a resource that is cut
    off."""
    start = 0
    for at, line in enumerate(lines):
        is_last = at + 1 == len(lines)
        # After a gap, an indented line is the rest of a statement.
        goes_on = line.rstrip().endswith("\\") or (
            at in gaps and not is_last and lines[at + 1][:1].isspace()
        )
        if goes_on and not is_last:
            continue
        is_cut = goes_on and lines[start].startswith("primitive")
        if is_cut or not gaps.isdisjoint(range(start, at + 1)):
            yield from range(start, at + 1)
        start = at + 1
