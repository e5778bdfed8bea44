"""Restores the lines of a pasted text as they were on the terminal."""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import groupby
from typing import NamedTuple

from hadoctor.collect.inputs.line_kinds import LOG_LINE
from hadoctor.collect.inputs.restore import BOM, Alteration, as_displayed, restore
from hadoctor.collect.inputs.terminal_marks import PARALLEL_SHELL
from hadoctor.source import decode_for_display

FENCE = "```"
"""Represents the beginning or end of a code block in any markup."""
GAP = re.compile(
    r"(?i)[\s#(\[<!*-]{0,80}(?:\.{3}|…|(?:snip|cut|truncated|omitted)\b(?![ \t]*\w))[^{}=:]{0,80}\Z"
)
"""A line that marks where others were left out."""

PROSE = re.compile(r"[A-Z][\w']{0,20},?(?: [^\s=#{}]{1,40}){3,80}\Z")
"""A sentence. No line of a configuration looks like this."""

_QUOTE = re.compile(r" {0,3}>(?: ?>){0,9}(?: |(?!>))")
"""The quoting of a single line in a mail, or the prompt of a shell for a continued command."""
_FENCE = re.compile(
    r"(?i)\s{0,40}(?:(?:```|~~~)[\w -]{0,20}|\{(?:code|noformat)[^{}]{0,40}\}|\[/?code[^\]]{0,40}\]"
    r"|</?(?:pre|code)>|code:)\Z"
)
_INLINE_FENCE = re.compile(r"(?i)\A(?:\[code(?:=\w{1,20})?\]|```|<pre>)|(?:\[/code\]|```|</pre>)\Z")
_EMPHASIZED = re.compile(r"(\*\*|\*|`)(?=[\w\[])[^*`]+\1\Z")
"""A whole line in bold, in italics or as code."""
_SPACES = {0xA0: " ", 0x202F: " ", 0x200B: None, 0xFEFF: None, 0: None}
"""Replaces no-break spaces with blanks, and removes zero-width spaces, byte order marks and NULs."""


class RestoredLines(NamedTuple):
    """The lines of a text, and the alterations that were undone to get them."""

    lines: list[str]
    alterations: tuple[Alteration, ...]
    written: list[str]
    """The same lines for a parser: with their odd spaces, and with surrogates for invalid bytes."""


def plain_lines(data: bytes) -> list[str]:
    """Returns only the lines of `restored_lines`."""
    return restored_lines(data).lines


def restored_lines(data: bytes) -> RestoredLines:
    """Returns the lines of a text without colours, prefixes, wrapping and markup. Every line keeps its
    number, except in the output of a parallel shell such as pdsh, which is sorted by host."""
    text, alterations, hosts = restore(as_displayed(data))
    decoded = text.removeprefix(BOM).encode("latin-1").decode("utf-8", "surrogateescape")
    written = [line.rstrip("\r") for line in decoded.split("\n")]
    if hosts:
        written = _with_prompts(written, hosts)
    lines = []
    for at, line in enumerate(written):
        shown = (
            line if line.isascii() else decode_for_display(line.encode(errors="surrogateescape"))
        )
        shown = shown.translate(_SPACES).rstrip()
        lines.append(_strip_markup(shown))
        if lines[at] != shown:
            written[at] = lines[at]
    return RestoredLines(lines, alterations, written)


def _with_prompts(lines: Sequence[str], hosts: Sequence[str]) -> list[str]:
    """Returns the lines with the output of each host of a parallel shell after a prompt of that host."""
    result: list[str] = []
    for prefixed, group in groupby(zip(hosts, lines, strict=True), lambda pair: bool(pair[0])):
        outputs: dict[str, list[str]] = {}
        for host, line in group:
            outputs.setdefault(host, []).append(line)
        typed = PARALLEL_SHELL.search(result[-1][:400]) if prefixed and result else None
        if typed:
            result.pop()
        for host, output in outputs.items():
            # A log line names its host, so a prompt would only shift the line numbers.
            if typed or (len(outputs) > 1 and not LOG_LINE.match(output[0])):
                result.append(f"[root@{host} ~]# {typed[1] if typed else ''}".rstrip())
            result += output
    return result


def _strip_markup(line: str) -> str:
    if quote := _QUOTE.match(line):
        line = line[quote.end() :]
    if _FENCE.match(line):
        return FENCE
    line = _INLINE_FENCE.sub("", line).rstrip()
    marked = _EMPHASIZED.match(line)
    return line[marked.end(1) : -len(marked[1])] if marked else line
