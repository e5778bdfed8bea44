"""A part of a pasted text, and what it says about a node."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple


class Part(NamedTuple):
    text: str
    """Without prompts, quoting and common indentation."""
    node: str = ""
    """The host in the prompt before it."""
    command: str = ""
    """What was typed at that prompt, without sudo."""
    line: int = 1
    """Where it begins in the pasted text."""


class Answers(NamedTuple):
    """Only what the part shows. Whatever is left out is unknown, never missing."""

    node: str = ""
    """The node that it is about, if the text itself says so."""
    taken: float = 0.0
    """The time that it states, in seconds since the epoch."""
    outputs: Mapping[str, str] = {}
    """By the command line that a probe would run, in the form that the probe expects."""
    files: Mapping[str, str] = {}
    """By their paths on the node."""
    facts: Mapping[type, Any] = {}
    """For output that no probe reads in this form."""
    log: str = ""


class Reader(NamedTuple):
    """In `READERS` of a module in `readers/`."""

    name: str
    """For the line that says what was recognised, such as `pcs status`."""
    first: str
    """A pattern for the lines with which such a part can begin, even if its beginning is cut off."""
    further: str
    """A pattern for its other lines. Blank lines and `...` belong to every part."""
    read: Callable[[Part], Iterable[Answers]]
    commands: str = ""
    """A pattern for the commands that print it; everything up to the next prompt is then its output."""
    notation: str = ""
    """For a configuration: its row in `NOTATIONS`, or the name of a file next to corosync.conf."""
    typed: bool = False
    """Whether such a part is a command, and not the output of one."""


class Found(NamedTuple):
    """A part, with where it is and what it is."""

    path: str
    reader: Reader
    part: Part
    file: bool = False
    """Whether it is a whole file with the name of a configuration."""
