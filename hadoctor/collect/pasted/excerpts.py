"""Extracts the configurations from a pasted text. An incomplete configuration is judged only by what it
shows."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.collect.inputs.configuration import may_be_blanked, read_pasted
from hadoctor.collect.inputs.node_subjects import Readers
from hadoctor.collect.inputs.notations import CIB, CONF, CRM, PCS, PCS_CONFIG
from hadoctor.collect.inputs.partial_configs import as_partial
from hadoctor.collect.inputs.size_limits import too_large
from hadoctor.collect.inputs.snapshot import HOSTS, SBD, NodeSnapshot, NodeText
from hadoctor.collect.pasted.lines import GAP
from hadoctor.collect.pasted.part import LocatedPart, PastedPart, Reader
from hadoctor.collect.pasted.readers.configurations import CONFIGURE, SECTIONS, STATEMENTS
from hadoctor.facts.subject import Input, Subject, allow_no_edit
from hadoctor.source import Source
from hadoctor.target import Targets

_UNIQUE_LINES = {
    CONF: rf"(?m)^[ \t]*({SECTIONS}) ?\{{",
    CRM: rf"(?m)^((?:{STATEMENTS}) +\S+)",
    PCS_CONFIG: r"(?m)^[ \t]*(Resource: \S+|Cluster Properties|Location Constraints)",
    PCS: r"(?m)\b(create \S+)",
    SBD: r"(?m)^(SBD_\w+)=",
    HOSTS: r"(?m)^(127\.0\.0\.1)\s",
}
"""Patterns for the lines that a configuration has only once. A part that repeats one is another version of
the configuration, so `_join_parts` leaves it out."""
_FILTERING_COMMAND = re.compile(r"\||\b(?:head|tail|e?grep)\b|\bshow +\S")
"""A command that prints only some of a configuration."""
_ENDS_IN_A_NAME = re.compile(r"\s*(?:property|rsc_defaults|op_defaults) .*\s[\w-]+\s*")
"""A statement that was cut off after a name. In these statements, the crm shell prints a value after each
name."""


class PastedConfig(NamedTuple):
    """A pasted configuration. Blank lines pad it, so that it keeps its line numbers from the pasted
    text."""

    path: str
    notation: str
    data: bytes
    is_complete: bool
    """Whether the configuration is complete, and not an excerpt."""

    def read(self, source: Source, targets: Targets) -> Subject | Input:
        """Parses the configuration. `source` is its text, under the name that findings use."""
        kind, data = self.notation, source.data
        if why := too_large(kind, data.lstrip(b"\n")):
            return Input(source.name, kind, why)
        subject = read_pasted(source, kind, targets)
        if isinstance(subject, Input):
            return subject
        if self.is_complete:
            return subject._replace(allows_edit=allow_no_edit)
        if kind == CONF:
            # An excerpt only gets the findings that are valid whatever the rest of the file has. Its own
            # example key keeps it from being paired with other inputs.
            return subject._replace(
                allows_edit=allow_no_edit, excerpt=True, example_key=source.name
            )
        return as_partial(subject)._replace(allows_edit=allow_no_edit, excerpt=True)


def blanked_readers(node: NodeSnapshot) -> Readers:
    """Returns a reader for each whole configuration of a pasted node that may have blanked values."""
    return {
        name: PastedConfig(text.origin, name, text.data, is_complete=True).read
        for name in (CONF, CIB)
        if isinstance(text := node.texts.get(name), NodeText) and may_be_blanked(text.data)
    }


def extract_configs(located_parts: Sequence[LocatedPart]) -> dict[str, PastedConfig]:
    """Returns one excerpt for each notation: a complete one if there is any, otherwise the first."""
    parts: dict[tuple[str, Reader], list[PastedPart]] = {}
    candidates = []
    for path, reader, part, is_file in located_parts:
        if is_file:
            data = part.text.encode(errors="surrogateescape")
            candidates.append(PastedConfig(path, reader.config_notation, data, is_complete=True))
        elif reader.config_notation:
            parts.setdefault((path, reader), []).append(part)
    candidates += (_join_parts(*key, group) for key, group in parts.items())
    candidates.sort(key=lambda excerpt: not excerpt.is_complete)
    return {excerpt.notation: excerpt for excerpt in reversed(candidates)}


def _join_parts(path: str, reader: Reader, parts: Sequence[PastedPart]) -> PastedConfig:
    """Joins the parts of one file that have the same notation."""
    lines: list[str] = []
    seen: set[str] = set()
    # Commands only change a configuration, so they are never a complete one.
    notation, is_cut, commands = reader.config_notation, reader.is_command, []
    for part in parts:
        heads = set(re.findall(_UNIQUE_LINES[notation], part.text))
        if heads & seen:
            continue
        seen |= heads
        part_lines = re.sub(rf"\A{CONFIGURE}", "", part.text).split("\n")[:-1]
        repaired, has_gaps = _REPAIR_FUNCTIONS.get(notation, _keep_lines)(part_lines)
        is_cut = is_cut or has_gaps or bool(_FILTERING_COMMAND.search(part.command))
        commands.append(part.command)
        lines += [""] * (part.line - 1 - len(lines)) + repaired
    # A corosync.conf counts as complete if it has the three main sections, or if it has `totem` and the
    # commands that printed it are known.
    if notation == CONF and not (all(commands) and "totem" in seen):
        is_cut = is_cut or not seen >= {"totem", "nodelist", "quorum"}
    # Without the command that printed it, a crm configuration may be incomplete.
    is_cut = is_cut or (notation == CRM and not all(commands))
    return PastedConfig(path, notation, "\n".join((*lines, "")).encode(), not is_cut)


def _repair_corosync(lines: list[str]) -> tuple[list[str], bool]:
    """Returns the lines of a corosync.conf in a form that parses, and whether some are missing.

    Blanks out gap markers and the text around the sections, and adds the closing braces that were cut
    off."""
    has_gaps = any(
        GAP.match(line) or line.endswith(("...", "… }", "... }"))
        for line in map(_strip_comment, lines)
    )
    starts = [number for number, line in enumerate(lines) if re.match(_UNIQUE_LINES[CONF], line)]
    first = starts[0] if starts else len(lines)
    kept, depth, last = [""] * first, 0, ""
    for number, line in enumerate(lines[first:], first):
        code, begins = _strip_comment(line), bool(re.match(_UNIQUE_LINES[CONF], line))
        if has_gaps and begins and depth > 0:
            break  # A brace was left out.
        # Whether this is text between the sections (only if there are gaps), or after the last one.
        outside = depth <= 0 and not begins and (has_gaps or number > starts[-1]) and code.strip()
        if (
            GAP.match(line)
            or (has_gaps and "..." in code)
            or (outside and (has_gaps or _is_prose(code)))
        ):
            kept.append("")
            continue
        depth += code.count("{") - code.count("}")
        kept.append(line)
        last = code or last
    # If the text ends with a closing brace and has no gaps, it was not cut off. A brace that is still
    # missing is then a mistake in the file, and is left for the rules to report.
    open_ended = depth > 0 and (has_gaps or last != "}")
    lacks_start = any(re.search(r"[{}]|\w: \S+$", _strip_comment(line)) for line in lines[:first])
    is_cut = has_gaps or open_ended or lacks_start or any(map(GAP.match, lines))
    # No real file nests nine sections, so more braces are never added.
    return kept + ["}"] * (min(depth, 9) if open_ended else 0), is_cut


def _strip_comment(line: str) -> str:
    return line.partition("#")[0].rstrip()


def _is_prose(line: str) -> bool:
    return not re.search(r"[{}]|\A\s*[a-z_\d]+: \S+\Z", line)


def _repair_crm(lines: list[str]) -> tuple[list[str], bool]:
    """Returns the lines of a crm configuration in a form that parses, and whether they had to be changed.

    Blanks out incomplete statements, and adds the backslashes that wrapped lines lack."""
    statements: list[list[str]] = [[]]
    for line in lines:
        last = statements[-1][-1] if statements[-1] else ""
        if not line or not last or re.match(rf"\s*(?:{STATEMENTS}) |#", line):
            statements.append([])
        elif not last.endswith("\\"):
            if GAP.match(line) or last.startswith("#"):
                statements.append([])
            else:
                statements[-1][-1] += " \\"
        statements[-1].append(line)
    kept: list[str] = []
    last_line = next(filter(str.strip, reversed(lines)), "")
    for statement in filter(None, statements):
        broken_off = statement[-1] == last_line and _ENDS_IN_A_NAME.fullmatch(" ".join(statement))
        kept += statement if _is_whole(statement) and not broken_off else [""] * len(statement)
    return kept, kept != lines


def _is_whole(statement: list[str]) -> bool:
    cut = statement[-1].endswith("\\") or any(re.search(r"\.{3}|…", line) for line in statement)
    return not cut and bool(re.match(rf"\s*(?:{STATEMENTS}) |#", statement[0]))


def _keep_lines(lines: list[str]) -> tuple[list[str], bool]:
    """Returns the lines unchanged, and whether a marker shows that some are missing."""
    return lines, any(map(GAP.match, lines))


_REPAIR_FUNCTIONS = {CONF: _repair_corosync, CRM: _repair_crm}
"""By notation, a function that returns lines that parse, and whether some are missing."""
