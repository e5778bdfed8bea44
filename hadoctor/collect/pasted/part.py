"""Defines the parts of a pasted text, and the readers that recognise them."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple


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


class LocatedPart(NamedTuple):
    """A part, with the path of its file and the reader that recognised it."""

    path: str
    reader: Reader
    part: PastedPart
    is_whole_file: bool = False
    """Whether it is a whole file with the name of a configuration."""


def has_omissions(part: PastedPart) -> bool:
    """Returns whether a part has a marker for omitted lines."""
    return re.search(r"(?m)^ {0,40}[\[(<]?(?:\.\.\.|…|snip)", part.text) is not None
