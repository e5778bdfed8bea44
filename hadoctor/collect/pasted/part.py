"""A part of a pasted text, and what it says about a node."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

from hadoctor.collect.inputs.restore import as_displayed
from hadoctor.source import shown
from hadoctor.syntax.shell import PROMPT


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


# The lines of a pasted text as they were on the terminal, and the prompts among them.

FENCE = "```"
"""Represents the beginning or end of a code block in any markup."""
GAP = re.compile(
    r"(?i)[\s#(\[<!*-]{0,80}(?:\.{3}|…|(?:snip|cut|truncated|omitted)\b(?![ \t]*\w))[^{}=:]{0,80}\Z"
)
"""A line that marks where others were left out."""

PROSE = re.compile(r"[A-Z][\w']{0,20},?(?: [^\s=#{}]{1,40}){3,80}\Z")
"""No line of a configuration looks like this."""

_QUOTE = re.compile(r" {0,3}>(?: ?>){0,9}(?: |(?!>))")
_FENCE = re.compile(
    r"(?i)\s{0,40}(?:(?:```|~~~)[\w -]{0,20}|\{(?:code|noformat)[^{}]{0,40}\}|\[/?code[^\]]{0,40}\]"
    r"|</?(?:pre|code)>|code:)\Z"
)
_INLINE = re.compile(r"(?i)\A(?:\[code(?:=\w{1,20})?\]|```|<pre>)|(?:\[/code\]|```|</pre>)\Z")
_MARKED = re.compile(r"(\*\*|\*|`)(?=[\w\[])[^*`]+\1\Z")
"""A whole line in bold, in italics or as code."""
_SPACES = {0xA0: " ", 0x202F: " ", 0x200B: None, 0xFEFF: None, 0: None}
_HOST = re.compile(r"@(\w[\w.-]*)|^\[?(\w[\w.-]*)(?::[~/]| [~/])")
_CRM_PROMPT = re.compile(r"crm\(\w+(?:/([\w.-]+))?\)([\w ]{0,40})# ?")
_WRAPPER = re.compile(r"(?:sudo(?: -\w+)* +)?(?:/(?:usr/)?s?bin/)?")
_COMMAND = re.compile(
    r"(?:pcs|crm|pvecm|ha-manager|systemctl|journalctl|drbdadm|ip|sbd) +-{0,2}[a-z]"
    r"|(?:crm_|corosync-|cibadmin|stonith_admin)[\w-]*(?: -|\Z)|(?:cat|less|more|tail|head|grep) .*/"
)
_SENTENCE = re.compile(
    r"(?i) (?:is|are|says|shows|gives|the|on|of|output|returns|reports)(?![\w=-])|\.\Z"
)


class Prompt(NamedTuple):
    node: str
    command: str


def plain(data: bytes) -> list[str]:
    """Without colours, quoting and markup. Every line keeps its number."""
    text = shown(as_displayed(data).text.encode("latin-1")).translate(_SPACES)
    return [_plain(line.rstrip()) for line in text.split("\n")]


def _plain(line: str) -> str:
    if quote := _QUOTE.match(line):
        line = line[quote.end() :]
    if _FENCE.match(line):
        return FENCE
    line = _INLINE.sub("", line).rstrip()
    marked = _MARKED.match(line)
    return line[marked.end(1) : -len(marked[1])] if marked else line


def prompt(line: str, known: Callable[[str], object]) -> Prompt | None:
    """Also for a command on a line of its own. `known`: whether a reader knows a command."""
    line = line.lstrip()
    if level := _CRM_PROMPT.match(line):
        return Prompt(level[1] or "", " ".join(f"crm {level[2]} {line[level.end() :]}".split()))
    found = PROMPT.match(line) or re.match(r"(?:[\w.-]{1,80} (?:[~/][\w./-]* )?)?[#$] ?", line)
    sign = found[0] if found else ""
    host = _HOST.search(sign)
    rest = line[len(sign) :].strip()
    wrapper = _WRAPPER.match(rest)
    command = rest[wrapper.end() if wrapper else 0 :]
    # A mail address in angle brackets also ends like a prompt.
    if host and not re.search(r"@[\w.-]+>", sign):
        return Prompt(host[1] or host[2], command)
    command = command.strip("`:")
    if not (_COMMAND.match(command) or known(command)) or _SENTENCE.search(command):
        return None
    # Output has labels that are named like commands, as in `sbd: active/enabled`.
    if not sign and re.match(r"\S+:|[^\s=]+=", command):
        return None
    name = re.match(r"([A-Za-z][\w.-]*) ?# ?\Z", sign)
    return Prompt(name[1] if name and not re.match("(?:ba)?sh|root", sign) else "", command)
