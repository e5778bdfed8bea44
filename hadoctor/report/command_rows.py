"""Prints steps. Each command gets a row of its own, which the user can paste as it stands.

Such a row is never wrapped, nothing follows the command, and it has sudo if the user has needed that. A `$`
says that it has no condition. A command of an instruction never gets one, as the text may state one."""

from __future__ import annotations

import re
from collections.abc import Iterable

from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import Command, Instructions, prefixed, rewritten, step_rows
from hadoctor.report.text import HANG, Lines, Piece, printable, width
from hadoctor.util.secrets import mask_named_secrets


def command_row(command: str, *, has_condition: bool) -> list[Piece]:
    """Returns the row of a command that has its sudo already, if it needs that."""
    return [("plain", "  " if has_condition else "  $ "), ("fixed", printable(command))]


def instruction_lines(steps: Iterable[str], indent: int = 5) -> Lines:
    """Yields the rows of a procedure, without secrets."""
    for step in steps:
        for row in _rows([("plain", " " * indent)], "plain", step):
            yield [(style, masked_command(text)) for style, text in row]


def titled_rows(label: str, advice: str, *, is_continued: bool = False) -> Lines:
    """Yields `label: advice`. If further rows follow, a last sentence ends with a colon."""
    *rows, last = _rows([], "plain", prefixed(f"{label}: ", advice))
    needs_colon = HANG in last and (is_continued or not advice)
    yield from (*rows, [*last, ("plain", ":")] if needs_colon else last)


def with_command_rows(lines: Iterable[list[Piece]]) -> Lines:
    """Yields the lines, with rows in place of each piece of `Instructions`."""
    for line in lines:
        for position, (style, text) in enumerate(line):
            if isinstance(text, Instructions) and text:
                label, rest = line[:position], line[position + 1 :]
                *rows, last = _rows(label, style, text)
                if HANG not in last and any(part for _, part in rest):
                    # Nothing may follow a command. The rest begins with a space.
                    rows.append(last)
                    last = [("plain", " " * (_width(label) - 1)), HANG]
                yield from (*rows, [*last, *rest])
                break
        else:
            yield line


def _rows(label: list[Piece], style: str, step: str) -> Lines:
    """Yields the rows of a step. The first begins with the label, and the others are aligned after it."""
    label = [piece for piece in label if piece != HANG]
    margin = [("plain", " " * _width(label))]
    for prefix, text in step_rows(step):
        if isinstance(text, Command):
            if any(part.strip() for _, part in label):
                yield label
            yield [*margin, ("plain", prefix), ("fixed", printable(as_typed(text)))]
        else:
            # An indented line quotes a file, and is not wrapped.
            hang = [] if text.startswith(" ") else [HANG]
            yield [*label, (style, prefix), *hang, (style, printable(text))]
        label = margin


def _width(pieces: Iterable[Piece]) -> int:
    return sum(width(text) for _, text in pieces)


def masked_command(text: str) -> str:
    """Returns the text with secrets masked, but with its quotes and the start of a shell comment kept.

    `mask_named_secrets` can mistake a name in a command for a secret, and put stars over the closing quote or
    the `#` after it (see `command.sh`). If the user pasted that line, the shell could run text that was
    meant to be quoted or a comment."""
    return rewritten(text, _with_stars)


def _with_stars(text: str) -> str:
    data = text.encode("utf-8", "surrogateescape")
    shown = bytearray(mask_named_secrets(data))
    for kept in re.finditer(rb"""['"]|    # """, data):
        shown[kept.start() : kept.end()] = kept[0]
    return shown.decode("utf-8", "replace")
