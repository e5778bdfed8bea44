"""Extracts what a command has printed from the JSON in which Ansible shows it."""

from __future__ import annotations

import json
import re
from contextlib import suppress

_RESULT = re.compile(r"(?:\w+: \[([\w.-]+)[^\]]*\]|([\w.-]+) \|).{0,200}=> \{$")
"""The line that begins the result of a task. One of the groups is the host."""
_LIST = re.compile(r'\s*"(?:[\w.]*_lines|msg)": \[$')
_MAX_FIELDS = 100


def printed_lines(lines: list[str]) -> tuple[list[str], list[str]]:
    """Returns the lines with each list such as `stdout_lines` as plain text, and the host of each line, or an
    empty string. The other lines of those results become blank."""
    printed, hosts = list(lines), [""] * len(lines)
    header, blanked_until = None, 0
    for at, line in enumerate(lines):
        if result := _RESULT.match(line):
            header = at, result[1] or result[2]
        elif line == "}":
            header = None
        elif _LIST.match(line) and (strings := _strings(lines, at + 1)):
            start, host = header or (at, "")
            end = at + 1 + len(strings)
            following = lines[end : end + _MAX_FIELDS]
            last = end + following.index("}") if header and "}" in following else end
            for number in range(max(start, blanked_until), min(last + 1, len(lines))):
                printed[number], hosts[number] = "", host
            printed[at + 1 : end], blanked_until = strings, last + 1
    if printed != lines:
        printed = ["" if re.match(r"(?:TASK|PLAY) \[.*\] \*", line) else line for line in printed]
    return printed, hosts


def _strings(lines: list[str], start: int) -> list[str]:
    """Returns the strings of a JSON list that has one on each line."""
    strings = []
    with suppress(ValueError):
        for at in range(start, len(lines)):
            if not (item := lines[at].strip().removesuffix(",")).startswith('"'):
                break
            # JSON can have halves of a character, which no encoding has.
            strings.append(json.loads(item).encode(errors="replace").decode().replace("\n", " "))
    return strings
