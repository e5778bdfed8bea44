"""Writes a corosync.conf from the keys of a map: the reverse of `cmap.load`."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from itertools import groupby

from hadoctor.target import Target

_REPEATED_SECTIONS = ("node", "interface", "logger_subsys", "logging_daemon")
"""The sections that can occur several times. In a path of the map, their name is followed by a label for
the instance: a number or a name, as in `nodelist.node.0.name`."""
_KEY = re.compile(r"[\w/-]+(?:\.[\w/-]+){0,5}", re.ASCII)
"""Matches a path of at most six components that can be written as sections and a key."""
KeyRow = tuple[list[str], str]
"""A key as the components of its path, and its value."""


def format_conf(keys: Mapping[str, str], target: Target) -> bytes:
    """Returns a corosync.conf with these keys. It leaves out the members of an interface, and keys and
    values that a file cannot express."""
    rows = sorted(
        (key.split("."), value)
        for key, value in keys.items()
        if _KEY.fullmatch(key) and ".member." not in key and not re.search(r"[{}\n]", value)
    )
    link_key = "linknumber" if target.since("3.0") else "ringnumber"
    return "\n".join((*_format_lines(rows, link_key), "")).encode(errors="replace")


def _format_lines(rows: list[KeyRow], link_key: str) -> Iterator[str]:
    """Yields the lines for these keys: first the keys of this level, then the sections. `link_key` is the
    name of the key for the link number."""
    yield from (f"{path[0]}: {value}" for path, value in rows if len(path) == 1)
    for name, section_rows in _group_by_section(rows):
        for label, instance_rows in (
            _group_by_section(section_rows) if name in _REPEATED_SECTIONS else [("", section_rows)]
        ):
            yield f"{name} {{"
            if name == "interface":
                yield f"{link_key}: {label}"
            yield from _format_lines(instance_rows, link_key)
            yield "}"


def _group_by_section(rows: list[KeyRow]) -> Iterator[tuple[str, list[KeyRow]]]:
    """Yields the first component of the paths, each with its rows without that component."""
    for name, group in groupby((row for row in rows if len(row[0]) > 1), lambda row: row[0][0]):
        yield name, [(path[1:], value) for path, value in group]
