"""Edits a corosync.conf by the keys of its map."""

from __future__ import annotations

from hadoctor.edit import append, delete, set_value
from hadoctor.finding import Edit
from hadoctor.model.corosync import CorosyncFile


def remove_keys(corosync: CorosyncFile, *paths: str) -> tuple[Edit, ...]:
    """Returns the edits that remove these keys from the file. If a key is repeated, all its lines are
    removed, because an earlier line would apply otherwise."""
    pairs = {
        entry.pair.start: entry.pair
        for entry in corosync.cmap.stored_entries
        if entry.path in paths
    }
    return tuple(delete(pairs[start]) for start in sorted(pairs))


def set_key(corosync: CorosyncFile, path: str, value: str) -> tuple[Edit, ...]:
    """Returns the edits that set the value of a key: in its line, or in a new last line of its section.
    There are none if the section does not exist."""
    entry = corosync.entry(path)
    if entry is not None:
        return (set_value(entry.pair, value),)
    section, _, key = path.rpartition(".")
    sections = corosync.sections(section)
    return (append(sections[0], f"{key}: {value}"),) if sections and sections[0].closed else ()
