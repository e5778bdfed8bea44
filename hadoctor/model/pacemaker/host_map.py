"""Parameters of fence devices that list nodes, read as the fencer does.

pcmk_host_map has pairs of node and port. `:` or `=` separates node and port; `;`, a blank or a tab ends a
pair, **but not a comma**, which belongs to the port. From daemons/fenced/fenced_commands.c and
lib/fencing/st_client.c of Pacemaker 2.1.5 and 3.0.2.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

_PART = re.compile(r"\\.|[^\\]", re.DOTALL)
_NAME = re.compile(r"[a-zA-Z0-9_.-]+")
LINE_BREAK = re.compile(r"[\r\n]+|(?<!\\)(?:\\[rn]){1,9}(?=$|[;\s]|[^;\s:=]{1,255}[:=])")
"""A line break in a map. Before 2.1.8, Pacemaker stores it as a backslash and a letter."""


class Entry(NamedTuple):
    """A pair of node and port, as the fencer reads it."""

    node: str
    port: str


class HostMap(NamedTuple):
    entries: tuple[Entry, ...]
    """In the order of the text; the last one for a node applies."""
    lost: tuple[str, ...]
    """Words that the fencer ignores, as they are not pairs."""

    @property
    def ports(self) -> dict[str, str]:
        """The ports by the name of their node in lower case."""
        return {entry.node.lower(): entry.port for entry in self.entries}


def host_map(text: str) -> HostMap:
    entries: list[Entry] = []
    lost: list[str] = []
    name: str | None = None
    word = ""
    for part in (*_PART.findall(text), ""):
        if part in (":", "="):
            if word:
                name = word
            word = ""
        elif part in ("", ";", " ", "\t"):
            if name is not None:
                entries.append(Entry(name, word.replace("\\", "")))
            elif word:
                lost.append(word)
            name, word = None, ""
        else:
            word += part
    return HostMap(tuple(entries), tuple(lost))


def host_list(text: str) -> tuple[str, ...]:
    """The nodes of a pcmk_host_list, separated by comma, semicolon or blank. `on` and `off` are not names,
    and a name ends at the first invalid character."""
    names: list[str] = []
    for line in re.split(r"\n|\\n", text):
        if "invalid" in line or "variable" in line:
            continue
        for entry in re.split(r"[\s,;]+", line):
            found = _NAME.match(entry)
            if found and found[0].lower() not in ("on", "off"):
                names.append(found[0])
    return tuple(names)


class Delays(NamedTuple):
    """A pcmk_delay_base: one time for all nodes, or one per node."""

    times: tuple[tuple[str, str], ...]
    """The node and its time as text; the node is empty if the time is for all."""
    broken: tuple[str, ...]
    """Pairs in the notation of a host map: the fencer cannot read a time from them."""


def delays(text: str) -> Delays:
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
    return Delays(tuple(times), tuple(broken))


def misjoined(text: str) -> Iterator[tuple[int, int]]:
    """The commas between pairs of a map, which should be semicolons. Start and end of each, including the
    blanks around it."""
    joined = re.compile(r"(?<=[^,;\s:=\\])\s*,\s*(?=[^,;:=\s]+[:=][^,;:=\s])")
    for found in joined.finditer(text):
        yield found.start(), found.end()
