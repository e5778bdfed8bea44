"""Restores the lines of a pasted text as they were on the terminal."""

from __future__ import annotations

import re

from hadoctor.collect.inputs.restore import as_displayed
from hadoctor.collect.inputs.restore_lines import RestoredLines, restore_output
from hadoctor.source import decode_for_display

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
