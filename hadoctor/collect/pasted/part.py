"""Defines the parts of a pasted text, and the readers that recognise them."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from hadoctor.collect.pasted.config import PastedConfig


class PastedPart(NamedTuple):
    """A run of pasted lines of one kind, such as the output of one command."""

    text: str
    """The lines, without prompts, quoting and common indentation."""
    node: str = ""
    """The host in the prompt before the part."""
    command: str = ""
    """What was typed at that prompt, without sudo."""
    line: int = 1
    """The line on which the part begins in the pasted text."""


class PastedNodeData(NamedTuple):
    """What a part shows about a node. Whatever it leaves out counts as unknown, never as missing."""

    node: str = ""
    """The node that the part is about, if the text itself says so."""
    collected_at: float = 0.0
    """The time that the part states, in seconds since the epoch."""
    outputs: Mapping[str, str] = {}
    """Command output in the form that a probe expects, by the command line that the probe would run."""
    files: Mapping[str, str] = {}
    """The contents of files, by their paths on the node."""
    facts: Mapping[type, Any] = {}
    """Ready-made facts, for output that no probe reads in this form."""
    log: str = ""
    """The log lines in the part."""
    member_ids: frozenset[int] = frozenset()
    """The nodes that a tool of corosync shows as members or as connected, with the local one."""
    printed_at: str | None = None
    """The local time at which a list of members was printed; see `printed_time`."""


class FollowingLine(NamedTuple):
    """A line of a pasted text, as it is offered to a parser."""

    text: str
    begins_other_part: Callable[[], bool]
    """Returns whether another reader knows the line."""


class Grammar(NamedTuple):
    """Asks a parser which lines of a pasted text are in its language."""

    begins: Callable[[str], bool]
    """Returns whether a line certainly begins a configuration."""
    may_precede: Callable[[str], bool]
    """Returns whether a line belongs to a configuration that begins right after it."""
    length: Callable[[Iterable[FollowingLine], bool], int]
    """Returns how many of these lines belong to the configuration. The second argument says that they are the
    output of a command that prints one."""


class Reader(NamedTuple):
    """Recognises and reads one kind of part. `readers.READERS` lists all readers."""

    name: str
    """The name of the kind of part in the report, such as `pcs status`."""
    first_line_pattern: str
    """A pattern for the lines with which such a part can begin, even if its beginning is cut off."""
    later_line_pattern: str
    """A pattern for the other lines of such a part. Blank lines and `...` belong to every part."""
    read: Callable[[PastedPart], Iterable[PastedNodeData]]
    command_pattern: str = ""
    """A pattern for the commands that print such a part. Everything up to the next prompt is then their
    output."""
    config_notation: str = ""
    """For a configuration: its row in `NOTATIONS`, or the name of a file next to corosync.conf."""
    is_command: bool = False
    """Whether such a part is a command, and not the output of one."""
    grammar: Grammar | None = None
    """For a configuration whose parser says where it begins and ends. The patterns are then not used."""


class LocatedPart(NamedTuple):
    """A part, with the path of its file and the reader that recognised it."""

    path: str
    reader: Reader
    part: PastedPart
    config: PastedConfig | None = None
    """The configuration that the part belongs to. Prose may have divided it into several parts."""


def has_omissions(part: PastedPart) -> bool:
    """Returns whether a part has a marker for omitted lines."""
    return re.search(r"(?m)^ {0,40}[\[(<]?(?:\.\.\.|…|snip)", part.text) is not None


def printed_time(output: str) -> str | None:
    match = re.search(r"(?:Last updated|Date): (\w{3} \w{3} \d+ [\d:]{8} \d{4})", output)
    return match[1] if match else None


def separate_outputs(text: str, unique: str) -> Iterator[str]:
    """Yields the outputs that follow each other without a prompt. `unique` matches the beginnings of lines
    that one output never repeats."""
    start, seen = 0, set[str]()
    for line in re.finditer(f"(?m)^ *({unique})", text):
        if line[1] in seen:
            yield text[start : line.start()]
            start, seen = line.start(), set()
        seen.add(line[1])
    yield text[start:]
