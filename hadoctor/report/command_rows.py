"""Gives each command a row of its own, which the user can paste as it stands.

Such a row is never wrapped, nothing follows the command, and it has sudo if the user has needed that. A `$`
says that it has no condition. A command from a sentence never gets one, as the sentence may state one."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import Choice, Command, Instruction, Instructions, in_order
from hadoctor.report.text import HANG, Advice, Lines, Piece, printable, width
from hadoctor.report.wrap import COMMAND_IN_MESSAGE, PROGRAM, SHELL_WORD
from hadoctor.util.secrets import mask_named_secrets

_COMMAND = re.compile(rf"(?:sudo )?(?:{PROGRAM}|{COMMAND_IN_MESSAGE})|sudo sh -c ")
_OPENING = re.compile(
    r"(?P<colon>: )"
    r"| '(?P<quoted>hadoctor [\w -]+)'(?=[;,]|$)"
    r"""|(?<!\w)'[^']*'|"[^"]*"|\([^()]*\)"""
)
"""What may lead to a command. The last alternatives skip quotations and remarks."""
_PROSE = re.compile(r" (?:the|is|has|does|cannot|never|and) ")
"""With these words, a program is the subject of a sentence."""
_INDENT = 2


def command_row(command: str, indent: int = _INDENT, *, has_condition: bool) -> list[Piece]:
    """Returns the row of a command that has its sudo already, if it needs that."""
    return [
        ("plain", " " * indent + ("" if has_condition else "$ ")),
        ("fixed", printable(command)),
    ]


def step_as_typed(line: str) -> str:
    """Returns a line of a procedure with the user's sudo, if it is a command."""
    command = line.removeprefix("$ ") if line.startswith("$ ") else line.lstrip(" ")
    is_command = line.startswith("$ ") or (line.startswith(" ") and _COMMAND.match(command))
    return line.removesuffix(command) + as_typed(command) if is_command else line


def instruction_lines(lines: Iterable[str], indent: int = 5) -> Lines:
    """Yields the lines of a procedure."""
    for line in lines:
        if isinstance(line, Instructions):
            for row in instruction_rows([("plain", " " * indent)], line):
                yield [(style, masked_command(text)) for style, text in row]
            continue
        text = step_as_typed(printable(masked_command(line)))
        if isinstance(line, Command) and not line.startswith(("$", " ")):
            yield command_row(as_typed(text), indent, has_condition=False)
        elif text.startswith(("$", " ")):
            # Commands stay whole, so that they can be copied.
            yield [("plain", " " * indent), ("plain", text)]
        else:
            yield [("plain", " " * indent), HANG, ("plain", Advice(text))]


def instruction_rows(label: list[Piece], text: Instructions, style: str = "plain") -> Lines:
    """Yields the rows of some instructions. The first begins with the label, and the others are aligned
    with the text after it."""
    margin = sum(width(part) for _, part in label)
    blank = [("plain", " " * margin)]
    for step in _merged_sentences(text.steps):
        if isinstance(step, Choice):
            for number, way in enumerate(step.ways):
                yield from instruction_rows(
                    [*label, (style, "OR " if number else "EITHER ")], way, style
                )
                label = blank
            continue
        heading = step.heading
        if heading and step.commands and not heading.endswith((":", "?", ".")):
            heading += ":"
        if heading or any(part.strip() for _, part in label):
            yield [*label, *([] if HANG in label else [HANG]), (style, printable(str(heading)))]
        label = blank
        for command in step.commands:
            yield command_row(as_typed(command), margin + _INDENT, has_condition=True)


def _merged_sentences(steps: Iterable[Instruction | Choice]) -> list[Instruction | Choice]:
    """Returns the steps, of which one without commands shares its row with the next."""
    merged: list[Instruction | Choice] = []
    for step in steps:
        before = merged[-1] if merged else None
        if (
            isinstance(step, Instruction)
            and isinstance(before, Instruction)
            and not before.commands
        ):
            words = in_order(before.heading, step.heading)
            merged[-1] = Instruction(str(words), step.commands)
        else:
            merged.append(step)
    return merged


def with_instruction_rows(lines: Iterable[list[Piece]]) -> Lines:
    """Yields the lines, with rows in place of each piece of `Instructions`."""
    for line in lines:
        for position, (style, text) in enumerate(line):
            if isinstance(text, Instructions) and text:
                *rows, last = instruction_rows(line[:position], text, style)
                rest = line[position + 1 :]
                if HANG not in last and any(part for _, part in rest):
                    # Nothing may follow a command.
                    margin = sum(width(part) for _, part in line[:position])
                    rows.append(last)
                    last = [("plain", " " * (margin - 1)), HANG]
                yield from (*rows, [*last, *rest])
                break
        else:
            yield line


def text_rows(text: str) -> list[str]:
    """Returns the rows of a message without styles. Each of its commands has a row of its own."""
    rows = with_instruction_rows([[("plain", printable(text))]])
    return ["".join(part for _, part in row) for row in rows]


def with_command_rows(lines: Iterable[list[Piece]]) -> Lines:
    """Yields the lines, of which those that end with `Advice` are split at its commands."""
    for line in lines:
        if line and isinstance(line[-1][1], Advice):
            yield from _split_line(line)
        else:
            yield line


def _split_line(line: list[Piece]) -> Lines:
    *label, (style, text) = line
    margin = sum(width(part) for _, part in label)
    words, *rest = split_at_commands(text)
    yield [*label, (style, str(words))]
    for command, words in zip(rest[::2], rest[1::2], strict=True):
        yield command_row(as_typed(command), margin + _INDENT, has_condition=True)
        if words:
            yield [("plain", " " * margin), HANG, (style, words)]


def message_rows(text: str) -> list[str]:
    """Returns the rows of an error message, of which each command has its own."""
    return [
        f"  {as_typed(part)}" if index % 2 else part
        for index, part in enumerate(split_at_commands(text))
        if part
    ]


def split_at_commands(text: str) -> list[str]:
    """Returns words and commands by turns. It begins and ends with words, which may be empty.

    A command counts at the start, after a colon, and after another command. So do hadoctor's own in quotes,
    at the end of a clause. Any other name of a program is part of its sentence."""
    if _COMMAND.match(text) and (end := _end_of_command(text)):
        return ["", text[:end].rstrip(";,.:"), *split_at_commands(text[end:].lstrip(" "))]
    for found in _OPENING.finditer(text):
        before, after = text[: found.start()], text[found.end() :]
        if found["quoted"]:
            return [f"{before}:", found["quoted"], *split_at_commands(after.lstrip(";, "))]
        if found["colon"] and _COMMAND.match(after) and _end_of_command(after):
            return [f"{before}:", *split_at_commands(after)[1:]]
    return [text]


def _end_of_command(text: str) -> int:
    """Returns where the command ends with which a text begins; 0 if that is not certain."""
    end = max(_word_ends(text))
    bare = re.sub(r"'[^']*'|\"[^\"]*\"", "", text[:end])
    is_whole = bare.count("(") == bare.count(")") and bare.count("{") == bare.count("}")
    return end if is_whole and not _PROSE.search(bare.partition("    # ")[0]) else 0


def _word_ends(text: str) -> Iterator[int]:
    for word in re.finditer(SHELL_WORD, text):
        if word[0].startswith("("):
            return
        if text.startswith("    # ", word.end()):
            # A comment may have commas.
            yield word.end() + len(text[word.end() :].partition(";")[0])
            return
        yield word.end()
        if re.search(r"(?:[;,:]|\w\.)$", word[0]):
            return


def masked_command(text: str) -> str:
    """Returns the text with secrets masked, but with its quotes and the start of a shell comment kept.

    `mask_named_secrets` can mistake a name in a command for a secret, and put stars over the closing quote or
    the `#` after it (see `command.sh`). If the user pasted that line, the shell could run text that was
    meant to be quoted or a comment."""
    data = text.encode("utf-8", "surrogateescape")
    shown = bytearray(mask_named_secrets(data))
    for kept in re.finditer(rb"""['"]|    # """, data):
        shown[kept.start() : kept.end()] = kept[0]
    return shown.decode("utf-8", "replace")
