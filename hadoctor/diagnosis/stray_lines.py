"""Accounts for the lines of a pasted text that no reader knows."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.collect.pasted.lines import FENCE
from hadoctor.collect.pasted.part import LocatedPart, PastedPart
from hadoctor.collect.pasted.readers.log import STRAY_READER
from hadoctor.collect.pasted.split import PREFIX_LENGTH, typed_command
from hadoctor.diagnosis.pasted_parts import ParsedPart, parse_parts
from hadoctor.dropped import NOT_UNDERSTOOD, Dropped
from hadoctor.facts.logs.records import LINE_MAX
from hadoctor.util.secrets import mask_line

_MAX_UNREAD_LINES = 100
"""How many unknown lines are kept for each part."""
_BINARY_BYTES = 10
"""A line with this many bytes that are not text is binary data, whichever reader has taken it."""


def with_stray_lines(parts: Sequence[LocatedPart], lines: Sequence[str]) -> list[ParsedPart]:
    """Returns the parsed parts, each followed by an extra part with the lines in and around it that its
    reader does not know, but that look like trouble. The first part has the other unknown lines in
    `dropped`."""
    parsed: list[ParsedPart] = []
    unread: list[int] = []
    waiting: list[str] = []
    ends = [located.part.line - 1 for located in parts[1:]] + [len(lines)]
    for located, end in zip(parts, ends, strict=False):
        part, own = located.part, parse_parts([located])
        stray = dict(_lines_around(part, lines, end, is_first=located is parts[0]))
        logs = [bool(entry.extracted.log) for entry in own]
        is_read_whole = located.config or (own and all(logs)) or any(entry.has_cib for entry in own)
        inside = {} if is_read_whole else dict(_unknown_lines_in(located))
        # Between log lines, an unknown line may be a piece of one, which is not worth quoting.
        if not any(logs):
            stray.update(inside)
        # The stray lines are assigned to the node of their part, so that they do not add an unnamed node.
        node = own[-1].node if own else part.node
        leftover = PastedPart("\n".join(stray.values()), node, line=part.line)
        quoted = parse_parts([LocatedPart(located.path, STRAY_READER, leftover)])
        parsed += (*own, *quoted)
        if not own:
            # The reader has found nothing in its part.
            inside = dict(_numbered_lines(part))
        unknown = {
            number: line
            for number, line in sorted({**stray, **inside}.items())
            if _has_content(line) and not (quoted and number in stray and _is_quoted(line))
        }
        unread += unknown
        waiting += unknown.values()
        if parsed and waiting:
            # They are masked together, as the arguments of a command may be on several lines.
            text = mask_line("\n".join(line[:LINE_MAX] for line in waiting[:_MAX_UNREAD_LINES]))
            parsed[-1] = parsed[-1]._replace(unread=(*parsed[-1].unread, *text.split("\n")))
            waiting = []
    unread += (
        number for number, line in enumerate(lines, 1) if line.count("\ufffd") >= _BINARY_BYTES
    )
    if parsed and unread:
        entry = Dropped(parts[0].path, NOT_UNDERSTOOD, tuple(sorted(set(unread))))
        parsed[0] = parsed[0]._replace(dropped=(*parsed[0].dropped, entry))
    return parsed


def _lines_around(
    part: PastedPart, lines: Sequence[str], end: int, *, is_first: bool
) -> Iterator[tuple[int, str]]:
    """Yields the lines between a part and the index `end` with their numbers, except commands. The first part
    also gets the lines before it."""
    before = range(part.line - 1 if is_first else 0)
    after = range(part.line - 1 + part.text.count("\n"), end)
    for index in (*before, *after):
        line = lines[index]
        if not typed_command(line):
            yield index + 1, line


def _unknown_lines_in(located: LocatedPart) -> Iterator[tuple[int, str]]:
    """Yields the lines of a part that its reader does not know, with their numbers."""
    reader, part = located.reader, located.part
    patterns = re.compile(reader.first_line_pattern), re.compile(reader.later_line_pattern)
    is_xml = part.text.lstrip().startswith("<")
    for number, whole in _numbered_lines(part):
        line = whole[:PREFIX_LENGTH]
        # The parser of XML also reads the lines on which a tag continues.
        if is_xml and re.search('[<>="]', line):
            continue
        if not any(known.match(line) or known.match(line.lstrip()) for known in patterns):
            yield number, line


def _numbered_lines(part: PastedPart) -> Iterator[tuple[int, str]]:
    return enumerate(part.text.removesuffix("\n").split("\n"), part.line)


def _is_quoted(line: str) -> bool:
    return any(STRAY_READER.read(PastedPart(line)))


def _has_content(line: str) -> bool:
    """Returns whether a line is more than a blank, a code fence, a ruler, an empty prompt or the `#!` of a
    script."""
    return (
        line != FENCE and not line.startswith("#!") and re.search(r"\w|\.{3}|…", line) is not None
    )
