"""The record of what hadoctor has left out of an input.

Whoever leaves something out adds an entry: to `Subject.dropped` for a configuration, and to
`ParsedPart.dropped` for pasted text. Every format shows the entries, and a report only says "normal" or "no
problems found" if there are none. The report of `history` has `Logs.gaps` for this."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

NOT_UNDERSTOOD = "not understood"
CUT_OFF_RESOURCE = "the output of pcs seems to be cut off in this resource"


class Dropped(NamedTuple):
    """A part of an input that was not checked."""

    path: str
    """The name of the input; empty if the entry concerns all inputs."""
    why: str
    """The reason. It quotes only IDs from the input, which may have secrets. Without `lines`, it also says
    what was left out."""
    lines: tuple[int, ...] = ()
    """The numbers of the lines, beginning with 1."""


def merge_dropped(entries: Iterable[Dropped]) -> tuple[Dropped, ...]:
    """Returns one entry for each input and reason, with its lines in order."""
    lines: dict[tuple[str, str], set[int]] = {}
    for entry in entries:
        lines.setdefault((entry.path, entry.why), set()).update(entry.lines)
    return tuple(
        Dropped(path, why, tuple(sorted(numbers))) for (path, why), numbers in lines.items()
    )
