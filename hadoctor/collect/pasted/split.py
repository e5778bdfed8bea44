"""Cuts a pasted text into parts: at prompts, at code fences, and where the kind of line changes."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import cache, lru_cache
from textwrap import dedent
from typing import NamedTuple

from hadoctor.collect.pasted.part import FENCE, GAP, PROSE, Part, Prompt, Reader, prompt
from hadoctor.collect.pasted.readers import READERS

HEAD = 400
"""So much of a line decides what it is."""
WIDTH = 70
"""No mail program or forum wraps lines at a smaller width."""
TERMINALS = (80, 132)
"""At these widths, a terminal breaks a line within a word."""
STRAYS = 3
"""So many unknown lines in a row do not end a part, if it goes on after them."""
RECENT = 4096
"""So many lines are remembered. Short ones cost the most for their size, and repeat themselves."""


class _Kind(NamedTuple):
    reader: Reader
    first: re.Pattern[str]
    further: re.Pattern[str]

    def begins(self, line: str) -> bool:
        return bool(self.first.match(line[:HEAD]) or self.first.match(line.lstrip()[:HEAD]))

    def has(self, line: str) -> bool:
        bare = line.lstrip()[:HEAD]
        own = self.further.match(line[:HEAD]) or self.further.match(bare)
        return bool(own or self.begins(line) or GAP.match(bare))


@cache
def _kinds() -> tuple[_Kind, ...]:
    return tuple(
        _Kind(reader, re.compile(reader.first), re.compile(reader.further)) for reader in READERS
    )


def split(lines: Sequence[str]) -> Iterator[tuple[Reader, Part]]:
    """`lines`: from `lines.plain`. Prose is left out."""
    at, node, command = 0, "", ""
    while at < len(lines):
        line = lines[at]
        if found := typed(line):
            node, command = found
            if kind := next((k for k in _kinds() if k.reader.typed and k.begins(command)), None):
                # The command itself is the configuration.
                end = at + 1
                while end < len(lines) and lines[end - 1].endswith("\\"):
                    end += 1
                text = "\n".join((command, *lines[at + 1 : end], ""))
                yield kind.reader, Part(text, node, command, at + 1)
                at, command = end - 1, ""
        elif line and line != FENCE:
            expected = _printed_by(command)
            kind = expected if expected and expected.has(line) else _begun_by(line) or expected
            if kind:
                own, end = _part(kind, lines, at, asked=kind is expected)
                text = dedent("\n".join(own)).rstrip("\n") + "\n"
                yield kind.reader, Part(text, node, command, at + 1)
                at, command = end - 1, "" if expected else command
            elif not command or not lines[at - 1]:
                # What follows prose may be from any node.
                node = command = ""
        at += 1


def prints(reader: Reader, command: str) -> bool:
    return bool(reader.commands and re.match(reader.commands, command[:HEAD]))


def _printed_by(command: str) -> _Kind | None:
    return next((one for one in _kinds() if command and prints(one.reader, command)), None)


@lru_cache(maxsize=RECENT)
def _begun_by(line: str) -> _Kind | None:
    return next((one for one in _kinds() if one.begins(line)), None)


@lru_cache(maxsize=RECENT)
def typed(line: str) -> Prompt | None:
    """The command on a line, if it has one."""
    found = prompt(line[:HEAD], _printed_by)
    return found and found._replace(command=found.command + line[HEAD:])


def _ends(line: str) -> bool:
    return line == FENCE or typed(line) is not None


def _part(kind: _Kind, lines: Sequence[str], start: int, *, asked: bool) -> tuple[list[str], int]:
    """The lines of the part that begins at `start`, and where the next one may begin. `asked`: whether
    its command is known, so that it may have any line."""
    own, end = [lines[start]], start + 1
    joined = owed = 0
    while end < len(lines) and not _ends(line := lines[end]):
        before, wrapped = lines[end - 1], False
        if line and not kind.has(line):
            if _begun_by(line):
                if not asked or not before or not _goes_on(kind, lines, end):
                    break
            elif kind.reader.notation and before in ("", "}") and PROSE.match(line):
                break
            else:
                wrapped = joined < STRAYS and _is_wrapped(before, line)
                if not (wrapped or asked or (before and _goes_on(kind, lines, end))):
                    break
        if wrapped:
            own[-1] += ("" if len(before) in TERMINALS else " ") + line
            joined, owed = joined + 1, owed + 1
        else:
            if kind.reader.notation and not own[-1].endswith("\\"):
                # The statements of a configuration keep their line numbers.
                own += [""] * owed
                owed = 0
            own.append(line)
            joined = 0
        end += 1
    return own, end


def _is_wrapped(before: str, line: str) -> bool:
    """Returns whether the first word of a line would not have fitted into the line before it."""
    word = line.partition(" ")[0]
    ends = before.endswith(("\\", "{", "}")) or not before
    return bool(word.strip()) and not ends and len(before.expandtabs()) + 1 + len(word) > WIDTH


def _goes_on(kind: _Kind, lines: Sequence[str], stray: int) -> bool:
    for line in lines[stray + 1 : stray + 1 + STRAYS]:
        if not line or _ends(line):
            break
        if kind.has(line):
            return True
    return False
