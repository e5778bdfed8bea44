"""Builds every command that hadoctor prints, and the instructions that contain them.

People paste these commands as root, and the names in them come from files, CIBs and bundles that others may
have written. So a command is known by its type, and never by its text."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

HOST_PATTERN = r"[\w:][\w.:%-]{0,252}"
"""A host name or IP address: it cannot begin with `-`, has no character that a shell interprets, and has at
most the 253 characters of a DNS name."""
_PACEMAKER_OPTION = r"\b(?:crm_\w+|cibadmin|stonith_admin) (?:[^;&|]* )?--[\w-]+ $"
"""The text before a value that one of Pacemaker's tools gets for an option."""


class Command(str):
    """Text for the shell, in which every name is quoted. Only this module creates one."""

    __slots__ = ()


class Instruction(NamedTuple):
    """One step for a person: what to do, under which condition, where, and with which commands."""

    text: str
    commands: tuple[Command, ...] = ()
    condition: str = ""
    """A clause such as `if n2 is off`."""
    node: str = ""
    """Where to run the commands: the name of a node, or words such as `each node`."""
    needs_ssh: bool = False
    """Whether it only helps if hadoctor can log in to the other nodes."""
    is_repair: bool = False
    """Whether it only runs `diagnose --fix`, and asks for no other work."""

    @property
    def heading(self) -> str:
        """Returns the words before the commands, such as `if n2 is off, confirm that, on n1`."""
        words = ", ".join(filter(None, (self.condition, self.text)))
        if not self.node:
            return words
        if words.endswith("."):
            return f"{words} On {self.node}"
        return f"{words}, on {self.node}" if words else f"on {self.node}"


class Choice(NamedTuple):
    """Ways of which a person takes only one."""

    ways: tuple[Instructions, ...]


class Instructions(str):
    """A sequence of steps. As a string it is their text on one line, which machine formats show.

    `instruction`, `in_order` and `one_of` create it. Any operation on strings, such as an f-string, gives
    plain text, in which nothing counts as a command. mypy rejects that, unless it is `mentioned`."""

    steps: tuple[Instruction | Choice, ...]


def instruction(
    text: str, *commands: Command, condition: str = "", node: str = "", needs_ssh: bool = False
) -> Instructions:
    """Returns a single step, e.g. `instruction("start it", sh("systemctl start {}", unit), node=name)`."""
    return from_steps([Instruction(text, commands, condition, node, needs_ssh)])


def in_order(*parts: str) -> Instructions:
    """Returns a sequence of sentences, commands and other instructions. A command belongs to the step
    before it, and empty parts are left out:

        in_order("read why", sh("journalctl -u sbd"), "correct that, then", sh("systemctl start sbd"))
    """
    steps: list[Instruction | Choice] = []
    for step in (step for part in parts for step in _steps_of(part)):
        last = steps[-1] if steps else None
        if isinstance(step, Instruction) and isinstance(last, Instruction) and not step.heading:
            steps[-1] = last._replace(commands=last.commands + step.commands)
        else:
            steps.append(step)
    return from_steps(steps)


def _steps_of(text: str) -> Sequence[Instruction | Choice]:
    if isinstance(text, Instructions):
        return text.steps
    if not text:
        return ()
    return [Instruction("", (text,)) if isinstance(text, Command) else Instruction(text)]


def one_of(*ways: str) -> Instructions:
    """Returns a choice. Each way is a sentence, a command or other instructions."""
    if len(ways) == 1:
        return in_order(*ways)
    return from_steps([Choice(tuple(map(in_order, ways)))])


def prefixed(words: str, text: str) -> Instructions:
    """Returns instructions whose first sentence begins with further words, such as `on n1, `."""
    first, *others = _steps_of(text) or [Instruction("")]
    if isinstance(first, Choice) or not first.heading:
        return in_order(words.rstrip(" ,;:"), text)
    return from_steps([first._replace(text=words + first.heading, condition="", node=""), *others])


def under_condition(condition: str, text: str) -> Instructions:
    """Returns instructions whose first step has a condition, such as `if that does not help`."""
    first, *others = in_order(text).steps
    if isinstance(first, Choice) or first.condition:
        return prefixed(f"{condition}, ", text)
    return from_steps([first._replace(condition=condition), *others])


def rewritten(text: str, change: Callable[[str], str]) -> str:
    """Returns `change(text)`, such as a text with its secrets masked, and keeps its steps if it has any.

    The steps are given up unless changing each part has the same result as changing the whole line. So they
    never show what the line hides."""
    line = change(text)
    if line == text:
        return text
    if not isinstance(text, Instructions):
        return Command(line) if isinstance(text, Command) else line

    def changed(step: Instruction | Choice) -> Instruction | Choice:
        if isinstance(step, Choice):
            return Choice(tuple(in_order(rewritten(way, change)) for way in step.ways))
        commands = tuple(Command(change(command)) for command in step.commands)
        words, condition, node = map(change, (step.text, step.condition, step.node))
        return step._replace(text=words, commands=commands, condition=condition, node=node)

    result = from_steps(list(map(changed, text.steps)))
    return result if result == line else line


def line_parts(steps: Iterable[Instruction | Choice]) -> Iterator[str]:
    """Yields the parts of the text of some steps on one line. Each command is a part of its own."""
    heading = None
    for step in steps:
        if heading is not None:
            yield _separator(heading, step.heading if isinstance(step, Instruction) else "")
        heading = ""
        if isinstance(step, Choice):
            for number, way in enumerate(step.ways):
                yield "; or else " if number else ""
                yield from line_parts(way.steps)
        elif not step.commands:
            heading = step.heading
            yield heading
        elif (
            step.heading.endswith((" with", " use"))
            and len(step.commands) == 1
            and "'" not in step.commands[0]
        ):
            # The command is the object of the sentence.
            yield from (f"{step.heading} '", step.commands[0], "'")
        else:
            yield step.heading and step.heading.rstrip(":") + ": "
            for number, command in enumerate(step.commands):
                yield from ("; " if number else "", command)


def _separator(before: str, after: str) -> str:
    if before.endswith((".", ":")) or after.startswith("("):
        return " "
    return ", " if after.startswith("and ") else "; "


def step_rows(step: str) -> Iterator[tuple[str, str]]:
    """Yields the rows of a step, each as its indentation or mark and its sentence or command.

    A command by itself has no condition, which `$` shows. Sentences without a command share a row."""
    if not isinstance(step, Instructions):
        yield "$ " if isinstance(step, Command) else "", step
        return
    words = ""
    for part in step.steps:
        if isinstance(part, Instruction):
            words = str(in_order(words, part.heading))
            if not part.commands:
                continue
        if words:
            yield "", words if words.endswith((":", ".", "?")) else f"{words}:"
        words = ""
        if isinstance(part, Instruction):
            yield from (("  ", command) for command in part.commands)
        else:
            yield from _choice_rows(part)
    if words:
        yield "", words


def _choice_rows(choice: Choice) -> Iterator[tuple[str, str]]:
    for number, way in enumerate(choice.ways):
        label = "OR " if number else "EITHER "
        for prefix, text in step_rows(way):
            if isinstance(text, Command) and label.strip():
                yield label, ""
                label = " " * len(label)
            yield label + prefix, text
            label = " " * len(label)


def plain_lines(steps: Iterable[str]) -> tuple[str, ...]:
    """Returns the rows of a procedure as text, as machine formats have them."""
    return tuple(prefix + text for step in steps for prefix, text in step_rows(step))


def commands_in(text: str) -> list[Command]:
    """Returns the commands of some instructions. Plain text has none."""
    return [part for part in line_parts(_steps_of(text)) if isinstance(part, Command)]


def without_ssh_steps(steps: Iterable[str]) -> tuple[str, ...]:
    """Returns the steps of a procedure that remain for a user whose SSH has failed."""
    return tuple(step for step in steps if not _needs_ssh(step))


def _needs_ssh(text: str) -> bool:
    parts = _steps_of(text)
    return bool(parts) and all(isinstance(part, Instruction) and part.needs_ssh for part in parts)


def from_steps(steps: Sequence[Instruction | Choice]) -> Instructions:
    """Returns these steps together with their text."""
    result = Instructions("".join(line_parts(steps)))
    result.steps = tuple(steps)
    return result


def sh(form: str, *values: str | int | Sequence[str]) -> Command:
    """Returns a shell command in which all values are quoted.

    `form` is a string literal, in which `{}` is replaced by the next value and `{0}` by the first:

        sh("ip link set {} up", name)
        sh("systemctl stop -- {}    # {}", units, reason)

    A value becomes one word, and a list one word for each item. A Command is inserted unchanged. Write `--`
    where a name could be read as an option: it is only printed if a value begins with `-`. Pacemaker's tools
    read such a value as options even after an option that needs a value, so they get `--option=-value`.
    Four spaces and `#` begin a comment, in which values are kept on one line but are not quoted."""
    word_lists = [
        [str(value)] if isinstance(value, int) else _as_sequence(value) for value in values
    ]
    # `--` is only needed if a value could be read as an option.
    if not any(_looks_like_option(word) for words in word_lists for word in words):
        form = form.replace(" -- ", " ")
    comment_start = len(form.partition("    # ")[0])
    remaining = iter(word_lists)

    def fill(placeholder: re.Match[str]) -> str:
        gap, number = placeholder.groups()
        words = word_lists[int(number)] if number else next(remaining)
        start = placeholder.end(1)
        if not words:
            return ""
        if start >= comment_start:
            return gap + " ".join(map(_escape_unprintable, words))
        if words and _looks_like_option(words[0]) and re.search(_PACEMAKER_OPTION, form[:start]):
            gap = "="
        return gap + " ".join(map(_quote_word, words))

    return Command(re.sub(r"( ?)\{(\d?)\}", fill, form))


def joined(separator: str, commands: Iterable[Command]) -> Command:
    """Joins commands with a separator, e.g. `joined(" && ", commands)`."""
    return Command(separator.join(map(str, commands)))


def mentioned(command: Command | Instructions) -> str:
    """Returns a command as plain text, for a sentence that only refers to it, such as an error message.

    It then gets neither a row nor sudo. So use `in_order` for a command that the reader should run next."""
    return str(command)


def as_word(command: Command) -> Command:
    """Quotes a whole command as one word, for a program that passes it to another shell, as ssh does."""
    return Command(_quote_word(str(command)))


def is_host(text: str) -> bool:
    """Returns whether a name is safe to give to ssh, which may pass it to a shell (ProxyCommand)."""
    return re.fullmatch(HOST_PATTERN, text, re.ASCII) is not None


def is_plain(name: str) -> bool:
    """Returns whether a name needs no quotes, and cannot be read as an option."""
    return _quote_word(name) == name and not name.startswith("-")


def _looks_like_option(word: str) -> bool:
    return word.startswith("-") and not isinstance(word, Command)


def _as_sequence(value: str | Sequence[str]) -> Sequence[str]:
    return [value] if isinstance(value, str) else value


def _quote_word(text: str) -> str:
    """Quotes a text as one shell word, unless it needs no quotes or is a Command."""
    if isinstance(text, Command) or re.fullmatch(r"[\w@%+=:,./-]+", text, re.ASCII):
        return text
    if text.isprintable():
        return "'" + text.replace("'", "'\"'\"'") + "'"
    # Reports don't print control characters, so these are written as escapes in the shell's $'…' notation.
    # A quote becomes \x27 rather than \', at which a shell that does not know $'…' would end the word.
    return "$'" + _escape_unprintable(text.replace("\\", "\\\\")).replace("'", "\\x27") + "'"


def _escape_unprintable(text: str) -> str:
    """Replaces unprintable characters, such as newlines, with hexadecimal escapes."""
    return "".join(char if char.isprintable() else _hex_escape(char) for char in text)


def _hex_escape(character: str) -> str:
    """Returns the UTF-8 bytes of a character as hexadecimal escapes."""
    # Python's `surrogateescape` represents a byte that is not valid UTF-8 by a character in this range.
    undecoded = "\udc80" <= character <= "\udcff"
    data = character.encode("utf-8", "surrogateescape" if undecoded else "surrogatepass")
    return "".join(f"\\x{byte:02x}" for byte in data)
