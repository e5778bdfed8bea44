"""Cuts a pasted text into parts: at prompts, at code fences, and where the kind of line changes."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import cache, lru_cache, partial
from textwrap import dedent
from typing import NamedTuple

from hadoctor.collect.pasted.lines import FENCE, GAP, PROSE
from hadoctor.collect.pasted.part import FollowingLine, Grammar, PastedPart, Reader
from hadoctor.collect.pasted.prompts import Prompt, parse_prompt
from hadoctor.collect.pasted.readers import READERS

PREFIX_LENGTH = 400
"""How many characters of a line decide its kind."""
MAX_STRAY_LINES = 3
"""How many unknown lines in a row a part may have, if it continues after them."""
CACHE_SIZE = 4096
"""For how many lines the kind and the command are cached. A text of many short lines is the slowest to
match for its size, and such lines repeat often."""


class _PartKind(NamedTuple):
    """A reader with its compiled patterns."""

    reader: Reader
    first: re.Pattern[str]
    further: re.Pattern[str]

    def begins(self, line: str) -> bool:
        """Returns whether a part of this kind can begin with the line."""
        if self.reader.grammar:
            return self.reader.grammar.begins(line[:PREFIX_LENGTH])
        return bool(
            self.first.match(line[:PREFIX_LENGTH])
            or self.first.match(line.lstrip()[:PREFIX_LENGTH])
        )

    def has(self, line: str) -> bool:
        """Returns whether the line can belong to a part of this kind."""
        bare = line.lstrip()[:PREFIX_LENGTH]
        continues = self.further.match(line[:PREFIX_LENGTH]) or self.further.match(bare)
        return bool(continues or self.begins(line) or GAP.match(bare))


@cache
def _kinds() -> tuple[_PartKind, ...]:
    return tuple(
        _PartKind(
            reader, re.compile(reader.first_line_pattern), re.compile(reader.later_line_pattern)
        )
        for reader in READERS
    )


def split(lines: Sequence[str]) -> Iterator[tuple[Reader, PastedPart]]:
    """Yields each part with its reader, and leaves out prose. `lines` come from `plain_lines`."""
    index, node, command = 0, "", ""
    taken = 0
    while index < len(lines):
        line = lines[index]
        if prompt_line := typed_command(line):
            node, command = prompt_line
            if kind := next(
                (kind for kind in _kinds() if kind.reader.is_command and kind.begins(command)), None
            ):
                # The command itself is the configuration.
                end = index + 1
                while end < len(lines) and lines[end - 1].endswith("\\"):
                    end += 1
                text = "\n".join((command, *lines[index + 1 : end], ""))
                yield kind.reader, PastedPart(text, node, command, index + 1)
                index, command, taken = end - 1, "", end
        elif line and line != FENCE:
            expected = _kind_printed_by(command)
            kind = expected if expected and expected.has(line) else _kind_begun_by(line) or expected
            start, end = index, index
            if kind and (grammar := kind.reader.grammar):
                end += grammar.length(_following(kind, lines, index), kind is expected)
                start = _first_line(grammar, lines, index, taken)
            elif kind:
                end = _end_of_part(kind, lines, index, command_known=kind is expected)
            if kind and end > index:
                text = dedent("\n".join(lines[start:end])).rstrip("\n") + "\n"
                yield kind.reader, PastedPart(text, node, command, start + 1)
                index, command, taken = end - 1, "" if expected else command, end
            elif not command or not lines[index - 1]:
                # What follows prose may be from any node.
                node = command = ""
        index += 1


def _is_command_of(reader: Reader, command: str) -> bool:
    """Returns whether a command prints the kind of part that the reader reads."""
    return bool(
        reader.command_pattern and re.match(reader.command_pattern, command[:PREFIX_LENGTH])
    )


def _kind_printed_by(command: str) -> _PartKind | None:
    return next(
        (kind for kind in _kinds() if command and _is_command_of(kind.reader, command)), None
    )


@lru_cache(maxsize=CACHE_SIZE)
def _kind_begun_by(line: str) -> _PartKind | None:
    return next((kind for kind in _kinds() if kind.begins(line)), None)


@lru_cache(maxsize=CACHE_SIZE)
def typed_command(line: str) -> Prompt | None:
    """Returns the host and the command on a line, or None if it has no command."""
    parsed = parse_prompt(line[:PREFIX_LENGTH], _kind_printed_by)
    return parsed and parsed._replace(command=parsed.command + line[PREFIX_LENGTH:])


def _ends_part(line: str) -> bool:
    return line == FENCE or typed_command(line) is not None


def _following(kind: _PartKind, lines: Sequence[str], start: int) -> Iterator[FollowingLine]:
    """Yields the lines from `start` to the next prompt or code fence. An indented `#` begins a comment."""
    margin = len(lines[start]) - len(lines[start].lstrip())
    for index in range(start, len(lines)):
        line = lines[index]
        if _ends_part(line) and not re.match(r"\s+#", line[margin:]):
            return
        yield FollowingLine(line, partial(_begins_other_part, kind, line))


def _begins_other_part(kind: _PartKind, line: str) -> bool:
    return _kind_begun_by(line) not in (None, kind)


def _first_line(grammar: Grammar, lines: Sequence[str], index: int, limit: int) -> int:
    """Returns the index of the first line of a configuration that is certain from `index` on. The lines
    before `limit` belong to other parts."""
    start = index
    for before in range(index - 1, limit - 1, -1):
        if grammar.may_precede(lines[before][:PREFIX_LENGTH]):
            start = before
        elif lines[before]:
            break
    return start


def _end_of_part(kind: _PartKind, lines: Sequence[str], start: int, *, command_known: bool) -> int:
    """Returns the index after the last line of the part that begins at `start`.

    `command_known` means that the command that printed the part is known, so any line may belong to it."""
    end = start + 1
    while end < len(lines) and not _ends_part(line := lines[end]):
        before = lines[end - 1]
        if line and not kind.has(line):
            # The line begins another kind of part. That ends this one, unless it is a stray line in the
            # middle of a known command's output.
            if _kind_begun_by(line):
                if not command_known or not before or not _continues_after(kind, lines, end):
                    break
            elif (kind.reader.config_notation and not before and PROSE.match(line)) or not (
                command_known or (before and _continues_after(kind, lines, end))
            ):
                break
        end += 1
    return end


def _continues_after(kind: _PartKind, lines: Sequence[str], stray: int) -> bool:
    """Returns whether the part continues soon after the unknown line at index `stray`."""
    for line in lines[stray + 1 : stray + 1 + MAX_STRAY_LINES]:
        if not line or _ends_part(line):
            break
        if kind.has(line):
            return True
    return False
