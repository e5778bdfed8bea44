"""Defines the parts of a pasted text, and the readers that recognise them."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

from hadoctor.collect.inputs.restore import RestoredLines, as_displayed, restore_output
from hadoctor.source import decode_for_display
from hadoctor.syntax.shell import PROMPT


class Part(NamedTuple):
    """A run of pasted lines of one kind, such as the output of one command."""

    text: str
    """The lines, without prompts, quoting and common indentation."""
    node: str = ""
    """The host in the prompt before the part."""
    command: str = ""
    """What was typed at that prompt, without sudo."""
    line: int = 1
    """The line on which the part begins in the pasted text."""


class PartData(NamedTuple):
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
    read: Callable[[Part], Iterable[PartData]]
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
    part: Part
    is_whole_file: bool = False
    """Whether it is a whole file with the name of a configuration."""


FENCE = "```"
"""Represents the beginning or end of a code block in any markup."""
GAP = re.compile(
    r"(?i)[\s#(\[<!*-]{0,80}(?:\.{3}|…|(?:snip|cut|truncated|omitted)\b(?![ \t]*\w))[^{}=:]{0,80}\Z"
)
"""A line that marks where others were left out."""

PROSE = re.compile(r"[A-Z][\w']{0,20},?(?: [^\s=#{}]{1,40}){3,80}\Z")
"""A sentence. No line of a configuration looks like this."""

_SAMPLE_LINES = 5000
"""A longer text is only restored if this many lines at its beginning show an alteration."""
_FENCE = re.compile(
    r"(?i)\s{0,40}(?:(?:```|~~~)[\w -]{0,20}|\{(?:code|noformat)[^{}]{0,40}\}|\[/?code[^\]]{0,40}\]"
    r"|</?(?:pre|code)>|code:)\Z"
)
_INLINE_FENCE = re.compile(r"(?i)\A(?:\[code(?:=\w{1,20})?\]|```|<pre>)|(?:\[/code\]|```|</pre>)\Z")
_EMPHASIZED = re.compile(r"(\*\*|\*|`)(?=[\w\[])[^*`]+\1\Z")
"""A whole line in bold, in italics or as code."""
_SPACES = {0xA0: " ", 0x202F: " ", 0x200B: None, 0xFEFF: None, 0: None}
"""Replaces no-break spaces with blanks, and removes zero-width spaces, byte order marks and NULs."""
_HOST = re.compile(r"@(\w[\w.-]*)|^\[?(\w[\w.-]*)(?::[~/]| [~/])")
"""The host in a prompt such as `root@node1`, `node1:~` or `[node1 ~]`."""
_CRM_PROMPT = re.compile(r"crm\(\w+(?:/([\w.-]+))?\)([\w ]{0,40})# ?")
_WRAPPER = re.compile(r"(?:sudo(?: -\w+)* +)?(?:/(?:usr/)?s?bin/)?")
"""What may precede the name of a command: sudo and the folder of the program."""
_COMMAND = re.compile(
    r"(?:pcs|crm|pvecm|ha-manager|systemctl|journalctl|drbdadm|ip|sbd) +-{0,2}[a-z]"
    r"|(?:crm_|corosync-|cibadmin|stonith_admin)[\w-]*(?: -|\Z)|(?:cat|less|more|tail|head|grep) .*/"
)
_SENTENCE = re.compile(
    r"(?i) (?:is|are|says|shows|gives|the|on|of|output|returns|reports)(?![\w=-])|\.\Z"
)
"""Words and endings that show that a line talks about a command, as in `pcs status shows this`."""


class Prompt(NamedTuple):
    """The host and the command on a line with a shell prompt."""

    node: str
    command: str


def plain_lines(data: bytes) -> list[str]:
    """Returns only the lines of `restored_lines`."""
    return restored_lines(data).lines


def restored_lines(data: bytes) -> RestoredLines:
    """Returns the lines of a text without colours, prefixes, wrapping and markup. Every line keeps its
    number, except in the output of a parallel shell such as pdsh, which is sorted by host."""
    displayed = as_displayed(data)
    text = decode_for_display(displayed.text.encode("latin-1")).translate(_SPACES)
    lines = [line.rstrip("\r") for line in text.split("\n")]
    # This is None for a short text, which is always restored, and empty if the sample shows no alteration.
    alterations = (
        restore_output(lines[:_SAMPLE_LINES]).alterations if lines[_SAMPLE_LINES:] else None
    )
    if alterations != ():
        lines, alterations = restore_output(lines, prompts=True)
    plain = [_strip_markup(line.rstrip()) for line in lines]
    return RestoredLines(plain, (*displayed.alterations, *(alterations or ())))


def _strip_markup(line: str) -> str:
    if _FENCE.match(line):
        return FENCE
    line = _INLINE_FENCE.sub("", line).rstrip()
    marked = _EMPHASIZED.match(line)
    return line[marked.end(1) : -len(marked[1])] if marked else line


def parse_prompt(line: str, is_known: Callable[[str], object]) -> Prompt | None:
    """Parses a line with a prompt, or with only a command. `is_known` tells whether a reader knows a
    command."""
    line = line.lstrip()
    if level := _CRM_PROMPT.match(line):
        return Prompt(level[1] or "", " ".join(f"crm {level[2]} {line[level.end() :]}".split()))
    match = PROMPT.match(line) or re.match(r"(?:[\w.-]{1,80} (?:[~/][\w./-]* )?)?[#$] ?", line)
    prompt_text = match[0] if match else ""
    host = _HOST.search(prompt_text)
    command_line = line[len(prompt_text) :].strip()
    wrapper = _WRAPPER.match(command_line)
    command = command_line[wrapper.end() if wrapper else 0 :]
    # A mail address in angle brackets also ends like a prompt.
    if host and not re.search(r"@[\w.-]+>", prompt_text):
        return Prompt(host[1] or host[2], command)
    command = command.strip("`:")
    if not (_COMMAND.match(command) or is_known(command)) or _SENTENCE.search(command):
        return None
    # Output has labels that are named like commands, as in `sbd: active/enabled`.
    if not prompt_text and re.match(r"\S+:|[^\s=]+=", command):
        return None
    # In a prompt such as `node1#`, the word is the host, unless it names the shell or the user.
    name = re.match(r"([A-Za-z][\w.-]*) ?# ?\Z", prompt_text)
    return Prompt(name[1] if name and not re.match("(?:ba)?sh|root", prompt_text) else "", command)
