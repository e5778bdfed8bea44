"""Edits a corosync.conf by the keys of its map."""

from __future__ import annotations

from hadoctor.edit import append, delete, set_value
from hadoctor.finding import Edit
from hadoctor.model.corosync import Corosync, CorosyncFile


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


def set_link_key(corosync: Corosync, link: int, key: str, value: str) -> tuple[Edit, ...]:
    """Returns the edits that set a key in the interface section of a link, which is added if needed."""
    keys = corosync.interfaces.get(link, {})
    if key in keys:
        return (set_value(keys[key].pair, value),)
    line, sections = f"{key}: {value}", corosync.sections("totem.interface")
    if len(sections) == 1 and (set(corosync.interfaces) or {0}) == {link}:
        return (append(sections[0], line),)
    number = "linknumber" if corosync.target.since("3.0") else "ringnumber"
    lines = ("interface {", f"    {number}: {link}", f"    {line}", "}")
    return tuple(append(corosync.sections("totem")[0], text) for text in lines)
