"""Parameters of fence devices that list nodes, read as the fencer does.

pcmk_host_map has pairs of node and port. `:` or `=` separates node and port; `;`, a blank or a tab
ends a pair, **but not a comma**, which belongs to the port. From daemons/fenced/fenced_commands.c and
lib/fencing/st_client.c of Pacemaker 2.1.5 and 3.0.2."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

_CHAR_OR_ESCAPE = re.compile(r"\\.|[^\\]", re.DOTALL)
_NODE_NAME = re.compile(r"[a-zA-Z0-9_.-]+")
LINE_BREAK = re.compile(r"[\r\n]+|(?<!\\)(?:\\[rn]){1,9}(?=$|[;\s]|[^;\s:=]{1,255}[:=])")
"""Matches a line break in a pcmk_host_map, for rule FEN003. Before 2.1.8, Pacemaker stores it as a backslash
followed by `n` or `r`."""


class HostMapEntry(NamedTuple):
    """A pair of node and port, as the fencer reads it."""

    node: str
    port: str


class HostMap(NamedTuple):
    """A parsed pcmk_host_map."""

    entries: tuple[HostMapEntry, ...]
    """The pairs in the order of the text. If a node has several, the last one applies."""
    ignored_words: tuple[str, ...]
    """Words that the fencer ignores, as they are not pairs."""

    @property
    def ports(self) -> dict[str, str]:
        """Returns the ports by the name of their node in lower case."""
        return {entry.node.lower(): entry.port for entry in self.entries}


def parse_host_map(text: str) -> HostMap:
    """Parses a pcmk_host_map as the fencer does."""
    entries: list[HostMapEntry] = []
    ignored: list[str] = []
    name: str | None = None
    word = ""
    # The empty text at the end finishes the last pair.
    for char in (*_CHAR_OR_ESCAPE.findall(text), ""):
        if char in (":", "="):
            if word:
                name = word
            word = ""
        elif char in ("", ";", " ", "\t"):
            if name is not None:
                entries.append(HostMapEntry(name, word.replace("\\", "")))
            elif word:
                ignored.append(word)
            name, word = None, ""
        else:
            word += char
    return HostMap(tuple(entries), tuple(ignored))


def parse_host_list(text: str) -> tuple[str, ...]:
    """Returns the nodes of a pcmk_host_list, which commas, semicolons or spaces separate.

    As in the fencer, `on` and `off` are not names, and a name ends at the first invalid character."""
    names: list[str] = []
    for line in re.split(r"\n|\\n", text):
        # The fencer uses this parser for the output of an agent's `list` too, and skips lines that look
        # like errors.
        if "invalid" in line or "variable" in line:
            continue
        for entry in re.split(r"[\s,;]+", line):
            match = _NODE_NAME.match(entry)
            if match and match[0].lower() not in ("on", "off"):
                names.append(match[0])
    return tuple(names)


class DelayBase(NamedTuple):
    """A pcmk_delay_base: one time for all nodes, or one per node."""

    times: tuple[tuple[str, str], ...]
    """Each node with its delay as text. The node is empty if the delay applies to all nodes."""
    broken: tuple[str, ...]
    """The words from which the fencer cannot read a delay, such as pairs in the notation of a host map."""


def parse_delay_base(text: str) -> DelayBase:
    """Parses a pcmk_delay_base: either a single time, or pairs such as `node1:1s;node2:10s`."""
    times: list[tuple[str, str]] = []
    broken: list[str] = []
    words = re.split(r"[; \t]+", text.strip("; \t"))
    for word in filter(None, words):
        node, colon, time = word.partition(":")
        if colon and node and time and "," not in time:
            times.append((node, time))
        elif not colon and "=" not in word and len(words) == 1:
            times.append(("", word))
        else:
            broken.append(word)
    return DelayBase(tuple(times), tuple(broken))


def commas_between_pairs(text: str) -> Iterator[tuple[int, int]]:
    """Yields the start and end of each comma between two pairs of a host map, including the spaces around
    it. Such a comma should be a semicolon."""
    comma = re.compile(r"(?<=[^,;\s:=\\])\s*,\s*(?=[^,;:=\s]+[:=][^,;:=\s])")
    for match in comma.finditer(text):
        yield match.start(), match.end()
