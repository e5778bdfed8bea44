"""Finds the names of keys and sections that corosync cannot store."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.cmap import CmapFault, FaultKind
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.option import Option
from hadoctor.model.options import Schema
from hadoctor.model.outline import outline
from hadoctor.model.stray_characters import illegal_characters
from hadoctor.source import Span
from hadoctor.syntax.corosync_tree import Pair, Section


class BadName(NamedTuple):
    """A path that corosync cannot store.

    `invalid_part` is `key`, `section`, `value` (of subsys or name, which become a part of the path), or
    `short` if the whole path has fewer than three characters."""

    fault: CmapFault
    invalid_part: str
    at: Span
    text: str
    """The invalid part as written."""
    path: str
    """The path of the section."""


def bad_names(corosync: CorosyncFile) -> Iterator[BadName]:
    """Yields a result for each invalid key, and one for each section whose name makes all its keys
    invalid."""
    faults = [fault for fault in corosync.cmap.faults if fault.kind is FaultKind.BAD_NAME]
    if not faults:
        return
    # The parent and the path of each section, by its `id()`.
    parents: dict[int, tuple[Section, str]] = {}
    for position in outline(corosync.document):
        if isinstance(position.node, Section):
            parents[id(position.node)] = (position.parent_section, position.section_path)
    seen: set[int] = set()
    for fault in faults:
        if fault.pair is None or fault.section is None:
            continue
        path = parents[id(fault.section)][1] if id(fault.section) in parents else ""
        part, at = _invalid_part(fault.pair, fault.section, parents)
        # The name of a section or subsystem is in the paths of several keys, but is reported once.
        if part in ("key", "short") or at.start not in seen:
            seen.add(at.start)
            text = at.source.text[at.start : at.end]
            yield BadName(fault, part, at, text, path)


def option_of_dotted_key(schema: Schema, path: str) -> Option | None:
    """Returns the option that is meant by a key with dots, such as `totem.token: 3000` outside any section.

    Corosync stores such a key under the right path, but always as text. So it works if corosync expects a
    text, but not if it expects a number."""
    # Link numbers and node positions are not part of a schema path.
    section, _, key = re.sub(r"\.\d+(?=\.)", "", path).rpartition(".")
    if section.startswith("logging.logger_subsys."):
        section = "logging.logger_subsys"
    return schema.option(section, key) if section else None


def _invalid_part(
    pair: Pair, parent: Section, parents: dict[int, tuple[Section, str]]
) -> tuple[str, Span]:
    """Returns the invalid part of a key's path, as in `BadName.invalid_part`, and its place. `parents` has
    the parent and the path of each section, by its `id()`."""
    if illegal_characters(pair.key) or not pair.key.strip(":"):
        return "key", pair.key_span if pair.key else pair.span
    section = parent
    while id(section) in parents:
        if illegal_characters(section.name):
            return "section", section.name_span
        section = parents[id(section)][0]
    if id(parent) not in parents:
        return "short", pair.key_span
    for child in parent.children:
        if (
            isinstance(child, Pair)
            and child.key in ("subsys", "name")
            and illegal_characters(child.value)
        ):
            return "value", child.value_span
    return "short", pair.key_span
