"""Edits a corosync.conf by the keys of its map, and writes one from such keys."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from itertools import groupby

from hadoctor.edit import append, delete, set_value
from hadoctor.finding import Edit
from hadoctor.model.corosync import CorosyncFile
from hadoctor.target import Target

# Edits that need the whole map: the last of equal keys applies, so removing a key means removing
# all its lines.


def without(corosync: CorosyncFile, *paths: str) -> tuple[Edit, ...]:
    """Removes these keys from the file."""
    pairs = {e.pair.start: e.pair for e in corosync.cmap.stored if e.path in paths}
    return tuple(delete(pairs[start]) for start in sorted(pairs))


def with_value(corosync: CorosyncFile, path: str, value: str) -> tuple[Edit, ...]:
    """Sets the value of a key: in its line, or in a new last line of its section. No edit if the section
    does not exist."""
    entry = corosync.entry(path)
    if entry is not None:
        return (set_value(entry.pair, value),)
    section, _, key = path.rpartition(".")
    found = corosync.sections(section)
    return (append(found[0], f"{key}: {value}"),) if found and found[0].closed else ()


# A corosync.conf from the keys of a map: the reverse of `cmap.load`.

_REPEATED = ("node", "interface", "logger_subsys", "logging_daemon")
"""In the map, a number or a name follows these sections."""
_KEY = re.compile(r"[\w/-]+(?:\.[\w/-]+){0,5}", re.ASCII)
Row = tuple[list[str], str]


def as_text(keys: Mapping[str, str], target: Target) -> bytes:
    """Leaves out what a file cannot hold, and the members of an interface."""
    rows = sorted(
        (key.split("."), value)
        for key, value in keys.items()
        if _KEY.fullmatch(key) and ".member." not in key and not re.search(r"[{}\n]", value)
    )
    number = "linknumber" if target.since("3.0") else "ringnumber"
    return "\n".join((*_lines(rows, number), "")).encode(errors="replace")


def _lines(rows: list[Row], number: str) -> Iterator[str]:
    yield from (f"{path[0]}: {value}" for path, value in rows if len(path) == 1)
    for name, inside in _sections(rows):
        for label, own in _sections(inside) if name in _REPEATED else [("", inside)]:
            yield f"{name} {{"
            if name == "interface":
                yield f"{number}: {label}"
            yield from _lines(own, number)
            yield "}"


def _sections(rows: list[Row]) -> Iterator[tuple[str, list[Row]]]:
    for name, group in groupby((row for row in rows if len(row[0]) > 1), lambda row: row[0][0]):
        yield name, [(path[1:], value) for path, value in group]
